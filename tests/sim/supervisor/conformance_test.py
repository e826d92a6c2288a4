"""conformance_test.py SUPERVISE CASES: the kernel is the oracle for the supervisor.

Each program of conformance/ prints the same natively and supervised, or is refused by name.
"""

import os
import subprocess

from supervised import EXITED, Supervised
from support.program import given, main
from support.waiting import SECONDS_MAX

SEEDS = 3 * int(os.environ.get("PLUMBLINE_CASES", "1"))


class Conformance(Supervised):
    def natively(self, *words):
        return subprocess.run([given.cases, *words], cwd=self.folder, input="\n", text=True,
                              capture_output=True, check=True,
                              timeout=SECONDS_MAX).stdout.splitlines()

    def compare(self, name, refusal):
        expected = self.natively(name)
        self.assertTrue(expected)
        for seed in range(SEEDS):
            node = self.start([given.cases, name], {"seed": seed, "timed": True}, seconds=10)
            if refusal:
                self.assertRegex(node.log() + node.last.get("text", ""),
                                 f"called .*{refusal}.*not simulated")
            else:
                self.assertEqual((node.lines, node.last.get("text"), node.log()),
                                 (expected, EXITED, ""), f"seed {seed}")
        straced = self.start([given.cases, name], {"seed": seed, "timed": True, "strace": True},
                             seconds=10)
        self.assertEqual((straced.lines, straced.now, straced.log()),
                         (node.lines, node.now, node.log()), "strace has changed the run")
        self.assertIn("strace", straced.last)

    def test_each_case_is_equal_or_refused(self):
        cases = dict(line.split(":") for line in self.natively())
        for name, refusal in cases.items():
            with self.subTest(name):
                self.doCleanups()
                self.setUp()
                self.compare(name, refusal)
        refused = sum(map(bool, cases.values()))
        print(f"{len(cases) - refused} cases must be equal, and {refused} refused")


main("supervise", "cases")
