"""Three nodes are upgraded one at a time under load: upgrade_test.py OLD_BIN NEW_BIN.

Both are folders with plumbd and plumbctl; OLD_BIN has those of release 1ec4098.
"""

import contextlib
import pathlib
import signal
import sys
import unittest

from five_stores import NODES, RAFT_STORES, STORES, nodes_of, until

OLD = NEW = pathlib.Path()  # set by main
WRITES_PER_STAGE = 30


def await_writes(nodes):
    wanted = len(nodes.stored) + WRITES_PER_STAGE
    until(lambda: len(nodes.stored) >= wanted)


class Upgrade(unittest.TestCase):
    @contextlib.contextmanager
    def before_last_node(self, kind, joined=False):
        """Nodes 1 and 2 are upgraded. The caller upgrades node 3, while the load continues."""
        with nodes_of(kind, OLD) as nodes:
            nodes.start(*NODES)
            nodes.await_all()
            if joined:
                nodes.replace_last_node()
            with nodes.load():
                await_writes(nodes)
                nodes.programs = NEW
                for node, how in ((1, signal.SIGTERM), (2, signal.SIGKILL)):
                    nodes.stop(node, how=how)
                    await_writes(nodes)
                    nodes.start(node)
                    nodes.await_all()
                    self.check_first_protocol(nodes)
                yield nodes
                until(lambda: nodes.protocols() == [2, 2, 2])
                await_writes(nodes)
            self.check_all_run(nodes)
            # Each majority now needs the last node. Clients of the old release still work.
            nodes.stop(1)
            nodes.programs = OLD
            nodes.environment["PLUMBCTL_SERVERS"] = ",".join(map(nodes.server, (3, 2)))
            self.assertEqual(nodes.lost(), [])
            print(f"{kind}: none of {len(nodes.stored)} acknowledged writes is lost", flush=True)

    def check_all_run(self, nodes):
        self.assertEqual({process.poll() for process in nodes.processes.values()}, {None})

    def check_first_protocol(self, nodes):
        await_writes(nodes)
        self.check_all_run(nodes)
        self.assertEqual(set(until(nodes.protocols)), {1})

    def test_new_protocol_begins_after_the_last_node(self):
        for kind in STORES:
            with self.subTest(kind), self.before_last_node(kind) as nodes:
                if kind in RAFT_STORES:
                    for leader in (3, 1):  # each release leads the other
                        until(lambda: nodes.ctl("transfer", leader).returncode == 0)
                        self.check_first_protocol(nodes)
                nodes.stop(3, how=signal.SIGTERM)
                self.check_first_protocol(nodes)
                nodes.start(3)
                if kind in RAFT_STORES:
                    self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_last_node_heals_on_an_empty_directory(self):
        for kind, joined in [*((kind, False) for kind in RAFT_STORES), ("map", True)]:
            with self.subTest(kind, joined=joined), self.before_last_node(kind, joined) as nodes:
                nodes.empty(3)
                self.check_first_protocol(nodes)
                nodes.start(3)
                nodes.await_healing(3, 4 if joined else 3)


if __name__ == "__main__":
    OLD, NEW = (pathlib.Path(sys.argv.pop(1)).resolve() for _ in range(2))
    unittest.main()
