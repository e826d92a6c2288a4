"""Nodes that were started with the data, the members or the number of another one.

No acknowledged write disappears, no linearizable read is wrong, and each node involved names the
cause. Each other change of a store is reported once. Usage: identity_test.py PROGRAMS
"""

import unittest

from support import NODES, PATIENT_CTL, Cluster, main

ABSENT = 1  # exit code of plumbctl


class Map(Cluster):
    """Nodes with default flags."""

    def __init__(self):
        super().__init__("map")

    def stop(self):
        for node in self:
            node.stop(check=False)

    def fill(self, prefix, count, nodes=NODES):
        for i in range(count):
            done = self.ctl("put", f"{prefix}{i}", "value", PATIENT_CTL,
                            "--servers", self.servers_of(*nodes))
            assert done.returncode == 0, done.stderr

    def check(self, prefix, count, nodes=NODES):
        for i in range(count):
            done = self.ctl("get", f"{prefix}{i}", PATIENT_CTL,
                            "--servers", self.servers_of(*nodes))
            assert done.stdout == b"value", done


class Stores(unittest.TestCase):
    def check_disk_of_another_store(self, restarts, writes, writes_there):
        other, store = self.enterContext(Map()), self.enterContext(Map())
        other.start()
        for _ in range(restarts):
            other.stop()
            other.start()
        other.fill("there", writes_there)
        other.stop()
        store.start()
        store.fill("here", writes)
        store[3].stop()
        store[3].start(data=other[3].data)
        for node, sender in ((1, 3), (2, 3), (3, 1), (3, 2)):
            lines = store[node].await_line(f"ignores node {sender}", "another store")
            self.assertEqual(len(lines), 1)
        self.assertIn(b"different stores", store.ctl("put", "k", "v").stderr)
        store.fill("more", 5, nodes=(1, 2))
        store.check("here", writes, nodes=(1, 2))
        at_node_3 = store[3].ctl("get", "here0", "--timeout", "1")
        self.assertNotEqual(at_node_3.returncode, ABSENT, at_node_3)
        self.assertIn(b"node 3 has the data of another store", store.ctl("status").stdout)
        store[3].stop()
        store[3].start()
        store.check("more", 5, nodes=(3,))
        store.stop()
        other.start(1, 3)
        other.check("there", writes_there, nodes=(1, 3))

    def test_the_disk_of_another_store(self):
        self.check_disk_of_another_store(restarts=0, writes=20, writes_there=30)

    def test_the_disk_of_another_store_in_a_later_term(self):
        self.check_disk_of_another_store(restarts=3, writes=20, writes_there=2)

    def test_a_node_that_was_started_alone(self):
        store = self.enterContext(Map())
        store[3].start(members=(3,))
        store.fill("alone", 10, nodes=(3,))
        # Node 3 has no address to answer to, so it could as well be a survivor.
        store.start(1, 2)[0].await_line("bootstraps no store", "node 3")
        store[3].stop()
        store.start(1, 2)
        store.confirm(1)
        store.fill("here", 20, nodes=(1, 2))
        store[3].launch()
        store.check("here", 20)
        store[3].await_exit(1)
        store[3].await_line("halts: its data belongs to another store, of node 3,",
                            "nodes 1, 2, 3")
        for node in (1, 2):
            store[node].await_line("ignores node 3", "another store")
        store[3].start(members=(3,))
        store.check("alone", 10, nodes=(3,))

    def test_a_node_with_the_number_of_another_one(self):
        store = self.enterContext(Map())
        store.start(1, 2)
        store.confirm(1)
        store.fill("here", 5)
        store[3].start("--listen-peers", store.peer(3), node=1)
        store[3].await_line("refuses node 2, which has this node's address for node 3")
        for node in (1, 2):
            store[node].await_line("cannot reach node 3", "is node 1")
        store.fill("more", 20)
        store.check("here", 5)
        store.check("more", 20)

    def test_each_change_has_one_line(self):
        store = self.enterContext(Map())
        store.start(1, 2)
        store.confirm(1)
        (unreachable,) = store[1].await_line("warning plumbd: node 1 cannot reach node 3: ")
        self.assertRegex(unreachable, r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z warning ")
        self.assertIn(f"{store.peer(3)}: Connection refused", unreachable)
        store[3].start()
        store[1].await_line("info plumbd: node 1 is connected to node 3")
        for node in NODES:
            store[node].await_line(f"info plumbd: node {node}", " in term ")
        store[3].stop()
        store[3].await_line("info plumbd: node 3 stops, as SIGTERM asks")
        self.assertEqual(
            len(store[1].await_line("warning plumbd: node 1 has lost its connection")), 1)


if __name__ == "__main__":
    main("programs")
