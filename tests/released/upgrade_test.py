"""Three nodes are upgraded one at a time under load: upgrade_test.py OLD_BIN NEW_BIN.

Both are folders with plumbd and plumbctl; OLD_BIN has those of release 0.2.0 or later.
"""

import contextlib
import os
import unittest

from support import NODES, RAFT_STORES, STORES, given, insist, main, until
from support.released_nodes import Nodes

WRITES_PER_STAGE = 30


def await_writes(nodes):
    wanted = len(nodes.stored) + WRITES_PER_STAGE
    until(lambda: len(nodes.stored) >= wanted)


def protocol_of(nodes):
    """The latest one of their programs. Release 0.2.0 prints the version 0.1.0."""
    return 1 if b" 0.1.0" in nodes.plumbd("--version").stdout else 2


class Upgrade(unittest.TestCase):
    @contextlib.contextmanager
    def before_last_node(self, kind, joined=False):
        """Nodes 1 and 2 are upgraded. The caller upgrades node 3, while the load continues."""
        with Nodes(kind, given.old) as nodes:
            nodes.launch()
            nodes.await_all()
            self.former_protocol = protocol_of(nodes)
            until(lambda: nodes.protocols() == [self.former_protocol] * len(NODES))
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
                    self.check_former_protocol(nodes)
                yield nodes
                until(lambda: nodes.protocols() == [2, 2, 2])
                await_writes(nodes)
            self.assertEqual(nodes.running(), [1, 2, 3])
            # Each majority now needs the last node. Clients of the old release still work.
            nodes.kill(1)
            nodes.programs = given.old
            nodes.use_servers(3, 2)
            self.assertEqual(nodes.lost(), [])
            print(f"{kind}: none of {len(nodes.stored)} acknowledged writes is lost", flush=True)

    def check_former_protocol(self, nodes, running=NODES):
        await_writes(nodes)
        self.assertCountEqual(nodes.running(), running)
        self.assertEqual(set(until(nodes.protocols)), {self.former_protocol})

    def test_new_protocol_begins_after_the_last_node(self):
        for kind in STORES:
            with self.subTest(kind), self.before_last_node(kind) as nodes:
                if kind in RAFT_STORES:
                    for leader in (3, 1):  # each release leads the other
                        until(lambda: nodes.ctl("transfer", leader).returncode == 0)
                        self.check_former_protocol(nodes)
                nodes[3].stop()
                self.check_former_protocol(nodes, running=(1, 2))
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
                self.check_former_protocol(nodes, running=(1, 2))
                nodes.launch(3)
                nodes.await_healing(3, 4 if joined else 3)


if __name__ == "__main__":
    main("old", "new")
