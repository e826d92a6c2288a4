"""The client of dns-chain.sh. A set is a name, and its members are the addresses of that name."""

import os
import struct

from clients import connect, receive, serve

UPDATE, A, SOA, IN, ANY, NO_SUCH_NAME = 5 << 11, 1, 6, 1, 255, 3


def name(text: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in text.split("."))


def ask(host: str, operation: int, question: bytes, *changes: bytes) -> bytes:
    request = struct.pack(">6H", 1, operation, 1, 0, len(changes), 0) + question + b"".join(changes)
    with connect(host, 53) as server:
        server.sendall(struct.pack(">H", len(request)) + request)
        reply = receive(server, *struct.unpack(">H", receive(server, 2)))
    if reply[3] & 15 not in (0, NO_SUCH_NAME):
        raise OSError(f"response code {reply[3] & 15}")
    return reply


def execute(function: str, key: str, arguments: list) -> list:
    owner, last = name(f"{key}.test."), name("last.test.")
    if function == "add":
        # The second name makes each transfer remove a record too.
        record = struct.pack(">HHIHI", A, IN, 60, 4, *arguments)
        ask(os.environ["HOSTS"].split()[0], UPDATE, name("test.") + struct.pack(">HH", SOA, IN),
            owner + record, last + struct.pack(">HHIH", A, ANY, 0, 0), last + record)
        return []
    question = owner + struct.pack(">HH", A, IN)
    reply = ask(os.environ["HOST"], 0, question)
    records = reply[12 + len(question):][:16 * int.from_bytes(reply[6:8], "big")]
    return [[value for value, in struct.iter_unpack(">12xI", records)]]


serve(execute)
