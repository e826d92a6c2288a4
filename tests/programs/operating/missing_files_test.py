"""Nodes that start without some of their files: missing_files_test.py PROGRAMS."""

import random
import re
import shutil
import unittest

from support import NODES, Cluster, main, until
from support.disk_node import DiskNode

FLAGS = ["--snapshot-log-kib=128", "--segment-kib=64", "--trailing-entries=1"]
KEYS = [f"key{i}" for i in range(6)]
SIZE = 40_000


def data_files(node):
    """Without those that only reserve space, or that each start writes."""
    return {path: path.read_bytes() for path in node.files.rglob("*")
            if path.suffix in (".wal", ".snap", ".sst", ".db")}


def log_ends(node, directory):
    report = node.place.plumbd("inspect", directory).stdout
    ends = re.findall(rb"last (?:term|index): .*", report)
    assert ends, report
    return ends


def remove(path):
    if path.is_dir():
        shutil.rmtree(path)
    else:
        path.unlink()


class WithNodes(unittest.TestCase):
    def stopped_nodes(self, kind, count=1, flags=()):
        cluster = Cluster(kind, *FLAGS, *flags, members=NODES[:count], node_type=DiskNode)
        nodes = self.enterContext(cluster).launch()
        nodes[0].put(KEYS, SIZE)
        for node in nodes:
            node.expect(KEYS[-1:], SIZE)
            first = node.files / "log/0000000000000001.wal"
            if kind != "partition":
                until(lambda first=first: not first.exists(), node.log)
        for node in nodes:
            if count > 1:
                node.stop(check=False)  # a kill may leave two manifests, which need CURRENT
            node.kill()
        return nodes


class SoleNode(WithNodes):
    def lose_each_file(self, kind, *flags):
        node, = self.stopped_nodes(kind, flags=flags)
        whole = shutil.copytree(node.data, node.place.path / "whole",
                                ignore=shutil.ignore_patterns("reserve")) / "store"
        halts = 0
        for original in sorted(whole.rglob("*")):
            name = original.relative_to(whole)
            has_bytes = original.is_file() and original.stat().st_size > 0
            for empties in (False, True) if has_bytes else (False,):
                with self.subTest(name=str(name), empties=empties):
                    node.kill()
                    shutil.rmtree(node.data)
                    shutil.copytree(whole.parent, node.data)
                    remove(node.files / name)
                    if empties:
                        (node.files / name).touch()
                    before = data_files(node)
                    if not node.launch().comes_up():
                        halts += 1
                        self.follow_advice(node, whole, name, before)
                    node.expect(KEYS, SIZE)
        self.assertGreater(halts, 2)

    def follow_advice(self, node, whole, name, before):
        original = whole / name
        self.assertIn("plumbd recover", node.log())
        # No other file has the name of a snapshot, or of an older segment.
        is_known = name.suffix in (".sst", ".db") or name.name.startswith("MANIFEST")
        self.assertIn(name.name if is_known else name.parts[0], node.log())
        if name.suffix in (".wal", ".snap"):
            # An engine that is whole may have opened, and so have removed its leftovers.
            before = {path: one for path, one in before.items() if path.suffix in (".wal", ".snap")}
        after = data_files(node)
        changed = [path for path, content in before.items() if after.get(path) != content]
        if original.is_dir():
            shutil.copytree(original, node.files / name, dirs_exist_ok=True)
        else:
            shutil.copy(original, node.files / name)
        if changed:
            # After a kill during a sync, each start writes the records of the last segment anew.
            self.assertEqual(changed, [max(node.files.glob("log/*.wal"))])
            self.assertEqual(log_ends(node, node.data), log_ends(node, whole.parent))
        node.start()

    def test_map(self):
        self.lose_each_file("map")

    def test_mvcc(self):
        self.lose_each_file("mvcc")

    def test_controller(self):
        self.lose_each_file("controller")

    def test_partitions(self):
        self.lose_each_file("partition")

    def test_partitions_in_memory(self):
        self.lose_each_file("partition", "--state-store=memory")

    def test_recover_does_not_hide_a_missing_newest_segment(self):
        node, = self.stopped_nodes("mvcc")
        node.start()
        node.put([f"later{i}" for i in range(3)], SIZE)
        node.kill()
        newest = max(node.files.glob("log/*.wal"))
        newest.unlink()
        self.assertFalse(node.launch().comes_up())
        self.assertIn(newest.name, node.log())
        self.assertNotEqual(node.place.plumbd("recover", node.data).returncode, 0)
        node.place.plumbd("recover", node.data, "--accept-loss").check_returncode()
        node.start()
        node.expect(KEYS, SIZE)

    def test_a_flipped_bit_in_a_long_value_is_not_served(self):
        """SQLite 3.45 and 3.46 read it in parts of pages. LD_LIBRARY_PATH may name such a one."""
        node, = self.stopped_nodes("controller")
        value = random.Random(1).randbytes(100_000)
        node.start()
        node.insist("put", "--type=bytes", "long", "-", input=value)
        node.stop(check=False)
        node.start()  # this makes a checkpoint, if the stop had no time for it
        node.kill()
        database, = node.files.glob("namespaces/*/state.db")
        content = bytearray(database.read_bytes())
        content[max(content.find(value[at:at + 16]) for at in (50_000, 50_100))] ^= 1
        database.write_bytes(content)
        node.launch().comes_up()
        self.assertNotEqual(node.ctl("get", "long", "--timeout=2").returncode, 0)
        node.await_line("state.db is damaged")


class ThreeNodes(WithNodes):
    def test_all_go_on_without_current_and_empty_files(self):
        for kind in ("controller", "mvcc"):
            nodes = self.stopped_nodes(kind, 3)
            for node in nodes:
                for path in list(node.files.rglob("*")):
                    if path.is_file() and (path.name == "CURRENT" or path.stat().st_size == 0):
                        path.unlink()
                node.launch()
            nodes[0].await_ready()
            nodes[0].expect(KEYS, SIZE)

    def test_a_leader_repairs_a_missing_manifest(self):
        nodes = self.stopped_nodes("mvcc", 3)
        last = nodes[-1]
        for path in list(last.files.glob("mvcc/*/MANIFEST-*")):
            path.unlink()
        last.launch()
        last.await_line("has lost synced data")
        self.assertIn("MANIFEST-", last.log())
        self.assertTrue(list(last.files.glob("aside/*/*/*.sst")))
        for node in nodes[:-1]:
            node.launch()
        last.await_line("is repaired")
        last.expect(KEYS, SIZE)
        until(lambda: not (last.files / "aside").exists(), last.log)

    def test_what_all_have_set_aside_can_be_moved_back(self):
        nodes = self.stopped_nodes("controller", 3)
        taken = {}
        for node in nodes:
            for path in list(node.files.glob("namespaces/*/state.db")):
                taken[path] = path.read_bytes()
                path.unlink()
            node.launch()
        for node in nodes:
            node.await_line("has lost synced data")
            node.await_ready()
        for node in nodes:
            node.kill()
            for kept in list(node.files.glob("aside/*")):
                place = node.files / kept.name.split("-", 1)[1]
                shutil.rmtree(place)
                kept.rename(place)
        for path, content in taken.items():
            path.write_bytes(content)
        for node in nodes:
            node.launch()
        nodes[0].await_ready()
        nodes[0].expect(KEYS, SIZE)


if __name__ == "__main__":
    main("programs")
