"""Debian's etcdctl and plumbctl on a store of the kind mvcc: etcdctl_test.py PROGRAMS."""

import json
import pathlib
import random
import re
import shlex
import shutil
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
    (r"^Member +\w+ (\w+ \w+) cluster +\w+", r"Member ID \1 cluster ID"),
    (r"transferred from \w+ to \w+", "transferred from ID to ID"),
    (r'(?<=ETCD_INITIAL_CLUSTER=")[^"]*', lambda found: ",".join(sorted(found[0].split(",")))),
    (r"[0-9a-f]{13,16}", "ID"),
    (r"^\w+, (\w*started)", r"ID, \1"),
    (r"^(\S+), \w+, ([\d.]+), [^,]+, (\w+, \w+), \d+, \d+, \d+",
     r"\1, ID, \2, SIZE, \3, TERM, INDEX, INDEX"),
    (r"^(\S+), \d+$", r"\1, HASH"),
    (r"remaining\(\d+s\)", "remaining(TIME)"),
    (r"took = \S+", "took = TIME"),
]


class Session:
    """Sends commands to one server of a store, and writes down what etcdctl prints."""

    def __init__(self, members, node):
        self.members = members
        self.addresses = [(members.server(n), f"server{n}") for n in range(1, 7)]
        self.addresses += [(members.peer(n), f"peer{n}") for n in range(1, 7)]
        self.node = node
        self.lease = ""
        self.added = ""  # what the last `member add` has printed
        self.start = json.loads(self.run(["get", "x", "-w", "json"], b"")[1])["header"]["revision"]

    def command(self, words):
        # With accounts, only the leader of etcd 3.4 can promote a member.
        node = 1 if self.members.has_accounts and "promote" in words else self.node
        return ["etcdctl", "--endpoints", self.members.server(node), *self.members.client_flags,
                *words]

    def run(self, words, given):
        """(exit code, output, error)"""
        with subprocess.Popen(self.command(words), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, cwd=self.members.path) as process:
            if words[0] not in ("watch", "elect"):
                output, error = process.communicate(given, timeout=store.SECONDS_MAX)
                return process.returncode, output.decode(), error.decode()
            output = ""
            for line in process.stdout:
                output += line.decode()
                if output.endswith("\nend\n"):
                    process.kill()
                    return 0, output, ""
            return process.wait(), output, process.stderr.read().decode()

    def find_member(self, node):
        listed = json.loads(self.run(["member", "list", "-w", "json"], b"")[1])["members"]
        url = self.members.url(self.members.peer(node))
        return next(member for member in listed if url in member["peerURLs"])

    def act(self, action, node):
        """Does what an operator does between commands."""
        if action == "start":
            self.members.start(node, added=self.added)
            self.members.await_start(node)
            etcd.until(lambda: self.find_member(node).get("clientURLs"))
            return ""
        status = self.members.processes[node].wait(store.SECONDS_MAX)
        shutil.rmtree(self.members.path / f"n{node}")
        return f"exit code {status}"

    def transcript(self, line, given):
        if line.startswith("!"):
            return self.act(line.split()[1], int(line.split()[2]))
        line = re.sub(r"@(\d+)", lambda found: str(self.start + int(found[1])), line)
        command = line.replace("@lease", self.lease).replace("@all", ",".join(self.members.servers))
        command = command.replace("http://", self.members.url(""))
        command = re.sub(r"@peer(\d)", lambda found: self.members.peer(int(found[1])), command)
        command = re.sub(r"@n(\d)", lambda found: f"{self.find_member(int(found[1]))['ID']:x}",
                         command)
        words = shlex.split(command.removeprefix("?"))
        if line.startswith("?"):
            status, output, error = etcd.until(
                lambda: (result := self.run(words, b""))[0] == 0 and result)
        else:
            status, output, error = self.run(words, given.encode())
        if "ETCD_NAME" in output:
            self.added = output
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


def parse(text):
    """[command, input]"""
    commands = []
    for line in text.splitlines():
        if line.startswith("|"):
            commands[-1][1] += line[2:] + "\n"
        elif line and not line.startswith("#"):
            commands.append([line, ""])
    return commands


def script():
    """(commands for each member, commands that change the members)"""
    for_each, changes = map(parse, SCRIPT.read_text(encoding="ascii").split("\n---\n"))
    puts = "".join(f"put {n} x\n" for n in range(129))
    return for_each + [["txn", f"\n{puts}\n\n"], ["put large", "x" * 1_600_000]], changes


class AgainstEtcd(unittest.TestCase):
    maxDiff = None

    def test_etcdctl_prints_the_same(self):
        """R-etcd-2, R-etcd-3, R-etcd-5, R-etcd-7, R-etcd-11, R-etcd-14, R-etcd-16, R-etcd-18,
        R-etcd-19, R-etcd-20"""
        # The output names the leader, which a busy machine must not change.
        stores = etcd.both_by_flags(self, PROGRAMS, ["--election-timeout=1000"])
        for_each, changes = script()
        self.compare(stores, 1, for_each)  # the leader
        self.compare(stores, 2, for_each + changes)

    def test_the_same_with_tls_and_accounts(self):
        stores = etcd.both_by_flags(self, PROGRAMS, ["--election-timeout=1000"], tls=True,
                                    accounts=True)
        for_each, changes = script()
        self.compare(stores, 2, for_each + changes)

    def compare(self, stores, node, commands):
        sessions = [Session(members, node) for members in stores]
        with futures.ThreadPoolExecutor() as together:
            transcripts = together.map(
                lambda session: [session.transcript(*command) for command in commands], sessions)
        for (line, _), expected, printed in zip(commands, *transcripts, strict=True):
            with self.subTest(server=node, command=line):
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
