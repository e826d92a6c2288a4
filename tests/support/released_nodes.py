"""Three nodes of any of the five stores, each of which may run the programs of another release."""

from . import NODES, CheckedCluster, insist, until

# A few hundred writes then lead to snapshots, and to logs that have lost their beginning.
SHORT_LOG = ("--segment-kib=16", "--snapshot-log-entries=40", "--trailing-entries=10")
JOINED = ("--join", "--replica=4")


class Nodes(CheckedCluster):
    """Commands and starts use the folder `programs`, which may be changed at any time."""

    def __init__(self, kind, programs=None, base=None):
        super().__init__(kind, *(() if kind == "ring" else SHORT_LOG), programs=programs, base=base)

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
        """As an operator of release 0.2.0 does after the loss of a disk."""
        self.empty(3)
        insist(self.ctl, "members", "replace", 3, codes=(0, 1))
        self[3].flags = JOINED
        self.launch(3)
        until(lambda: self.replicas().get(3) == 4)
