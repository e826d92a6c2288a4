"""The workload of openldap.sh. All changes go to the provider, and in the end each consumer must
have the same entries as the provider."""

import itertools
import json
import os
import random
import sys
import time

from clients import Refused, connect, receive, serve

SEARCH, ENTRY, MODIFY, ADD, DELETE, RENAME = 0x63, 0x64, 0x66, 0x68, 0x4A, 0x6C
BOOLEAN, INTEGER, TEXT, ENUMERATED, SEQUENCE, SET = 1, 2, 4, 10, 0x30, 0x31
SUFFIX = "o=test"
PROVIDER, WORK = os.environ["PROVIDER"], os.environ["WORK"]


def encode(tag: int, *parts: bytes | str) -> bytes:
    """In BER. A part that is a `str` becomes an octet string."""
    body = b"".join(encode(TEXT, one.encode()) if isinstance(one, str) else one for one in parts)
    return bytes([tag, 0x82]) + len(body).to_bytes(2, "big") + body


def decode(data: bytes) -> list[tuple[int, bytes]]:
    elements = []
    while data:
        start = 2 + (data[1] & 0x7F if data[1] & 0x80 else 0)
        end = start + (int.from_bytes(data[2:start], "big") if start > 2 else data[1])
        elements.append((data[0], data[start:end]))
        data = data[end:]
    return elements


def ask(host: str, request: bytes) -> list[bytes]:
    """Returns the entries of a search."""
    with connect(host, 389) as server:
        server.sendall(encode(SEQUENCE, encode(INTEGER, b"\1"), request))
        entries = []
        while True:
            size = receive(server, 2)[1]
            if size & 0x80:
                size = int.from_bytes(receive(server, size & 0x7F), "big")
            tag, body = decode(receive(server, size))[1]
            if tag != ENTRY:
                break
            entries.append(body)
    if code := decode(body)[0][1][0]:
        raise Refused(f"result code {code}")
    return entries


def attribute(name: str, value: str) -> bytes:
    return encode(SEQUENCE, name, encode(SET, value))


def add(name: str, kind: str, value: str) -> None:
    attributes = attribute("objectClass", kind) + attribute("description", value)
    ask(PROVIDER, encode(ADD, name, encode(SEQUENCE, attributes)))


def modify(name: str, operation: bytes, value: str) -> None:
    change = encode(SEQUENCE, encode(ENUMERATED, operation), attribute("description", value))
    ask(PROVIDER, encode(MODIFY, name, encode(SEQUENCE, change)))


def read_all(host: str) -> set[str]:
    """Returns each value of each entry as `name: value`."""
    subtree, no_limit = encode(ENUMERATED, b"\2"), encode(INTEGER, b"\0")
    request = encode(SEARCH, SUFFIX, subtree, encode(ENUMERATED, b"\0"), no_limit, no_limit,
                     encode(BOOLEAN, b"\0"), encode(0x87, b"objectClass"),
                     encode(SEQUENCE, "description"))
    return {f"{name.decode()}: {value.decode()}"
            for (_, name), (_, attributes) in map(decode, ask(host, request))
            for _, one in decode(attributes) for _, value in decode(decode(one)[1][1])}


def compare(host: str) -> list:
    """Makes one more change. Returns what still differs 15 s after the node has received it."""
    marker = f"ou=last{time.time_ns()},{SUFFIX}"
    add(marker, "organizationalUnit", "0")
    time.sleep(2)
    if f"{marker}: 0" not in read_all(host):
        raise Refused("the node has not received the last change")
    for _ in range(15):
        if (own := read_all(host)) == (wanted := read_all(PROVIDER)):
            break
        time.sleep(1)
    return [sorted(wanted - own), sorted(own - wanted)]


def execute(function: str, name: str, arguments: list) -> list:
    try:
        match function, arguments:
            case "add", [value]:
                add(name, "organizationalUnit", str(value))
            case "append", [value]:
                modify(name, b"\0", str(value))
            case "replace", [value]:
                modify(name, b"\2", str(value))
            case "delete", []:
                ask(PROVIDER, encode(DELETE, name.encode()))
            case "rename", [new]:
                first, _, parent = new.partition(",")
                ask(PROVIDER, encode(RENAME, name, first, encode(BOOLEAN, b"\xff"),
                                     encode(0x80, parent.encode())))
    except Refused as error:
        if not str(error).startswith("result code"):
            raise
        return [str(error)]  # for example, the name exists or is absent
    except OSError:
        time.sleep(3 if WORK == "deletes" else 0)  # the consumer reconnects meanwhile
        raise
    return compare(os.environ["HOST"]) if function == "compare" else []


def generate() -> None:
    """The names in use move on, because a later change of an entry could hide a difference."""
    def choose_name() -> str:
        child = chance.choice(["", "ou=x,"]) if WORK == "nested" else ""
        return f"{child}ou={value // 8 + chance.randrange(4)},{SUFFIX}"

    chance = random.Random(os.environ["SEED"])
    for value in itertools.count(1):
        function = chance.choice(["add", "add", "append", "replace", "delete", "rename"])
        arguments = {"delete": [], "rename": [choose_name()]}.get(function, [value])
        name = choose_name()
        if WORK == "deletes":
            function, arguments = ("add", [value]) if value % 2 else ("delete", [])
            name = f"ou={(value + 1) // 2},{SUFFIX}"
        print(json.dumps({"function": function, "key": name, "arguments": arguments}))


def check() -> None:
    for call in map(json.loads, sys.stdin):
        if call["function"] == "compare" and any(call["results"] or []):
            message = "the consumer lacks {}, and has {} in excess".format(*call["results"])
            print(json.dumps({"message": message, "operations": [call["index"]]}))


{"create": lambda: add(SUFFIX, "organization", "0"), "generate": generate,
 "client": lambda: serve(execute), "check": check}[sys.argv[1]]()
