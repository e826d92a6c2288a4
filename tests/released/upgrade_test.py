"""Three nodes are upgraded and rolled back under load: upgrade_test.py OLD_BIN NEW_BIN.

Both are folders with plumbd and plumbctl; OLD_BIN has those of the previous release.
"""

import contextlib
import os
import unittest

from support import NODES, RAFT_STORES, STORES, given, insist, main, until
from support.growing_store import DISCOVERY, Store
from support.released_nodes import Nodes

WRITES_PER_STAGE = 30
PROTOCOL = 2  # of both releases


def await_writes(nodes):
    wanted = len(nodes.stored) + WRITES_PER_STAGE
    until(lambda: len(nodes.stored) >= wanted)


class Upgrade(unittest.TestCase):
    @contextlib.contextmanager
    def before_last_node(self, kind, joined=False):
        """Nodes 1 and 2 are upgraded. The caller upgrades node 3, while the load continues."""
        with Nodes(kind, given.old) as nodes:
            nodes.launch()
            nodes.await_all()
            until(lambda: nodes.protocols() == [PROTOCOL] * len(NODES))
            if joined:
                nodes.replace_last_node()
            with nodes.load():
                await_writes(nodes)
                nodes.programs = given.new
                for node, end in ((1, nodes[1].stop), (2, nodes[2].kill)):
                    end()
                    await_writes(nodes)
                    nodes.launch(node)
                    nodes.await_all()
                    self.check_service(nodes)
                yield nodes
                until(lambda: nodes.protocols() == [PROTOCOL] * len(NODES))
                await_writes(nodes)
            self.assertEqual(nodes.running(), [1, 2, 3])
            # Each majority now needs the last node. Clients of the old release still work.
            nodes.kill(1)
            nodes.programs = given.old
            nodes.use_servers(3, 2)
            self.assertEqual(nodes.lost(), [])
            print(f"{kind}: none of {len(nodes.stored)} acknowledged writes is lost", flush=True)

    def check_service(self, nodes, running=NODES):
        await_writes(nodes)
        self.assertCountEqual(nodes.running(), running)
        self.assertEqual(set(until(nodes.protocols)), {PROTOCOL})

    def test_both_releases_serve_together_and_keep_their_replicas(self):
        for kind in STORES:
            with self.subTest(kind), self.before_last_node(kind) as nodes:
                if kind in RAFT_STORES:
                    for leader in (3, 1):  # each release leads the other
                        until(lambda: nodes.ctl("transfer", leader).returncode == 0)
                        self.check_service(nodes)
                nodes[3].stop()
                self.check_service(nodes, running=(1, 2))
                nodes.launch(3)
                if kind in RAFT_STORES:
                    self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_each_release_loads_the_snapshot_of_the_other(self):
        for sender, receiver in ((given.new, given.old), (given.old, given.new)):
            with self.subTest(sender=sender), Nodes("mvcc", receiver) as nodes:
                nodes.launch(3)
                nodes.programs = sender
                nodes.launch(1, 2)
                nodes.await_all()
                nodes.fill("before")
                nodes[3].stop()
                nodes.use_servers(1, 2)
                # Enough for ingested tables, and for logs that node 3 cannot continue.
                values = {f"long{number}": os.urandom(100_000) for number in range(100)}
                for key, value in values.items():
                    insist(nodes.ctl, "put", key, "-", input=value)
                for node in (1, 2):  # a new leader keeps no entries for node 3
                    nodes[node].stop()
                    nodes.launch(node)
                nodes.fill("after", 50)
                nodes.programs = receiver
                nodes.launch(3)
                nodes.kill(1)
                nodes.fill("with-node-3")
                last = nodes.statuses()[2]["revision"]
                nodes.use_servers(3)
                until(lambda: nodes.statuses().get(3, {}).get("revision", 0) >= last)
                nodes.kill(2)
                self.assertTrue(list(nodes[3].data.glob("**/mvcc/[2-9]")), "no state was loaded")
                for key, value in values.items():
                    self.assertEqual(nodes[3].insist("get", "--stale", key), value)

    def test_last_node_heals_on_an_empty_directory(self):
        for kind, joined in [*((kind, False) for kind in RAFT_STORES), ("map", True)]:
            with self.subTest(kind, joined=joined), self.before_last_node(kind, joined) as nodes:
                nodes.empty(3)
                self.check_service(nodes, running=(1, 2))
                nodes.launch(3)
                nodes.await_healing(3, 4 if joined else 3)


class Rollback(unittest.TestCase):
    def restart_each(self, nodes, programs):
        """No node may give up its data, and so return as a new replica."""
        replicas = until(nodes.replicas) if nodes.kind in RAFT_STORES else None
        nodes.programs = programs
        with nodes.load():
            for node, end in ((1, nodes[1].stop), (2, nodes[2].kill), (3, nodes[3].stop)):
                await_writes(nodes)
                end()
                nodes.launch(node)
                nodes.await_all()
            await_writes(nodes)
        if replicas:
            self.assertEqual(until(nodes.replicas), replicas)
        self.assertNotRegex(nodes.logs(), "aside|old copy|has lost synced data")

    def test_upgraded_store_keeps_its_writes_and_can_be_upgraded_again(self):
        for kind in STORES:
            with self.subTest(kind), Nodes(kind, given.old) as nodes:
                nodes.launch()
                nodes.await_all()
                self.restart_each(nodes, given.new)
                for programs in (given.old, given.new):
                    self.restart_each(nodes, programs)
                    self.assertEqual(nodes.lost(), [])

    def test_store_from_init_and_peer_keeps_its_writes(self):
        for kind in STORES:
            with self.subTest(kind), Nodes(kind, given.new) as nodes:
                insist(nodes.plumbd, "init", *nodes[1].command("--no-bootstrap")[1:])
                # In this order, the numbers of the replicas differ from those of the nodes.
                start = nodes.start if kind in RAFT_STORES else nodes.launch
                for node in (1, 3, 2):
                    start(node, flags=["--no-bootstrap"])
                nodes.await_all()
                self.restart_each(nodes, given.old)
                self.assertEqual(nodes.lost(), [])

    def test_store_from_init_and_join_to_keeps_its_writes(self):
        for kind in STORES:
            with self.subTest(kind), Store(kind, programs=given.new) as store:
                flags = ["--join-to=" + ",".join(map(store.address, NODES))]
                if kind == "ring":
                    store.start_discovery()
                    flags.append(f"--discovery={store.address(DISCOVERY)}")
                insist(store.plumbd, "init", *store.command(1, "--no-bootstrap", *flags))
                for node in NODES:
                    store.launch(node, "--no-bootstrap", *flags).await_ready()
                store.await_members(3).await_three_copies()
                store.programs = given.old
                for node in NODES:
                    store.do("put", f"key{node}", "value")
                    store.nodes[node].stop()
                    store.launch(node, "--no-bootstrap", *flags).await_ready()
                    store.await_members(3)
                self.assertEqual(store.pairs(), {f"key{node}": "value" for node in NODES})


if __name__ == "__main__":
    main("old", "new")
