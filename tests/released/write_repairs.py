"""Writes archives of stores whose node 3 died amid a repair: write_repairs.py PROGRAMS RELEASE.

It needs gdb, which kills the node when it enters a function, and the right to mount a tmpfs.
"""

import json
import subprocess
import sys

from support import given, insist, until
from support.released_nodes import Nodes
from support.small_store import enter_mount_namespace
from write_data import KEYS, change, save

# The log already begins after the unpacked snapshot, which is about to replace the state.
TAKES_OVER = {"mvcc": "storage::unmark_loaded", "controller": "storage::unmark_loaded",
              "partition": "partition::Parts::replace_by_loaded"}
HAS_MARKED = "replica::Attendance::store_and_restart"


def launch_until(node, function):
    node.execute("gdb", "-batch", "--readnever", "-ex", "handle SIGPIPE nostop noprint",
                 "-ex", f"break plumbline::{function}", "-ex", "run", "-ex", "kill",
                 "--args", *node.command())


def fill(nodes):
    values = {}
    nodes.await_all()
    change(nodes, values, KEYS, "first")
    return values


def end(nodes, values):
    until(lambda: not nodes[3].is_running(), nodes[3].log)
    assert "hit Breakpoint 1" in nodes[3].log(), nodes[3].log()
    (nodes.path / "values.json").write_text(json.dumps(values), "utf-8")


def write_unpacked(nodes):
    nodes.launch(flags=["--catch-up-mib=0"])
    values = fill(nodes)
    nodes[3].stop()
    for text in ("second", "third", "fourth", "fifth", "sixth", "seventh"):
        change(nodes, values, KEYS, text)
    change(nodes, values, KEYS[:4], None)
    launch_until(nodes[3], TAKES_OVER[nodes.kind])
    end(nodes, values)


def write_given_up(nodes):
    """The others have data that fits on the volume of node 3, but not beside its state."""
    nodes.flags = ()
    nodes[3].data.mkdir()
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=16m", "none", nodes[3].data], check=True)
    nodes.callback(subprocess.run, ["umount", nodes[3].data], check=True)
    nodes.launch(1, 2)
    launch_until(nodes[3], HAS_MARKED)
    values = fill(nodes)
    for number in range(22):
        insist(nodes.ctl, "put", f"large{number}", "-", input=b"x" * 900_000)
    for number in range(10, 22):
        insist(nodes.ctl, "delete", f"large{number}", codes=(0, 1))
    end(nodes, values)


def main(programs, release):
    given.programs = programs
    for kind in TAKES_OVER:
        save(Nodes(kind), write_unpacked, f"{kind}-unpacked-{release}")
    save(Nodes("map"), write_given_up, f"map-given-up-{release}")


if __name__ == "__main__":
    enter_mount_namespace()
    main(*sys.argv[1:])
