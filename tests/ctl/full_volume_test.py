"""Nodes on small volumes of their own: full_volume_test.py PROGRAMS.

It runs in a mount namespace of its own, and is skipped if this user may not create one.
"""

import contextlib
import itertools
import json
import os
import subprocess
import sys
import threading
import unittest

import store
from disk_node import DiskNode, value_of, wait_until

PROGRAMS = ""  # set by main
INSIDE = "FULL_VOLUME_TEST_INSIDE"
SKIPPED = 77
SIZE = 900_000
FULL = "refuses writes: its disk is full"


@contextlib.contextmanager
def kept_full(volume):
    """Takes all space, and whatever a node frees. Yields a function that does so at once."""
    ended = threading.Event()
    with open(volume / "filler", "ab", buffering=0) as filler:
        def fill():
            with contextlib.suppress(OSError):
                while True:
                    filler.write(bytes(1 << 20))

        def keep_filling():
            while not ended.wait(0.001):
                fill()

        fill()
        thread = threading.Thread(target=keep_filling)
        thread.start()
        try:
            yield fill
        finally:
            ended.set()
            thread.join()
    (volume / "filler").unlink()


class EachStore:
    def setUp(self):
        place = store.Store(PROGRAMS)
        self.addCleanup(place.close)
        self.node = DiskNode(place, self.kind)
        self.volume = self.node.data.parent
        self.volume.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=100m", "none", self.volume], check=True)
        self.addCleanup(subprocess.run, ["umount", self.volume], check=True)
        self.addCleanup(self.node.kill)
        self.assertTrue(self.node.start(), self.node.said())

    def put_until_refused(self):
        """Returns the keys that were acknowledged."""
        keys = []
        for key in (f"key{i}" for i in itertools.count()):
            self.assertIsNone(self.node.process.poll(), self.node.said())
            if self.node.ctl("put", key, "-", input=value_of(key, SIZE), seconds=1).returncode == 0:
                keys.append(key)
            elif self.node.said().count(FULL) > self.node.said().count("accepts writes again"):
                break
        return keys

    def test_a_restart_on_a_disk_that_stays_full_serves_reads(self):
        keys = [f"early{i}" for i in range(22)]
        self.node.put(keys, SIZE)
        with kept_full(self.volume) as fill:
            keys += self.put_until_refused()
            for _ in range(2):
                self.node.kill()
                fill()
                self.assertTrue(self.node.start(), self.node.said())
                self.node.expect([keys[0], keys[-1]], SIZE)
        self.node.put(["later"], SIZE)
        self.node.stop()
        self.assertTrue(self.node.start(), self.node.said())
        self.node.expect([*keys, "later"], SIZE)

    def test_deletes_work_on_a_volume_that_the_store_has_filled(self):
        keys = self.put_until_refused()
        for key in keys[1:]:
            self.node.insist("delete", key)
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
        place = self.node.place
        etcdctl = ["etcdctl", "--endpoints", self.node.address, "--command-timeout=30s"]
        header = json.loads(place.run(*etcdctl, "get", "x", "-wjson").stdout)["header"]
        for words in (["compact", header["revision"]], ["defrag"]):
            wait_until(lambda words=words: place.run(*etcdctl, *words).returncode == 0,
                       lambda words=words: place.run(*etcdctl, *words))


def main():
    if INSIDE not in os.environ:
        unshare = ["unshare", "--user", "--map-root-user", "--mount"]
        if subprocess.run([*unshare, "true"], check=False).returncode != 0:
            print("skipped: no namespaces")
            sys.exit(SKIPPED)
        os.execvpe("unshare", [*unshare, sys.executable, "-B", *sys.argv],
                   {**os.environ, INSIDE: "1"})
    global PROGRAMS
    PROGRAMS = sys.argv.pop(1)
    unittest.main()


if __name__ == "__main__":
    main()
