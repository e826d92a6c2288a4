"""One process of an MVCC store for a test, on free ports."""

import contextlib
import os
import time

import store
from controller import Controller


class Member(Controller):
    """Runs in the folder of the store.Store `place`, on the ports of its node `node`."""

    def __init__(self, place, node=1):
        super().__init__(place, node)
        self.command = [place.programs / "plumbd", "replica", "--store", "mvcc",
                        "--node", str(node), "--listen", self.address]


def wait_until(holds, seconds=store.SECONDS_MAX):
    until = time.monotonic() + seconds
    while not holds():
        assert time.monotonic() < until, "the condition did not come true in time"
        time.sleep(0.05)


def bytes_in(folder):
    """A file with several names counts once."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.stat(os.path.join(parent, name))
                sizes[status.st_ino] = status.st_size
    return sum(sizes.values())
