"""Runs the examples as their users do: examples_test.py LOCK_SERVICE REGISTER CLOCK_READER.

The bug of each is found, shrunk and replayed, and its correction passes. The clock reader, whose
node calls time(), is stopped.
"""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

EXAMPLES = pathlib.Path(__file__).resolve().parents[3] / "examples"
SEEDS_TO_FIND = 50
SEEDS_THAT_PASS = 100
DECISIONS_MAX = 5
SECONDS_MAX = 600
LOCK_SERVICE = REGISTER = CLOCK_READER = ""  # set by main


class ExampleTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)

    def run_program(self, program, *arguments, code):
        """What it prints, after it ended with this exit code."""
        result = subprocess.run([program, *map(str, arguments)], cwd=self.folder, text=True,
                                capture_output=True, check=False, timeout=SECONDS_MAX)
        told = result.stdout + result.stderr
        self.assertEqual(result.returncode, code, told)
        return told

    def results(self):
        lines = (self.folder / "out/results.jsonl").read_text(encoding="utf-8").splitlines()
        return [json.loads(line) for line in lines]

    def find_and_shrink(self, program, wanted):
        self.run_program(program, "sim", "--seeds", SEEDS_TO_FIND, code=1)
        found = [line for line in self.results() if line["property"] == wanted]
        self.assertTrue(found, wanted)
        run = self.folder / "out" / found[0]["run"]
        told = self.run_program(program, "shrink", run, code=0)
        left = int(re.search(r"(\d+) decisions? left", told).group(1))
        self.assertLessEqual(left, DECISIONS_MAX, told)
        told = self.run_program(program, "replay", run / "shrunk.json", code=1)
        self.assertIn("identical to the recorded run", told)

    def pass_when_corrected(self, program, example):
        told = self.run_program(program, "sim", EXAMPLES / example / "corrected.json", "--seeds",
                                SEEDS_THAT_PASS, "--check-determinism", 5, code=0)
        self.assertIn(f"{SEEDS_THAT_PASS} seeds", told)


class LockService(ExampleTest):
    def test_its_bug_is_found_shrunk_and_replayed(self):
        self.find_and_shrink(LOCK_SERVICE, "one holder")

    def test_its_correction_passes(self):
        self.pass_when_corrected(LOCK_SERVICE, "lock-service")


class Register(ExampleTest):
    def test_its_bug_is_found_shrunk_and_replayed(self):
        self.find_and_shrink(REGISTER, "linearizability")

    def test_its_correction_passes(self):
        self.pass_when_corrected(REGISTER, "register")

    def test_it_runs_as_processes(self):
        told = self.run_program(REGISTER, "real", EXAMPLES / "register/corrected.json",
                                "--duration", 6, "--seed", 1, code=0)
        self.assertIn("2 processes", told)
        self.assertIn("operations are linearizable", told)


class ClockReader(ExampleTest):
    def test_a_node_that_calls_time_is_stopped_with_a_stack_trace(self):
        self.run_program(CLOCK_READER, "sim", "--seeds", 1, code=5)
        errors = next(self.folder.glob("out/runs/*/stderr.txt")).read_text(encoding="utf-8")
        self.assertIn("nondeterminism: time called from simulated code", errors)
        self.assertIn("n1, incarnation 1", errors)
        self.assertRegex(errors, r" at \S*clock_reader.cc:\d+", "the frames of the stack")


if __name__ == "__main__":
    LOCK_SERVICE, REGISTER, CLOCK_READER = (str(pathlib.Path(one).resolve()) for one in
                                            sys.argv[1:4])
    unittest.main(argv=sys.argv[:1] + sys.argv[4:])
