"""What the tests of failed preflights, core files and `replay --exec` share."""

import json
import os
import pathlib
import shutil
import subprocess
import tempfile
import unittest

import support
from support.containers import require_hosts

HERE = pathlib.Path(__file__).parent
PASSED, VIOLATION, USAGE, INFRASTRUCTURE, INDETERMINATE = range(5)
ONE_SEED = ("--seeds=1", "--jobs=1", "--check-determinism=0", "--explain=0", "--progress=none")
ALONE = ("--server=server.sh", "--nodes=1", "--workload=set", "--clients=1", "--keys=1", "--time=2")
ECHO = ("--bin", "python3 -S node.py", "--workload=echo", "--nodes=1", "--time-limit=1",
        "--faults=none")
NODE = """
import ctypes, json, os, sys
{start}
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "echo":
        {on_echo}
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    print(json.dumps(dict(src=message["dest"], dest=message["src"], body=body)), flush=True)
"""


class Case(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        require_hosts(support.given.plumbline)

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        # Debian's Python comes before the shims of a version manager, which start slowly.
        self.variables = {"PATH": f"/usr/bin:{os.environ['PATH']}"}

    def plumbline(self, *words, code=PASSED):
        done = subprocess.run([support.given.plumbline, *words], cwd=self.folder, text=True,
                              env=self.variables, capture_output=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def sim(self, *words, code=PASSED):
        # Only with --seed is a command a finding that fails in every schedule.
        named = ["--seed=1"] if code == VIOLATION else []
        return self.plumbline("sim", *ONE_SEED, *named, *words, code=code)

    def crash(self, *words, code):
        return self.plumbline("crash", "--out=out", "--jobs=1", *words, code=code)

    def replay_seed(self, *words, code=PASSED):
        (scenario,) = (path for path in self.folder.glob("out/*.json") if path.stem != "suite")
        return self.plumbline("replay", "--seed=1", f"--scenario={scenario}", *words, code=code)

    def result(self):
        return json.loads(self.read("out/results.jsonl").splitlines()[0])

    def read(self, name):
        return (self.folder / name).read_text("utf-8")

    def write(self, name, text):
        (self.folder / name).write_text(text, "utf-8")

    def toy(self, more):
        """The toy server, with further lines in its script."""
        shutil.copytree(support.ROOT / "examples/servers/toy", self.folder, dirs_exist_ok=True)
        self.write("server.sh", self.read("server.sh")
                   + f"FAILOVER_WITHIN=0 RECOVER_WITHIN=6 START_WITHIN=6\n{more}\n")

    def node(self, start="", on_echo="pass"):
        self.write("node.py", NODE.format(start=start, on_echo=on_echo))
