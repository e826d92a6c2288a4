#!/usr/bin/python3 -BS
"""Each message fills a block. The middle one is erased."""

import sys
import time

from servers.jetstream import JetStream
from servers.steps import acknowledge, acknowledged, main, stop


def setup() -> None:
    nats = JetStream()
    nats.create(max_bytes=100_000)  # which makes the blocks small
    for key in "first", "secret", "last":
        nats.put(key, key.ljust(20_000))
    stop(nats.process)


def work() -> None:
    nats = JetStream()
    assert nats.stream("MSG.DELETE", seq=2)["success"] and nats.get("secret") is None
    acknowledge("erased")
    time.sleep(1)
    stop(nats.process)


def check() -> None:
    nats = JetStream()
    if acknowledged() and nats.get("secret"):
        sys.exit("the erased message is back")


main(work, check, setup)
