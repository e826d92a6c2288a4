"""Without --no-bootstrap, no cluster stops or enters another: strangers_test.py PROGRAMS."""

import shutil
import unittest

from support import insist, main, until
from support.certificates import Authority
from support.slipping_store import PAIRS, SlippingStore


class EachStore:
    def setUp(self):
        self.store = self.enterContext(SlippingStore(self.kind))

    def test_a_cluster_serves_after_a_move_to_the_address_of_a_dead_member(self):
        store = self.store.begin()
        store.kill(1)
        own = ["--node=1", f"--discovery={store.address(9)}", "--service=own"]
        own = own if self.kind == "ring" else []
        alone = ["--node=1", f"--peer=1={store.peer(4)}"]
        store.launch(4, *own, *(alone[1:] if own else alone))
        store.do("put", "own", "1", store.at(4))
        store.kill(4)
        store.launch(1, *own, data="n4")
        self.assertEqual(store.await_status("ignores the calls of the cluster", 1).returncode, 0)
        store.do("put", "own", "2")
        self.assertEqual(store.pairs(), {"own": "2"})
        self.assertNotIn("refuses clients", store.nodes[1].log())

    def test_a_failed_handshake_is_not_silence(self):
        store = self.store

        def flags_of(name):
            authority = Authority(store.path / name)
            cert, key = authority.issue("peer")
            return [f"--peer-cert-file={cert}", f"--peer-key-file={key}",
                    f"--peer-trusted-ca-file={authority.cert}"]

        usual = flags_of("usual")
        store.found(*usual).grow(2, 3, flags=usual)
        store.unmount(1)
        store.empty_discovery()
        for flags in (flags_of("other"), []):
            store.launch_first(*flags).await_line("bootstraps no", "handshake")
            self.assertFalse(store.is_ready(1))


class EachRaftStore(EachStore):
    def launch_listed(self, *numbers):
        peers = ",".join(f"{n}={self.store.peer(n)}" for n in (1, 2, 3))
        for n in numbers:
            self.store.launch(n, f"--node={n}", f"--peer={peers}")

    def remove_first(self):
        store = self.store
        if self.kind == "partition":
            until(lambda: store.ctl("partition", "drain", 1, store.at(2)).returncode == 0)
        until(lambda: store.ctl("members", "remove", 1, store.at(2)) and [2, 3, 4] == [
            one["node"] for one in store.json("members", store.at(2))[1].get("members", [])])
        store.unmount(1)

    def test_a_leftover_restore_displaces_no_majority(self):
        store = self.store.found()
        insist(store.ctl, "backup", "file")
        store.unmount(1)
        store.begin("--restore=file").kill(1, 2, 3)
        shutil.rmtree(store.path / "n1")
        store.again(1)
        store.await_members(1)
        for n in (2, 3):
            store.again(n).await_ready()
        store.nodes[1].await_line("refuses clients")
        self.assertEqual(store.await_status("node 1 has the data of another").returncode, 3)
        self.assertEqual(store.pairs(store.at(2)), PAIRS)

    def test_staging_on_a_freed_machine_keeps_no_node_from_starting(self):
        store = self.store.begin(nodes=4)
        insist(store.ctl, "backup", "file")
        self.remove_first()
        store.found("--restore=file")
        store.again(2).await_ready().await_line("stays in the cluster")
        store.do("put", "a0", "new", store.at(2))
        self.assertEqual(store.pairs(), PAIRS)

    def test_a_new_cluster_begins_at_the_address_of_a_removed_member(self):
        store = self.store
        self.launch_listed(1, 2, 3)
        store.await_members(3).grow(4).load(PAIRS)
        self.remove_first()
        store.kill(4)  # it would soon stop calling, perhaps before it has answered
        store.launch_alone()
        store.await_members(1).do("put", "own", "1")
        self.assertEqual(store.pairs(), {"own": "1"})
        self.assertEqual(store.pairs(store.at(2)), PAIRS)

    def test_a_node_joins_although_a_first_member_has_never_run(self):
        store = self.store
        self.launch_listed(1, 2)
        insist(store.plumbd, "confirm", "n1")
        store.launch(4, f"--join-to={store.address(1)}").await_ready()
        until(lambda: store.is_ready(4))


class Map(EachRaftStore, unittest.TestCase):
    kind = "map"


class Mvcc(EachRaftStore, unittest.TestCase):
    kind = "mvcc"


class Controller(EachRaftStore, unittest.TestCase):
    kind = "controller"


class Partitions(EachRaftStore, unittest.TestCase):
    kind = "partition"


class Ring(EachStore, unittest.TestCase):
    kind = "ring"


if __name__ == "__main__":
    main("programs")
