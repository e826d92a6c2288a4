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
    head = len(payload).to_bytes(3, "big") + bytes([kind, flags]) + call.to_bytes(4, "big")
    return head + payload


def field(number, value):
    """Of Protobuf."""
    head, size = [number << 3 | 2], len(value)
    while size >= 0x80:
        head.append(size & 0x7f | 0x80)
        size >>= 7
    return bytes([*head, size]) + value


PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + part(4, 0, 0, b"")


def begin_call(call, method, message, length=None):
    """Without `length`, the message is the last one."""
    headers = {":method": "POST", ":scheme": "http", ":path": method, ":authority": "localhost",
               "content-type": "application/grpc"}
    block = "".join(f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in headers.items())
    data = (length or len(message)).to_bytes(5, "big") + message
    return part(1, 4, call, block.encode()) + part(0, length is None, call, data)


def grpc(method, message, length=None):
    """A connection with one call. It never opens a window."""
    return PREFACE + begin_call(1, method, message, length)


def streams(calls):
    """A connection with a wide window, and an open call for each method and first message."""
    return PREFACE + part(8, 0, 0, (1 << 30).to_bytes(4, "big")) + b"".join(
        begin_call(2 * number + 1, method, message, len(message))
        for number, (method, message) in enumerate(calls))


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
