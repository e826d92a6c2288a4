#!/usr/bin/python3 -BS
"""Creates watches without a start revision while their key is written: watch.py ROUNDS.

It speaks gRPC by itself, because the JSON gateway is too slow to meet the race."""

import struct
import sys
from collections.abc import Iterator

from servers.gateway import PORT, serve
from servers.steps import connect, stop

WATCHES = 20
DATA, HEADERS, SETTINGS = 0, 1, 4
KEY = b"\x0a\x03key"  # field 1 of PutRequest and of WatchCreateRequest


def frame(kind: int, flags: int, stream: int, payload: bytes) -> bytes:
    return struct.pack("!IBI", len(payload) << 8 | kind, flags, stream) + payload


def call(stream: int, method: str) -> bytes:
    headers = {":method": "POST", ":scheme": "http", ":path": f"/etcdserverpb.{method}",
               ":authority": "etcd", "content-type": "application/grpc"}
    block = "".join(f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in headers.items())
    return frame(HEADERS, 4, stream, block.encode())


def send(stream: int, message: bytes, is_last: bool = False) -> bytes:
    return frame(DATA, is_last, stream, struct.pack("!BI", 0, len(message)) + message)


def put(stream: int) -> bytes:
    return call(stream, "KV/Put") + send(stream, KEY, is_last=True)


def fields(message: bytes) -> dict:
    """Returns the first value of each field of a protobuf message."""
    def number() -> int:
        return (byte := next(rest)) & 127 | (number() << 7 if byte > 127 else 0)

    found: dict = {}
    for tag in (rest := iter(message)):
        value = number()
        found.setdefault(tag >> 3, bytes(next(rest) for _ in range(value)) if tag & 7 else value)
    return found


def watch() -> Iterator[tuple[int, int]]:
    """Yields for each watch the revision of its creation, and that of its first event."""
    with connect(PORT) as connection, connection.makefile("rb") as frames:
        connection.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, b"")
                           + call(1, "Watch/Watch"))
        for count in range(WATCHES):
            connection.sendall(put(3 + 2 * count) + send(1, b"\x0a\x05" + KEY))
        created, unread, waiting = {}, b"", WATCHES
        while waiting:
            head, _, stream = struct.unpack("!IBI", frames.read(9))
            payload = frames.read(head >> 8)
            unread += payload if (head & 255, stream) == (DATA, 1) else b""
            while len(unread) >= (end := 5 + int.from_bytes(unread[1:5], "big")):
                response, unread = fields(unread[5:end]), unread[end:]
                watch_id = response.get(2, 0)
                if 3 in response:
                    created[watch_id] = fields(response[1])[3]
                    if watch_id == WATCHES - 1:
                        connection.sendall(put(3 + 2 * WATCHES))
                elif watch_id in created:
                    waiting -= 1
                    yield created.pop(watch_id), fields(fields(response[11])[2])[3]


server = serve("--snapshot-count 3")  # a snapshot holds a lock for which the watcher then waits
pairs = [pair for _ in range(int(sys.argv[1])) for pair in watch()]
stop(server, 9)
early = [(created, first) for created, first in pairs if first <= created]
print(f"{len(early)} of {len(pairs)} watches began too early", flush=True)
for created, first in early[:1]:
    sys.exit(f"a watch was created at revision {created}, and got the event of revision {first}")
