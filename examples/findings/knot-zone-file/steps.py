#!/usr/bin/python3 -BS
"""A zone gets one record by a dynamic update."""

import struct
import sys
import time

from servers.steps import (DATA, TMPDIR, acknowledge, acknowledged, configure, connect, main, start,
                           stop)

CONFIGURATION = f"""server:
  rundir: {TMPDIR}
  listen: 127.0.0.1@5353
log:
  - target: stderr
    any: warning
database:
  storage: {DATA}
  journal-db-mode: robust
  journal-db-max-size: 8M
  timer-db-max-size: 1M
acl:
  - id: local
    address: 127.0.0.1
    action: update
zone:
  - domain: test
    storage: {DATA}
    acl: local
"""
ZONE = "test. 60 SOA ns.test. a.test. 1 6 6 60 60\ntest. 60 NS ns.test.\nns.test. 60 A 127.0.0.1\n"
SOA, NEW = b"\4test\0\0\6\0\1", b"\3new\4test\0\0\1\0\1"


def ask(question: bytes, update: bytes = b"") -> int:
    """Returns the code of the response, which is 0 for NOERROR."""
    message = struct.pack("!6H", 1, 0x2800 if update else 0, 1, 0, bool(update), 0)
    message += question + update
    with connect(5353) as connection:
        connection.sendall(struct.pack("!H", len(message)) + message)
        return connection.makefile("rb").read(6)[5] & 15


def serve() -> int:
    return start(f"knotd -c {configure(CONFIGURATION)}", lambda: ask(SOA) == 0)


def setup() -> None:
    with open(f"{DATA}/test.zone", "w") as file:
        file.write(ZONE)
    stop(serve())


def work() -> None:
    serve()
    assert ask(SOA, NEW + struct.pack("!IH4B", 60, 4, 127, 0, 0, 2)) == 0
    acknowledge("updated")
    time.sleep(2)  # the server writes the zone file


def check() -> None:
    serve()
    if acknowledged() and ask(NEW) != 0:
        sys.exit("the new record is lost")


main(work, check, setup)
