#!/usr/bin/python3 -BS
"""A subject keeps one message. It gets two in turn, and is purged."""

import sys

from servers.jetstream import JetStream
from servers.steps import acknowledge, acknowledged, main, stop


def work() -> None:
    nats = JetStream()
    nats.create(max_msgs_per_subject=1)
    nats.put("other", "stays")
    nats.put("key", "old")
    nats.put("key", "new")
    assert nats.stream("PURGE", filter="k.key")["purged"] == 1 and nats.get("key") is None
    acknowledge("purged")
    nats.put("later", "stays")
    stop(nats.process)


def check() -> None:
    nats = JetStream()
    if acknowledged() and (value := nats.get("key")):
        sys.exit(f"the purged subject has the message '{value}'")


main(work, check)
