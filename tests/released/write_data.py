"""Writes the archives that data_test.py opens: write_data.py PROGRAMS RELEASE.

PROGRAMS is the folder with plumbd and plumbctl of that release. It also needs etcdctl.
"""

import json
import pathlib
import sys
import tarfile

from support import RAFT_STORES, STORES, given, insist
from support.etcd import Etcd
from support.etcd_json import Gateway
from support.growing_store import Store
from support.released_nodes import Nodes

KEYS = [f"{'az'[number % 2]}{number}" for number in range(40)]


def change(nodes, values, keys, text):
    """Without a text, the keys are deleted."""
    for key in keys:
        values[key] = text and f"{text} of {key} " * 20
        words, done = (("put", key, values[key]), (0,)) if text else (("delete", key), (0, 1))
        insist(nodes.ctl, *words, codes=done)


def back_up(nodes, values):
    insist(nodes.ctl, "backup", "backup.db")
    (nodes.path / "backup.json").write_text(json.dumps(values), "utf-8")


def write_history(nodes):
    values = {}
    nodes.launch()
    nodes.await_all()
    for text in ("first", "second", "third"):
        change(nodes, values, KEYS, text)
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


def write_joined(store):
    """Members that came with --join-to have each other's addresses in their data."""
    store.found().grow(2, 3).await_three_copies()
    store.load({key: f"joined {key}" for key in KEYS})


def write_named(members):
    """An MVCC store with the flags of etcd, which has history, a lease and accounts."""
    members.found()
    client = Gateway(members[1].address)
    client.call("lease/grant", ID=7, TTL=1_000_000)
    client.call("kv/put", key=b"a", value=b"one")
    client.call("kv/put", key=b"a", value=b"two", lease=7)
    members.enable_accounts()
    members.etcdctl("user", "add", "reader:word")
    members.etcdctl("role", "add", "reads")
    members.etcdctl("role", "grant-permission", "reads", "read", "a")
    members.etcdctl("user", "grant-role", "reader", "reads")
    members.use_servers(1)
    members.etcdctl("snapshot", "save", "backup.db")


def save(place, write, name):
    with place:
        write(place)
        for node in place.nodes.values():
            node.kill()
        (place.path / "base.json").write_text(str(place.base), "ascii")
        target = pathlib.Path(__file__).parent / "testdata" / f"{name}.tar.gz"
        with tarfile.open(target, "x:gz") as archive:
            for pattern in ("n?", "plumbd-discovery", "*.json", "backup.db"):
                for path in sorted(place.path.glob(pattern)):
                    archive.add(path, path.name)


def main(programs, release):
    given.programs = programs
    for kind in STORES:
        save(Nodes(kind), write_history, f"{kind}-{release}")
        save(Store(kind), write_joined, f"{kind}-joined-{release}")
    save(Etcd("--bcrypt-cost=4"), write_named, f"mvcc-named-{release}")


if __name__ == "__main__":
    main(*sys.argv[1:])
