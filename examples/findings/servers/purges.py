"""The client and the check of purges.sh."""

import json
import os
import socket
import sys
import time

STREAM = {"name": "s", "subjects": ["s.*"], "num_replicas": 3, "allow_direct": True}
SEALED = {"sealed": True, "deny_delete": True, "deny_purge": True}
READS_PER_ROUND, ROUNDS, SECONDS_BETWEEN_ROUNDS = 12, 4, 5


class Connection:
    def __init__(self) -> None:
        self.socket = socket.create_connection((os.environ["HOST"], 4222), timeout=2)
        self.stream = self.socket.makefile("rb")
        self.inbox = os.urandom(8).hex()
        self.socket.sendall(f'CONNECT {{"headers": true}}\r\nSUB {self.inbox} 1\r\n'.encode())

    def send(self, subject: str, body: object) -> None:
        text = json.dumps(body)
        self.socket.sendall(f"PUB {subject} {self.inbox} {len(text)}\r\n{text}\r\n".encode())

    def receive(self) -> str:
        """Returns the body of the next message."""
        for line in self.stream:
            kind, *words = line.split()
            if kind in (b"MSG", b"HMSG"):
                headers = int(words[-2]) if kind == b"HMSG" else 0
                return self.stream.read(int(words[-1]) + 2)[headers:-2].decode()
        raise ConnectionError("the server has closed the connection")


def request(subject: str, body: object) -> dict:
    connection = Connection()
    connection.send(subject, body)
    reply = json.loads(connection.receive())
    if "error" in reply:
        raise OSError(reply["error"]["description"])
    return reply


def read_any_replica(connection: Connection) -> tuple[int, ...]:
    connection.send("$JS.API.DIRECT.GET.s", {"seq": 1, "batch": 1000, "next_by_subj": "s.*"})
    return tuple(map(int, iter(connection.receive, "")))


def read_replicas() -> list[tuple[int, ...]]:
    """Returns each different content. A replica that only lags has 15 s to catch up."""
    for attempt in range(ROUNDS):
        time.sleep(SECONDS_BETWEEN_ROUNDS if attempt else 0)
        connection = Connection()
        contents = {read_any_replica(connection) for _ in range(READS_PER_ROUND)}
        if attempt and len(contents) == 1:
            break
    return sorted(contents)


def execute(function: str, key: str, arguments: list[int]) -> list:
    match function:
        case "publish":
            return [request(key, arguments[0])["seq"]]
        case "purge":
            reply = request("$JS.API.STREAM.PURGE.s", {"filter": key, "keep": arguments[0]})
            return [reply["purged"]]
        case "seal":
            request("$JS.API.STREAM.UPDATE.s", STREAM | SEALED)
            return []
    return read_replicas()


def create() -> None:
    request("$JS.API.STREAM.CREATE.s", STREAM)


def client() -> None:
    for call in map(json.loads, sys.stdin):
        try:
            answer: dict = {"type": "ok", "results": execute(**call)}
        except OSError as error:
            answer = {"type": "unknown", "note": str(error)}
        print(json.dumps(answer), flush=True)


def check() -> None:
    calls = [call for call in map(json.loads, sys.stdin) if call["type"] == "ok"]
    for purge in (call for call in calls if call["function"] == "purge"):
        before = [call for call in calls if call["function"] == "publish"
                  and call["key"] == purge["key"] and call["returned_ns"] < purge["called_ns"]]
        newest_first = sorted(before, key=lambda call: call["results"], reverse=True)
        for purged in newest_first[purge["arguments"][0]:]:
            for read in (call for call in calls if call["final"]):
                if any(purged["arguments"][0] in content for content in read["results"]):
                    print(json.dumps({"message": "a purged message is back",
                                      "operations": [c["index"] for c in (purged, purge, read)]}))
                    return


{"create": create, "client": client, "check": check}[sys.argv[1]]()
