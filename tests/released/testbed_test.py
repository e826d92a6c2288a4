"""Ledgers and runs of earlier releases still work: testbed_test.py PROGRAMS.

Each archive has a program of that release's examples, and what a campaign wrote, without its pages.
These were the commands of 0.4.0 and of 0.5.0:

    plumbline sim --bin ./node.py -w broadcast --seeds 1 --explain 0 --ledger ledger.db --out night
    BUG=forgets FAILOVER_WITHIN=0 plumbline sim --server server.sh --workload set --nodes 1
        --clients 1 --keys 1 --time 2 --faults kill --seeds 1 --ledger ledger.db --out night
"""

import json
import os
import pathlib
import shutil
import sqlite3
import subprocess
import tempfile
import unittest

from support import ROOT, given, main
from support.containers import require_hosts

RUN = "night/runs/broadcast-0x1"
IDENTITY = "program/violation/diverged/divergence"


class Campaign(unittest.TestCase):
    def unpack(self, archive, identity):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.unpack_archive(ROOT / "tests/released/testdata" / archive, self.folder)
        self.identity = identity

    def plumbline(self, line, code):
        done = subprocess.run([given.programs / "plumbline", *line.split()], cwd=self.folder,
                              env={"PATH": f"/usr/bin:{os.environ['PATH']}"},
                              capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout

    def failure_in(self, out):
        (failure,) = json.loads((self.folder / out / "suite.json").read_bytes())["failures"]
        self.assertEqual(failure["identity"], self.identity)
        return failure


class Fourth(Campaign):
    def setUp(self):
        self.unpack("bin-3476e84.tar.gz", IDENTITY)

    def test_the_run_is_reported_and_fails_again(self):
        """Its trace hash depends on the version of Python."""
        self.assertIn(IDENTITY, self.plumbline("report night", code=1))
        self.assertIn("n2 lacks 1 of 84", (self.folder / RUN / "report.html").read_text("utf-8"))
        self.assertIn("broadcast", self.plumbline(f"trace {RUN}", code=0))
        self.assertIn("the nodes have diverged", self.plumbline(f"replay {RUN}", code=1))

    def test_the_ledger_knows_the_failure_in_the_next_campaign(self):
        self.plumbline("sim night/broadcast.json --seeds 2 --explain 0 --ledger ledger.db "
                       "--out next", code=1)
        failure = self.failure_in("next")
        self.assertEqual(failure["status"], "known")
        self.assertEqual(failure["first"], self.failure_in("night")["first"])
        self.assertEqual([rate["seeds"] for rate in failure["rates"]], [1, 2])

    def test_the_statuses_of_its_later_nights_survive(self):
        with sqlite3.connect(self.folder / "ledger.db") as ledger:
            for night, status in enumerate(("known", "not seen", "fixed", "fixed before"), 2):
                ledger.execute("INSERT INTO campaigns SELECT ?, ?, date, ?, build, 1 FROM campaigns"
                               " LIMIT 1", (night, night, status))
                ledger.execute("INSERT INTO results VALUES (?, ?, ?, 0, 1)",
                               (night, IDENTITY, status))
        self.plumbline("report night --ledger ledger.db", code=1)
        shutil.copytree(ROOT / "scenarios/suites/smoke", self.folder / "smoke")
        self.plumbline("sim smoke --seeds 1 --ledger ledger.db --out next", code=0)
        failure = self.failure_in("next")
        self.assertEqual((failure["status"], failure["last"]["commit"], len(failure["rates"])),
                         ("fixed before", "known", 6))
        self.assertIn("node.py", failure["saved_run"])


class Fifth(Campaign):
    RUN = "night/runs/server-set-0x1"

    def setUp(self):
        self.unpack("server-d93b3e23.tar.gz", "server/violation/set/lost-element")

    def test_the_run_is_reported(self):
        self.assertIn(self.identity, self.plumbline("report night --ledger ledger.db", code=1))
        self.assertIn("4 of 11", (self.folder / self.RUN / "report.html").read_text("utf-8"))

    def test_the_run_fails_again_and_the_ledger_follows_it_to_its_fix(self):
        require_hosts(given.programs / "plumbline")
        self.assertIn("adds were lost", self.plumbline(f"replay {self.RUN}", code=1))
        night = "sim night/server-set.json --seeds 1 --explain 0 --ledger ledger.db --out"
        self.plumbline(f"{night} second", code=1)
        self.assertEqual(self.failure_in("second")["status"], "known")
        server = self.folder / "toy_server.py"
        server.write_text(server.read_text("utf-8").replace('BUG == "forgets"', "False"), "utf-8")
        self.plumbline(f"{night} third", code=0)
        self.assertEqual(self.failure_in("third")["status"], "fixed")


if __name__ == "__main__":
    main("programs")
