"""The workload set, in MongoDB's wire protocol. Each element is a document of one collection."""

import json
import os
import socket
import struct
import sys

OP_MSG = 2013
CONCERN = {"w": 1, "j": json.loads(os.environ["JOURNAL"])}
NUMBERS = {0x01: "<d", 0x08: "<?", 0x09: "<q", 0x10: "<i", 0x11: "<Q", 0x12: "<q"}


def encode(document: dict) -> bytes:
    """Returns BSON."""
    body = b""
    for name, value in document.items():
        if isinstance(value, bool):
            kind, data = 0x08, bytes([value])
        elif isinstance(value, int):
            kind, data = 0x12, struct.pack("<q", value)
        elif isinstance(value, str):
            kind, data = 0x02, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
        elif isinstance(value, dict):
            kind, data = 0x03, encode(value)
        else:
            kind, data = 0x04, encode(dict(enumerate(value)))
        body += bytes([kind]) + f"{name}\0".encode() + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def decode(data: bytes) -> dict:
    document: dict = {}
    at = 4
    while kind := data[at]:
        start = data.index(0, at + 1) + 1
        name = data[at + 1:start - 1].decode()
        if kind in NUMBERS:
            document[name] = struct.unpack_from(NUMBERS[kind], data, start)[0]
            at = start + struct.calcsize(NUMBERS[kind])
            continue
        at = start + struct.unpack_from("<i", data, start)[0]
        if kind == 0x02:
            at += 4
            document[name] = data[start + 4:at - 1].decode()
        elif kind == 0x03:
            document[name] = decode(data[start:at])
        elif kind == 0x04:
            document[name] = list(decode(data[start:at]).values())
        else:
            raise OSError(f"the field {name} has the unexpected BSON type {kind}")
    return document


def request(command: dict) -> dict:
    body = bytes(5) + encode({**command, "$db": "test"})  # no flags, and one section of kind 0
    with socket.create_connection((os.environ["HOST"], 27017), timeout=2) as server:
        server.sendall(struct.pack("<4i", 16 + len(body), 1, 0, OP_MSG) + body)
        stream = server.makefile("rb")
        size = int.from_bytes(stream.read(4), "little")
        message = stream.read(max(size - 4, 0))
    if len(message) != size - 4:
        raise ConnectionError("the server has closed the connection")
    reply = decode(message[17:])
    if not reply["ok"] or "writeErrors" in reply or "writeConcernError" in reply:
        raise OSError(str(reply))
    return reply


def execute(function: str, key: str, arguments: list) -> list:
    if function == "add":
        request({"insert": "sets", "documents": [{"key": key, "value": arguments[0]}],
                 "writeConcern": CONCERN})
        return []
    return [request({"distinct": "sets", "key": "value", "query": {"key": key}})["values"]]


if sys.argv[1:] == ["ping"]:
    request({"ping": 1})
    sys.exit()
for operation in map(json.loads, sys.stdin):
    try:
        answer = {"type": "ok", "results": execute(**operation)}
    except ConnectionRefusedError as error:
        answer = {"type": "fail", "note": str(error)}
    except OSError as error:
        answer = {"type": "unknown", "note": str(error)}
    print(json.dumps(answer), flush=True)
