"""Nodes on small volumes of their own: full_volume_test.py PROGRAMS.

It runs in a mount namespace of its own, and is skipped if this user may not create one.
"""

import contextlib
import itertools
import json
import subprocess
import unittest

from support import Cluster, enter_namespaces, in_background, insist, main
from support.calls import ask_http
from support.disk_node import DiskNode, value_of

SIZE = 900_000
FULL = "refuses writes: its disk is full"


@contextlib.contextmanager
def kept_full(volume):
    """Takes all space, and whatever a node frees. Yields a function that does so at once."""
    with open(volume / "filler", "ab", buffering=0) as filler:
        def fill():
            with contextlib.suppress(OSError):
                while True:
                    filler.write(bytes(1 << 20))

        fill()
        with in_background(fill, pause=0.001):
            yield fill
    (volume / "filler").unlink()


class EachStore:
    def setUp(self):
        self.node = self.enterContext(Cluster(self.kind, members=[1], node_type=DiskNode))[1]
        self.volume = self.node.place.path / "volume"
        self.node.data = self.volume / "data"
        self.volume.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m", "none", self.volume], check=True)
        self.addCleanup(subprocess.run, ["umount", self.volume], check=True)
        self.addCleanup(self.node.kill)
        self.node.start()

    def put_until_refused(self):
        """Returns the keys that were acknowledged."""
        keys = []
        for key in (f"key{i}" for i in itertools.count()):
            self.assertIsNone(self.node.process.poll(), self.node.log())
            put = self.node.ctl("put", key, "-", "--timeout=1", input=value_of(key, SIZE))
            if put.returncode == 0:
                keys.append(key)
            elif self.node.log().count(FULL) > self.node.log().count("accepts writes again"):
                break
        return keys

    def test_a_restart_on_a_disk_that_stays_full_serves_reads(self):
        keys = [f"early{i}" for i in range(22)]
        self.node.put(keys, SIZE)
        with kept_full(self.volume) as fill:
            keys += self.put_until_refused()
            while ask_http(self.node.address, "GET", "/readyz/disk_space")[0] == 200:
                self.assertIn("accepts writes again", self.node.log())
                keys += self.put_until_refused()
            for _ in range(2):
                self.node.kill()
                fill()
                self.node.start()
                self.node.expect([keys[0], keys[-1]], SIZE)
        self.node.put(["later"], SIZE)
        self.node.stop(check=False)
        self.node.start()
        self.node.expect([*keys, "later"], SIZE)

    def test_deletes_work_on_a_volume_that_the_store_has_filled(self):
        keys = self.put_until_refused()
        for key in keys[1:]:
            self.node.insist("delete", key, "--timeout=5")
        self.free_deleted_values()
        later = [f"later{i}" for i in range(15)]
        self.node.put(later, SIZE)
        self.node.expect([keys[0], *later], SIZE)

    def free_deleted_values(self):
        pass


class Map(EachStore, unittest.TestCase):
    kind = "map"


class Controller(EachStore, unittest.TestCase):
    kind = "controller"


class Partitions(EachStore, unittest.TestCase):
    kind = "partition"


class Ring(EachStore, unittest.TestCase):
    kind = "ring"


class Mvcc(EachStore, unittest.TestCase):
    kind = "mvcc"

    def free_deleted_values(self):
        header = json.loads(self.node.etcdctl("get", "x", "-wjson").stdout)["header"]
        insist(self.node.etcdctl, "compact", header["revision"])
        insist(self.node.etcdctl, "defrag")


if __name__ == "__main__":
    enter_namespaces("--mount")
    main("programs")
