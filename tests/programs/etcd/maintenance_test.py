"""Alarms, defragmentation, snapshots and mirrors with etcdctl: maintenance_test.py PROGRAMS."""

import hashlib
import json
import random
import re
import unittest

from support import NODES, PATIENT_ETCDCTL, Cluster, ask_http, bytes_in, etcd, insist, main, until

QUOTA = 4 << 20


class Maintenance(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Cluster("mvcc", members=[1]))

    def start_etcd(self, *flags):
        return self.enterContext(etcd.Etcd(*flags, kind="etcd", members=[1]))[1].start()

    def start(self, count, name, *flags):
        return [self.place[node].start(*flags, members=NODES[:count], data=f"{name}{node}")
                for node in NODES[:count]]

    def start_as_etcd(self, count, name, *flags):
        first = ",".join(f"{name}{node}=http://{self.place.peer(node)}" for node in NODES[:count])
        return [self.place[node].start(f"--name={name}{node}", "--initial-cluster", first, *flags,
                                       kind="mvcc as etcd", scheme="http", data=f"{name}{node}")
                for node in NODES[:count]]

    def succeed(self, node, *words):
        return insist(node.etcdctl, *words).stdout

    def read_all(self, node):
        """(revision, keys with their values and revisions)."""
        found = json.loads(self.succeed(node, "get", "", "--prefix", "-w", "json"))
        return found["header"]["revision"], found.get("kvs", [])

    def fill_and_recover(self, node):
        """What etcdctl prints, without its own log and with 0 for all numbers."""
        lines = []

        def run(*words, **options):
            result = node.etcdctl(*words, **options)
            text = re.sub(r'(?m)^\{"level".*\n', "", (result.stdout + result.stderr).decode())
            lines.append((words[0], result.returncode, re.sub(r"\d+", "0", text)))

        self.succeed(node, "get", "k")
        for number in range(10):
            value = random.Random(number).randbytes(900 << 10)
            if node.etcdctl("put", f"k{number}", input=value).returncode != 0:
                break
        run("put", "k", "v")
        run("alarm", "list")
        lines.append(ask_http(node.address, "GET", "/health")[0])
        run("lease", "grant", "3600")
        run("txn", input=b"\nput k v\n\n\n")
        run("get", "k0", "--keys-only")
        run("del", "k", "--prefix")
        run("compact", str(self.read_all(node)[0]))
        run("defrag")
        run("alarm", "disarm")
        run("alarm", "list")
        run("put", "k", "v")
        lines.append(ask_http(node.address, "GET", "/health")[0])
        run("endpoint", "hashkv")
        run("snapshot", "save", "saved.db")
        return lines

    def test_a_full_store_recovers_as_etcd_does(self):
        theirs = self.start_etcd("--quota-backend-bytes", str(QUOTA))
        ours, = self.start(1, "n", "--quota-backend-bytes", str(QUOTA),
                           "--snapshot-log-kib", "1024")
        expected = self.fill_and_recover(theirs)
        self.assertEqual(expected[1], ("alarm", 0, "memberID:0 alarm:NOSPACE \n"))
        self.assertEqual(self.fill_and_recover(ours), expected)
        self.assertIn("has raised the alarm NOSPACE", ours.log())
        tables = next(ours.data.rglob("mvcc"))
        until(lambda: bytes_in(tables) < 100 << 10)

    def test_a_snapshot_starts_new_clusters_with_later_revisions(self):
        former, = self.start(1, "former")
        self.succeed(former, "put", "color", "blue")
        self.succeed(former, "snapshot", "save", "saved.db")
        saved = (self.place.path / "saved.db").read_bytes()
        self.assertEqual((len(saved) % 512, hashlib.sha256(saved[:-32]).digest()),
                         (32, saved[-32:]))
        keys = self.read_all(former)[1]
        members = [former]
        for count, start in ((3, self.start_as_etcd), (1, self.start)):
            self.succeed(members[0], "put", "lost", "key")
            seen = self.read_all(members[0])[0]
            self.place.kill()
            members = start(count, f"of{count}-", "--restore", "saved.db",
                            "--experimental-initial-corrupt-check=true")
            for member in members:
                revision, found = self.read_all(member)
                self.assertEqual(found, keys)
                self.assertGreater(revision, seen)
            self.assertEqual(self.succeed(members[0], "member", "list").count(b"\n"), count)
            # R-etcd-24
            members[-1].await_line("all members have the same state")
        members[0].kill()
        (self.place.path / "other.db").write_bytes(saved * 2)
        self.refuse("has a store already", "--restore", "other.db", data="of1-1")
        for at in (0, len(saved) // 2, len(saved) - 33, len(saved) - 1):
            changed = saved[:at] + bytes([saved[at] ^ 1]) + saved[at + 1:]
            (self.place.path / "changed.db").write_bytes(changed)
            self.refuse("SHA-256 differs", "--restore", "changed.db")
        self.assertEqual(list((self.place.path / "new").rglob("mvcc")), [])

    def test_a_snapshot_has_the_accounts(self):
        former, = self.start(1, "former")
        root = ("--user", "root:secret")
        for words in (("user", "add", root[1]), ("user", "grant-role", "root", "root"),
                      ("auth", "enable"), (*root, "put", "k", "v"),
                      (*root, "snapshot", "save", "saved.db")):
            self.succeed(former, *words)
        former.kill()
        first, second = self.start(2, "new", "--restore", "saved.db",
                                   "--experimental-initial-corrupt-check")
        self.assertEqual(self.succeed(first, *root, "get", "k"), b"k\nv\n")
        self.assertIn(b"user name is empty", second.etcdctl("get", "k").stderr)
        second.await_line("all members have the same state")

    def refuse(self, reason, *flags, data="new"):
        result = self.place.run(*self.place[1].command(*flags, data=data))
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
            self.refuse(reason, *flags)

    def test_it_reports_the_emulated_version(self):
        member, = self.start(1, "n", "--emulated-etcd-version", "3.5.13")
        self.assertIn(b", 3.5.13, ", member.etcdctl("endpoint", "status").stdout)
        self.assertEqual(json.loads(ask_http(member.address, "GET", "/version")[1]),
                         {"etcdserver": "3.5.13", "etcdcluster": "3.5.0"})

    def test_old_revisions_are_compacted_by_themselves(self):
        member, = self.start(1, "n", "--auto-compaction-retention", "200ms",
                             "--memory-mib-max", "256")
        for value in "ab":
            self.succeed(member, "put", "k", value)
        until(lambda: b"has been compacted" in member.etcdctl("get", "k", "--rev", "2").stderr)

    def test_a_mirror_follows_etcd_while_writes_continue(self):
        theirs = self.start_etcd()
        ours = self.start(3, "n")
        for number in range(5):
            self.succeed(theirs, "put", f"old{number}", "before")
        self.succeed(ours[1], "get", "k")
        self.place.spawn("etcdctl", *PATIENT_ETCDCTL, "--endpoints", theirs.address, "make-mirror",
                         ours[1].address)
        for number in range(5):
            self.succeed(theirs, "put", f"new{number}", "during")
            self.succeed(theirs, *(("del", f"old{number}") if number % 2 else
                                   ("put", f"old{number}", "again")))
        self.succeed(theirs, "put", "moved", "yes")
        until(lambda: self.succeed(ours[0], "get", "moved"))
        self.assertEqual(self.succeed(ours[2], "get", "", "--prefix"),
                         self.succeed(theirs, "get", "", "--prefix"))


if __name__ == "__main__":
    main("programs")
