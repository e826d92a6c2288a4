"""A test case that runs `plumbline sim --bin` in a folder of its own."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import support

SINGLE = f"python3 -S {support.ROOT}/tests/programs/bin/single.py"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def plumbline(self, *words, code=0, cwd=".", **more):
        # Debian's runtimes come before the shims of a version manager, which start slowly.
        variables = {"PATH": f"/usr/bin:{os.environ['PATH']}", "PLUMBLINE_EXPLAIN": "0", **more}
        done = subprocess.run([support.given.plumbline, *words], cwd=self.folder / cwd, text=True,
                              env=variables, capture_output=True, check=False)
        if code is not None:
            self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def sim(self, node, options, code=0):
        return self.plumbline("sim", "--jobs=1", "--bin", node, *options.split(), code=code)

    def results(self, out="out"):
        lines = (self.folder / out / "results.jsonl").read_text("utf-8").splitlines()
        return [json.loads(line) for line in lines]

    def single(self, workload, change="pass", options="", code=0, command="sim --nodes 1"):
        """Runs one seed of single.py."""
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        return self.plumbline(*command.split(), "--bin", SINGLE, "--lockstep", "-w", workload,
                              "--seeds=1", "--check-determinism=0", *options.split(), "--",
                              workload, change, code=code)
