"""A test case with an installation of a build, and a folder to work in."""

import os
import pathlib
import subprocess
import tempfile
import unittest

import support

ROOT = support.ROOT


class Case(unittest.TestCase):
    def setUp(self):
        self.build = support.given.build
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.prefix = self.folder / "prefix"
        # Without the variables of the CI server that may run this test.
        self.environment = {"PATH": f"{self.prefix}/bin:{os.environ['PATH']}",
                            "HOME": str(self.folder), "LC_ALL": "C.UTF-8"}

    def call(self, *words, code=0, cwd=".", **variables):
        """`code` None accepts each exit code."""
        result = subprocess.run([str(word) for word in words], cwd=self.folder / cwd, text=True,
                                env={**self.environment, **variables}, capture_output=True,
                                check=False)
        if code is not None:
            self.assertEqual(result.returncode, code,
                             f"{words}\n{result.stdout[-3000:]}{result.stderr[-3000:]}")
        return result

    def install(self, *components):
        for component in components:
            self.call("cmake", "--install", self.build, "--prefix", self.prefix, "--component",
                      component)


def main():
    support.main("build")
