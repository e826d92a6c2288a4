"""Data directories and backups of each release since 0.2.0 open whole: data_test.py PROGRAMS."""

import contextlib
import json
import pathlib
import shutil
import tempfile
import unittest
from base64 import b64decode

from support import RAFT_STORES, STORES, ask_http, insist, main, until
from support.etcd import Etcd
from support.etcd_json import Gateway
from support.growing_store import Store
from support.released_nodes import JOINED, Nodes
from write_data import KEYS

DATA = pathlib.Path(__file__).parent / "testdata"
WITH_JOINED_MEMBER = ("map", "mvcc", "controller")


@contextlib.contextmanager
def unpacked(name, make_place, *arguments):
    """From 0.3.0 on, data has addresses, so the nodes get the ports that they had."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.unpack_archive(DATA / f"{name}.tar.gz", folder)
        ports = pathlib.Path(folder, "base.json")
        base = int(ports.read_text("ascii")) if ports.exists() else None
        with make_place(*arguments, base=base) as place:
            for file in pathlib.Path(folder).iterdir():
                file.rename(place.path / file.name)
            yield place


class AnyRelease:
    @contextlib.contextmanager
    def nodes_of(self, kind):
        with unpacked(f"{kind}-{self.commit}", Nodes, kind) as nodes:
            if kind in WITH_JOINED_MEMBER:
                nodes[3].flags = JOINED
            yield nodes

    def check_values(self, nodes, file):
        def get(key):
            got = insist(nodes.ctl, "get", key, codes=(0, 1))
            return None if got.returncode else got.stdout.decode()

        values = json.loads((nodes.path / file).read_text("utf-8"))
        self.assertEqual(len(values), 40)
        self.assertEqual({key: get(key) for key in values}, values)

    def test_each_killed_node_has_all_values_and_deletes(self):
        """Node 2 lacks the last changes, so they come from the other node."""
        for kind in STORES:
            for killed in (1, 3):
                with self.subTest(kind, node=killed), self.nodes_of(kind) as nodes:
                    nodes.use_servers(killed, 2)
                    nodes.launch(killed, 2)
                    self.check_values(nodes, "values.json")
                    self.assertEqual(set(until(nodes.protocols)), {self.protocol})

    def test_members_keep_their_replicas_and_begin_the_new_protocol(self):
        """The upgrade that needs no old peer: all nodes have stopped, and all start as new ones."""
        for kind in STORES:
            with self.subTest(kind), self.nodes_of(kind) as nodes:
                nodes.launch()
                until(lambda: nodes.protocols() == [2, 2, 2])
                nodes.fill("new")
                self.assertNotIn("aside", nodes.logs())
                nodes.kill()
                nodes.launch()
                self.check_values(nodes, "values.json")
                self.assertEqual(nodes.lost(), [])
                if kind in RAFT_STORES:
                    self.assertEqual(until(nodes.replicas),
                                     {1: 1, 2: 2, 3: 4 if kind in WITH_JOINED_MEMBER else 3})

    def test_backups_are_restored_with_all_values_and_deletes(self):
        for kind in self.with_backup:
            with self.subTest(kind), self.nodes_of(kind) as nodes:
                shutil.rmtree(nodes.path / "n1")
                nodes[1].launch("--restore=backup.db", members=[1])
                nodes.fill("new")
                self.check_values(nodes, "backup.json")


class Second(AnyRelease, unittest.TestCase):
    commit, protocol, with_backup = "1ec4098", 1, ("mvcc", "controller")

    def test_the_planner_of_partitions_is_off_until_it_is_turned_on(self):
        with self.nodes_of("partition") as nodes:
            def count():
                return len(until(lambda: nodes.json("partition", "list")[1].get("partitions")))

            nodes.environment["PLUMBLINE_SETTLE_SECONDS"] = "1"
            nodes.launch()
            before = count()
            until(lambda: b"small and idle" in nodes.ctl("partition", "plan").stdout)
            self.assertIn(b"the planner is off", insist(nodes.ctl, "partition", "plan").stdout)
            self.assertEqual(count(), before)
            insist(nodes.ctl, "partition", "resume")
            until(lambda: count() < before)
            self.check_values(nodes, "values.json")


class Third(AnyRelease, unittest.TestCase):
    commit, protocol, with_backup = "ce5c361", 2, STORES

    def test_members_that_have_joined_find_each_other_without_the_first(self):
        for kind in STORES:
            with self.subTest(kind), unpacked(f"{kind}-joined-{self.commit}", Store, kind) as store:
                if kind == "ring":
                    store.start_discovery()
                for node in (2, 3):
                    store.launch(node, f"--join-to={store.address(1)}")
                self.assertEqual(store.pairs(f"--servers={store.address(2)}"),
                                 {key: f"joined {key}" for key in KEYS})
                store.launch_first()
                store.await_members(3).do("put", "new", "value")

    def check_lease_and_accounts(self, member):
        until(lambda: ask_http(member.address, "GET", "/readyz")[0] == 200)
        reader = Gateway(member.address).sign_in("reader", "word")
        (pair,) = reader.call("kv/range", key=b"a")["kvs"]
        self.assertEqual((b64decode(pair["value"]), pair["lease"]), (b"two", "7"))
        self.assertEqual(reader.call("lease/timetolive", ID=7)["grantedTTL"], "1000000")
        self.assertIn("permission denied", reader.attempt("kv/put", key=b"a")["message"])
        return reader

    def test_members_with_the_flags_of_etcd_keep_history_leases_and_accounts(self):
        with unpacked(f"mvcc-named-{self.commit}", Etcd) as members:
            members.start()
            reader = self.check_lease_and_accounts(members[2])
            (former,) = reader.call("kv/range", key=b"a", revision=2)["kvs"]
            self.assertEqual(b64decode(former["value"]), b"one")
            members.empty(1, 2, 3)
            members.restore("backup.db")
            self.check_lease_and_accounts(members[2])


class Fourth(Third):
    commit = "3476e84"


class Fifth(Third):
    commit = "d93b3e23"


class Sixth(Third):
    commit = "d2b3112e"

    def test_an_unpacked_snapshot_replaces_the_state_without_a_leader(self):
        """The former state has the first values. The snapshot lacks only the last changes."""
        for kind in ("mvcc", "controller", "partition"):
            name = f"{kind}-unpacked-{self.commit}"
            with self.subTest(kind), unpacked(name, Nodes, kind) as nodes:
                self.assertRegex(nodes.plumbd("inspect", "n3", text=True).stdout, "damage: +none")
                nodes.plumbd("recover", "n3", "--accept-loss").check_returncode()
                nodes.use_servers(3)
                nodes.launch(3)
                for key in KEYS[4:]:
                    self.assertRegex(insist(nodes.ctl, "get", key).stdout, b"^(sixth|seventh) ")

    def test_a_node_that_died_amid_a_repair_becomes_whole(self):
        for kind, repair in (("mvcc", "unpacked"), ("controller", "unpacked"),
                             ("partition", "unpacked"), ("map", "given-up")):
            name = f"{kind}-{repair}-{self.commit}"
            with self.subTest(kind), unpacked(name, Nodes, kind) as nodes:
                nodes.launch()
                until(nodes.replicas)
                nodes.kill(1)
                nodes.fill("new")
                self.check_values(nodes, "values.json")


if __name__ == "__main__":
    main("programs")
