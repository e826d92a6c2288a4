"""Alarms, defragmentation, snapshots and mirrors with etcdctl: maintenance_test.py PROGRAMS."""

import contextlib
import hashlib
import http.client
import json
import random
import re
import subprocess
import sys
import unittest

import store
from mvcc_member import Member, bytes_in, wait_until

PROGRAMS = ""  # set by main
PATIENCE = ["--dial-timeout", "30s", "--command-timeout", "50s"]
QUOTA = 4 << 20


def health_of(address):
    connection = http.client.HTTPConnection(address, timeout=store.SECONDS_MAX)
    with contextlib.closing(connection):
        connection.request("GET", "/health")
        return connection.getresponse().status


class Maintenance(unittest.TestCase):
    def setUp(self):
        self.place = store.Store(PROGRAMS)
        self.addCleanup(self.place.close)

    def spawn(self, *words):
        process = subprocess.Popen(words, cwd=self.place.path, stdin=subprocess.DEVNULL,
                                   stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def start_etcd(self, *flags):
        """Returns its address."""
        client, peer = (f"http://127.0.0.1:{self.place.base + at}" for at in (9, 9 - 1000))
        self.spawn("/usr/bin/etcd", "--listen-client-urls", client, "--advertise-client-urls",
                   client, "--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer,
                   "--initial-cluster", f"default={peer}", *flags)
        return client.removeprefix("http://")

    def start(self, count, name, *flags):
        members = [Member(self.place, node) for node in range(1, count + 1)]
        for node, member in enumerate(members):
            self.addCleanup(member.kill)
            member.start("--peer", ",".join(one.peer for one in members),
                         "--data", f"{name}{node}", *flags)
        return members

    def start_as_etcd(self, count, name, *flags):
        members = [Member(self.place, node) for node in range(1, count + 1)]
        peers = [f"http://{member.peer.partition('=')[2]}" for member in members]
        first = ",".join(f"{name}{node}={peer}" for node, peer in enumerate(peers))
        for node, member in enumerate(members):
            self.addCleanup(member.kill)
            member.command = member.command[:2]
            member.start("--name", f"{name}{node}", "--initial-cluster", first,
                         "--listen-client-urls", f"http://{member.address}",
                         "--listen-peer-urls", peers[node], *flags)
        return members

    def etcdctl(self, address, *words, **options):
        return self.place.run("etcdctl", *PATIENCE, "--endpoints", address, *words, **options)

    def succeed(self, address, *words):
        """Repeats the command, whose answer may be lost on a busy machine."""
        results = []
        wait_until(lambda: results.append(self.etcdctl(address, *words))
                   or results[-1].returncode == 0)
        return results[-1].stdout

    def read_all(self, address):
        """(revision, keys with their values and revisions)."""
        found = json.loads(self.succeed(address, "get", "", "--prefix", "-w", "json"))
        return found["header"]["revision"], found.get("kvs", [])

    def fill_and_recover(self, address):
        """What etcdctl prints, without its own log and with 0 for all numbers."""
        lines = []

        def run(*words, **options):
            result = self.etcdctl(address, *words, **options)
            text = re.sub(r'(?m)^\{"level".*\n', "", (result.stdout + result.stderr).decode())
            lines.append((words[0], result.returncode, re.sub(r"\d+", "0", text)))

        self.succeed(address, "get", "k")
        for number in range(10):
            value = random.Random(number).randbytes(900 << 10)
            if self.etcdctl(address, "put", f"k{number}", input=value).returncode != 0:
                break
        run("put", "k", "v")
        run("alarm", "list")
        lines.append(health_of(address))
        run("lease", "grant", "100")
        run("txn", input=b"\nput k v\n\n\n")
        run("get", "k0", "--keys-only")
        run("del", "k", "--prefix")
        run("compact", str(self.read_all(address)[0]))
        run("defrag")
        run("alarm", "disarm")
        run("alarm", "list")
        run("put", "k", "v")
        lines.append(health_of(address))
        run("endpoint", "hashkv")
        run("snapshot", "save", "saved.db")
        return lines

    def test_a_full_store_recovers_as_etcd_does(self):
        theirs = self.start_etcd("--quota-backend-bytes", str(QUOTA))
        ours, = self.start(1, "n", "--quota-backend-bytes", str(QUOTA),
                           "--snapshot-log-kib", "1024")
        expected = self.fill_and_recover(theirs)
        self.assertEqual(expected[1], ("alarm", 0, "memberID:0 alarm:NOSPACE \n"))
        self.assertEqual(self.fill_and_recover(ours.address), expected)
        self.assertIn("has raised the alarm NOSPACE", ours.log.read_text())
        tables = next((self.place.path / "n0").rglob("mvcc"))
        wait_until(lambda: bytes_in(tables) < 100 << 10)

    def test_a_snapshot_starts_new_clusters_with_later_revisions(self):
        former, = self.start(1, "former")
        self.succeed(former.address, "put", "color", "blue")
        self.succeed(former.address, "snapshot", "save", "saved.db")
        saved = (self.place.path / "saved.db").read_bytes()
        self.assertEqual((len(saved) % 512, hashlib.sha256(saved[:-32]).digest()),
                         (32, saved[-32:]))
        keys = self.read_all(former.address)[1]
        members = [former]
        for count, start in ((3, self.start_as_etcd), (1, self.start)):
            self.succeed(members[0].address, "put", "lost", "key")
            seen = self.read_all(members[0].address)[0]
            for member in members:
                member.kill()
            members = start(count, f"of{count}-", "--restore", "saved.db",
                            "--experimental-initial-corrupt-check=true")
            for member in members:
                revision, found = self.read_all(member.address)
                self.assertEqual(found, keys)
                self.assertGreater(revision, seen)
            self.assertEqual(self.succeed(members[0].address, "member", "list").count(b"\n"), count)
            # R-etcd-24
            wait_until(lambda: "all members have the same state" in members[-1].log.read_text())
        members[0].kill()
        self.refuse("has a store already", "--data", "of1-0", "--restore", "saved.db")
        for at in (0, len(saved) // 2, len(saved) - 33, len(saved) - 1):
            changed = saved[:at] + bytes([saved[at] ^ 1]) + saved[at + 1:]
            (self.place.path / "changed.db").write_bytes(changed)
            self.refuse("SHA-256 differs", "--data", "new", "--restore", "changed.db")
        self.assertEqual(list((self.place.path / "new").rglob("mvcc")), [])

    def test_a_snapshot_has_the_accounts(self):
        former, = self.start(1, "former")
        root = ("--user", "root:secret")
        for words in (("user", "add", root[1]), ("user", "grant-role", "root", "root"),
                      ("auth", "enable"), (*root, "put", "k", "v"),
                      (*root, "snapshot", "save", "saved.db")):
            self.succeed(former.address, *words)
        former.kill()
        first, second = self.start(2, "new", "--restore", "saved.db",
                                   "--experimental-initial-corrupt-check")
        self.assertEqual(self.succeed(first.address, *root, "get", "k"), b"k\nv\n")
        self.assertIn(b"user name is empty", self.etcdctl(second.address, "get", "k").stderr)
        wait_until(lambda: "all members have the same state" in second.log.read_text())

    def refuse(self, reason, *flags):
        member = Member(self.place)
        result = self.place.run(*member.command, "--peer", member.peer, *flags)
        self.assertEqual((result.returncode, result.stderr.count(b"\n")), (2, 1), result.stderr)
        self.assertIn(reason, result.stderr.decode())

    def test_wrong_values_are_refused_in_one_line(self):
        for reason, *flags in (
                ("is no time", "--auto-compaction-retention", "1d"),
                ("is no time", "--experimental-corrupt-check-time", "5"),
                ("no number of revisions", "--auto-compaction-mode", "revision",
                 "--auto-compaction-retention", "1h"),
                ("at least 256", "--memory-mib-max", "255"),
                *(("no version", "--emulated-etcd-version", text)
                  for text in ("3.5", "v3.5.13", "3.05.1", '3.5.1"', "3..1")),
                ("cannot be read", "--restore", "absent.db")):
            self.refuse(reason, "--data", "new", *flags)

    def test_it_reports_the_emulated_version(self):
        member, = self.start(1, "n", "--emulated-etcd-version", "3.5.13")
        self.assertIn(b", 3.5.13, ", self.etcdctl(member.address, "endpoint", "status").stdout)
        connection = http.client.HTTPConnection(member.address, timeout=store.SECONDS_MAX)
        self.addCleanup(connection.close)
        connection.request("GET", "/version")
        self.assertEqual(json.load(connection.getresponse()),
                         {"etcdserver": "3.5.13", "etcdcluster": "3.5.0"})

    def test_old_revisions_are_compacted_by_themselves(self):
        member, = self.start(1, "n", "--auto-compaction-retention", "200ms",
                             "--memory-mib-max", "256")
        for value in "ab":
            self.succeed(member.address, "put", "k", value)
        wait_until(lambda: b"has been compacted"
                   in self.etcdctl(member.address, "get", "k", "--rev", "2").stderr)

    def test_a_mirror_follows_etcd_while_writes_continue(self):
        theirs = self.start_etcd()
        ours = self.start(3, "n")
        for number in range(5):
            self.succeed(theirs, "put", f"old{number}", "before")
        self.succeed(ours[1].address, "get", "k")
        self.spawn("etcdctl", *PATIENCE, "--endpoints", theirs, "make-mirror", ours[1].address)
        for number in range(5):
            self.succeed(theirs, "put", f"new{number}", "during")
            self.succeed(theirs, *(("del", f"old{number}") if number % 2 else
                                   ("put", f"old{number}", "again")))
        self.succeed(theirs, "put", "moved", "yes")
        wait_until(lambda: self.succeed(ours[0].address, "get", "moved"))
        self.assertEqual(self.succeed(ours[2].address, "get", "", "--prefix"),
                         self.succeed(theirs, "get", "", "--prefix"))


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    unittest.main()
