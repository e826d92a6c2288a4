"""A new cluster serves only with most of its listed nodes: new_cluster_test.py PROGRAMS."""

import shutil
import socketserver
import threading
import unittest

from support import STORES, ask_http, insist, main, until
from support.certificates import Authority
from support.growing_store import DISCOVERY
from support.slipping_store import PAIRS, SlippingStore

WAITS = "listed nodes have joined"


class WithJoinTo:
    listed = (1, 2, 3)

    def setUp(self):
        self.store = self.enterContext(SlippingStore(self.kind))

    def name_of(self, n):
        """As the list has it."""
        return self.store.address(n)

    def flags(self, n):
        flags = ["--no-bootstrap", "--join-to=" + ",".join(map(self.name_of, self.listed))]
        if self.kind == "ring":
            self.store.start_discovery()
            flags.append(f"--discovery={self.store.address(DISCOVERY)}")
        return flags

    def init(self, n, *flags, status=0):
        done = self.store.plumbd("init", *self.store.command(n, *self.flags(n), *flags), text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr

    def start(self, n, *flags):
        return self.store.launch(n, *self.flags(n), *flags)

    def assert_refuses(self, n):
        for words in (["put", "alone", "1"], ["get", "a0"]):
            done = self.store.ctl(*words, *self.store.space, self.store.at(n), "--timeout=0.5")
            self.assertEqual(done.returncode, 3, done)

    def tls_flags(self, name):
        """For the port that the list names."""
        authority = Authority(self.store.path / name)
        cert, key = authority.issue("node")
        return [f"--{self.tls_prefix}{flag}" for flag in (
            f"cert-file={cert}", f"key-file={key}", f"trusted-ca-file={authority.cert}",
            "client-cert-auth")]

    tls_prefix = ""


class WithPeer(WithJoinTo):
    tls_prefix = "peer-"

    def name_of(self, n):
        return self.store.peer(n)

    def flags(self, n):
        peers = ",".join(f"{one}={self.name_of(one)}" for one in self.listed)
        return ["--no-bootstrap", f"--node={n}", f"--peer={peers}"]


class EachRingOrStore:
    def test_a_failed_handshake_leads_to_no_init(self):
        store, usual = self.store, self.tls_flags("usual")
        self.init(1, *usual)
        for n in (1, 2, 3):
            self.start(n, *usual).await_ready()
        store.unmount(1)
        for flags in (self.tls_flags("other"), []):
            if flags or self.kind != "ring" or not self.tls_prefix:
                self.assertIn("fails the handshake", self.init(1, *flags, status=2))
            line, *_ = self.start(1, *flags).await_line("waits", "fails the handshake")
            self.assertNotIn("plumbd init", line)
            store.kill(1)


class EachStore(EachRingOrStore):
    def test_a_new_and_a_restored_cluster_wait_for_a_majority(self):
        store = self.store
        for restore in ([], ["--restore=file"]):
            self.init(1, *restore)
            # A script may wait for the line and for the probe before it starts the next node.
            self.start(1).await_ready()
            until(lambda: store.is_ready(1))
            self.assert_refuses(1)
            status = store.await_status(WAITS, 1)
            self.assertEqual(status.returncode, 3)
            self.assertIn(f"(missing: {', '.join(sorted(map(self.name_of, (2, 3))))})",
                          status.stdout)
            store.again(1).await_line(WAITS, "plumbd confirm")
            self.start(2)
            store.await_members(2)
            if not restore:
                store.load(PAIRS)
                insist(store.ctl, "backup", "file")
            self.assertEqual(store.pairs(), PAIRS)
            store.kill(1, 2)
            store.empty_discovery()
            for n in (1, 2):
                shutil.rmtree(store.path / f"n{n}")

    def test_a_confirmed_cluster_serves_alone_for_good(self):
        store = self.store
        self.init(1)
        self.start(1).await_line(WAITS)
        insist(store.plumbd, "confirm", "n1")
        store.load(PAIRS)
        store.again(1)
        self.assertEqual(store.await_members(1).pairs(), PAIRS)

    def test_three_grow_to_five_with_all_five_listed(self):
        self.init(1)
        for n in (1, 2, 3):
            self.start(n)
        self.store.await_members(3)
        self.listed = (1, 2, 3, 4, 5)
        self.start(4)
        self.store.await_members(4)


class EachRaftStore(EachStore):
    def test_init_on_each_node_accepts_no_write_and_can_be_undone(self):
        store = self.store
        for n in (1, 2, 3):
            self.init(n)
        for node in [self.start(n) for n in (1, 2, 3)]:
            node.await_line(WAITS)
        for n in (1, 2, 3):
            self.assert_refuses(n)
        findings = store.json("status", store.at(1, 2, 3))[1]["findings"]
        undone = [n for n in (1, 2, 3) for one in findings
                  if store.address(n) in one["problem"] and "accepted no write" in one["advice"]]
        self.assertEqual(len(undone), 2, findings)
        store.unmount(*undone)
        for n in undone:
            self.start(n)
        self.assertEqual(store.await_members(3).pairs(), {})


class Map(WithJoinTo, EachRaftStore, unittest.TestCase):
    kind = "map"

    def test_two_of_five_and_an_unlisted_node_do_not_serve(self):
        store, self.listed = self.store, (1, 2, 3, 4, 5)
        self.init(1)
        self.start(1)
        self.start(2).await_line(WAITS)
        store.launch(6, f"--join-to={store.address(1)}").await_line(WAITS)
        insist(store.ctl, "transfer", 2)
        self.assert_refuses(2)
        self.start(3)
        store.await_members(4).load(PAIRS)

    def test_a_list_may_have_other_names_for_the_nodes(self):
        self.name_of = lambda n: self.store.address(n).replace("127.0.0.1", "localhost")
        self.init(1)
        self.start(1).await_line(WAITS)
        self.start(2)
        self.store.load(PAIRS)

    def test_a_cluster_that_has_served_never_waits(self):
        store = self.store
        insist(store.plumbd, "init", *store.command(1, "--no-bootstrap"))
        store.launch(1, "--no-bootstrap")
        store.load(PAIRS)
        self.start(1)
        self.assertEqual(store.await_members(1).pairs(), PAIRS)

    def test_a_proxy_whose_node_is_down_is_silence(self):
        host, port = self.store.address(2).split(":")
        # It closes each connection at once.
        proxy = socketserver.TCPServer((host, int(port)), socketserver.BaseRequestHandler)
        self.enterContext(proxy)
        threading.Thread(target=proxy.serve_forever).start()
        self.addCleanup(proxy.shutdown)
        self.init(1)


class Mvcc(WithPeer, EachRaftStore, unittest.TestCase):
    kind = "mvcc"

    def test_etcds_clients_see_only_the_members(self):
        self.init(1)
        self.start(1).await_line(WAITS)
        for path, status in (("kv/put", 503), ("lease/grant", 503), ("cluster/member/list", 200)):
            answer = ask_http(self.store.address(1), "POST", f"/v3/{path}", b'{"key": "YQ=="}')
            self.assertEqual(answer[0], status, answer)


class Controller(WithJoinTo, EachRaftStore, unittest.TestCase):
    kind = "controller"


class Partitions(WithJoinTo, EachRaftStore, unittest.TestCase):
    kind = "partition"


class Ring(WithJoinTo, EachStore, unittest.TestCase):
    kind = "ring"

    def test_two_of_five_do_not_serve(self):
        self.listed = (1, 2, 3, 4, 5)
        self.init(1)
        self.start(1)
        self.start(2).await_line(WAITS)
        self.assert_refuses(2)
        self.assertIn("runs already", self.init(3, status=2))
        self.start(3)
        self.store.await_members(3).load(PAIRS)


class FixedRing(WithPeer, EachRingOrStore, unittest.TestCase):
    kind = "ring"


class Addresses(unittest.TestCase):
    def test_a_wildcard_is_no_address_to_join_with(self):
        for kind in STORES:
            with self.subTest(kind), SlippingStore(kind) as store:
                flags = ["--insecure", "--no-bootstrap", f"--join-to={store.address(2)}"]
                words = [word.replace(store.peer(1), store.peer(1).replace("127.0.0.1", "0.0.0.0"))
                         for word in store.command(1, *flags)]
                for command in (["init", *words], words):
                    log = store.nodes[1].execute(store.programs / "plumbd", *command).await_exit(2)
                    self.assertIn("--listen-peers HOST:PORT", log)

    def test_a_wildcard_is_refused_in_each_flag_that_names_the_node(self):
        store = self.enterContext(SlippingStore("mvcc"))
        anywhere = store.peer(1).replace("127.0.0.1", "0.0.0.0")
        for flags, remedy in (
                ([f"--listen-peer-urls=http://{anywhere}"], "--initial-advertise-peer-urls http"),
                (["--store=mvcc", "--node=1", f"--peer=1={anywhere}"], "--peer N=HOST:PORT")):
            node = store.nodes[1].execute(store.programs / "plumbd", "replica", "--insecure",
                                          f"--join-to={store.address(2)}", *flags)
            self.assertIn(remedy, node.await_exit(2))

    def test_a_node_alone_or_with_data_keeps_its_wildcard(self):
        store = self.enterContext(SlippingStore("map"))
        words = ["replica", "--insecure", f"--listen={store.address(1)}",
                 "--listen-peers=" + store.peer(1).replace("127.0.0.1", "0.0.0.0")]
        insist(store.plumbd, "init", *words)
        for flags in ([], [f"--join-to={store.address(2)}"]):
            store.nodes[1].execute(store.programs / "plumbd", *words, *flags).await_ready()
            store.load(PAIRS)

    def test_a_node_of_another_kind_replaces_no_member(self):
        for kind, other in zip(STORES, (*STORES[1:], STORES[0])):
            with self.subTest(kind), SlippingStore(kind) as store:
                store.found().grow(2).unmount(1)
                store.kind = other
                store.launch(1, "--node=1", f"--peer=1={store.peer(1)}").await_line(
                    f"kind {kind}, not {other}")
                store.nodes[2].await_line(f"kind {other}, not {kind}")
                until(lambda: store.is_ready(1))
                self.assertNotIn("returns as", store.nodes[1].log())

    def test_a_node_of_another_kind_joins_no_cluster(self):
        store = self.enterContext(SlippingStore("map")).found().grow(2)
        store.kind = "controller"
        node = store.launch(3, "--no-bootstrap", f"--join-to={store.address(2)}")
        self.assertNotIn("plumbd init", node.await_line("kind map, not controller")[0])
        store.nodes[2].await_line("kind controller, not map")


if __name__ == "__main__":
    main("programs")
