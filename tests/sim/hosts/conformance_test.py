"""conformance_test.py ON_HOSTS CASES: the kernel is the oracle for simulated hosts.

Each case prints the same natively and on a host, or is refused by name. ONLY selects by a pattern.
"""

import os
import re
import shlex
import subprocess

from hosted import Hosted
from support.program import given, main
from support.waiting import SECONDS_MAX

SEEDS = 2 * int(os.environ.get("PLUMBLINE_CASES", "1"))


class Conformance(Hosted):
    maxDiff = None

    def natively(self, word):
        return subprocess.run([given.cases, word], cwd=self.folder, input="", text=True,
                              capture_output=True, check=True, umask=0o022,
                              timeout=SECONDS_MAX).stdout.splitlines()

    def compare(self, name, refusal):
        expected = self.natively(name)
        self.assertTrue(expected)
        for seed in range(SEEDS):
            words = "--seed", seed, f"1:exec {shlex.quote(str(given.cases))} {name}"
            if refusal:
                self.assertRegex(self.on_hosts(*words).stderr, f"called .*{refusal}.*not simulated")
            else:
                self.assertEqual(self.output(*words), expected, f"seed {seed}")

    def test_each_case_is_equal_or_refused(self):
        for name, refusal in (line.split(":") for line in self.natively("--hosts")):
            if re.search(os.environ.get("ONLY", ""), name):
                with self.subTest(name):
                    self.setUp()
                    self.compare(name, refusal)


main("on_hosts", "cases")
