"""What the tests with the stores of engines.cc share."""

import json
import subprocess
import sys
import unittest

from support import ROOT, Place, given, main
from support.program import SKIPPED

SCRIPT = ROOT / "tests/harness/tiny_stores/server.sh"


class Case(unittest.TestCase):
    def sim(self, engine, *words, bug="", seeds=1, script="", nodes=1):
        """Returns the results up to the first failure. `script` has further lines for server.sh."""
        self.prepare(engine, bug, script)
        return self.campaign("sim", f"--nodes={nodes}", "--workload=set", "--keys=1",
                             f"--seeds={seeds}", "--max-failures=1", "--explain=0",
                             "--check-determinism=0", *words)

    def prepare(self, engine, bug="", script=""):
        self.place = self.enterContext(Place())
        self.place.environment.update(TINY_STORE=str(given.tiny_store), ENGINE=engine, BUG=bug)
        (self.place.path / "server.sh").write_text(SCRIPT.read_text("utf-8") + script, "utf-8")

    def tool(self, *words):
        return self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)

    def campaign(self, command, *words):
        ran = self.place.plumbline(command, "--server=server.sh", "--jobs=1", *words)
        self.output = ran.stdout + ran.stderr
        results = self.place.path / "out/results.jsonl"
        self.assertTrue(results.exists(), self.output)
        lines = map(json.loads, results.read_text("utf-8").splitlines())
        return [one for one in lines if one["type"] == "seed"]


def main_with_store():
    if subprocess.run(["unshare", "-Urnm", "true"], check=False).returncode != 0:
        print("skipped: this machine forbids user namespaces")
        sys.exit(SKIPPED)
    main("programs", "tiny_store")
