#!/usr/bin/python3 -BS
"""vacuum.py dump|snapshot [control]: VACUUM shrinks the database of one node of dqlite-demo.

Then a client asks for a dump. Or it writes until Raft takes a snapshot, while another client has
a transaction open. The control leaves out VACUUM."""

import os
import struct
import sys

from servers.steps import connect, http, start, stop

FAILURE, OPEN, EXECUTE, QUERY, DUMP = 0, 3, 8, 9, 15  # the first is a response
WORD = struct.Struct("<Q")
ENTRIES_PER_SNAPSHOT = 1024


def text(value: str) -> bytes:
    return value.encode() + bytes(8 - len(value) % 8)


class Connection:
    def __init__(self) -> None:
        self.stream = connect(9000).makefile("rwb")
        self.stream.write(WORD.pack(1))  # the version of the protocol
        self.ask(OPEN, text("demo") + WORD.pack(0) + text(""))

    def ask(self, request: int, body: bytes) -> None:
        self.stream.write(struct.pack("<IBxxx", len(body) // 8, request) + body)
        self.stream.flush()
        try:
            words, response = struct.unpack("<IBxxx", self.stream.read(8))
        except (ConnectionError, struct.error):
            sys.exit(f"the server has ended with status {os.waitstatus_to_exitcode(os.wait()[1])}")
        body = self.stream.read(8 * words)
        assert response != FAILURE, body

    def run(self, sql: str, request: int = EXECUTE) -> None:
        self.ask(request, WORD.pack(0) + text(sql))


server = start("dqlite-demo --dir . --api 127.0.0.1:8000 --db 127.0.0.1:9000",
               lambda: "no rows" in http(8000, "GET /absent")[1])
writer, reader = Connection(), Connection()
# More than 1,000 pages cause a checkpoint, which moves them from the WAL to the main file.
writer.run("insert into model values ('large', zeroblob(5000000))")
writer.run("delete from model")
if sys.argv[1] == "snapshot":
    reader.run("begin")
    reader.run("select count(*) from model", QUERY)
if "control" not in sys.argv:
    writer.run("vacuum")
if sys.argv[1] == "dump":
    writer.ask(DUMP, text("demo"))
for number in range(ENTRIES_PER_SNAPSHOT + 10 if sys.argv[1] == "snapshot" else 10):
    writer.run(f"replace into model values ('small', {number})")
stop(server, 9)
