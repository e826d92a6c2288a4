"""Debian's etcdctl and plumbctl on a store of the kind mvcc: etcdctl_test.py PROGRAMS."""

import pathlib
import random
import unittest

from support import PATIENT_CTL, PATIENT_ETCDCTL, Place, etcd, insist, main
from transcripts import Comparison, parse

SCRIPT = pathlib.Path(__file__).with_name("etcdctl.txt")


def script():
    """(commands for each member, commands that change the members)"""
    for_each, changes = map(parse, SCRIPT.read_text(encoding="ascii").split("\n---\n"))
    puts = "".join(f"put {n} x\n" for n in range(129))
    return for_each + [["txn", f"\n{puts}\n\n"], ["put large", "x" * 1_600_000]], changes


class AgainstEtcd(Comparison):
    def test_etcdctl_prints_the_same(self):
        """R-etcd-2, R-etcd-3, R-etcd-5, R-etcd-7, R-etcd-11, R-etcd-14, R-etcd-16, R-etcd-18,
        R-etcd-19, R-etcd-20"""
        # The output names the leader, which a busy machine must not change.
        stores = etcd.both_by_flags(self, ["--election-timeout=1000"])
        for_each, changes = script()
        self.compare(stores, 1, for_each)  # the leader
        self.compare(stores, 2, for_each + changes)

    def test_the_same_with_tls_and_accounts(self):
        stores = etcd.both_by_flags(self, ["--election-timeout=1000"], tls=True,
                                    accounts=True)
        for_each, changes = script()
        self.compare(stores, 2, for_each + changes)


class WithMvccStore(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(Place())
        cls.store.dev_cluster("--store", "mvcc")

    def etcdctl(self, words, server=1):
        return self.store.run("etcdctl", "--endpoints", self.store.servers[server - 1],
                              *PATIENT_ETCDCTL, *words.split())

    def expect(self, words, printed, **options):
        result = self.etcdctl(words, **options)
        self.assertEqual(result.returncode, 0, (words, result.stderr.decode()))
        self.assertIn(printed, result.stdout.decode(), words)

    def watch(self, words, server):
        """What a running `etcdctl watch` prints."""
        command = ["etcdctl", "--endpoints", self.store.servers[server - 1], "watch"]
        process = self.store.spawn(*command, *PATIENT_ETCDCTL, *words.split())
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
        self.assertEqual(self.store.ctl(PATIENT_CTL, "get", "shared").stdout, b"etcd")
        self.assertEqual(self.store.ctl(PATIENT_CTL, "put", "shared", "plumbctl").returncode, 0)
        self.expect("get shared", "shared\nplumbctl\n")
        _, status = self.store.json(PATIENT_CTL, "status")
        self.assertEqual({member["kind"] for member in status["members"]}, {"mvcc"})

    def test_the_command_for_a_new_member_names_the_store(self):
        _, added = self.store.json(PATIENT_CTL, "members", "add", "4=127.0.0.1:9", "--learner")
        self.assertRegex(added["command"], "^plumbd replica --store mvcc --node 4 --join ")
        self.assertEqual(self.store.ctl(PATIENT_CTL, "members", "remove", "4").returncode, 0)

    def test_data_keeps_its_store_and_a_damaged_table_is_replaced(self):
        """R-raft-19"""
        values = [random.Random(n).randbytes(1_000_000) for n in range(17)]  # one table
        for n, value in enumerate(values):
            put = self.store.ctl_until_known("put", PATIENT_CTL, f"key{n}", "-", input=value)
            self.assertEqual(put.returncode, 0, put.stderr.decode())
        self.store.dev_cluster("stop")
        refused = self.store.dev_cluster("--store", "map", check=False)
        self.assertNotEqual(refused.returncode, 0)
        self.assertIn("has a store of the kind mvcc; start it with --store mvcc", refused.stderr)
        folder = self.store.path / "out/cluster/n3/store/mvcc"
        tables = sorted(folder.glob("*/*.sst"), key=lambda table: table.stat().st_size)
        with open(tables[-1], "r+b") as table:
            table.seek(tables[-1].stat().st_size // 2)
            table.write(b"damaged!")
        self.store.dev_cluster()
        for n, value in enumerate(values):
            # The member reads its own table, and restarts meanwhile; plumbctl may ask the leader.
            got = insist(self.store.run, "etcdctl", "--endpoints", self.store.servers[2], "get",
                         f"key{n}", "--print-value-only")
            self.assertEqual(got.stdout, value + b"\n", (n, got.stderr.decode()))
        messages = (self.store.path / "out/cluster/n3.log").read_text(encoding="ascii")
        self.assertRegex(messages, r"starts again: .*\.sst.*; a leader sends the state again")


if __name__ == "__main__":
    main("programs")
