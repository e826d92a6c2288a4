"""Data directories and backups of release 0.2.0 open whole: data_test.py PROGRAMS."""

import contextlib
import json
import pathlib
import shutil
import tarfile
import unittest

from support import RAFT_STORES, STORES, insist, main, until
from support.released_nodes import JOINED, Nodes

DATA = pathlib.Path(__file__).parent / "testdata"
ARCHIVES = {"map": "map-1ec4098.tar.gz", "mvcc": "mvcc-1ec4098.tar.gz",
            "controller": "controller-1ec4098.tar.gz", "partition": "partition-1ec4098.tar.gz",
            "ring": "ring-1ec4098.tar.gz"}
WITH_JOINED_MEMBER = ("map", "mvcc", "controller")


@contextlib.contextmanager
def unpacked(kind):
    with Nodes(kind) as nodes:
        with tarfile.open(DATA / ARCHIVES[kind]) as archive:
            archive.extractall(nodes.path)
        if kind in WITH_JOINED_MEMBER:
            nodes[3].flags = JOINED
        yield nodes


class Data(unittest.TestCase):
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
                with self.subTest(kind, node=killed), unpacked(kind) as nodes:
                    nodes.use_servers(killed, 2)
                    nodes.launch(killed, 2)
                    self.check_values(nodes, "values.json")
                    self.assertEqual(set(until(nodes.protocols)), {1})

    def test_members_keep_their_replicas_and_begin_the_new_protocol(self):
        for kind in STORES:
            with self.subTest(kind), unpacked(kind) as nodes:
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

    def test_the_planner_of_partitions_is_off_until_it_is_turned_on(self):
        with unpacked("partition") as nodes:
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

    def test_backups_are_restored_with_all_values_and_deletes(self):
        for kind in ("mvcc", "controller"):
            with self.subTest(kind), unpacked(kind) as nodes:
                shutil.rmtree(nodes.path / "n1")
                nodes[1].launch("--restore=backup.db", members=[1])
                nodes.fill("new")
                self.check_values(nodes, "backup.json")


if __name__ == "__main__":
    main("programs")
