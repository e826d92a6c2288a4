"""Three nodes of any of the five stores, each of which may run the programs of another release."""

import contextlib
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "ctl"))

import healing_test
from etcd import until
from healing_test import NODES

RAFT_STORES = ("map", "mvcc", "controller", "partition")
STORES = (*RAFT_STORES, "ring")
# A few hundred writes then lead to snapshots, and to logs that have lost their beginning.
SHORT_LOG = ("--segment-kib=16", "--snapshot-log-entries=40", "--trailing-entries=10")
JOINED = ("--join", "--replica=4")


class Nodes(healing_test.Nodes):
    """Commands and starts use the folder `programs`, which may be changed at any time."""

    def __init__(self, kind, programs):
        healing_test.PROGRAMS = programs
        super().__init__(kind, *SHORT_LOG)
        self.own_flags = {}
        if kind == "ring":
            self.environment["PLUMBCTL_SERVERS"] = ",".join(map(self.server, NODES))

    def server(self, node):
        return ("http://" if self.kind == "ring" else "") + self.servers[node - 1]

    def command(self, node):
        if self.kind != "ring":
            return [*super().command(node)[0], *self.own_flags.get(node, ())], {}
        peers = ",".join(f"{n}=127.0.0.1:{self.base - 1000 + n}" for n in NODES)
        return [self.programs / "plumbd", "ring", f"--node={node}", f"--data=n{node}",
                f"--listen={self.servers[node - 1]}", f"--peer={peers}"], {}

    def statuses(self):
        """By node, for those that answer `plumbctl status`."""
        report = self.json("status")[1]
        if self.kind == "ring":
            rows = [one["status"] for one in report.get("servers", []) if "status" in one]
        else:
            rows = [one for one in report.get("members", []) if "term" in one]
        return {row["node"]: row for row in rows}

    def protocols(self):
        """The one that the store uses, according to each node that answers."""
        name = "ring_protocol" if self.kind == "ring" else "protocol"
        return [status.get(name, 1) for status in self.statuses().values()]

    def await_all(self):
        def is_ready(status):
            return status["disk"] == "ok" if self.kind == "ring" else status["leader"] != 0

        until(lambda: sum(map(is_ready, self.statuses().values())) == len(NODES))

    def replace_last_node(self):
        """As an operator of release 1ec4098 does after the loss of a disk."""
        self.empty(3)
        until(lambda: self.ctl("members", "replace", 3).returncode in (0, 1))
        self.own_flags[3] = JOINED
        self.start(3)
        until(lambda: self.replicas().get(3) == 4)


@contextlib.contextmanager
def nodes_of(kind, programs):
    """Prints the status and the logs if a check fails."""
    with contextlib.closing(Nodes(kind, programs)) as nodes:
        try:
            yield nodes
        except AssertionError:
            print(nodes.ctl("status").stdout.decode(), *map(nodes.log, nodes.processes), sep="\n")
            raise
