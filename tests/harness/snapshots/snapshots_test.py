"""Forks change no result, and leave nothing behind: snapshots_test.py PROGRAMS [CLASS].

Long prints for each server at how many moments no fork was possible."""

import collections
import ctypes
import json
import os
import pathlib
import re
import shutil
import sys
import unittest

from support import ROOT, Place, given, main, until
from support.containers import require_hosts

HERE = pathlib.Path(__file__).resolve().parent
SERVERS = ROOT / "examples/servers"
TOY = f"--server={SERVERS}/toy/server.sh", "--workload=set", "--nodes=1"
IN_NODE = "--server=node.sh", "--workload=set", "--nodes=1"
FAULTS = "--faults=kill,pause"
PR_SET_CHILD_SUBREAPER = 36


def setUpModule():
    require_hosts(given.programs / "plumbline")


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())
        node = shutil.which("node")
        self.place.environment["PATH"] = f"{os.path.dirname(sys.executable)}:/usr/bin:/bin"
        self.place.environment["PLUMBLINE_EXPLAIN"] = "0"
        shutil.copy(HERE / "server.js", self.place.path)
        shutil.copy(SERVERS / "toy/client.py", self.place.path)
        (self.place.path / "node.sh").write_text(
            (SERVERS / "toy/server.sh").read_text("utf-8")
            + f'start() {{ exec {node} "$HERE/server.js"; }}\n', "utf-8")

    def results(self):
        file = self.place.path / "out/results.jsonl"
        lines = file.read_text("utf-8").split("\n")[:-1] if file.exists() else []
        return [one for one in map(json.loads, lines) if one["type"] == "seed"]

    def plumbline(self, forks, *words):
        self.place.environment.pop("PLUMBLINE_FORKS", None)
        self.place.environment.update({} if forks is None else {"PLUMBLINE_FORKS": str(forks)})
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)
        return ran

    def campaign(self, forks, *words):
        """Returns the hash and the events of each run, and the output."""
        shutil.rmtree(self.place.path / "out", ignore_errors=True)
        ran = self.plumbline(forks, *words, "--jobs=1", "--out=out", "--progress=none")
        return [(one["trace_hash"], one["events"]) for one in self.results()], ran.stdout

    def compare_forks(self, least, *words):
        """Returns the number of moments by their obstacles, with "" for a fork."""
        [(trace, events)], _ = self.campaign(0, "sim", *words, "--seeds=1", "--check-determinism=0")
        scenario = f"--scenario=out/{self.results()[0]['scenario']}.json"
        for every in (events // (6 * least), events // (16 * least)):
            ran = self.plumbline(every, "replay", "--seed=1", scenario, "--out=again")
            self.assertIn(f"trace hash {trace}, {events} events", ran.stdout)
            self.assertNotIn("in its fork", ran.stderr)
            # The lines of the preflight come first.
            counts = ran.stderr.rpartition("PLUMBLINE_FORKS: a run has ended")[2]
            moments = collections.Counter({
                obstacle: int(count) for count, obstacle in
                re.findall(r"^  (\d+) (?:forks|times no fork: (.*))", counts, re.M)})
            if moments[""] >= least:
                break
        self.assertGreaterEqual(moments[""], least, moments)
        return moments


class Forks(Case):
    def test_of_a_server_in_python(self):
        self.compare_forks(8, *TOY, FAULTS, "--time=2", "--clients=2")

    def test_of_a_server_in_node(self):
        self.compare_forks(8, *IN_NODE, FAULTS, "--time=2", "--clients=1")


class Campaigns(Case):
    WORK = ("crash", "--setup=echo 0 >$DATA/file", "--check=read n <$DATA/file && [ $n -ge 0 ]",
            "--run=cd $DATA; for n in 1 2; do echo $n >new; sync new; mv new file; done")

    def test_seeds_that_share_a_boot_have_the_runs_of_seeds_that_do_not(self):
        words = "sim", *TOY, FAULTS, "--time=2", "--clients=2", "--seeds=4", "--check-determinism=0"
        shared, told = self.campaign(None, *words)
        self.assertEqual(shared, self.campaign(0, *words)[0])
        self.assertEqual(len(set(shared)), 4)
        total, *parts = map(float, re.search(
            r"CPU time: (\S+) s \(servers (\S+) s, clients (\S+) s, probes (\S+) s, "
            r"Plumbline (\S+) s\)", told).groups())
        self.assertAlmostEqual(total, sum(parts), delta=0.3)

    def test_a_parked_check_has_the_runs_of_one_that_starts_anew(self):
        self.assertEqual(self.campaign(None, *self.WORK)[0], self.campaign(0, *self.WORK)[0])

    def test_a_check_finds_the_bytes_of_a_large_file_by_each_name(self):
        setup = ("cd $DATA; for f in a b c; do seq 100000 >$f; truncate -s 2M $f; done;"
                 "echo end >>a; cksum <a >sum; ln a hard; ln -s b soft; cksum <b >other")
        check = ("set -e; cd $DATA; cksum <hard | cmp - sum; cksum <soft | cmp - other;"
                 "[ -e d ] || mv c d; cksum <d | cmp - other")
        self.campaign(None, "crash", "--setup", setup, "--run=echo 1 >$DATA/x", "--check", check)

    def test_a_check_finds_the_bytes_of_a_large_file_by_each_call(self):
        shutil.copy(HERE / "large_files.py", self.place.path)
        # In this mode, no check gets the disk of an earlier one, which has changed the files.
        self.campaign(None, "crash", "--fail-calls", "--setup=python3 large_files.py setup",
                      "--run=echo 1 >$DATA/x; :", "--check=python3 large_files.py check")

    def test_a_killed_campaign_leaves_no_process(self):
        self.assertEqual(ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0), 0)
        campaign = self.place.spawn(self.place.programs / "plumbline", "sim", *TOY, FAULTS,
                                    "--time=1", "--seeds=100000", "--out=out", "--progress=none")
        until(self.results)
        campaign.kill()
        campaign.wait()

        def has_no_child():
            try:
                while os.waitpid(-1, os.WNOHANG)[0] != 0:
                    pass
            except ChildProcessError:
                return True
            return False

        until(has_no_child, lambda: "a process of the campaign lives on")


class Long(Case):
    def test_100_forks_of_each_server(self):
        self.place.environment["READS"] = "after-write"  # of ZooKeeper
        servers = {"C": (f"--server={SERVERS}/redis.sh", "--workload=set"),
                   "Go": (f"--server={SERVERS}/etcd.sh",),
                   "Java": (f"--server={SERVERS}/zookeeper.sh",),
                   "Python": TOY, "Node": IN_NODE,
                   "PostgreSQL": (f"--server={SERVERS}/postgres.sh", "--workload=list-append",
                                  "--nodes=1")}
        for name, words in servers.items():
            if re.search(os.environ.get("ONLY", ""), name):
                with self.subTest(name):
                    moments = self.compare_forks(100, *words, FAULTS, "--time=5")
                    print(f"{name}: {moments.pop('')} forks; none at {moments.total()} moments:",
                          dict(moments), flush=True)


if __name__ == "__main__":
    main("programs")
