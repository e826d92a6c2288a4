"""Writes the archives that data_test.py opens: write_data.py PROGRAMS RELEASE.

PROGRAMS is the folder with plumbd and plumbctl of that release. It also needs etcdctl.
"""

import json
import pathlib
import sys
import tarfile

from support import RAFT_STORES, STORES, insist
from support.released_nodes import Nodes

KEYS = [f"{'az'[number % 2]}{number}" for number in range(40)]


def change(nodes, values, keys, text):
    """Without a text, the keys are deleted."""
    for key in keys:
        values[key] = text and f"{text} of {key} " * 20
        words, done = (("put", key, values[key]), (0,)) if text else (("delete", key), (0, 1))
        insist(nodes.ctl, *words, codes=done)


def back_up(nodes, values):
    if nodes.kind == "controller":
        nodes.ctl("backup", "backup.db").check_returncode()
    elif nodes.kind == "mvcc":
        leader = min(node for node, one in nodes.statuses().items() if one["role"] == "leader")
        nodes[leader].etcdctl("snapshot", "save", "backup.db").check_returncode()
    else:
        return
    (nodes.path / "backup.json").write_text(json.dumps(values), "utf-8")


def write_history(nodes):
    values = {}
    nodes.launch()
    nodes.await_all()
    for text in ("first", "second", "third"):
        change(nodes, values, KEYS, text)
    # In 0.2.0 a replacement costs each partition a copy.
    if nodes.kind in RAFT_STORES and nodes.kind != "partition":
        nodes.replace_last_node()
    change(nodes, values, KEYS[:20], "fourth")
    change(nodes, values, KEYS[:4], None)
    back_up(nodes, values)
    nodes[2].stop()
    change(nodes, values, KEYS[4:8], None)
    change(nodes, values, KEYS[8:14], "last")
    nodes.kill(1, 3)
    (nodes.path / "values.json").write_text(json.dumps(values), "utf-8")


def main(programs, release):
    for kind in STORES:
        target = pathlib.Path(__file__).parent / "testdata" / f"{kind}-{release}.tar.gz"
        with Nodes(kind, programs) as nodes:
            write_history(nodes)
            with tarfile.open(target, "x:gz") as archive:
                for pattern in ("n?", "*.json", "backup.db"):
                    for path in sorted(nodes.path.glob(pattern)):
                        archive.add(path, path.name)


if __name__ == "__main__":
    main(*sys.argv[1:])
