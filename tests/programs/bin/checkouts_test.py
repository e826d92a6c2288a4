"""A failure from CI on another desk: checkouts_test.py PLUMBLINE [Nodes | Servers]."""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import support
from support.containers import require_hosts

# Only root can test as another user. That user gets a copy of the program, which it can read.
NOBODY = "setpriv --reuid=65534 --regid=65534 --clear-groups"
OTHER_USER = NOBODY.split() if os.getuid() == 0 else []
IN_CI = {"PATH": "/nowhere/bin:/usr/bin:/bin", "HOME": "/runner"}


class AnyMode:
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder.chmod(0o755)
        self.program = shutil.copy(support.given.plumbline, self.folder)
        require_hosts(*OTHER_USER, self.program)

    def plumbline(self, checkout, *words, code, under=(), **variables):
        done = subprocess.run([*under, self.program, *words], cwd=checkout, env=variables,
                              text=True, capture_output=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def check_out(self, path):
        folder = self.folder / path
        shutil.copytree(support.ROOT / self.SOURCES, folder)
        for one in (folder, *folder.parents[:len(pathlib.Path(path).parts)]):
            one.chmod(0o755)
        return folder

    def sim(self, checkout, *more, **variables):
        words = [word.format(checkout) for word in self.SIM.split()]
        return self.plumbline(checkout, "sim", *words, "--seeds=1", "--check-determinism=0", *more,
                              code=1, **self.VARIABLES, **variables)

    def test_a_failure_replays_from_an_artifact_and_its_fix_is_proved(self):
        ci = self.check_out("ci/work")
        self.sim(ci, "--artifact=results", "--explain=0", **IN_CI)
        run = re.search(r"replay (out/runs/\S+)   # in the artifact",
                        (ci / "out/suite.md").read_text("utf-8"))[1]
        self.plumbline(ci, "shrink", run, "--time-budget=1", code=0, **IN_CI)
        fixed, unfixed = (self.check_out(f"a/much/deeper/{name}") for name in ("one", "two"))
        for checkout in (fixed, unfixed):
            shutil.copytree(ci / "out", checkout / "out")
        name, wrong, right = self.FIX
        text = (fixed / name).read_text("utf-8")
        self.assertIn(wrong, text)
        (fixed / name).write_text(text.replace(wrong, right), "utf-8")

        told = self.plumbline(fixed, "retest", run, code=0, under=OTHER_USER)
        self.assertRegex(told, rf"(?s)tested .* in {fixed}\n.*\nfixed: ")
        shutil.rmtree(self.folder / "ci")
        for under, variables in ((OTHER_USER, {}), ((), {"PATH": "/bin:/sbin", "HOME": "/"})):
            self.assertIn("identical to the recorded run",
                          self.plumbline(unfixed, "replay", run, code=1, under=under, **variables))
        told = self.plumbline(unfixed, "retest", run, "--neighbours=1", code=1, under=OTHER_USER)
        self.assertRegex(told, rf"(?s)tested .* in {unfixed}\n.*\nnot fixed: ")

    def test_a_seed_has_the_same_hash_in_another_folder_and_shell(self):
        hashes = set()
        for path, variables in (("here", {}), ("some/where/much/deeper", IN_CI)):
            checkout = self.check_out(path)
            self.sim(checkout, "--explain=0", **variables)
            hashes.add(re.search(r'"trace_hash":"(\w+)"',
                                 (checkout / "out/results.jsonl").read_text("utf-8"))[1])
        self.assertEqual(len(hashes), 1)


class Nodes(AnyMode, unittest.TestCase):
    SOURCES, VARIABLES = "examples/programs", {}
    SIM = "--bin {}/node.py -w broadcast --time 5 --rate 50"
    FIX = "node.py", ".clear()", ' -= set(body["messages"])'


class Servers(AnyMode, unittest.TestCase):
    SOURCES, VARIABLES = "examples/servers/toy", {"BUG": "forgets", "FAILOVER_WITHIN": "0"}
    SIM = "--server {}/server.sh -w set --nodes 1 --clients 1 --keys 1 --time 2 --faults kill"
    FIX = "toy_server.py", 'BUG == "forgets"', "False"


support.main("plumbline")
