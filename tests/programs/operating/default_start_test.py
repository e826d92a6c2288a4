"""With default flags, no start serves the wrong data: default_start_test.py PROGRAMS."""

import unittest

from support import Place, Server, ask_http, insist, main, until
from support.cluster import NODES
from support.growing_store import DISCOVERY
from support.slipping_store import PAIRS, SlippingStore

CANNOT_SERVE, UNKNOWN = 3, 4  # exit statuses of plumbctl


class EachStore:
    # What a node of a Raft store logs when it has listened, and goes on waiting.
    waits = "plumbd confirm"

    def setUp(self):
        self.store = self.enterContext(SlippingStore(self.kind))

    def command(self, n):
        peers = ",".join(f"{one}={self.store.peer(one)}" for one in NODES)
        return self.store.command(n, f"--node={n}", f"--peer={peers}")

    def start(self, *numbers):
        for n in numbers:
            self.store.nodes[n].execute(self.store.programs / "plumbd", *self.command(n))

    def assert_waits(self, n, line):
        store = self.store
        until(lambda: line in store.nodes[n].log() or store.is_ready(n), store.nodes[n].log)
        for words in (["put", "second", "cluster"], ["get", "a0"]):
            done = store.ctl(*words, *store.space, store.at(n), "--timeout=0.5")
            self.assertIn(done.returncode, (CANNOT_SERVE, UNKNOWN), done)
        done = store.ctl("status", store.at(n), text=True)
        self.assertEqual(done.returncode, CANNOT_SERVE, done)
        return done.stdout + done.stderr

    def test_two_empty_nodes_of_three_create_no_cluster(self):
        store = self.store
        self.start(*NODES)
        store.await_members(3).await_three_copies()
        store.load(PAIRS)
        store.kill(3)
        store.unmount(1, 2)
        self.start(1, 2)
        self.assertNotIn("members remove", self.assert_waits(1, self.waits))
        self.start(3)
        for n in (1, 2):
            store.mount(n)
        self.assertEqual(store.pairs(), PAIRS)


class EachGrowingStore:
    def test_the_first_node_of_a_grown_cluster_creates_no_other(self):
        store = self.store.begin()
        store.kill(2, 3)
        store.unmount(1)
        store.empty_discovery()
        store.again(1)
        self.assert_waits(1, "check the mounts")
        for n in (2, 3):
            store.again(n)
        self.assertEqual(store.pairs(store.at(2)), PAIRS)
        if self.kind != "ring":
            self.assertEqual(store.await_members(3).pairs(), PAIRS)

    def test_one_node_grows_to_three_that_list_each_other(self):
        store = self.store.found()
        store.load(PAIRS)
        flags = ["--no-bootstrap", "--join-to=" + ",".join(map(store.address, NODES))]
        if self.kind == "ring":
            flags.append(f"--discovery={store.address(DISCOVERY)}")
        for n in (2, 3):
            store.launch(n, *flags)
        self.assertEqual(store.await_members(3).pairs(store.at(3)), PAIRS)


class EachRaftStore(EachStore):
    def test_confirm_creates_a_cluster_without_its_last_member(self):
        store = self.store
        self.start(1, 2)
        self.assertIn("plumbd confirm", self.assert_waits(2, self.waits))
        insist(store.plumbd, "confirm", "n2")
        store.load(PAIRS)
        self.start(3)
        self.assertEqual(store.await_members(3).pairs(store.at(3)), PAIRS)

    def test_init_creates_a_cluster_without_its_last_member(self):
        store = self.store
        self.start(1)
        identity = insist(store.plumbd, "init", *self.command(2), text=True).stdout.strip()
        self.start(2)
        store.load(PAIRS)
        self.assertIn(identity, str(store.json("status")))
        until(lambda: store.json("status")[1]["members"][0].get("protocol", 1) > 1)
        self.start(3)
        self.assertEqual(store.await_members(3).pairs(store.at(3)), PAIRS)

    def test_a_node_on_the_disk_of_another_store_answers_no_local_read(self):
        store = self.store
        self.start(*NODES)
        store.await_members(3).await_three_copies()
        store.do("put", "env", "other")
        has_stale_get = self.kind in ("map", "mvcc")
        read = ("get", "env", store.at(3), *["--stale"] * has_stale_get)
        until(lambda: store.ctl(*read, *store.space).stdout.strip() == b"other")
        store.nodes[3].stop()
        store.unmount(1, 2, 3)
        self.start(*NODES)
        store.await_members(3)
        store.mount(3)
        for n in (1, 2):
            store.nodes[3].await_line(f"ignores node {n}")
        self.assertIn("node 3 has the data of another store", store.await_status("another").stdout)
        store.kill(1, 2)
        done = store.ctl(*read, *store.space, "--timeout=1", text=True)
        self.assertIn((done.returncode, done.stdout), ((CANNOT_SERVE, ""), (UNKNOWN, "")), done)
        # All other routes, such as the controller's streams, are closed as well.
        status, body = ask_http(store.address(3), "GET", "/v1/stream?namespace=app&state=1")
        self.assertEqual((status, b"wrong place" in body), (503, True), body)


class Map(EachRaftStore, EachGrowingStore, unittest.TestCase):
    kind = "map"

    def test_a_node_with_an_address_for_peers_begins_after_confirm(self):
        self.store.launch(1)
        self.assertIn("plumbd confirm", self.assert_waits(1, self.waits))
        insist(self.store.plumbd, "confirm", "n1")
        self.store.load(PAIRS)

    def test_a_node_that_bootstraps_alone_takes_no_second_member(self):
        store = self.store
        alone = ("--node=1", f"--peer=1={store.peer(1)}")
        store.launch(1, *alone)
        store.load(PAIRS)
        second = store.launch(2, f"--join-to={store.address(1)}")
        until(lambda: "--no-bootstrap" in second.log() or second.is_ready())
        self.assertEqual(len(store.json("members")[1]["members"]), 1)
        store.launch(1, *alone, "--no-bootstrap")
        store.again(2)
        store.await_members(2)


class Mvcc(EachRaftStore, EachGrowingStore, unittest.TestCase):
    kind = "mvcc"


class Etcd(EachRaftStore, unittest.TestCase):
    kind = "mvcc"

    def command(self, n):
        store = self.store
        members = ",".join(f"m{one}=http://{store.peer(one)}" for one in NODES)
        return ["replica", f"--name=m{n}", f"--data-dir=n{n}", f"--initial-cluster={members}",
                f"--listen-client-urls=http://{store.address(n)}",
                f"--listen-peer-urls=http://{store.peer(n)}"]


class Controller(EachRaftStore, EachGrowingStore, unittest.TestCase):
    kind = "controller"


class Partitions(EachRaftStore, EachGrowingStore, unittest.TestCase):
    kind = "partition"


class Ring(EachStore, EachGrowingStore, unittest.TestCase):
    kind = "ring"
    waits = "is connected to node 2"

    def test_init_creates_a_ring_of_fixed_members(self):
        identity = insist(self.store.plumbd, "init", *self.command(2), text=True).stdout.strip()
        self.start(1, 3, 2)
        self.store.await_members(3).load(PAIRS)
        self.assertIn(identity, str(self.store.json("status")))


class Flags(unittest.TestCase):
    def setUp(self):
        self.place = place = self.enterContext(Place())
        self.node = Server(place, "node")
        self.command = ("replica", f"--listen={place.address(1)}")
        place.environment["PLUMBCTL_SERVERS"] = place.address(1)

    def start(self, *flags, **variables):
        self.node.execute(self.place.programs / "plumbd", *self.command, *flags,
                          variables=variables)
        return self.node

    def test_no_flag_for_tuning_selects_a_store(self):
        self.start().await_ready()
        insist(self.place.ctl, "put", "color", "blue")
        for flags, variables in ((["--log-level=warn"], {}), (["--memory-mib-max=256"], {}),
                                 (["--require-all-founders"], {"ETCD_LOG_LEVEL": "warn"})):
            self.start(*flags, **variables).await_ready()
            self.assertEqual(insist(self.place.ctl, "get", "color", codes=(0, 1)).stdout, b"blue")
        for flags, variables in ((["--quota-backend-bytes=9999999"], {}),
                                 ([], {"ETCD_HEARTBEAT_INTERVAL": "50"})):
            self.assertFalse(self.start(*flags, **variables).comes_up())
            self.assertIn("add --store mvcc", self.node.await_exit(2))
        self.assertEqual([one.name for one in self.place.path.glob("plumbd-*")], ["plumbd-map"])

    def test_a_start_beside_another_default_directory_needs_a_choice(self):
        self.start("--store=mvcc").await_ready()
        self.assertFalse(self.start().comes_up())
        self.assertIn("plumbd-mvcc has a store of the kind mvcc", self.node.await_exit(2))
        self.start("--store=map").await_ready()
        self.assertIn("choose with --store", self.start("--name=a").await_exit(2))
        self.command = ("replica", f"--listen-client-urls=http://{self.place.address(1)}")
        self.assertIn("choose with --data", self.start("--store=mvcc").await_exit(2))


if __name__ == "__main__":
    main("programs")
