"""A test case that runs shell commands on simulated hosts."""

import os
import pathlib
import subprocess
import tempfile
import unittest

from support.program import given
from support.waiting import SECONDS_MAX


class Hosted(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def on_hosts(self, *words, **variables):
        run = subprocess.run([given.on_hosts, *map(str, words)], text=True, capture_output=True,
                             check=False, timeout=SECONDS_MAX, env=os.environ | variables)
        if run.stderr.startswith("this machine cannot boot a host"):
            self.skipTest(run.stderr)
        return run

    def output(self, *words):
        run = self.on_hosts(*words)
        self.assertEqual((run.returncode, run.stderr), (0, ""), run.stdout)
        return run.stdout.splitlines()
