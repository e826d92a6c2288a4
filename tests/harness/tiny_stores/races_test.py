"""Preemption finds races that have no system call in their window, and blames no correct program:
races_test.py PROGRAMS TINY_STORE TINY_RACES TINY_CLOSES [CLASS].

Each race is a function of races.cc. Its correct twin is the same function without the switch."""

import json
import subprocess
import sys
import unittest

from support import ROOT, Place, given, main
from support.program import SKIPPED

SEEDS = 10
RACES = {"race_of_threads": "violation", "race_of_processes": "violation",
         "check_then_act": "violation", "opposite_orders": "liveness|crash"}
BUSY = "--rate=50", "--time=10"
ECHO = """
import json, sys
for message in map(json.loads, sys.stdin):
    body = message["body"]
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"""


class Races(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def plumbline(self, *words):
        campaign = ("--out=out", "--progress=none") if words[0] in ("sim", "real") else ()
        ran = self.place.run(self.place.programs / "plumbline", *words, *campaign, text=True,
                             timeout=None)
        self.output = ran.stdout + ran.stderr
        return ran.returncode

    def sim(self, *words, seeds=SEEDS, workload="unique-ids"):
        """Returns the results up to the first failure."""
        self.setUp()
        (self.place.path / "server.sh").write_text(self.script, "utf-8")
        self.plumbline("sim", "--nodes=1", f"--workload={workload}", f"--seeds={seeds}", "--jobs=1",
                       "--max-failures=1", "--explain=0", "--check-determinism=0", *words)
        results = self.place.path / "out/results.jsonl"
        self.assertTrue(results.exists(), self.output)
        lines = map(json.loads, results.read_text("utf-8").splitlines())
        return [one for one in lines if one["type"] == "seed"]

    script = ""

    def server(self, race, twin, *words, **more):
        self.script = (f'start() {{ exec "{given.tiny_races}" serve {race} {twin}; }}\n'
                       f'ready() {{ exec "{given.tiny_store}" ready; }}\n'
                       f'client() {{ exec "{given.tiny_store}" client; }}\n'
                       "RECOVER_WITHIN=10\n")
        return self.sim("--server=server.sh", *words, **more)

    def node(self, twin, *words, **more):
        return self.sim(f"--bin={given.tiny_races} node race_of_threads {twin}", *words, **more)

    def assert_pass(self, results, seeds):
        self.assertEqual([one["verdict"] for one in results], ["pass"] * seeds, self.output)

    def check_correct_twins(self, seeds):
        for race in RACES:
            with self.subTest(race):
                self.assert_pass(self.server(race, "right", "--faults=preempt", *BUSY, seeds=seeds),
                                 seeds)
        self.assert_pass(self.node("right", "--faults=preempt", *BUSY, seeds=seeds), seeds)


class Short(Races):
    def test_each_race_is_found(self):
        for race, verdict in RACES.items():
            with self.subTest(race):
                results = self.server(race, "wrong", "--faults=preempt", *BUSY)
                print(f"{race:18} seed {len(results):2}  {results[-1]['sentence'][:70]}")
                self.assertRegex(results[-1]["verdict"], verdict)

    def test_each_correct_twin_passes_a_seed(self):
        self.check_correct_twins(1)

    def test_a_close_wakes_other_threads_although_it_was_preempted(self):
        status = self.plumbline("sim", f"--run={given.tiny_closes}", "--seeds=30", "--jobs=1",
                                "--explain=0")
        self.assertEqual(status, 0, self.output)

    def test_the_race_of_a_node_is_shrunk_to_one_preemption_and_named(self):
        results = self.sim(f"--bin={given.tiny_races} node wide_race wrong", "--faults=preempt",
                           "--rate=30", "--time=1", seeds=300)
        self.assertEqual(results[-1]["verdict"], "violation")
        run = self.place.path / "out" / results[-1]["run"]
        self.assertEqual(self.plumbline("shrink", run, "--jobs=1"), 0, self.output)
        place = r"at .*wide_race.*\+0x[0-9a-f]+\)"
        self.assertRegex(self.output, "it preempts " + place)
        self.assertRegex(self.output, r"(?s)is preempted at.*\| writes .* at\n +\| +wide_race")
        self.assertRegex((run / "shrunk/report.html").read_text("utf-8"), place)
        self.plumbline("replay", run / "shrunk.json")
        self.assertRegex(self.output, r"(?m)^1 preemption " + place)
        self.assertRegex(self.output, r"thread \d+ is preempted for .* at \S+\+0x\w+")
        self.assertIn("identical to the recorded run", self.output)

    def test_two_of_five_default_seeds_preempt(self):
        for results in (self.node("right", "--time=2", seeds=5),
                        self.server("race_of_threads", "right", "--time=1", seeds=5)):
            self.assertEqual(sum("preempt" in one["faults"] for one in results), 2, results)

    def test_symbols_do_not_change_the_run(self):
        hashes = []
        for options in ((), ("--strip-all",)):
            copy = self.enterContext(Place()).path / "races"
            subprocess.run(["objcopy", *options, given.tiny_races, copy], check=True)
            [result] = self.sim(f"--bin={copy} node race_of_threads right", "--faults=preempt",
                                "--time=2", seeds=1)
            hashes.append(result["trace_hash"])
        self.assertEqual(*hashes)

    def test_the_fault_counts_only_with_a_second_thread(self):
        program = self.enterContext(Place()).path / "echo.py"
        program.write_text(ECHO, "utf-8")
        node = f"--bin={sys.executable} -S {program}"
        [result] = self.sim(node, "--faults=preempt", "--time=1", seeds=1, workload="echo")
        self.assertRegex(result["sentence"],
                         "no fault of kind preempt had an effect.*second thread")
        results = self.sim(node, "--time=1", seeds=5, workload="echo")
        self.assert_pass(results, 5)
        self.assertNotIn("preempt", self.output)

    def test_it_is_refused_without_a_supervisor(self):
        self.server("race_of_threads", "right", "--faults=none", "--time=1", seeds=1)
        (self.place.path / "own.json").write_text(json.dumps(
            {"name": "own", "workloads": [{"kind": "register"}],
             "swarm": {"kinds": ["preempt"], "count": 1}}), "utf-8")
        for words in (("sim", "own.json", "--seeds=1"),
                      ("sim", "--bin=python3 -S " + str(ROOT / "examples/programs/raft.py"),
                       "--lockstep", "--workload=lin-kv", "--faults=preempt"),
                      ("real", "--server=server.sh", "--nodes=1", "--faults=preempt")):
            with self.subTest(words):
                self.assertEqual(self.plumbline(*words), 2, self.output)
                self.assertRegex(self.output, "not possible .*: preempt; ")


class Long(Races):
    def test_no_correct_twin_fails(self):
        self.check_correct_twins(SEEDS)

    def test_each_race_passes_without_preemption(self):
        for race in RACES:
            with self.subTest(race):
                self.assert_pass(self.server(race, "wrong", "--faults=none", *BUSY, seeds=3), 3)


if __name__ == "__main__":
    if subprocess.run(["unshare", "-Urnm", "true"], check=False).returncode != 0:
        print("skipped: this machine forbids user namespaces")
        sys.exit(SKIPPED)
    main("programs", "tiny_store", "tiny_races", "tiny_closes")
