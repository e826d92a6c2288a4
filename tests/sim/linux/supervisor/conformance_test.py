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

    def preempted(self, command, seed, **more):
        """Each new order has a new budget and a new wave."""
        node = self.start(command, {"seed": seed, "timed": True, **more}, seconds=0)
        seeds = itertools.count(seed << 20)
        node.run(members=lambda: {"preempt": [next(seeds), 1_000_000, 0]})
        return node

    def compare_preempted(self, name, is_generated, seed):
        """Returns whether the seed has preempted the case in its own code."""
        command = ["/usr/bin/env", "AS_GENERATED_CODE=1"] * is_generated + [given.cases, name]
        node = self.preempted(command, seed)
        self.assertEqual((node.lines, node.last.get("text"), node.log()),
                         (self.natively(name), EXITED, ""), f"seed {seed}")
        places = {place for _, _, _, place, _ in node.preemptions}
        self.assertLessEqual(sum(bool(re.search("^0x7f{3}|clock", one)) for one in places), 1,
                             "the only site of the vDSO is the return from its system call")
        self.assertEqual(self.preempted(command, seed, strace=True).preemptions, node.preemptions,
                         f"seed {seed}")
        return any(one.startswith("0x" if is_generated else given.cases.name) for one in places)

    def test_breakpoints_and_single_steps_change_nothing_and_repeat(self):
        """A seed may preempt a case only after its calls. Which seeds do depends on the addresses
        of the build. The case then gets further seeds."""
        names = [line[:-1] for line in self.natively() if line.startswith("stepped_")]
        self.assertTrue(names)
        for name, is_generated, first in itertools.product(names, (False, True),
                                                           range(0, SEEDS // 3 * TRIES, TRIES)):
            with self.subTest(name, is_generated=is_generated):
                seeds = range(first, first + TRIES)
                self.assertTrue(
                    any(self.compare_preempted(name, is_generated, seed) for seed in seeds),
                    f"none of {seeds} has preempted the case's own code")


main("supervise", "cases")
