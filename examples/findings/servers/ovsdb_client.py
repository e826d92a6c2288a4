"""The client of ovsdb.sh. It sends each transaction once."""

import json
import os
import socket
import sys

from clients import Refused, connect, serve

AT_LEADER = os.environ["READS"] == "leader"


def transact(server: socket.socket, database: str, *operations: dict) -> list[dict]:
    request = {"id": 0, "method": "transact", "params": [database, *operations]}
    server.sendall(json.dumps(request).encode())
    data = b""
    while not data or data.count(b"{") != data.count(b"}"):
        if not (more := server.recv(65536)):
            raise OSError("the server has closed the connection")
        data += more
    reply = json.JSONDecoder().raw_decode(data.decode())[0]
    if not reply.get("result") or any("error" in one for one in reply["result"] if one):
        raise OSError(reply)
    return reply["result"]


def step(operation: str, key: str, *conditions: list, **rest: object) -> dict:
    return {"op": operation, "table": "rows", "where": [["key", "==", key], *conditions], **rest}


def insert(key: str, value: int) -> dict:
    return {"op": "insert", "table": "rows", "row": {"key": key, "value": value}}


def is_leader(server: socket.socket) -> bool:
    state = transact(server, "_Server", {"op": "select", "table": "Database",
                                         "where": [["name", "==", "test"]],
                                         "columns": ["leader", "connected"]})
    return state[0]["rows"] == [{"leader": True, "connected": True}]


def execute(function: str, key: str, arguments: list) -> list:
    write = step("mutate", "counter", mutations=[["value", "+=", 1]])
    with connect(os.environ["HOST"], 6640, 8) as server:
        # A write that waits at a leader would hold back the reads there.
        if AT_LEADER and is_leader(server) != (function == "read"):
            raise Refused("reads go to the leader, and writes to the followers")
        match function, arguments:
            case "add", [value]:
                transact(server, "test", insert(key, value))
            case "write", [value]:
                transact(server, "test", step("delete", key), insert(key, value))
            case "cas", [old, new]:
                update = step("update", key, ["value", "==", old], row={"value": new})
                return [transact(server, "test", update, write)[0]["count"] == 1]
            case "read", []:
                steps = [step("select", key)] + ([] if AT_LEADER else [write])
                rows = transact(server, "test", *steps)[0]["rows"]
                if AT_LEADER and not is_leader(server):
                    raise Refused("the server no longer leads")
                values = [row["value"] for row in rows]
                return [values] if os.environ["WORKLOAD"] != "register" else values or [None]
    return []


if sys.argv[1:] == ["create"]:
    transact(connect(os.environ["HOST"], 6640), "test", step("delete", "counter"),
             insert("counter", 0))
else:
    serve(execute)
