"""A new identity repeats no number: new_identity_test.py PROGRAMS CLOCK_AHEAD_LIBRARY.

A hash ring gives its clients no revision, and has no watches.
"""

import json
import unittest

from support import PATIENT_CTL, Cluster, given, insist, main, open_http, until
from support.etcd import Etcd
from support.etcd_json import Gateway

LOST = 3  # writes


def mvcc_refuses(node, revision, _):
    responses = Gateway(node.address).watch(key=b"color", start_revision=revision + 1)
    first = next(one for one in responses if not one.get("created"))
    return int(first.get("compact_revision", 0)) > revision


def controller_refuses(node, revision, _):
    with open_http(node.address, "GET", f"/v1/stream?since={revision}") as lines:
        return b"reset" in next(line for line in lines if line.startswith(b"event:"))


def binlog_refuses(node, _, output):
    changes = [json.loads(line) for line in output.splitlines()]
    last = max(one["position"] for one in changes if one.get("partition") == 1)
    readers = (insist(node.ctl, "binlog", "--resume", "-", input=output, codes=(0, 1)),
               insist(node.ctl, "binlog", 1, "--from", last + 1, codes=(0, 1)))
    return all(one.returncode == 1 and b"snapshot" in one.stderr for one in readers)


# Whether a watch gets an error that resumes after this revision, or this output of the binlog.
REFUSES = {"mvcc": mvcc_refuses, "mvcc as etcd": mvcc_refuses, "controller": controller_refuses,
           "partition": binlog_refuses}


class Clients(unittest.TestCase):
    """They hold the last revision or etag, and the place of a watch."""

    held, binlog = 0, None

    def write(self, node, count=1):
        for _ in range(count):
            node.place.use_servers(node.number)
            answer = until(lambda: (put := node.place.json("put", "color", "blue"))[0] == 0 and put,
                           node.log)
            self.assertGreater(answer[1]["revision"], self.held)
            self.held = answer[1]["revision"]
        self.assertLess(self.held, 10**14 if "mvcc" in node.place.kind else 2**53)
        if node.place.kind == "partition":
            self.binlog = node.insist("binlog")

    def check_new_store(self, node):
        """The new store passes the old place in the history, so only a new number can help."""
        old = self.held, self.binlog
        self.write(node, 2 * LOST)
        if refuses := REFUSES.get(node.place.kind):
            self.assertTrue(refuses(node, *old))

    def recover(self, node, *flags):
        node.place.kill()
        done = node.place.plumbd("recover", node.data, "--accept-loss")
        self.assertEqual(done.returncode, 0, done.stderr)
        return node.start(*flags)


class AnyStore:
    def cluster(self, members):
        flags = ("--stage=binlog", "--split-at=m") if self.kind == "partition" else ()
        return self.enterContext(Cluster(self.kind, *flags, members=members))

    def init(self, node, file, *variables):
        node.place.empty(node.number)
        plumbd, *words = node.command("--no-bootstrap", f"--restore={file}")
        done = node.place.run("env", *variables, plumbd, "init", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        return node.start("--no-bootstrap")

    def recover_old_copy(self, node):
        node.copy_data("copy")
        self.write(node, LOST)
        node.replace_data("copy")
        self.check_new_store(self.recover(node, "--no-bootstrap"))

    def test_recovery_of_a_member_that_lags(self):
        store = self.cluster((1, 2, 3))
        store.start()
        self.write(store[1])
        store[3].insist("put", "shape", "round")
        store[3].stop()
        self.write(store[1], LOST)
        self.check_new_store(self.recover(store[3]))
        store.empty(1)
        store[1].start("--no-bootstrap")
        self.write(store[1])

    def test_restores_in_any_order_and_recoveries_between(self):
        node = self.cluster([1])[1].start()
        for day in ("monday", "tuesday"):
            self.write(node, LOST)
            node.insist("backup", day)
        self.write(node, LOST)
        for day in ("monday", "tuesday"):
            self.check_new_store(self.init(node, day))
        self.recover_old_copy(node)
        node.place.empty(1)
        self.check_new_store(node.start("--restore=monday"))

    def test_clocks_that_are_behind_the_revision(self):
        node = self.cluster([1])[1].start()
        self.write(node)
        node.insist("backup", "first")
        fast = {"LD_PRELOAD": str(given.clock_ahead)}
        self.init(node, "first", f"LD_PRELOAD={given.clock_ahead}")
        node.start("--no-bootstrap", variables=fast)
        for day in ("monday", "tuesday"):
            self.write(node, LOST)
            node.insist("backup", day)
        node.copy_data("ahead")
        self.write(node, LOST)
        for day in ("tuesday", "monday"):
            self.check_new_store(self.init(node, day))
        node.replace_data("ahead")
        self.check_new_store(self.recover(node, "--no-bootstrap"))


class Map(AnyStore, Clients):
    kind = "map"


class Mvcc(AnyStore, Clients):
    kind = "mvcc"


class Controller(AnyStore, Clients):
    kind = "controller"


class Partitions(AnyStore, Clients):
    kind = "partition"

    def test_a_restore_with_a_slow_clock_expires_no_key(self):
        node = self.cluster([1])[1].start(variables={"LD_PRELOAD": str(given.clock_ahead)})
        node.insist("put", "lock", "ann", "--ttl=3600")
        node.insist("backup", "saved")
        self.write(node, LOST)
        self.check_new_store(self.init(node, "saved"))
        self.assertEqual(node.insist("get", "lock", codes=(0, 1)), b"ann")
        self.check_new_store(self.recover(node, "--no-bootstrap"))
        self.assertEqual(node.insist("get", "lock", codes=(0, 1)), b"ann")

    def lose_writes_of_partition(self, nodes):
        """The registry has five members, and keeps its majority."""
        store = self.cluster(range(1, 6))
        store.start()
        self.write(store[4])
        store[4].insist("partition", "move", 1, f"--nodes={nodes}", PATIENT_CTL)
        store[4].insist("partition", "move", 2, "--nodes=4,5", PATIENT_CTL)
        store[1].stop()
        self.write(store[4], LOST)
        store.kill(2, 3)
        store.start(1)
        return store

    def rescue(self, store, *words):
        store[4].insist("partition", *words, "--accept-loss")
        self.check_new_store(store[4])

    def test_promotion_beside_silent_replicas(self):
        self.rescue(self.lose_writes_of_partition("1,2,3"), "promote", 1, "--node=1")

    def test_promotion_beside_new_disks(self):
        store = self.lose_writes_of_partition("1,2,3")
        store.empty(2, 3)
        store.start(2, 3)
        until(lambda: "partition promote 1" in store.ctl("status", text=True).stdout)
        self.rescue(store, "promote", 1, "--node=1")

    def test_reset(self):
        self.rescue(self.lose_writes_of_partition("2,3"), "reset", 1)


class EtcdFlags(Clients):
    def test_forced_new_cluster(self):
        members = self.enterContext(Etcd())
        members.start()
        self.write(members[3])
        members[3].stop()
        self.write(members[1], LOST)
        members.kill()
        self.check_new_store(members[3].start("--force-new-cluster"))
        # Its only member goes back to an old copy.
        members[3].copy_data("copy")
        self.write(members[3], LOST)
        members[3].replace_data("copy")
        members[3].start().stop()
        self.check_new_store(members[3].start("--force-new-cluster"))

    def test_snapshot_of_etcd(self):
        with Etcd(kind="etcd", members=[1]) as theirs, Etcd() as ours:
            theirs.start()
            client = Gateway(theirs[1].address)
            client.call("kv/put", key=b"color", value=b"red")
            theirs.etcdctl("snapshot", "save", ours.path / "saved")
            client.call("kv/put", key=b"color", value=b"green")
            self.held = client.revision()
            ours.restore("saved")
            self.check_new_store(ours[1])
            self.assertEqual({Gateway(one.address).revision() for one in ours}, {self.held})


if __name__ == "__main__":
    main("programs", "clock_ahead")
