"""A store whose nodes have small volumes of their own.

The volumes have ext4 if this user may use loop devices, and otherwise tmpfs.
"""

import contextlib
import json
import os
import shutil
import subprocess
import sys

from . import ask_http, enter_namespaces, insist, until
from .disk_node import value_of
from .slipping_store import SlippingStore

SIZE = 192_000
NODES = (1, 2, 3)
VOLUME_MIB = {"map": 16, "controller": 24, "mvcc": 70, "partition": 90, "ring": 40}


def succeeds(*command):
    return (shutil.which(command[0])
            and subprocess.run(command, check=False, capture_output=True).returncode == 0)


def enter_mount_namespace():
    """Skips the test if this user may not create one."""
    # In a user namespace, not even root may mount ext4.
    if "INSIDE_NAMESPACES" not in os.environ and succeeds("unshare", "--mount", "true"):
        os.environ["INSIDE_NAMESPACES"] = "1"
        os.execvp("unshare", ["unshare", "--mount", sys.executable, "-B", *sys.argv])
    enter_namespaces("--mount")


class SmallStore(SlippingStore):
    def __init__(self, kind, size=SIZE):
        super().__init__(kind)
        self.size = size
        self.keys = []

    def __exit__(self, *error):
        for n in NODES:
            succeeds("umount", "--lazy", self.path / f"n{n}")
        return super().__exit__(*error)

    def mount_new_volume(self, n, mib):
        volume, image = self.path / f"n{n}", self.path / f"image{n}"
        self.kill(n)
        succeeds("umount", volume)
        volume.mkdir(exist_ok=True)
        image.unlink(missing_ok=True)
        assert (succeeds("mkfs.ext4", image, f"{mib}m")
                and succeeds("mount", "-o", "loop", image, volume)
                or succeeds("mount", "-t", "tmpfs", "-o", f"size={mib}m", "none", volume))

    def begin_on_volumes(self, *sizes_in_mib):
        for n, mib in zip(NODES, sizes_in_mib or [VOLUME_MIB[self.kind]] * len(NODES)):
            self.mount_new_volume(n, mib)
        self.begin(nodes=len(sizes_in_mib or NODES))
        self.environment["PLUMBCTL_SERVERS"] = ",".join(map(self.address, NODES))
        return self

    def is_full(self, n):
        return ask_http(self.address(n), "GET", "/readyz/disk_space")[0] == 503

    def put_next(self):
        key = f"key{len(self.keys):04}"
        put = self.ctl("put", key, "-", "--timeout=2", *self.space,
                       input=value_of(key, self.size))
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

        before = changes()
        self.await_uptime(1)
        return before and changes() == before

    def await_uptime(self, seconds):
        """Until the nodes have run that much longer, by their own clocks."""
        def uptime():
            return max((one.get("uptime_seconds", 0)
                        for one in self.json("status")[1].get("members", [])), default=0)

        begun = until(uptime)
        until(lambda: uptime() > begun + seconds)

    def await_serving(self, *numbers):
        until(lambda: all(self.is_ready(n) and not self.is_full(n) for n in numbers),
              lambda: str(self.ctl("status")))

    def leave_volume(self, n):
        self.kill(n)
        subprocess.run(["umount", self.path / f"n{n}"], check=True)
        self.again(n)
        self.await_serving(n)

    def fill_by_other_program(self, n):
        """Until the node is full. It frees its reserve, so it stays full only if that shrinks."""
        with open(self.path / f"n{n}" / "filler", "wb", buffering=0) as filler:
            with contextlib.suppress(OSError):
                while filler.write(bytes(1 << 20)):
                    pass
            while not self.is_full(n):
                self.put_next()
                with contextlib.suppress(OSError):
                    filler.write(bytes(1 << 20))
            with contextlib.suppress(OSError):
                filler.write(bytes(8 << 20))

    def defragment(self, *numbers):
        def etcdctl(n, *words):
            return insist(self.run, "etcdctl", "--endpoints", self.address(n), *words).stdout

        etcdctl(1, "compact", json.loads(etcdctl(1, "get", "x", "-wjson"))["header"]["revision"])
        for n in numbers or NODES:
            etcdctl(n, "defrag", "--command-timeout=120s")
