"""The workloads register and set, through dqlite's wire protocol, in the table of dqlite-demo.

With the argument `leader`, it only exits with status 0 if $HOST leads."""

import json
import os
import socket
import struct
import sys

FAILURE, LEADER, OPEN, EXECUTE, QUERY = 0, 0, 3, 8, 9  # the first is a response


def word(number: int) -> bytes:
    return struct.pack("<Q", number)


def text(value: str) -> bytes:
    return value.encode() + bytes(8 - len(value) % 8)


class Connection:
    def __init__(self, host: str):
        self.host = host
        self.stream = socket.create_connection((host, 9000)).makefile("rwb")
        self.stream.write(word(1))  # the version of the protocol

    def receive(self, size: int) -> bytes:
        if len(received := self.stream.read(size)) < size:
            raise OSError("the server has closed the connection")
        return received

    def ask(self, request: int, body: bytes) -> bytes:
        self.stream.write(struct.pack("<IBxxx", len(body) // 8, request) + body)
        self.stream.flush()
        words, response = struct.unpack("<IBxxx", self.receive(8))
        body = self.receive(8 * words)
        if response == FAILURE:
            raise OSError(body[8:].rstrip(b"\0").decode())
        return body

    def find_leader(self) -> str:
        return self.ask(LEADER, word(0))[8:].rstrip(b"\0").decode().partition(":")[0]

    def change(self, sql: str) -> bool:
        """Whether a row has changed."""
        return self.ask(EXECUTE, word(0) + text(sql))[8:16] != word(0)

    def select(self, condition: str) -> list[int]:
        sql = f"select json_group_array(value + 0) as v from model where {condition}"
        # The row follows the number of columns, their names and their types.
        return json.loads(self.ask(QUERY, word(0) + text(sql))[24:].partition(b"\0")[0])


def connect_to_leader() -> Connection:
    """Only the leader answers queries."""
    if not (host := Connection(os.environ["HOST"]).find_leader()):
        raise OSError("no leader is known")
    leader = Connection(host)
    leader.ask(OPEN, text("demo") + word(0) + text(""))
    return leader


def execute(leader: Connection, function: str, key: str, arguments: list) -> list:
    # A cas that changes no row is a read too.
    if function in ("read", "cas") and os.environ["READS"] == "after-write":
        leader.change("replace into model values ('barrier', random())")
    match function, arguments:
        case "add", [value]:
            leader.change(f"insert into model values ('{key}/{value}', {value})")
            return []
        case "read", [] if os.environ["WORKLOAD"].startswith("set"):
            return [leader.select(f"key glob '{key}/*'")]
        case "read", []:
            return leader.select(f"key = '{key}'") or [None]
        case "write", [value]:
            leader.change(f"replace into model values ('{key}', {value})")
            return []
        case "cas", [old, new]:
            return [leader.change(f"update model set value = {new} "
                                  f"where key = '{key}' and value = '{old}'")]
    sys.exit("this client has only the workloads register and set")


if sys.argv[1:] == ["leader"]:
    sys.exit(Connection(os.environ["HOST"]).find_leader() != os.environ["HOST"])

connection = None
for line in sys.stdin:
    outcome = "fail"  # until the statement is sent
    try:
        connection = connection or connect_to_leader()
        outcome = "unknown"
        answer = {"type": "ok", "results": execute(connection, **json.loads(line)),
                  "server": connection.host}
    except OSError as error:
        connection = None
        answer = {"type": outcome, "note": str(error)}
    print(json.dumps(answer), flush=True)
