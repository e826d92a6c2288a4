"""What a team does from day to day: daily_test.py LOCK_SERVICE PLUMBLINE.

Regressions, retests, changed runs, ledgers, and scenarios that are written without the sources.
"""

import json
import re
import shutil
import sqlite3
import sys
import unittest

import explorer_test
from explorer_test import CORRECTED, ROOT

ONE_HOLDER = "lock-service/violation/one-holder/hold-the-lock"
DRIFTING = ROOT / "scenarios/suites/control/drifting-lease.json"
SMOKE = ROOT / "scenarios/suites/smoke"
NO_ANSWER = 125


class Case(explorer_test.Case):
    def plumbline(self, *words, code, **variables):
        return self.call(*words, code=code, program=explorer_test.PLUMBLINE, **variables).stdout

    def load(self, name):
        return json.loads(self.read(name))

    def save_regression(self):
        (self.folder / "kept").mkdir()
        self.call("shrink", "--seed", 2, "--out", "kept/bug.json", code=0)
        return self.load("kept/bug.json")

    def rewrite(self, run):
        """As if another build had saved this run."""
        self.write("kept/bug.json", json.dumps({**run, "input_hash": "", "trace_hash": ""}))


class Regressions(Case):
    def test_one_fails_although_its_shrunk_and_whole_run_have_lost_the_bug(self):
        run = self.save_regression()
        for part in (run, run["whole"]):
            part["futures"] = [{"at_us": 1, "seed": "0x9"}]
        run["scenario"]["faults"] = []
        self.rewrite(run)
        self.call("replay", "kept/bug.json", code=0)
        self.call("sim", CORRECTED, "--seeds", 1, "--regressions", "kept", "--explain=0", code=1)
        totals = self.load("out/suite.json")["scenarios"]
        self.assertEqual(totals["regression-bug"]["pass"], 1)
        self.assertEqual(sum(totals["regression-bug-whole"].values()), 11)
        self.assertGreaterEqual(totals["regression-bug-whole"]["violation"], 5)

    def test_a_file_without_its_whole_run_still_runs_and_is_noted(self):
        run = self.save_regression()
        self.rewrite({name: value for name, value in run.items()
                      if name not in ("whole", "neighbours", "identity")})
        told = self.call("sim", CORRECTED, "--seeds", 1, "--regressions", "kept", code=1).stdout
        self.assertIn("1 regression ran without a whole run", told)
        self.assertIn("none was counted", self.call("retest", "kept/bug.json", code=1).stdout)

    def test_each_of_ours_has_its_whole_run_and_names_a_plant(self):
        for file in (ROOT / "scenarios/regressions").glob("*.json"):
            run = json.loads(file.read_bytes())
            self.assertIn("whole", run, file)
            self.assertTrue((ROOT / f"tests/plants/{run['reversed_by']}.plant").exists(), file)


class Retest(Case):
    def test_it_answers_with_counts_and_a_status_for_bisect(self):
        run = self.save_regression()
        failed, runs = len(run["neighbours"]["failed"]), run["neighbours"]["runs"]
        counts = (f"failed in {failed} of {runs} neighbouring runs when it was saved, "
                  f"and in %d of {runs} now")
        told = self.call("retest", "kept/bug.json", code=1).stdout
        self.assertIn("not fixed: " + counts % failed, told)
        for part in (run, run["whole"]):
            part["scenario"]["options"]["save_first"] = 1
        self.rewrite(run)
        self.assertIn("\nfixed: " + counts % 0, self.call("retest", "kept/bug.json", code=0).stdout)
        self.rewrite({**run, "neighbours": {"runs": 20, "failed": [3]}})
        self.assertIn("prove nothing", self.call("retest", "kept/bug.json", code=NO_ANSWER).stdout)

    def test_what_it_cannot_run_is_no_bad_commit(self):
        self.refused("retest", "nowhere", code=NO_ANSWER, line="nowhere: cannot be read")
        self.call("replay", "--seed", 1, "--scenario", CORRECTED, "--out", "good", code=0)
        self.refused("retest", "good", code=NO_ANSWER, line="records no failure")


class ChangedRuns(Case):
    def test_an_edited_run_gets_its_own_verdict(self):
        name = self.failing_run() + "/run.json"
        self.write(name, json.dumps(self.load(name), sort_keys=True))
        self.assertIn("identical to the recorded run", self.call("replay", name, code=1).stdout)
        self.write(name, self.read(name).replace('"save_first": 0', '"save_first": 1'))
        told = self.call("replay", name, code=0).stdout
        self.assertIn("the run was changed after it was recorded", told)

    def test_set_tries_an_idea_or_names_the_mistake(self):
        run = self.failing_run()
        self.call("replay", "--set", "save_first=1", run, "--set", "workloads.0.clients=2", code=0)
        for setting, line in [("save_frist=1", "did you mean save_first?"),
                              ("save_first=2", "0 to 1 is allowed"),
                              ("save_first", "write NAME=VALUE"),
                              ("clients=[1,2]", "one number here"),
                              ("duration_ms=long", "/scenario/duration_ms"),
                              ("nodes=\udcff", "is not UTF-8")]:
            with self.subTest(line):
                self.refused("replay", run, "--set", setting, code=2, line=line)


class Memory(Case):
    def test_a_baseline_whose_scenario_never_ran_is_not_called_gone(self):
        self.plumbline("sim", DRIFTING, "--seeds=3", "--explain=0", "--out=old", code=1)
        told = self.plumbline("sim", SMOKE, "--seeds=1", "--baseline=old/suite.json", code=0)
        self.assertIn("not run: map/violation/linearizability/stale-read", told)
        self.assertEqual(self.load("out/suite.json")["gone"], [])

    def test_a_baseline_is_retested_when_no_seed_finds_its_failure(self):
        self.call("sim", "--seed", 2, "--out", "old", code=1)
        self.call("sim", "--seed", 1, "--out", "lucky", code=0)
        told = self.call("sim", "--seed", 1, "--baseline", "old/suite.json", code=1).stdout
        self.assertRegex(told, f"known: {ONE_HOLDER}\n.*retest: failed in")

    def test_a_continued_or_merged_campaign_counts_once(self):
        for seeds in (4, 8):
            told = self.call("sim", "--seeds", seeds, "--ledger", "a/b.db", code=1).stdout
            self.assertRegex(told, r"one holder .*; new\n")
        for shard in ("1/2", "2/2"):
            self.call("sim", "--seeds", 8, "--shard", shard, "--out", shard[0], code=1)
        for _ in range(2):
            told = self.call("merge", 1, 2, "--out", "all", "--ledger", "a/b.db", code=1).stdout
            self.assertRegex(told, r"one holder .*; known\n")
        with sqlite3.connect(self.folder / "a/b.db") as ledger:
            self.assertEqual(ledger.execute("SELECT seeds FROM campaigns").fetchall(), [(8,), (8,)])

    def test_another_file_is_refused_before_the_seeds_and_stays_as_it_is(self):
        with sqlite3.connect(self.folder / "other.db") as other:
            other.execute("CREATE TABLE mine(x)")
        self.write("notes.txt", "no database\n" * 100)
        for name, line in [("other.db", "of another program"), ("notes.txt", "not a database")]:
            before = (self.folder / name).read_bytes()
            self.refused("sim", "--ledger", name, code=2, line=line)
            self.assertEqual((self.folder / name).read_bytes(), before)
        self.refused("sim", "--ledger", ".", code=2, line="cannot use the ledger .")
        self.refused("sim", "--accept", "notes.txt", code=2,
                     line='notes.txt:1: "no" is no identity')
        self.refused("sim", "--seed-base", "commit", code=2, line="git finds no commit here")
        self.assertFalse((self.folder / "out").exists())


class Ledger(Case):
    """Night a has the bug, and night b proves its fix."""

    def setUp(self):
        super().setUp()
        self.accept("2000-01-01")
        self.night("a", "new", code=1)
        self.accept("2999-01-01")
        self.sql("""UPDATE failures
                    SET saved_run = replace(saved_run, '"save_first": 0', '"save_first": 1')""")
        self.night("b", "fixed", code=0, seed=1)

    def sql(self, script):
        with sqlite3.connect(self.folder / "L") as ledger:
            ledger.executescript(script)

    def accept(self, until):
        self.write("accepted", f"{ONE_HOLDER} {until}\n")

    def night(self, out, status, code, seed=2, **variables):
        """Reports the night again if it has run. Only seed 2 has the bug."""
        words = ["sim", "--seed", seed, "--out"] if not (self.folder / out).exists() else ["report"]
        self.call(*words, out, "--ledger=L", "--accept=accepted", code=code, GITHUB_SHA=out,
                  PLUMBLINE_EXPLAIN="600" if out == "a" else "0", **variables)
        failures = self.load(f"{out}/suite.json")["failures"]
        self.assertEqual("".join(one["status"] for one in failures), status)
        return [(one["first"]["commit"], one["last"]["commit"]) for one in failures]

    def test_reports_of_old_nights_change_nothing(self):
        self.assertEqual(self.night("a", "new", code=0), [("a", "a")])
        self.night("b", "fixed", code=0)
        self.assertEqual(self.night("c", "fixed before", code=0, seed=1), [("a", "a")])

    def test_a_night_that_is_added_late_takes_its_place_in_time(self):
        self.sql("DELETE FROM campaigns WHERE id = 1; DELETE FROM results WHERE campaign = 1")
        self.accept("2999-01-02")
        self.test_reports_of_old_nights_change_nothing()

    def test_a_return_fails_until_it_is_accepted_anew(self):
        for out in "cde":
            self.night(out, "back again", code=1)
        self.accept("2999-01-02")
        self.night("c", "back again", code=1)
        self.night("f", "back again", code=0)

    def test_a_lost_one_is_named_and_comes_back_from_the_artifact(self):
        (self.folder / "L").unlink()
        self.night("c", "new", code=1)
        self.assertIn("the ledger L was missing", self.read("c/suite.md"))
        self.night("d", "known", code=1)
        for expected, code in (("true", 3), ("false", 0)):
            self.write("L", "")
            self.night(expected, "", code=code, seed=1, PLUMBLINE_EXPECT_LEDGER=expected)
        shutil.copy(self.folder / "b/ledger-copy.db", self.folder / "L")
        self.assertEqual(self.night("e", "back again", code=1), [("a", "e")])

    def test_a_damaged_one_is_set_aside_and_the_seeds_run(self):
        whole = (self.folder / "L").read_bytes()
        for out, damaged in (("c", whole[:5000]), ("d", whole[:8192].ljust(len(whole), b"x"))):
            (self.folder / "L").write_bytes(damaged)
            self.night(out, "", code=3, seed=1)
            self.assertIn("the ledger L was damaged", self.read(f"{out}/suite.md"))
            self.assertEqual((self.folder / "L.damaged").read_bytes(), damaged)
        self.night("e", "new", code=1)


class Artifact(Case):
    def test_the_first_seed_of_each_group_is_shrunk_and_explained(self):
        self.call("sim", "--seeds", 10, "--explain", 600, code=1, GITHUB_STEP_SUMMARY="job.md")
        for cluster in self.load("out/suite.json")["clusters"]:
            page = cluster["explained_run"] + "/report.html"
            self.assertIn(f'href="{page}"', self.read("out/suite.html"))
            self.assertIn('class="decisive"', self.read(f"out/{page}"))
        self.assertEqual(self.read("job.md"), self.read("out/suite.md"))

    def test_the_summary_is_short_and_has_no_path_of_this_machine(self):
        installed = self.folder / "usr/share/plumbline/scenarios/suites/control"
        installed.mkdir(parents=True)
        shutil.copy(DRIFTING, installed)
        (self.folder / "usr/bin").mkdir()
        program = shutil.copy(explorer_test.PLUMBLINE, self.folder / "usr/bin")
        self.folder = self.folder / "work"
        self.folder.mkdir()
        self.call("sim", "scenarios/suites/control", "--seeds=1", "--explain=0", code=1,
                  program=program, GITHUB_SHA="3f9c" * 10)
        summary = self.read("out/suite.md")
        self.assertIn("--scenario scenarios/suites/control/drifting-lease.json", summary)
        self.assertLess(len(summary), 2500)
        self.assertRegex(self.read("out/suite.html"), r"<dd>\d{4}-\d\d-\d\d</dd>(?s:.*)3f9c3f9c")


class UsersText(Case):
    def simulate(self, line):
        shutil.copy(ROOT / "examples/programs/node.py", self.folder)
        self.write("node.py", self.read("node.py").replace('messages.add(body["message"])', line))
        return self.plumbline("sim", "--bin=./node.py", "-w", "broadcast", "--node-count=1",
                              "--seeds=1", "--explain=0", code=1)

    def test_the_words_of_a_node_are_shown_and_not_obeyed(self):
        told = self.simulate(r"""sys.exit("::warning::x\nKeyError: 'term' @me ##[error]")""")
        self.assertIn("KeyError: 'term' `@me`", self.read("out/suite.md"))
        told += self.plumbline("replay", "out/runs/broadcast-0x1", code=1)
        self.assertIn(":warning::x", told)
        self.assertNotRegex(told, r"(?m)^\s*::|##\[")

    def test_a_broken_message_gets_its_column_and_reason(self):
        for line, reason in ((b'{"a":Infinity}\n', "column 6: .*invalid literal"),
                             (b'{"a":"\xfc"}\n', "column 7: .*UTF-8 byte")):
            self.assertRegex(self.simulate(f"__import__('os').write(1, {line})"), reason)

    def test_an_accepted_identity_that_matches_nothing_is_noted(self):
        lines = [form % ONE_HOLDER for form in ('"%s"', "`%s`", "%s,", "%s*", "%ss")]
        self.write("accepted", "".join(f"{line} 2999-01-01\n" for line in lines))
        told = self.call("sim", "--seed=2", "--explain=0", "--accept=accepted", code=1).stdout
        for line in lines:
            self.assertIn(f"{line} is accepted, but matches no failure", told)


def tables_in(markdown):
    return dict(re.findall(r"^## (.*)\n\n((?:\|.*\n)+)", markdown, re.M))


class Scenarios(Case):
    def test_the_smallest_scenario_is_useful_and_green(self):
        page = (ROOT / "docs/testing/simulating.md").read_text("utf-8")
        self.write("least.json", re.search(r"```json\n(.*)\n```", page)[1])
        self.plumbline("sim", "least.json", "--seeds=100", code=0)
        totals = self.load("out/suite.json")["totals"]
        self.assertEqual(totals["verdicts"]["pass"], 100)
        self.assertGreater(totals["operations"]["ok"], 100 * 150)

    def test_a_named_fault_without_effect_has_its_reason_and_remedy(self):
        fault = {"id": 1, "kind": "lost-write", "at_us": 20_000_000, "duration_us": 1000,
                 "amount": 1}
        self.write("late.json", json.dumps({
            "name": "late", "workloads": [{"kind": "append-session", "operations": 30}],
            "faults": [{**fault, "nodes": [1]}]}))
        told = self.plumbline("sim", "late.json", "--seeds=2", code=4)
        self.assertRegex(told, "no fault of kind lost-write had an effect; it needs .* so add")

    def test_the_list_the_schema_and_the_manual_agree(self):
        schema = (ROOT / "scenarios/scenario.schema.json").read_text("utf-8")
        self.assertEqual(self.plumbline("list", "--format=schema", code=0), schema)
        pages = [(ROOT / "docs" / page).read_text("utf-8")
                 for page in ("testing/scenario-reference.md", "internals/store-scenarios.md")]
        printed = tables_in(self.plumbline("list", "--format=markdown", code=0))
        # tests/tidy/name_tables_test.py compares these with the pages that explain them.
        for system in ("program", "server", "command"):
            del printed[f"Workloads of {system}"]
        self.assertEqual(printed, tables_in("".join(pages)))
        listed = json.loads(self.plumbline("list", "--format=json", code=0))
        unexplained = [one for ones in listed.values() for one in ones if not one["meaning"]]
        self.assertEqual(unexplained, [])
        option = next(one for one in listed["options"] if one["name"] == "rebuild_ms")
        self.assertEqual((option["system"], option["unit"]), ("partition", "ms"))
        self.assertIn("partition-steerer", self.plumbline("list", "partition", code=0))
        self.assertIn("save_first", self.call("list", "options", code=0).stdout)
        self.refused("list", "fautls", code=2, line="did you mean faults?")

    def test_explain_knows_each_word_of_a_verdict(self):
        words = {"vacuous", "I10", "old-copy", "crash", "back again", "map/liveness/no-leader"}
        names = (ROOT / "nodes/raft/invariant_names.h").read_text("utf-8")
        words.update(re.findall(r'=\s*"([^"]+)";', names))
        for source in (ROOT / "scenarios").rglob("*.cc"):
            text = "" if "model" in source.parts else source.read_text("utf-8")
            words.update(re.findall(r'\b(?:object|fail)\(\s*"([a-z][a-z -]+[a-z])",', text))
            words.update(re.findall(r'(?:\.property|\.cause|k\w*Property) = "([a-z-]+)"', text))
            words.update(re.findall(r'(?:Stall|push_back\(|has\()\{?"([a-z]+-[a-z-]+)[/"]', text))
        self.assertGreater(len(words), 120)
        for word in sorted(words):
            with self.subTest(word):
                self.plumbline("explain", word, code=0)
        self.assertIn("an invariant of lock-service",
                      self.call("explain", ONE_HOLDER, code=0).stdout)


class UsersFiles(Case):
    def test_a_huge_or_endless_one_is_refused(self):
        with open(self.folder / "huge", "wb") as file:
            file.truncate(3 << 30)
        for words in ("sim --accept huge", "sim --baseline huge", "sim huge", "replay huge",
                      "sim --regressions huge", "sim --accept /dev/zero"):
            self.refused(*words.split(), code=2, line="it has more than 256 MiB")

    def test_a_history_may_have_cr_lf_and_blank_lines(self):
        self.plumbline("replay", "--seed=1", "--scenario", SMOKE, "--out=run", code=0)
        self.write("edited", self.read("run/history.jsonl").replace("\n", "\r\n  \r\n"))
        self.plumbline("check", "edited", code=0)


class Calls(Case):
    def test_calls_between_nodes_have_names_and_a_timeout_leaves_a_record(self):
        self.write("slow.json", json.dumps({
            "name": "slow", "system": "partition", "duration_ms": 12_000,
            "options": {"patience_ms": 50}, "network": {"latency_us": 30_000},
            "workloads": [{"kind": "partition-admin", "operations": 3}]}))
        self.plumbline("replay", "--seed=1", "--scenario=slow.json", "--out=run", code=1)
        story = self.plumbline("why", "run", "--futures=4", code=0)
        page = self.read("run/report.html")
        for text in (story, page):
            self.assertRegex(text, r"its call [\w.]+ to n\d fails: .*time limit")
        self.assertRegex(page, r"calls [\w.]+ at n\d")
        self.assertLess(len(self.load("run/verdict.json")["sentence"]), 200)


if __name__ == "__main__":
    explorer_test.LOCK_SERVICE, explorer_test.PLUMBLINE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
