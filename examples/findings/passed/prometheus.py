#!/usr/bin/python3 -BS
"""Prometheus: the first start, the compaction of its head into a block, and a stop.

It does not sync each sample, so a sample counts once it is in a block, or after a stop."""

import sys
import time

from servers.steps import acknowledge, acknowledged, configure, http, main, start, stop

PORT, SECOND = 9090, 1704060000


def serve() -> int:
    return start(f"prometheus --config.file {configure('')} --web.listen-address 127.0.0.1:{PORT} "
                 "--storage.tsdb.path data --log.level warn --web.enable-remote-write-receiver "
                 "--storage.tsdb.min-block-duration 1m --storage.tsdb.max-block-duration 1m",
                 lambda: http(PORT, "GET /-/ready")[0] == 200)


def add(number: int) -> None:
    """Sends one sample, as a protobuf message in one literal of Snappy."""
    def field(tag: int, text: str) -> str:
        return f"{tag << 3 | 2:c}{len(text):c}{text}"

    def varint(value: int) -> str:
        return chr(value) if value < 128 else chr(value & 127 | 128) + varint(value >> 7)

    sample = "\x10" + varint((SECOND + 50 * number) * 1000)
    message = field(1, field(1, field(1, "__name__") + field(2, f"m{number}")) + field(2, sample))
    body = f"{len(message):c}{len(message) - 1 << 2:c}{message}"
    assert http(PORT, "POST /api/v1/write", body, "application/x-protobuf")[0] == 204


def work() -> None:
    server = serve()
    for number in range(1, 5):
        add(number)
    time.sleep(70)
    acknowledge("m1")
    stop(server)
    acknowledge("m2\nm3\nm4")


def check() -> None:
    serve()
    query = f'query={{__name__=~"m.*"}}[1h]&time={SECOND + 1000}'
    samples = http(PORT, f"GET /api/v1/query?{query}")[1]
    for metric, in acknowledged():
        if f'"{metric}"' not in samples:
            sys.exit(f"{metric} is lost")
    add(6)


main(work, check)
