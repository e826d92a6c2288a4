"""Requests as bytes, for clients that stall."""

import socket

from .waiting import SECONDS_MAX

VALUE = b"v" * 1_000_000
PART = VALUE[:900_000]


def frame(payload, length=None):
    return (length or len(payload)).to_bytes(4, "little") + payload


def http(line, body=b"", length=None):
    head = f"{line} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {length or len(body)}\r\n\r\n"
    return head.encode() + body


def part(kind, flags, call, payload):
    """A frame of HTTP/2."""
    return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, call]) + payload


def grpc(method, message, length=None):
    """A connection with one call. It never opens a window."""
    headers = {":method": "POST", ":path": method, "content-type": "application/grpc"}
    block = "".join(f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in headers.items())
    data = (length or len(message)).to_bytes(5, "big") + message
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + part(4, 0, 0, b"")
            + part(1, 4, 1, block.encode()) + part(0, length is None, 1, data))


KEY = b"\x0a\x03big"
UNFINISHED_FRAME = frame(PART, len(VALUE))
# For each store: requests that are never finished, and one for a long answer.
REQUESTS = {
    "map": ([UNFINISHED_FRAME], frame(b"\x08\x01\x10\x01\x18\x07\x2a\x05" + KEY)),
    "mvcc": ([UNFINISHED_FRAME, http("POST /v3/kv/put", PART, len(VALUE))],
             http("POST /v3/kv/range", b'{"key": "Ymln"}')),
    "controller": ([UNFINISHED_FRAME, http("PUT /v1/kv/app/k", PART, len(VALUE))],
                   http("GET /v1/kv/app/big")),
    "partition": ([grpc("/mkv.DataPlane/Upsert", PART[:16_000], len(VALUE))],
                  grpc("/mkv.DataPlane/Get", KEY)),
    "ring": ([http("POST /kv", PART, len(VALUE))], http("GET /kv/big")),
}


def connect(node):
    host, port = node.address.split(":")
    return socket.create_connection((host, int(port)), timeout=SECONDS_MAX)
