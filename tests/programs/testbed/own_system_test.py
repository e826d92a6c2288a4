"""What a user's system can ask of the testbed: own_system_test.py TICKETS OWN_SYSTEMS."""

import json
import os
import pathlib
import re
import sys
import unittest

from examples_test import EXAMPLES, ExampleTest

TICKETS = OWN_SYSTEMS = ""  # set by main
PAGES = [EXAMPLES.parent / "docs/testing" / name
         for name in ("own-system.md", "testbed-reference.md")]


class OwnTest(ExampleTest):
    def scenario(self, system, kinds, **fields):
        workload = {"kind": system, "clients": 3, "operations": 10, "think_ms": [0, 600]}
        fields = {"name": "test", "duration_ms": 12000, "workloads": [workload], **fields}
        if kinds:
            fields["swarm"] = {"kinds": kinds, "count": len(kinds), "on_ppm": 1000000}
        (self.folder / "test.json").write_text(json.dumps(fields), encoding="utf-8")
        return "test.json"

    def own(self, chosen, *arguments, code):
        os.environ["OWN_SYSTEM"] = chosen
        return self.run_program(OWN_SYSTEMS, *arguments, code=code)

    def struck(self):
        return {kind for line in self.results() for kind, tally in line["faults"].items()
                if tally["struck"]}

    def failed_run(self):
        return next(self.folder / "out" / line["run"] for line in self.results()
                    if line["verdict"] == "violation")


class Tickets(OwnTest):
    def corrected(self, kinds, **fields):
        return self.scenario("tickets", kinds, options={"ignore_late_copies": 1}, **fields)

    def test_its_own_model_finds_the_bug_in_sim_replay_and_check(self):
        self.find_and_shrink(TICKETS, "linearizability")
        run = self.failed_run()
        told = self.run_program(TICKETS, "check", run / "history.jsonl", "--html", "c.html", code=1)
        self.assertIn("model tickets", told)
        self.assertRegex(told, r"#\d+ +c\d .* take")
        self.assertIn("take", (run / "report.html").read_text(encoding="utf-8"))
        self.assertIn("tickets check", (self.folder / "c.html").read_text(encoding="utf-8"))
        told = self.own("plain", "check", run / "history.jsonl", code=4)
        self.assertIn("no built-in model", told)

    def test_the_story_of_its_bug_has_the_late_message(self):
        self.run_program(TICKETS, "sim", "--seed", 4, code=1)
        run = self.failed_run()
        self.run_program(TICKETS, "shrink", run, code=0)
        told = self.run_program(TICKETS, "why", run / "shrunk.json", "--futures", 4, code=0)
        story = told.partition("The chain of causes:\n")[2].partition("\n\n")[0]
        self.assertLessEqual(len(story.splitlines()), 15)
        self.assertRegex(story,
                         r"(?s)fault (\d+): .*receives copy[^\n]* by fault \1.*the run fails")
        self.assertIn('data-step="0"', (run / "shrunk-why/report.html").read_text(encoding="utf-8"))

    def test_its_correction_survives_the_default_faults_which_the_manual_lists(self):
        self.pass_when_corrected(TICKETS, "tickets")
        section = PAGES[1].read_text(encoding="utf-8").partition("## Default faults")[2]
        table = section[section.index("|"):].partition("\n\n")[0]
        self.assertEqual(self.struck() | {"promote-member"}, set(re.findall("`(.*?)`", table)))

    def test_faults_on_the_leader_and_on_members_strike(self):
        kinds = ["leader-hunt", "transfer-leadership", "add-member", "remove-member",
                 "replace-member", "wipe-and-rejoin"]
        scenario = self.corrected(kinds, cluster={"spares": 1}, duration_ms=20000)
        self.run_program(TICKETS, "sim", scenario, "--seeds", 4, code=0)
        self.assertEqual(self.struck(), set(kinds))

    def test_processes_show_their_leader_and_are_judged_by_the_model(self):
        scenario = self.corrected(["leader-hunt"], duration_ms=121000, quiet_ms=120000)
        told = self.run_program(TICKETS, "real", scenario, "--seed", 1, "--out", "out", code=0)
        self.assertIn("operations are linearizable", told)
        self.assertEqual(self.struck(), {"leader-hunt"})


class Rules(OwnTest):
    def test_the_strictest_level_is_the_default_and_the_run_has_no_settings_of_raft(self):
        self.own("plain", "sim", self.scenario("own", []), "--seeds", 1, code=1)
        run = self.failed_run()
        scenario = json.loads((run / "run.json").read_text(encoding="utf-8"))["scenario"]
        self.assertEqual(scenario["cluster"], {"nodes": 3})
        self.own("session", "check", run / "history.jsonl", code=0)
        self.own("session", "check", run / "history.jsonl", "--level", "linearizable", code=1)

    def test_a_weaker_level_passes(self):
        self.own("session", "sim", self.scenario("own", []), "--seeds", 2, code=0)

    def test_an_own_check_fails_in_sim_replay_and_check(self):
        self.own("converging", "sim", self.scenario("own", []), "--seeds", 1, code=1)
        self.assertEqual(self.results()[0]["property"], "agreement")
        run = self.failed_run()
        for told in (self.own("converging", "replay", run, code=1),
                     self.own("converging", "check", run / "history.jsonl", code=1),
                     (run / "report.html").read_text(encoding="utf-8")):
            self.assertIn("final reads differ", told)

    def test_mistakes_in_the_system_are_named(self):
        self.assertIn("'session'", self.own("misspelt", "sim", code=2))
        self.assertIn("leader_term", self.own("leaderless", "sim", code=2))


class Hooks(OwnTest):
    def test_a_learner_is_promoted(self):
        scenario = self.scenario("own", ["promote-member"], cluster={"spares": 1})
        self.own("learners", "sim", scenario, "--seeds", 2, code=0)
        self.assertEqual(self.struck(), {"promote-member"})

    def test_libc_follows_the_seed_and_the_faulty_clock(self):
        scenario = self.scenario("own", ["clock-step", "clock-drift"])
        self.own("libc", "sim", scenario, "--seeds", 2, "--check-determinism", "100%", code=0)


class Manual(unittest.TestCase):
    def test_its_code_is_part_of_a_program_that_is_built(self):
        sources = [*EXAMPLES.glob("*/main.cc"), pathlib.Path(__file__).with_name("own_systems.cc")]
        built = " ".join(" ".join(path.read_text(encoding="utf-8").split()) for path in sources)
        for page in PAGES:
            blocks = re.findall(r"```cpp\n(.*?)```", page.read_text(encoding="utf-8"), re.S)
            self.assertTrue(blocks)
            for part in "\n\n".join(blocks).split("\n\n"):
                self.assertTrue(" ".join(part.split()) in built, part)


if __name__ == "__main__":
    TICKETS, OWN_SYSTEMS = (str(pathlib.Path(one).resolve()) for one in sys.argv[1:3])
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
