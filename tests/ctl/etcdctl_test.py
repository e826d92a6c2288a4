"""Debian's etcdctl and plumbctl on a store of the kind mvcc: etcdctl_test.py PROGRAMS."""

import json
import pathlib
import random
import re
import shlex
import subprocess
import sys
import unittest
from concurrent import futures

import etcd
import store

PROGRAMS = ""  # set by main
SCRIPT = pathlib.Path(__file__).with_name("etcdctl.txt")

# What differs between two stores with the same contents.
VARYING = [
    (r'("(cluster_id|member_id|raft_term|ClusterID|MemberID|RaftTerm|Lease)" ?: ?)\d+', r"\1N"),
    (r"[0-9a-f]{13,16}", "ID"),
    (r"^\w+, started", "ID, started"),
    (r"^(\S+), \w+, ([\d.]+), [^,]+, (\w+, \w+), \d+, \d+, \d+",
     r"\1, ID, \2, SIZE, \3, TERM, INDEX, INDEX"),
    (r"remaining\(\d+s\)", "remaining(TIME)"),
    (r"took = \S+", "took = TIME"),
]


class Session:
    """Sends commands to one server of a store, and writes down what etcdctl prints."""

    def __init__(self, servers, server):
        self.addresses = [(address, f"server{n}") for n, address in enumerate(servers, 1)]
        # Other members reach each of them 1,000 ports below.
        self.addresses += [(f"127.0.0.1:{int(address.split(':')[1]) - 1000}", f"peer{n}")
                           for n, address in enumerate(servers, 1)]
        self.etcdctl = ["etcdctl", "--endpoints", server]
        self.lease = ""
        self.start = json.loads(self.run(["get", "x", "-w", "json"], b"")[1])["header"]["revision"]

    def run(self, words, given):
        """(exit code, output, error)"""
        with subprocess.Popen(self.etcdctl + words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE) as process:
            if words[0] != "watch":
                output, error = process.communicate(given, timeout=store.SECONDS_MAX)
                return process.returncode, output.decode(), error.decode()
            output = ""
            for line in process.stdout:
                output += line.decode()
                if output.endswith("\nend\n"):
                    process.kill()
                    return 0, output, ""
            return process.wait(), output, process.stderr.read().decode()

    def transcript(self, line, given):
        line = re.sub(r"@(\d+)", lambda found: str(self.start + int(found[1])), line)
        words = shlex.split(line.replace("@lease", self.lease))
        status, output, error = self.run(words, given.encode())
        if granted := re.match(r"lease (\w+) granted with TTL\(\d+s\)$", output):
            self.lease = granted[1]
        # Its log is left out.
        error = "\n".join(part for part in error.splitlines() if not part.startswith("{"))
        for address, name in self.addresses:
            output, error = output.replace(address, name), error.replace(address, name)
        for varying, constant in VARYING:
            output = re.sub(varying, constant, output, flags=re.MULTILINE)
            error = re.sub(varying, constant, error, flags=re.MULTILINE)
        if words[0] in ("member", "endpoint"):  # in any order
            output, error = ("\n".join(sorted(text.splitlines())) for text in (output, error))
        return f"$ etcdctl {line}\n{output}{error}\nexit code {status}\n"


def script():
    """[command, input]"""
    commands = []
    for line in SCRIPT.read_text(encoding="ascii").splitlines():
        if line.startswith("|"):
            commands[-1][1] += line[2:] + "\n"
        elif line and not line.startswith("#"):
            commands.append([line, ""])
    puts = "".join(f"put {n} x\n" for n in range(129))
    return commands + [["txn", f"\n{puts}\n\n"], ["put large", "x" * 1_600_000]]


class AgainstEtcd(unittest.TestCase):
    maxDiff = None

    def test_etcdctl_prints_the_same(self):
        """R-etcd-2, R-etcd-3, R-etcd-5, R-etcd-7, R-etcd-11, R-etcd-14, R-etcd-16, R-etcd-18,
        R-etcd-19, R-etcd-20"""
        stores = etcd.both_stores(self, PROGRAMS)
        for node in (0, 1):  # the leader, then another member
            sessions = [Session(one.servers, one.servers[node]) for one in stores]
            with futures.ThreadPoolExecutor() as together:
                transcripts = together.map(
                    lambda session: [session.transcript(*command) for command in script()],
                    sessions)
            for (line, _), expected, printed in zip(script(), *transcripts, strict=True):
                with self.subTest(server=node + 1, command=line):
                    self.assertEqual(printed, expected)


class WithMvccStore(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = store.Store(PROGRAMS)
        cls.addClassCleanup(cls.store.close)
        cls.start("--store", "mvcc")

    @classmethod
    def start(cls, *words):
        started = cls.store.cluster(*words)
        assert started.returncode == 0, started.stderr.decode()

    def etcdctl(self, words, server=1):
        return self.store.run("etcdctl", "--endpoints", self.store.servers[server - 1],
                              *words.split())

    def expect(self, words, printed, **options):
        result = self.etcdctl(words, **options)
        self.assertEqual(result.returncode, 0, (words, result.stderr.decode()))
        self.assertIn(printed, result.stdout.decode(), words)

    def watch(self, words, server):
        """What a running `etcdctl watch` prints."""
        command = ["etcdctl", "--endpoints", self.store.servers[server - 1], "watch"]
        process = subprocess.Popen(command + words.split(), stdout=subprocess.PIPE)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process.stdout

    def test_each_member_reports_changes(self):
        """R-etcd-6, R-etcd-15, R-etcd-16"""
        self.expect("put color blue", "OK\n")
        watches = [self.watch("--prefix c --rev 1 --prev-kv", server) for server in (1, 2, 3)]
        self.expect("put size 7", "OK\n")
        stored = False
        while not stored:  # in time for the lease
            lease = self.etcdctl("lease grant 2", server=3).stdout.decode().split()[1]
            stored = self.etcdctl(f"put color red --lease {lease}", server=2).returncode == 0
        printed = (b"PUT\ncolor\nblue\n" b"PUT\ncolor\nblue\ncolor\nred\n"
                   b"DELETE\ncolor\nred\ncolor\n\n")  # when the lease ends
        for output in watches:
            self.assertEqual(output.read(len(printed)), printed)

    def test_plumbctl_works_too(self):
        self.expect("put shared etcd", "OK\n")
        self.assertEqual(self.store.ctl("get", "shared").stdout, b"etcd")
        self.assertEqual(self.store.ctl("put", "shared", "plumbctl").returncode, 0)
        self.expect("get shared", "shared\nplumbctl\n")
        _, status = self.store.json("status")
        self.assertEqual({member["kind"] for member in status["members"]}, {"mvcc"})

    def test_the_command_for_a_new_member_names_the_store(self):
        _, added = self.store.json("members", "add", "4=127.0.0.1:9", "--learner")
        self.assertRegex(added["command"], "^plumbd replica --store mvcc --node 4 --join ")
        self.assertEqual(self.store.ctl("members", "remove", "4").returncode, 0)

    def test_data_keeps_its_store_and_a_damaged_table_is_replaced(self):
        """R-raft-19"""
        values = [random.Random(n).randbytes(1_000_000) for n in range(17)]  # one table
        for n, value in enumerate(values):
            put = self.store.ctl_until_known("put", f"key{n}", "-", input=value)
            self.assertEqual(put.returncode, 0, put.stderr.decode())
        self.store.cluster("stop")
        refused = self.store.cluster("--store", "map")
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("has a store of the kind mvcc; start it with --store mvcc",
                      refused.stderr.decode())
        folder = self.store.path / "out/cluster/n3/store/mvcc"
        tables = sorted(folder.glob("*/*.sst"), key=lambda table: table.stat().st_size)
        with open(tables[-1], "r+b") as table:
            table.seek(tables[-1].stat().st_size // 2)
            table.write(b"damaged!")
        self.start()
        for n, value in enumerate(values):
            for _ in range(100):  # until it has started again
                # The member reads its own table; plumbctl may ask the leader.
                got = self.etcdctl(f"get key{n} --print-value-only", server=3)
                if got.returncode == 0:
                    break
            self.assertEqual(got.stdout, value + b"\n", (n, got.stderr.decode()))
        messages = (self.store.path / "out/cluster/n3.log").read_text(encoding="ascii")
        self.assertRegex(messages, r"starts again: .*\.sst.*; a leader sends the state again")


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    unittest.main()
