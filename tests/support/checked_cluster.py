"""Three nodes, and a client that remembers which writes they have acknowledged."""

from .cluster import NODES, Cluster
from .waiting import in_background, insist, until


class CheckedCluster(Cluster):
    """`stored` has the acknowledged keys. They begin with a or z, to reach both partitions."""

    def __init__(self, kind, *flags, **options):
        split = ["--split-at=m"] if kind == "partition" else []
        super().__init__(kind, *split, *flags, **options)
        self.stored = []

    def replicas(self):
        """By node, if `status` shows a whole store. Otherwise nothing."""
        text = self.ctl("status").stdout.decode()
        rows = [line.split() for line in text.splitlines()[1:]]
        rows = [row for row in rows if len(row) > 2 and row[2] in ("leader", "follower")]
        troubles = ("no answer", "returning", "learner", "missing", "no leader", "protocol")
        if len(rows) != len(NODES) or any(word in text for word in troubles):
            return {}
        return {int(row[0]): int(row[1]) for row in rows}

    def await_healing(self, node, before):
        until(lambda: self.replicas().get(node, 0) > before)

    def add(self, node):
        insist(self.ctl, "members", "add", self[node].member, codes=(0, 1))

    def put(self, key):
        if acknowledged := self.ctl("put", key, key).returncode == 0:
            self.stored.append(key)
        return acknowledged

    def fill(self, name, count=6):
        for number in range(count):
            until(lambda: self.put(f"{'az'[number % 2]}-{name}-{number}"))

    def load(self):
        return in_background(
            lambda: self.put(f"{'az'[len(self.stored) % 2]}{len(self.stored)}"), pause=0.02)

    def lost(self):
        return [key for key in self.stored
                if insist(self.ctl, "get", key, codes=(0, 1)).stdout.decode() != key]
