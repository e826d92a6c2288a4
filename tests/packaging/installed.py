"""What the tests of this folder share: an installation of a build, and a folder to work in."""

import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SECONDS_MAX = 600  # for one command
sys.path += [str(ROOT / "tests/tidy"), str(ROOT / "tests/ctl")]


class Case(unittest.TestCase):
    build = pathlib.Path()  # set by main

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.prefix = self.folder / "prefix"
        # Without the variables of the CI server that may run this test.
        self.environment = {"PATH": f"{self.prefix}/bin:{os.environ['PATH']}",
                            "HOME": str(self.folder), "LC_ALL": "C.UTF-8"}

    def call(self, *words, code=0, cwd=".", **variables):
        """`code` None accepts each exit code."""
        result = subprocess.run([str(word) for word in words], cwd=self.folder / cwd, text=True,
                                env={**self.environment, **variables}, capture_output=True,
                                check=False, timeout=SECONDS_MAX)
        if code is not None:
            self.assertEqual(result.returncode, code,
                             f"{words}\n{result.stdout[-3000:]}{result.stderr[-3000:]}")
        return result

    def install(self, *components):
        for component in components:
            self.call("cmake", "--install", self.build, "--prefix", self.prefix, "--component",
                      component)


def main():
    Case.build = pathlib.Path(sys.argv[1]).resolve()
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
