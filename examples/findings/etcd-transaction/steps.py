#!/usr/bin/python3 -BS
"""A transaction writes a key, and reads at a compacted revision."""

import sys

from servers.gateway import post, serve
from servers.steps import acknowledge, acknowledged, main, stop

KEY, OTHER = "a2V5", "b3RoZXI="


def setup() -> None:
    server = serve()
    for _ in range(2):
        post("kv/put", key=OTHER)
    post("kv/compaction", revision=3, physical=True)
    stop(server)


def work() -> None:
    server = serve("--backend-batch-interval 1m")  # otherwise the kill must come within 100 ms
    answer = post("kv/txn", success=[{"request_put": {"key": KEY}},
                                     {"request_range": {"key": OTHER, "revision": 2}}])
    assert "compacted" in answer["message"] and "kvs" not in post("kv/range", key=KEY)
    acknowledge("absent")
    post("kv/put", key=OTHER)
    stop(server)


def check() -> None:
    serve()
    if acknowledged() and "kvs" in post("kv/range", key=KEY):
        sys.exit("the key of the failed transaction has appeared")


main(work, check, setup)
