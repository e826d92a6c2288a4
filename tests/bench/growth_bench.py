"""A partitioned store grows and heals without commands: growth_bench.py PROGRAMS [MIB].

Three nodes get 1 GiB of values of 1 KiB that compress to half. Two nodes join, and then one is
killed for good. One client writes a new key every 5 ms; a write's time includes its retries. The
flags are the defaults, except that a node counts as dead after 10 s. Needs Debian's Python, and
about 6 GiB of disk."""

import hashlib
import random
import sys
import time

import grpc

from support import bytes_in, compile_messages, given, in_background, until
from support.growing_store import Store

FLAGS = ("--rebuild-after-seconds=10",)
# By default, gRPC would wait for up to two minutes before it tries a new node again.
CHANNEL = [("grpc.enable_http_proxy", 0), ("grpc.max_reconnect_backoff_ms", 100)]
BATCH = 512
m = compile_messages("network/partition")


def value_of(key):
    return hashlib.shake_128(key).digest(512) * 2


class Client:
    def __init__(self, store):
        self.channels = {n: grpc.insecure_channel(store.address(n), CHANNEL) for n in range(1, 6)}
        self.node = 1
        self.acknowledged = []
        self.times = []

    def ask(self, method, request):
        while True:
            try:
                call = self.channels[self.node].unary_unary(f"/mkv.DataPlane/{method}")
                answer = m.Response.FromString(call(request.SerializeToString(), timeout=10))
            except grpc.RpcError:
                answer = m.Response()
            if answer.status == m.SUCCESS:
                return answer
            self.node = answer.partition.leader or self.node % 5 + 1
            time.sleep(0.001)

    def put(self, keys):
        self.ask("Upsert", m.UpsertRequest(items=[{"key": k, "value": value_of(k)} for k in keys]))
        self.acknowledged += keys

    def put_timed(self):
        key = b"%s+%d" % (random.choice(self.acknowledged)[:8], len(self.acknowledged))
        start = time.monotonic()
        self.put([key])
        self.times.append(time.monotonic() - start)

    def count_lost(self):
        missing, start = set(self.acknowledged), b"0"
        while start:
            page = self.ask("Scan", m.ScanRequest(start=start, max_count=1000))
            missing -= {row.key for row in page.rows if row.value == value_of(row.key)}
            start = page.next
        return len(missing)


def await_rest(store, nodes):
    def plan_at_rest():
        time.sleep(1)
        plan = store.json("partition", "plan")[1]
        used = {one["node"] for one in plan.get("nodes", []) if one["replicas"]}
        return used == nodes and plan["at_rest"] and plan
    return until(plan_at_rest, lambda: store.ctl("partition", "plan", text=True), seconds=1800)


def grow(store, *nodes):
    """Nodes get their numbers in the order in which they join."""
    for node in nodes:
        store.grow(node, flags=FLAGS)
    await_rest(store, set(range(1, max(nodes) + 1)))


def measure(title, client, action):
    start, client.times = time.monotonic(), []
    with in_background(client.put_timed, pause=0.005):
        action()
    times = sorted(1000 * one for one in client.times)
    p99 = times[len(times) * 99 // 100]
    print(f"{title:15} {time.monotonic() - start:4.0f} s  {len(times):6} writes  median"
          f" {times[len(times) // 2]:5.1f} ms  p99 {p99:6.1f} ms  longest {times[-1]:5.0f} ms")
    return p99


def print_nodes(store, nodes):
    live = [one for one in await_rest(store, nodes)["nodes"] if one["node"] in nodes]
    mean = sum(one["bytes"] for one in live) / len(live)
    for one in live:
        disk = bytes_in(store.path / f"n{one['node']}")
        print(f"node {one['node']}: {one['bytes'] >> 20} MiB, {one['bytes'] / mean:.2f} times the"
              f" mean; {one['leaders']} leaders; {disk >> 20} MiB on disk")
    partitions = store.json("partition", "list")[1]["partitions"]
    whole = sum(len(nodes & set(one["nodes"])) == 3 for one in partitions)
    print(f"{whole} of {len(partitions)} partitions have three live copies")


def main():
    given.programs = sys.argv[1]
    keys = int(sys.argv[2] if len(sys.argv) > 2 else 1024) << 10
    with Store("partition") as store:
        grow(store.found(*FLAGS), 2, 3)
        client, start = Client(store), time.monotonic()
        for first in range(0, keys, BATCH):
            client.put([b"%08d" % key for key in range(first, first + BATCH)])
        await_rest(store, {1, 2, 3})
        print(f"loaded and split in {time.monotonic() - start:.0f} s")
        before = measure("at rest", client, lambda: time.sleep(20))
        growing = measure("two nodes join", client, lambda: grow(store, 4, 5))
        healing = measure("a node dies", client,
                          lambda: (store.nodes[2].kill(), await_rest(store, {1, 3, 4, 5})))
        print(f"p99 as ratios to rest: {growing / before:.1f} and {healing / before:.1f}")
        lost = client.count_lost()
        print_nodes(store, {1, 3, 4, 5})
        print(f"{lost} of {len(client.acknowledged)} acknowledged keys are lost")
        return lost != 0


if __name__ == "__main__":
    sys.exit(main())
