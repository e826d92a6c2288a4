"""With --no-bootstrap, only `plumbd init` creates a cluster: bootstrap_test.py PROGRAMS."""

import shutil
import unittest

from support import ask_http, insist, main, until
from support.certificates import Authority
from support.growing_store import DISCOVERY
from support.slipping_store import PAIRS, SlippingStore


class EachStore:
    def setUp(self):
        self.store = self.enterContext(SlippingStore(self.kind))

    def flags(self, n):
        """As in the manual, they never change."""
        return ["--no-bootstrap", "--join-to=" + ",".join(map(self.store.address, (1, 2, 3)))]

    def init(self, n, *flags, status=0):
        words = self.store.command(n, *self.flags(n), *flags)
        done = self.store.plumbd("init", *words, text=True)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr if status else done.stdout.strip()

    def start(self, *numbers):
        return [self.store.launch(n, *self.flags(n)) for n in numbers]

    def await_cluster(self, identity):
        self.store.await_members(3).await_three_copies()
        until(lambda: identity in str(self.store.json("status")))

    def empty_all(self):
        self.store.kill(1, 2, 3)
        for n in (1, 2, 3):
            shutil.rmtree(self.store.path / f"n{n}")

    def test_the_same_commands_serve_from_init_to_a_restore(self):
        store = self.store
        self.start(2)[0].await_line("waits", "plumbd init")
        first = self.init(1)
        self.assertIn("has a cluster already", self.init(1, status=2))
        self.start(1, 3)
        self.await_cluster(first)
        store.load(PAIRS)
        insist(store.ctl, "backup", "file")

        # After a power cut, the first node has lost its disk and boots alone.
        store.kill(2, 3)
        store.unmount(1)
        self.start(1)[0].await_line("waits", "directory is empty")
        self.assertFalse(store.is_ready(1))
        self.start(2, 3)
        self.await_cluster(first)
        self.assertEqual(store.pairs(), PAIRS)

        self.empty_all()
        (store.path / "cut").write_bytes((store.path / "file").read_bytes()[:-9])
        self.init(1, "--restore=cut", status=2)
        refused = store.launch(1, *self.flags(1), "--restore=file").await_exit(2)
        self.assertIn("plumbd init", refused)
        second = self.init(1, "--restore=file")
        self.assertNotEqual(first, second)
        self.start(1, 2, 3)
        self.await_cluster(second)
        self.assertEqual(store.pairs(store.at(3)), PAIRS)


class WithList:
    def flags(self, n):
        peers = ",".join(f"{one}={self.store.peer(one)}" for one in (1, 2, 3))
        return ["--no-bootstrap", f"--node={n}", f"--peer={peers}"]


class WithJoinTo:
    def test_an_empty_node_joins_no_stranger_while_its_peers_are_down(self):
        self.store.found()
        self.start(2)[0].await_line(f"{self.store.address(3)} does not answer")


class WithDoubts:
    def test_an_empty_node_enters_neither_of_two_clusters(self):
        identities = [self.init(1), self.init(2)]
        for node in self.start(1, 2):
            node.await_ready()
        self.start(3)[0].await_line(*identities, "--expect-cluster")
        third = self.store.launch(3, *self.flags(3), f"--expect-cluster={identities[1].upper()}")
        third.await_line("joins", identities[1])


class Map(EachStore, WithJoinTo, WithDoubts, unittest.TestCase):
    kind = "map"

    def test_a_waiting_node_answers_and_takes_up_what_init_writes(self):
        store = self.store
        node, = self.start(1)
        for words in (["status"], ["put", "a", "b"]):
            until(lambda: b"plumbd init" in store.ctl(*words, "--timeout=1").stderr)
        for path, status in (("/livez", 200), ("/readyz", 503), ("/v1/backup", 503)):
            self.assertEqual(ask_http(store.address(1), "GET", path)[0], status)
        identity = self.init(1)
        node.await_ready()
        self.start(3)
        store.load(PAIRS)
        self.assertIn(f"{identity} runs already", self.init(2, status=2))

    def test_a_wrong_init_writes_nothing(self):
        for words, reason in (
                ("contoller", "contoller is no command"),
                ("--name=a --initial-cluster=a=http://localhost:1,b=http://localhost:2"
                 " --no-bootstrap", "leave out --no-bootstrap"),
                (f"--expect-cluster={'1' * 16}", "gets a new identity"),
                ("ring --node=1 --peer=1=localhost:1,2=localhost:2 --restore=file",
                 "add --no-bootstrap")):
            done = self.store.plumbd("init", *words.split(), "--data=new", text=True)
            self.assertEqual((done.returncode, reason in done.stderr), (2, True), done.stderr)
            self.assertFalse((self.store.path / "new").exists())

    def test_a_copy_of_the_only_member_does_not_serve_beside_it(self):
        store = self.store
        self.init(1)
        shutil.copytree(store.path / "n1", store.path / "n2")
        self.start(1)[0].await_ready()
        self.assertIn("is a copy of a node", self.start(2)[0].await_exit(2))
        # Another cluster at the former address is no reason to exit.
        store.unmount(1)
        store.found()
        self.start(2)
        until(lambda: store.is_ready(2))


class Mvcc(EachStore, unittest.TestCase):
    kind = "mvcc"


class Controller(WithList, EachStore, unittest.TestCase):
    kind = "controller"

    def test_a_cluster_that_a_start_has_created_takes_the_flag_later(self):
        store = self.store
        authority = Authority(store.path / "peers")
        cert, key = authority.issue("peer")
        tls = [f"--peer-cert-file={cert}", f"--peer-key-file={key}",
               f"--peer-trusted-ca-file={authority.cert}"]
        for n in (1, 2, 3):
            store.launch(n, *self.flags(n)[1:], *tls)
        store.await_members(3).load(PAIRS)
        store.unmount(1)
        for n in (2, 3, 1):
            store.launch(n, *self.flags(n), *tls)
        store.nodes[1].await_line("rebuilds its data")
        self.assertEqual(store.await_members(3).pairs(), PAIRS)


class Partitions(EachStore, unittest.TestCase):
    kind = "partition"


class FixedRing(WithList, EachStore, WithDoubts, unittest.TestCase):
    kind = "ring"


class Ring(EachStore, WithJoinTo, unittest.TestCase):
    kind = "ring"

    def flags(self, n):
        self.store.start_discovery()
        return [*super().flags(n), f"--discovery={self.store.address(DISCOVERY)}"]

    def empty_all(self):
        super().empty_all()
        self.store.empty_discovery()


if __name__ == "__main__":
    main("programs")
