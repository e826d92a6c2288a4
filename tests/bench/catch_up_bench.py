"""How long a member with a new disk takes to catch up behind a narrow link, while clients write:
all five stores, and etcd. The variable ETCD names its program."""

import argparse
import base64
import contextlib
import itertools
import json
import os
import random
import re
import shutil
import subprocess
import time
import types

from support import NODES, STORES, Server, in_background, insist, until
from support.cluster import KINDS
from support.etcd_json import Gateway
from support.machines import Machine, Site, enter_machines
from support.writers import DONE, Writers

MB = 1_000_000
STORED_BYTES, WRITTEN_BYTES, HOT_KEYS = 500_000, 100_000, 8
COMPACT_EVERY_SECONDS = 10
LAG_MAX = 10  # entries
SECONDS_MAX = 600
# As in the manifest for Kubernetes.
MEMORY_LIMIT = "--memory-mib-max=512"


def random_text(size):
    return base64.b64encode(random.randbytes(size))[:size].decode()


def json_text(size):
    """Records that compress to about a sixth."""
    records = (f'{{"id":{random.randrange(10**9)},"state":"{random.choice(("ready", "done"))}",'
               f'"zone":"zone-{random.randrange(9)}"}}' for _ in range(size // 40))
    return ",".join(records)[:size]


class Store(Site):
    """Three machines, of which the third has the narrow link."""

    def __init__(self, kind, programs):
        super().__init__(programs)
        self.kind = kind
        self.machines = {n: Machine(self, n) for n in NODES}
        self.nodes = {n: Server(self, f"n{n}") for n in NODES}
        scheme = "http://" if kind == "ring" else ""
        self.environment["PLUMBCTL_SERVERS"] = ",".join(scheme + self.address(n) for n in NODES)
        self.writers = [Writers(types.SimpleNamespace(address=self.address(n), place=self))
                        for n in (1, 2)]

    def address(self, node):
        return f"192.0.2.{node}:2379"

    def peer(self, node):
        return f"192.0.2.{node}:2380"

    def command(self, n):
        control = [f"--listen-control=192.0.2.{n}:2381"] if self.kind == "partition" else []
        return ["plumbd", *KINDS[self.kind].split(), f"--node={n}", "--data=data", "--insecure",
                f"--listen={self.address(n)}", *control, MEMORY_LIMIT,
                "--peer=" + ",".join(f"{one}={self.peer(one)}" for one in NODES)]

    def start(self, n, *flags):
        self.nodes[n].execute(*self.machines[n].inside(*self.command(n), *flags))

    def lose_disk(self, n):
        subprocess.run(["pkill", "--signal=KILL", f"--parent={self.nodes[n].process.pid}"],
                       check=True)
        self.nodes[n].process.wait()
        shutil.rmtree(self.machines[n].folder / "data")

    def return_empty(self, n):
        self.start(n)

    def lead_at_first(self):
        if self.kind != "ring":
            insist(self.ctl, "transfer", "1")

    def has_caught_up(self, n):
        status = self.ctl("status", "--format=json").stdout
        members = json.loads(status or "{}").get("members", [])
        return "is whole again" in self.nodes[n].log() and all(
            one.get("lag", 0) <= LAG_MAX for one in members) if self.kind != "ring" else any(
                one["node"] == n and one.get("whole") for one in members)

    def put(self, key, value):
        if self.kind == "ring":
            value = base64.b64encode(value.encode()).decode()
        # After a split, the second node leads some partitions.
        for _ in range(len(self.writers)):
            if self.writers[0].put(key, value, 10) == DONE:
                return True
            self.writers.reverse()
        return False

    def compact(self):
        if self.kind in ("mvcc", "etcd"):
            gateway = Gateway(self.address(1))
            gateway.attempt("kv/compaction", revision=gateway.revision())


class Etcd(Store):
    def command(self, n):
        members = ",".join(f"n{one}=http://{self.peer(one)}" for one in NODES)
        return [os.environ.get("ETCD", "etcd"), f"--name=n{n}", "--data-dir=data",
                f"--initial-cluster={members}",
                *(f"--{flag}=http://{self.address(n)}"
                  for flag in ("listen-client-urls", "advertise-client-urls")),
                *(f"--{flag}=http://{self.peer(n)}"
                  for flag in ("listen-peer-urls", "initial-advertise-peer-urls"))]

    def etcdctl(self, *words):
        both = f"--endpoints={self.address(1)},{self.address(2)}"
        return insist(self.run, "etcdctl", both, *words, text=True).stdout

    def id_of(self, n):
        return re.search(rf"^(\w+), \w+, n{n},", self.etcdctl("member", "list"), re.MULTILINE)[1]

    def lose_disk(self, n):
        super().lose_disk(n)
        self.etcdctl("member", "remove", self.id_of(n))
        self.etcdctl("member", "add", f"n{n}", f"--peer-urls=http://{self.peer(n)}")

    def return_empty(self, n):
        self.start(n, "--initial-cluster-state=existing")

    def lead_at_first(self):
        self.etcdctl("move-leader", self.id_of(1))

    def has_caught_up(self, n):
        def applied(node):
            status = Gateway(self.address(node)).attempt("maintenance/status")
            return int(status.get("raftAppliedIndex", 0))

        with contextlib.suppress(OSError, ValueError):
            return applied(1) - applied(n) <= LAG_MAX
        return False


def seconds_to_catch_up(store, given):
    """Also returns the share of the writes that have succeeded meanwhile."""
    make = json_text if given.json else random_text
    for n in NODES:
        store.start(n)
    until(lambda: store.put("first", "1234"))
    store.lose_disk(3)
    store.lead_at_first()
    for n in range(given.megabytes * MB // STORED_BYTES):
        value = make(STORED_BYTES)
        until(lambda n=n, value=value: store.put(f"key{n}", value))
    subprocess.run(["tc", "qdisc", "add", "dev", store.machines[3].link, "root", "tbf", "rate",
                    f"{8 * given.link}mbit", "burst", "256k", "latency", "50ms"], check=True)
    values = itertools.cycle([make(WRITTEN_BYTES) for _ in range(211)])
    began, results = time.monotonic(), []

    def write():
        if len(results) * WRITTEN_BYTES < (time.monotonic() - began) * given.writes * MB:
            results.append(store.put(f"hot{len(results) % HOT_KEYS}", next(values)))

    with in_background(write, pause=0.002), in_background(store.compact, COMPACT_EVERY_SECONDS):
        store.return_empty(3)
        while not store.has_caught_up(3) and time.monotonic() < began + SECONDS_MAX:
            time.sleep(0.2)
        seconds = time.monotonic() - began
    return seconds, sum(results) * WRITTEN_BYTES / seconds / MB


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with plumbd")
    parser.add_argument("--stores", nargs="+", default=("etcd", *STORES))
    parser.add_argument("--megabytes", type=int, default=300, help="of values in the store")
    parser.add_argument("--link", type=int, default=10, help="MB/s to the member")
    parser.add_argument("--writes", type=int, default=3, help="MB/s")
    parser.add_argument("--json", action="store_true", help="values are JSON, not random text")
    given = parser.parse_args()
    enter_machines()
    of_etcd = None
    for kind in given.stores:
        with (Etcd if kind == "etcd" else Store)(kind, given.programs) as store:
            seconds, written = seconds_to_catch_up(store, given)
        of_etcd = seconds if kind == "etcd" else of_etcd
        ratio = f", {seconds / of_etcd:.2f} times etcd's" if of_etcd else ""
        print(f"{kind}: {'more than ' * (seconds >= SECONDS_MAX)}{seconds:.1f} s{ratio}, beside "
              f"{written:.1f} MB/s of writes", flush=True)


if __name__ == "__main__":
    main()
