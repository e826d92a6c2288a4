"""Futures, causes, guided search, shards and reports, from the command line:
explorer_test.py LOCK_SERVICE PLUMBLINE.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
CORRECTED = ROOT / "examples/lock-service/corrected.json"
SECONDS_MAX = 600
LOCK_SERVICE = PLUMBLINE = ""  # set by main
SLURM = "SLURM_ARRAY_TASK_"


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def call(self, *words, code, program=None, **variables):
        """Without the variables of the CI server that may run this test."""
        result = subprocess.run([program or LOCK_SERVICE, *map(str, words)], cwd=self.folder,
                                env={"PATH": os.environ["PATH"], **variables}, text=True,
                                capture_output=True, check=False, timeout=SECONDS_MAX)
        self.assertEqual(result.returncode, code, result.stdout[-3000:] + result.stderr)
        return result

    def refused(self, *words, code, line, **variables):
        errors = self.call(*words, code=code, **variables).stderr
        self.assertEqual(errors.count("\n"), 1, errors)
        self.assertIn(line, errors)

    def read(self, name):
        return (self.folder / name).read_text(encoding="utf-8")

    def write(self, name, text):
        (self.folder / name).write_text(text, encoding="utf-8")

    def results(self, out):
        lines = [json.loads(line) for line in self.read(f"{out}/results.jsonl").splitlines()]
        return [{**line, "cpu_us": 0, "replay": ""} for line in lines]

    def failing_run(self):
        self.call("sim", "--seed", 2, code=1)
        return "out/runs/lock-service-0x2"


class Futures(Case):
    def test_times_out_of_order_or_after_the_end_are_refused(self):
        run = json.loads(self.read(self.failing_run() + "/run.json"))
        for times, line in [([5, 5], "/futures/1/at_us: 5 must be greater than the time before"),
                            ([9, 3], "/futures/1/at_us: 3 must be greater than the time before"),
                            ([30_000_001], "/futures/0/at_us: 30000001 is after the end")]:
            futures = [{"at_us": at, "seed": "0x1"} for at in times]
            self.write("run.json", json.dumps({**run, "futures": futures}))
            for command in ("replay", "why", "shrink", "trace"):
                self.refused(command, "run.json", code=2, line=line)


class Why(Case):
    def test_it_finds_the_fault_that_a_failure_needs(self):
        run = self.failing_run()
        self.call("shrink", run, code=0)
        told = self.call("why", f"{run}/shrunk.json", "--jobs", 2, code=0).stdout
        self.assertIn("The steepest rise is between", told)
        why = json.loads(self.read(f"{run}/shrunk-why/why.json"))
        (fault,) = why["faults"]
        self.assertFalse(fault["run_fails_without"])
        self.assertEqual(fault["without"]["failed"], 0)
        self.assertGreater(fault["with"]["low"], fault["without"]["high"])
        for curve in (why["planned_faults"], why["new_faults"]):
            self.assertLess(curve[0]["high"], curve[-1]["low"])
        rise = why["steepest_rise"]
        self.assertLessEqual(rise["to"]["at_us"] - rise["from"]["at_us"], 2000)
        self.assertIn('id="why"', self.read(f"{run}/shrunk-why/report.html"))
        alone = self.call("why", f"{run}/shrunk.json", "--jobs", 1, "--format", "json", code=0)
        self.assertEqual(json.loads(alone.stdout), why)

    def test_it_leaves_the_files_of_the_run_as_they_are(self):
        run = self.failing_run()
        before = self.read(f"{run}/run.json")
        self.call("why", run, "--futures", 4, code=0)
        self.assertEqual(self.read(f"{run}/run.json"), before)
        self.assertIn('id="why"', self.read(f"{run}/report.html"))

    def test_a_run_that_does_not_fail_is_refused(self):
        self.call("replay", "--seed", 1, "--scenario", CORRECTED, "--out", "good", code=0)
        self.refused("why", "good", code=6, line="this run does not fail with this build")


class GuidedSearch(Case):
    def search(self, out, runs, *more):
        return self.call("sim", ROOT / "scenarios/suites/default/power.json", "--search", "guided",
                         "--jobs", 1, "--seeds", runs, "--out", out, *more, code=0,
                         program=PLUMBLINE)

    def test_it_makes_the_same_runs_also_when_it_is_resumed(self):
        self.search("whole", 20, "--check-determinism", 100)
        whole = self.results("whole")
        self.assertEqual(len(whole), 20)
        self.assertTrue(any("future" in line for line in whole))
        # As after a kill between the results of a job and its line in the corpus.
        shutil.copytree(self.folder / "whole", self.folder / "cut")
        jobs = self.read("whole/corpus.jsonl").splitlines(keepends=True)
        self.write("cut/corpus.jsonl", "".join(jobs[:3]) + jobs[3][:100])
        done = sum(len(json.loads(job)["runs"]) for job in jobs[:3])
        self.write("cut/results.jsonl",
                   "".join(self.read("whole/results.jsonl").splitlines(keepends=True)[:done]))
        self.search("cut", 20)
        self.assertEqual(self.results("cut"), whole)

    def test_the_corpus_of_another_build_is_replayed(self):
        self.search("out", 8)
        jobs = [json.loads(line) for line in self.read("out/corpus.jsonl").splitlines()]
        entries = {one["feature"] for job in jobs for run in job["runs"]
                   for one in run.get("new", [])}
        jobs[0]["runs"][0]["new"].append({"feature": 7, "at_us": 1000})
        self.write("out/corpus.jsonl",
                   "".join(json.dumps({**job, "origin": "another"}) + "\n" for job in jobs))
        self.assertIn(f"{len(entries)} entries kept, 1 dropped", self.search("out", 1).stderr)
        self.assertNotIn("dropped", self.search("out", 2).stderr)

    def test_a_failing_future_is_an_ordinary_run(self):
        self.call("sim", "--search", "guided", "--seeds", 200, "--jobs", 1, code=1)
        found = next(line for line in self.results("out")
                     if "future" in line and line["verdict"] == "violation")
        told = self.call("replay", "out/" + found["run"], code=1).stdout
        self.assertIn("identical to the recorded run", told)
        self.call("shrink", "out/" + found["run"], code=0)


class Shards(Case):
    def test_each_scheduler_is_understood(self):
        for variables in [{"PLUMBLINE_SHARD": "3/8"},
                          {SLURM + "ID": "2", SLURM + "COUNT": "8", SLURM + "MIN": "0"},
                          {SLURM + "ID": "14", SLURM + "COUNT": "8", SLURM + "MIN": "10",
                           SLURM + "STEP": "2", SLURM + "MAX": "24"},
                          {"JOB_COMPLETION_INDEX": "2", "PLUMBLINE_SHARDS": "8"},
                          {"CI_NODE_INDEX": "3", "CI_NODE_TOTAL": "8"},
                          {"PLUMBLINE_SHARD": "3/8", "CI_NODE_INDEX": "3", "CI_NODE_TOTAL": "8"},
                          {"BUILDKITE_PARALLEL_JOB": "2", "BUILDKITE_PARALLEL_JOB_COUNT": "8"},
                          {"PARALLEL_SEQ": "3", "PLUMBLINE_SHARDS": "8", "CI_NODE_TOTAL": "1"}]:
            shutil.rmtree(self.folder / "out", ignore_errors=True)
            told = self.call("sim", CORRECTED, "--seeds", 16, "--shard", "auto", code=0,
                             **variables).stderr
            name, value = next(iter(variables.items()))
            self.assertIn(f"shard 3/8, from {name}={value}", told)
            self.assertCountEqual([line["seed"] for line in self.results("out")], ["0x3", "0xb"])

    def test_incomplete_or_contradictory_variables_are_refused(self):
        slurm = {SLURM + "ID": "3", SLURM + "MIN": "3"}
        for variables, line in [
                ({}, "none of PLUMBLINE_SHARD, SLURM_ARRAY_TASK_ID"),
                ({"PLUMBLINE_SHARD": "0/8"}, "PLUMBLINE_SHARD=0/8: write I/N"),
                ({"PARALLEL_SEQ": "3"}, "PARALLEL_SEQ=3, but PLUMBLINE_SHARDS is not set"),
                ({"CI_NODE_INDEX": "x", "CI_NODE_TOTAL": "2"}, "CI_NODE_INDEX=x is not a whole"),
                ({"JOB_COMPLETION_INDEX": "8", "PLUMBLINE_SHARDS": "8"}, "must be from 0 to 7"),
                ({"CI_NODE_INDEX": "1", "CI_NODE_TOTAL": "0"}, "write from 1 to 1000000 shards"),
                ({**slurm, SLURM + "COUNT": "2", SLURM + "MAX": "7"}, "without gaps"),
                ({**slurm, SLURM + "COUNT": "1", "PLUMBLINE_SHARDS": "8"},
                 "contradicts PLUMBLINE_SHARDS=8"),
                ({"PLUMBLINE_SHARD": "1/2", "CI_NODE_INDEX": "2", "CI_NODE_TOTAL": "2"},
                 "PLUMBLINE_SHARD=1/2 contradicts CI_NODE_INDEX=2 CI_NODE_TOTAL=2")]:
            self.refused("sim", "--shard", "auto", code=2, line=line, **variables)
        self.assertFalse((self.folder / "out").exists())


def without_times(text):
    """A suite.json without what depends on processor times."""
    suite = json.loads(re.sub(r'"cpu_us": \d+', '"cpu_us": 0', text))
    return {**suite, "slowest": []}


class Merge(Case):
    def shards(self, *scenario, code):
        for shard in (1, 2, 3):
            self.call("sim", *scenario, "--seeds", 60, "--shard", f"{shard}/3", "--out",
                      f"s{shard}", code=code)

    def test_shards_in_any_order_equal_one_campaign(self):
        self.call("sim", "--seeds", 60, "--out", "all", code=1)
        single = without_times(self.read("all/suite.json"))
        shutil.rmtree(self.folder / "all")
        self.shards(code=1)
        self.call("merge", "s3", "s1", "s3", "--out", "part", code=1)
        self.call("merge", "s2", "part", "--out", "all", code=1)
        self.assertEqual(without_times(self.read("all/suite.json")), single)
        for folder in ("s1", "s2", "s3", "part"):
            shutil.rmtree(self.folder / folder)
        told = self.call(*single["clusters"][0]["replay"].split()[1:], code=1).stdout
        self.assertIn("identical to the recorded run", told)

    def test_a_missing_or_unfinished_shard_is_named(self):
        self.shards(CORRECTED, code=0)
        told = self.call("merge", "s1", "s3", "--out", "all", code=3).stdout
        self.assertRegex(told,
                         r"too little was tested: shard 2/3 of the 60 seeds from 0x1 .* is missing")
        self.assertIn("is missing", self.read("all/suite.md"))
        whole = self.read("s2/campaigns.jsonl")
        self.write("s2/campaigns.jsonl", whole.splitlines(keepends=True)[0])
        self.assertRegex(self.call("merge", "s2", "--out", "all", code=3).stdout,
                         r"shard 2/3 .* has not finished; repeat its command")
        self.write("s2/campaigns.jsonl", whole)
        self.assertIn("60 seeds", self.call("merge", "s2", "--out", "all", code=0).stdout)

    def test_two_trace_hashes_of_one_seed_are_nondeterminism(self):
        self.shards(CORRECTED, code=0)
        shutil.copytree(self.folder / "s1", self.folder / "other")
        self.write("other/results.jsonl", re.sub(r'"trace_hash":"\w', '"trace_hash":"x',
                                                 self.read("s1/results.jsonl"), count=1))
        told = self.call("merge", "s1", "s2", "s3", "other", "--out", "all", code=5).stdout
        self.assertRegex(told, r"two records of seed 0x\w+ of one build have the trace hashes")

    def test_a_damaged_line_is_reported_and_the_rest_kept(self):
        self.shards(CORRECTED, code=0)
        lines = self.read("s2/results.jsonl").splitlines()
        lines[4] = lines[4][:50]
        self.write("s2/results.jsonl", "\ufeff" + "\r\n".join(lines))
        told = self.call("merge", "s1", "s2", "s3", "--out", "all", code=4).stdout
        self.assertIn("s2/results.jsonl: line 5 is damaged and is left out", told)
        self.assertIn("59 seeds", told)

    def test_a_folder_without_results_is_refused(self):
        self.refused("merge", "nowhere", "--out", "all", code=2, line="nowhere has no results")
        self.refused("report", "nowhere", code=2, line="nowhere has no results.jsonl")


class Reports(Case):
    def test_a_baseline_marks_failures_as_new_known_or_not_run(self):
        self.failing_run()
        baseline = json.loads(self.read("out/suite.json"))
        baseline["clusters"].append({"signature": "crash/elsewhere"})
        self.write("baseline.json", json.dumps(baseline))
        told = self.call("sim", "--seeds", 10, "--baseline", "baseline.json", code=1).stdout
        self.assertRegex(told, r"one holder .*; known\n")
        self.assertRegex(told, r"linearizability .*; new\n")
        self.assertIn("not run: crash/elsewhere", told)
        for name in ("suite.json", "suite.md", "suite.html"):
            self.assertRegex(self.read(f"out/{name}"), r"(?s)(?=.*known)(?=.*crash/elsewhere)")
        self.refused("sim", "--baseline", CORRECTED, code=2, line="is no baseline")
        self.refused("sim", "--baseline", "out", code=2, line="the baseline cannot be read")

    def test_all_are_made_again(self):
        run = self.failing_run()
        names = ["out/suite.json", "out/suite.md", "out/suite.html", "out/junit.xml",
                 f"{run}/report.html"]
        before = [self.read(name) for name in names]
        for name in names:
            (self.folder / name).unlink()
        self.call("report", "out", code=1)
        self.assertEqual([self.read(name) for name in names], before)


class Trace(Case):
    def export(self, form):
        self.call("replay", "--seed", 1, "--scenario", ROOT / "scenarios/suites/smoke", "--out",
                  "run", code=0, program=PLUMBLINE)
        return self.call("trace", "run", "--format", form, code=0, program=PLUMBLINE).stdout

    def test_perfetto_has_roles_counters_and_both_ends_of_each_message(self):
        events = json.loads(self.export("perfetto"))["traceEvents"]
        names = {(event["ph"], event["name"]) for event in events}
        self.assertLessEqual({("X", "leader"), ("C", "term"), ("C", "commit index"),
                              ("C", "applied index"), ("X", "disk.sync")}, names)
        starts, ends = ({event["id"]: event for event in events if event["ph"] == phase}
                        for phase in "sf")
        self.assertEqual(starts.keys(), ends.keys())
        self.assertGreater(len(starts), 1000)
        for number, start in starts.items():
            self.assertLess(start["ts"], ends[number]["ts"])
            self.assertNotEqual(start["pid"], ends[number]["pid"])

    def test_in_shiviz_each_message_is_received_after_it_was_sent(self):
        pattern, _, log = self.export("shiviz").split("\n", 2)
        events = {}
        received = 0
        for found in re.finditer(pattern.replace("(?<", "(?P<"), log):
            host, clock = found["host"], json.loads(found["clock"])
            own = events.setdefault(host, [])
            before = own[-1][0] if own else {}
            own.append((clock, found["event"]))
            self.assertEqual(clock[host], len(own))
            message = re.search(r"receives ([\w-]+\(.*?\)) from (n\d)", found["event"])
            if message and clock[message[2]] > before.get(message[2], 0):
                received += 1
                sent = events[message[2]][clock[message[2]] - 1][1]
                self.assertIn(f"sends {message[1]} to {host}", sent)
        self.assertGreater(received, 1000)


class AllStores(Case):
    STORES = ["controller", "map", "mvcc", "partition", "ring"]

    def sim(self, *words, code=0):
        """Without the regressions, which take longer than a few seeds."""
        (self.folder / "scenarios/regressions").mkdir(parents=True, exist_ok=True)
        return self.call("sim", *words, code=code, program=PLUMBLINE)

    def rows(self, text):
        return {name: int(seeds) for name, seeds in re.findall(r"^(\S+) +(\d+) +\d+ ", text, re.M)}

    def test_merged_shards_have_a_row_for_each_store_in_each_report(self):
        for shard in (1, 2):
            self.sim("--seeds", 5, "--shard", f"{shard}/2", "--out", shard)
        told = self.call("merge", 1, 2, "--out", "out", code=0, program=PLUMBLINE).stdout
        self.assertEqual(self.rows(told), {**dict.fromkeys(self.STORES, 1), "all": 5})
        self.assertEqual(sorted(json.loads(self.read("out/suite.json"))["stores"]), self.STORES)
        table = self.read("out/suite.html").split("Verdicts by store")[-1].split("</table>")[0]
        for store in self.STORES:
            self.assertIn(f">{store}<", table)
            self.assertIn(f"| {store} |", self.read("out/suite.md"))
        again = self.sim("--seeds", 5).stdout
        self.assertEqual(re.subn(r"note: skipped 5 seeds .*\n", "", again), (told, 1))
        self.assertEqual(len(self.results("out")), 5)

    def test_one_of_five_shards_tests_several_stores(self):
        told = self.sim("--seeds", 10, "--shard", "3/5").stdout
        self.assertEqual(self.rows(told), {"controller": 1, "ring": 1, "all": 2})

    def test_replay_gives_a_seed_the_same_scenario(self):
        told = self.sim("--seed", 4, "--check-determinism", "100%").stdout
        self.assertEqual(self.rows(told), {"ring": 1})
        self.assertIn(self.results("out")[0]["trace_hash"],
                      self.call("replay", "--seed", 4, code=0, program=PLUMBLINE).stdout)

    def test_earlier_results_of_a_named_suite_count_for_their_store(self):
        told = self.sim("scenarios/suites/default", "--seed", 4).stdout
        self.assertEqual(self.rows(told), {"power": 1})
        self.assertEqual(self.rows(self.sim("--seed", 4).stdout), {"map": 1, "ring": 1, "all": 2})

    def test_the_default_is_75_seeds_without_the_regressions(self):
        (self.folder / "scenarios/regressions").mkdir(parents=True)
        shutil.copy(ROOT / "scenarios/regressions/power-0x1ec0.json",
                    self.folder / "scenarios/regressions")
        told = self.sim("--shard", "1/75").stdout
        self.assertEqual(self.rows(told), {"map": 1})
        self.assertIn("the 75 seeds", self.read("out/campaigns.jsonl"))
        self.assertIn("To test more, add --seeds", told)
        told = self.sim("--shard", "1/75", "--regressions", "scenarios/regressions").stdout
        self.assertEqual(self.rows(told), {"(regressions)": 12, "map": 1, "all": 13})

    def test_a_store_without_scenarios_is_not_skipped(self):
        (self.folder / "scenarios/suites/controller").mkdir(parents=True)
        self.assertIn("no scenarios in scenarios/suites/controller", self.sim(code=2).stderr)


if __name__ == "__main__":
    LOCK_SERVICE, PLUMBLINE = (str(pathlib.Path(one).resolve()) for one in sys.argv[1:3])
    unittest.main(argv=sys.argv[:1] + sys.argv[3:])
