"""A pass means that something was tested: verdicts_test.py REGISTER PLUMBLINE."""

import json
import pathlib
import sys
import unittest

import explorer_test

REGISTER = PLUMBLINE = ""  # set by main
SUITES = explorer_test.ROOT / "scenarios/suites"


def fault(kind, **more):
    return {"id": 1, "kind": kind, "at_us": 100_000, "duration_us": 200_000, "nodes": [1], **more}


class Case(explorer_test.Case):
    def register(self, *words, code, operations=20, **changes):
        self.write("s.json", json.dumps({
            "name": "s", "system": "register", "options": {"wait_for_backup": 1},
            "cluster": {"nodes": 2}, "duration_ms": 8000, "quiet_ms": 4000,
            "workloads": [{"kind": "register", "clients": 2, "operations": operations,
                           "think_ms": [0, 200]}], **changes}))
        result = self.call(words[0], "s.json", *words[1:], code=code, program=REGISTER)
        return result.stdout + result.stderr

    def plumbline(self, *words, code):
        result = self.call(*words, code=code, program=PLUMBLINE)
        return result.stdout + result.stderr


class Terminal(Case):
    def test_a_printed_command_survives_the_shell(self):
        told = self.register("sim", "--seeds=30", "--out", "my runs", code=1,
                             options={"wait_for_backup": 0}, faults=[fault("partition")])
        self.assertRegex(told, "replay 'my runs/runs/[^ ]+/run.json'")

    def test_a_refused_name_is_escaped(self):
        self.assertIn(r"\x1b[2J", self.register("sim", code=2, name="\x1b[2J"))


class ImpossibleFaults(Case):
    def test_sim_refuses_them(self):
        kinds = ["leader-hunt", "add-member", "transfer-leadership"]
        for changes, named in [
                ({"swarm": {"kinds": [*kinds, "pause"], "count": 3}}, ", ".join(kinds)),
                ({"faults": [fault("leader-hunt")]}, "leader-hunt"),
                ({"faults": [fault("pause", at_leader=True)]}, "known leader: pause"),
                ({"swarm": {"kinds": ["bridge-partition"], "count": 3}}, "bridge-partition")]:
            with self.subTest(named):
                self.assertIn(named + ";", self.register("sim", "--seeds", 2, code=2, **changes))

    def test_real_refuses_a_slow_disk(self):
        scenario = json.loads((SUITES / "real/mvcc.json").read_text(encoding="utf-8"))
        slow = fault("disk-slow", amount=200)
        self.write("s.json", json.dumps({**scenario, "faults": [slow]}))
        for flags in ([], ["--skip-impossible-faults"]):
            self.assertIn("with processes: disk-slow;",
                          self.plumbline("real", "s.json", "--duration", 2, *flags, code=2))

    def test_real_skips_them_only_on_request(self):
        changes = {"faults": [fault("duplicate", amount=1000), fault("partition", id=2)],
                   "duration_ms": 302_000, "quiet_ms": 300_000}
        self.assertIn("processes: duplicate;",
                      self.register("real", "--seed", 1, code=2, **changes))
        told = self.register("real", "--seed", 1, "--skip-impossible-faults", code=0, **changes)
        self.assertRegex(told, r"pass: .*; not tested, .*: duplicate\n")

    def test_no_shipped_scenario_is_refused(self):
        suites = sorted(path for path in SUITES.iterdir() if path.is_dir())
        self.plumbline("sim", *suites, "--seeds", 1, "--shard", "2/2", code=6)
        self.assertIn("3 processes", self.plumbline("real", SUITES / "smoke", SUITES / "real",
                                                    "--plumbd", "/bin/false", code=2))


class Histories(Case):
    def test_without_an_answer_the_verdict_is_unknown(self):
        self.write("h.micro", "c1 w(x 1) unknown; c2 r(x) fail\n")
        self.assertIn("no operation was answered", self.plumbline("check", "h.micro", code=4))

    def test_a_lost_put_is_in_the_headline(self):
        self.write("h.micro", "c1 kv([put a 1]) -> [put nil] @2\n"
                              "c1 kv([range a nil]) -> [range [] 0 false] @1\n")
        told = self.plumbline("check", "h.micro", "--html", "h.html", code=1)
        self.assertNotIn("data is correct", told)
        self.assertIn("an acknowledged write is lost", told.splitlines()[0])
        self.assertIn('id="sentence">an acknowledged write is lost', self.read("h.html"))


class Campaigns(Case):
    def write_results(self, **scenarios):
        (self.folder / "out").mkdir(exist_ok=True)
        self.write("out/results.jsonl", "".join(
            json.dumps({"type": "seed", "scenario": name, "seed": seed,
                        "verdict": "indeterminate" if seed < vacuous else "pass"}) + "\n"
            for name, (vacuous, seeds) in scenarios.items() for seed in range(seeds)))

    def test_all_reports_judge_indeterminate_seeds_alike(self):
        for number, (code, scenarios) in enumerate([
                (0, {"a": (1, 40)}), (0, {"a": (2, 40)}), (4, {"a": (3, 40)}), (4, {"a": (1, 1)}),
                (0, {"a": (6, 200)}), (4, {"a": (7, 200)}), (0, {"a": (18, 1000)}),
                (4, {"a": (19, 1000)}), (4, {"a": (1, 1), "b": (0, 9)}),
                (4, {"a": (2, 2), "b": (0, 300)})]):
            with self.subTest(scenarios):
                self.write_results(**scenarios)
                told = self.plumbline("merge", "out", "--out", number, code=code)
                for text in (told, *(self.read(f"{number}/suite.{end}") for end in ("md", "html"))):
                    self.assertEqual("too little was tested" in text.lower(), code == 4)
                self.assertEqual('"strip pass"' in self.read(f"{number}/suite.html"), code == 0)
                self.assertEqual("<error" in self.read(f"{number}/junit.xml"), code == 4)

    def test_seeds_of_another_suite_do_not_make_a_probe_due(self):
        self.write_results(short=(0, 5), long=(0, 1000))
        for scenario, code in (("short", 0), ("long", 4)):
            self.write("out/campaigns.jsonl", json.dumps({
                "type": "campaign", "shard": 1, "shards": 1, "finished": True,
                "scenarios": {scenario: ""}, "probes": {"rare": True}}) + "\n")
            self.plumbline("report", "out", code=code)

    def fail_once(self):
        return self.register("sim", "--seed", 1, code=1, options={"wait_for_backup": 0},
                             faults=[fault("partition", at_us=700_000, duration_us=2_000_000)])

    def test_a_checkers_finding_has_its_event(self):
        self.fail_once()
        self.assertGreater(json.loads(self.read("out/runs/s-0x1/verdict.json"))["at_event"], 0)

    def test_failures_of_an_earlier_version_of_the_scenario_do_not_count(self):
        self.fail_once()
        self.register("sim", "--seed", 2, code=1, name="other")
        self.assertIn("with 1 failure, moved", self.register("sim", "--seed", 2, code=0))
        self.assertEqual(len(self.results("out")), 2)
        self.assertIn("violation", self.read("out/outdated.jsonl"))
        self.plumbline("report", "out", code=0)
        self.fail_once()

    def test_failures_of_another_build_do_not_count(self):
        self.fail_once()
        for name in ("out/results.jsonl", "out/campaigns.jsonl"):
            self.write(name, self.read(name).replace('"build":"', '"build":"old '))
        self.register("sim", "--seed", 2, code=0, name="other")

    def test_stuck_clients_are_one_group_whichever_faults_struck(self):
        self.write("old.json", json.dumps(
            {"format": 1, "clusters": [{"signature": "liveness/liveness+pause"}]}))
        told = self.register("sim", "--seeds", 8, "--baseline", "old.json", code=1, operations=500,
                             quiet_ms=1, network={"latency_us": [100_000, 200_000]},
                             swarm={"kinds": ["partition", "delay", "loss", "pause"], "count": 3})
        groups = json.loads(self.read("out/suite.json"))["clusters"]
        self.assertEqual([group["signature"] for group in groups],
                         ["liveness/a client has not finished"])
        self.assertRegex(told, r"most frequent faults: \w+ \(\d of 8\)")
        self.assertNotIn("gone:", told)


if __name__ == "__main__":
    REGISTER, PLUMBLINE = (str(pathlib.Path(one).resolve()) for one in sys.argv[1:3])
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
