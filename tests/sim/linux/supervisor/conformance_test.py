"""conformance_test.py SUPERVISE CASES: the kernel is the oracle for the supervisor.

Each program of conformance/ prints the same natively and supervised, or is refused by name.
"""

import itertools
import os
import re
import subprocess

from supervised import EXITED, Supervised
from support.program import given, main
from support.waiting import SECONDS_MAX

SEEDS = 3 * int(os.environ.get("PLUMBLINE_CASES", "1"))
TRIES = 30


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

    def preempted(self, name, seed, **more):
        """Each new order has a new budget, and begins a walk at the first visit of each site."""
        node = self.start([given.cases, name], {"seed": seed, "timed": True, **more}, seconds=0)
        seeds = itertools.count(seed << 20)
        node.run(members=lambda: {"preempt": [next(seeds), 1_000_000, 0]})
        return node

    def compare_preempted(self, name, seed):
        """Returns whether the seed has preempted the case in its own code."""
        node = self.preempted(name, seed)
        self.assertEqual((node.lines, node.last.get("text"), node.log()),
                         (self.natively(name), EXITED, ""), f"seed {seed}")
        modules = {place.partition("+")[0] for _, _, _, place, _ in node.preemptions}
        self.assertFalse([one for one in modules if re.search("^0x|clock", one)], "the vDSO")
        self.assertEqual(self.preempted(name, seed, strace=True).preemptions, node.preemptions,
                         f"seed {seed}")
        return given.cases.name in modules

    def test_single_steps_change_nothing_and_repeat(self):
        """Most instructions of some cases are libc's, so a seed may preempt only there. Which
        seeds do depends on the addresses of the build. A case then gets further seeds."""
        names = [line[:-1] for line in self.natively() if line.startswith("stepped_")]
        self.assertTrue(names)
        for name, first in itertools.product(names, range(0, SEEDS // 3 * TRIES, TRIES)):
            with self.subTest(name):
                seeds = range(first, first + TRIES)
                self.assertTrue(any(self.compare_preempted(name, seed) for seed in seeds),
                                f"none of {seeds} has preempted the case's own code")


main("supervise", "cases")
