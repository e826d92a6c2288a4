"""The cures for three nodes on full volumes: full_store_test.py PROGRAMS.

It runs in a mount namespace of its own, and is skipped if this user may not create one. The
volumes have ext4 if this user may use loop devices, and otherwise tmpfs.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys
import unittest

from support import ask_http, enter_namespaces, insist, main, until
from support.disk_node import value_of
from support.slipping_store import PAIRS, SlippingStore

SIZE = 192_000
NODES = (1, 2, 3)
VOLUME_MIB = {"map": 16, "controller": 24, "mvcc": 70, "partition": 90, "ring": 40}


def succeeds(*command):
    return (shutil.which(command[0])
            and subprocess.run(command, check=False, capture_output=True).returncode == 0)


class SmallStore(SlippingStore):
    def __init__(self, kind):
        super().__init__(kind)
        self.keys = []

    def __exit__(self, *error):
        for n in NODES:
            succeeds("umount", "--lazy", self.path / f"n{n}")
        return super().__exit__(*error)

    def begin_on_volumes(self):
        for n in NODES:
            volume, image = self.path / f"n{n}", self.path / f"image{n}"
            size = f"{VOLUME_MIB[self.kind]}m"
            volume.mkdir()
            assert (succeeds("mkfs.ext4", image, size)
                    and succeeds("mount", "-o", "loop", image, volume)
                    or succeeds("mount", "-t", "tmpfs", "-o", f"size={size}", "none", volume))
        self.begin()
        self.environment["PLUMBCTL_SERVERS"] = ",".join(map(self.address, NODES))
        return self

    def is_full(self, n):
        return ask_http(self.address(n), "GET", "/readyz/disk_space")[0] == 503

    def put_next(self):
        key = f"key{len(self.keys):04}"
        put = self.ctl("put", key, "-", "--timeout=2", *self.space, input=value_of(key, SIZE))
        if put.returncode == 0:
            self.keys.append(key)
        return put.returncode == 0

    def fill(self):
        """A node that has just become full may still gain space from its log."""
        while any(self.put_next() or sum(map(self.is_full, NODES)) < 2 for _ in range(2)):
            pass

    def is_at_rest(self):
        """Whether the nodes run for a while without making a file, as a probe for space would."""
        def changes():
            return {folder: os.stat(folder).st_mtime_ns for folder in self.path.glob("n?/**/log")}

        def uptime():
            return max((one.get("uptime_seconds", 0)
                        for one in self.json("status")[1].get("members", [])), default=0)

        before, begun = changes(), until(uptime)
        until(lambda: uptime() > begun + 1)
        return before and changes() == before

    def await_serving(self, *numbers):
        until(lambda: all(map(self.is_ready, numbers)), lambda: str(self.ctl("status")))

    def leave_volume(self, n):
        self.kill(n)
        subprocess.run(["umount", self.path / f"n{n}"], check=True)
        self.again(n)
        self.await_serving(n)

    def defragment(self):
        def etcdctl(n, *words):
            return insist(self.run, "etcdctl", "--endpoints", self.address(n), *words).stdout

        etcdctl(1, "compact", json.loads(etcdctl(1, "get", "x", "-wjson"))["header"]["revision"])
        for n in NODES:
            etcdctl(n, "defrag")


class FullStore(unittest.TestCase):
    def for_each(self, kinds, check):
        for kind in kinds:
            with self.subTest(kind), SmallStore(kind) as store:
                check(store.begin_on_volumes())

    def test_a_full_store_moves_to_larger_disks_and_takes_a_new_node(self):
        def check(store):
            store.fill()
            store.leave_volume(3)
            store.launch(4, f"--join-to={store.address(3)}")
            store.await_serving(4)
            store.leave_volume(2)
            until(store.put_next)
            self.assertEqual(store.do("get", "a1", store.at(4)).strip(), PAIRS["a1"])

        self.for_each(("map", "mvcc", "controller", "partition"), check)

    def test_deleting_half_of_the_keys_frees_all_nodes(self):
        def check(store):
            store.fill()
            until(store.is_at_rest)
            for key in store.keys[::2]:
                store.do("delete", key)
            if store.kind == "mvcc":
                store.defragment()
            store.await_serving(*NODES)
            until(store.put_next)

        self.for_each(("mvcc", "ring"), check)

    def test_one_full_node_is_no_outage(self):
        def check(store):
            leader = until(lambda: store.json("status")[1].get("leader"))
            with open(store.path / f"n{leader}" / "filler", "wb", buffering=0) as filler:
                with contextlib.suppress(OSError):
                    while filler.write(bytes(1 << 20)):
                        pass
                # The node frees its reserve, so it stays full only if that shrinks too.
                while not store.is_full(leader):
                    store.put_next()
                    with contextlib.suppress(OSError):
                        filler.write(bytes(1 << 20))
                with contextlib.suppress(OSError):
                    filler.write(bytes(8 << 20))
            until(store.put_next)
            status = insist(store.ctl, "status", text=True)
            self.assertIn(f"node {leader} has a full disk", status.stdout)

        self.for_each(("partition",), check)


if __name__ == "__main__":
    # In a user namespace, not even root may mount ext4.
    if "INSIDE_NAMESPACES" not in os.environ and succeeds("unshare", "--mount", "true"):
        os.environ["INSIDE_NAMESPACES"] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv])
    enter_namespaces("--mount")
    main("programs")
