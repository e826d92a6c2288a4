"""Elections of three MVCC members with default timeouts: during a bulk load beside busy loops, and
after the leader is killed or frozen. Exits with status 1 if a goal is missed."""

import argparse
import base64
import contextlib
import http.client
import json
import signal
import statistics
import sys
import threading
import time
from concurrent import futures

from support import SECONDS_MAX, Cluster, Node, until
from support.leaders import await_leader

KEYS_PER_TXN = 125
LOADERS = 8
VALUE = base64.b64encode(b"v" * 256).decode()
ATTEMPT_EVERY_SECONDS = 0.02
ATTEMPT_SECONDS = 1
GOAL_SECONDS = {signal.SIGKILL: 0.4, signal.SIGSTOP: 2.0}


def put(node: Node, keys: range, seconds: float = SECONDS_MAX) -> bool:
    puts = [{"request_put": {"key": base64.b64encode(b"key/%09d" % key).decode(), "value": VALUE}}
            for key in keys]
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=seconds)) as server:
        try:
            server.request("POST", "/v3/kv/txn", json.dumps({"success": puts}))
            return server.getresponse().status == 200
        except OSError:
            return False


def count_terms_of_load(nodes: Cluster, keys: int, busy_loops: int) -> int:
    def load(first: int) -> None:
        batch = range(first, min(first + KEYS_PER_TXN, keys))
        until(lambda: put(nodes[1 + first // KEYS_PER_TXN % 3], batch))

    _, before = await_leader(nodes)
    loops = [nodes.spawn("sh", "-c", "while :; do :; done") for _ in range(busy_loops)]
    began = time.monotonic()
    with futures.ThreadPoolExecutor(LOADERS) as pool:
        list(pool.map(load, range(0, keys, KEYS_PER_TXN)))
    for loop in loops:
        loop.kill()
    terms = await_leader(nodes)[1] - before
    print(f"{keys} keys beside {busy_loops} busy loops: {time.monotonic() - began:.1f} s, "
          f"{terms} new terms (goal: none)", flush=True)
    return terms


def seconds_to_first_write(nodes: Cluster, by_signal: signal.Signals) -> float:
    for node in nodes:  # a member answers when it has caught up
        until(lambda node=node: put(node, range(1)))
    leader, _ = await_leader(nodes)
    survivor = nodes[leader.number % 3 + 1]
    began = time.monotonic()
    leader.process.send_signal(by_signal)
    written = threading.Event()
    # Attempts overlap, because one that was forwarded to the former leader may hang.
    with futures.ThreadPoolExecutor(64) as pool:
        while not written.wait(ATTEMPT_EVERY_SECONDS):
            assert time.monotonic() < began + SECONDS_MAX, "no write succeeds"
            pool.submit(lambda: put(survivor, range(1), ATTEMPT_SECONDS) and written.set())
        seconds = time.monotonic() - began
    nodes.kill(leader.number)
    leader.start()
    return seconds


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder with plumbd")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--busy-loops", type=int, default=6)
    parser.add_argument("--rounds", type=int, default=15, help="of each signal")
    given = parser.parse_args()
    with Cluster("mvcc", programs=given.programs) as nodes:
        nodes.start()
        missed = count_terms_of_load(nodes, given.keys, given.busy_loops) > 0
        for by_signal, goal in GOAL_SECONDS.items():
            times = [seconds_to_first_write(nodes, by_signal) for _ in range(given.rounds)]
            median = statistics.median(times)
            print(f"first write after {by_signal.name}: median {median:.3f} s (goal: at most "
                  f"{goal} s), longest of {given.rounds} {max(times):.3f} s", flush=True)
            missed |= median > goal
    return int(missed)


if __name__ == "__main__":
    sys.exit(main())
