#!/usr/bin/python3 -BS
"""An InnoDB table with one row gets a second column."""

import sys
import time

from servers.steps import acknowledge, acknowledged, connect, main, start, stop

# Small files and caches make each start cheaper.
SERVER = ("mariadbd --no-defaults --user=root --datadir=$DATA --bind-address=127.0.0.1 "
          "--socket=$TMPDIR/socket --pid-file=$TMPDIR/pid --skip-grant-tables --skip-name-resolve "
          "--innodb-flush-log-at-trx-commit=1 --sync-frm --innodb-log-file-size=4M "
          "--innodb-buffer-pool-size=8M --innodb-undo-tablespaces=0 "
          "--aria-pagecache-buffer-size=1M")
OK, END, ERROR = 0, 254, 255


class Session:
    def __init__(self) -> None:
        self.stream = connect(3306).makefile("rwb")
        self.receive()
        self.send(1, b"\x01\x82\0\0\0\0\0\1\x21" + bytes(23) + b"root\0\0")
        self.receive()

    def send(self, number: int, packet: bytes) -> None:
        self.stream.write(len(packet).to_bytes(3, "little") + bytes([number]) + packet)
        self.stream.flush()

    def receive(self) -> bytes:
        packet = self.stream.read(int.from_bytes(self.stream.read(4)[:3], "little"))
        if packet[0] == ERROR:
            sys.exit(packet[9:].decode())
        return packet

    def execute(self, statement: str) -> list[str]:
        """Returns the first column, whose values must be short."""
        self.send(0, b"\3" + statement.encode())
        rows: list[str] = []
        if self.receive()[0] != OK:
            while self.receive()[0] != END:
                pass
            while (row := self.receive())[0] != END:
                rows.append(row[1:1 + row[0]].decode())
        return rows


def setup() -> None:
    server, session = start(SERVER, Session), Session()
    session.execute("create database d")
    session.execute("create table d.t (v int primary key) engine InnoDB")
    session.execute("insert into d.t values (1)")
    stop(server)


def work() -> None:
    start(SERVER, Session)
    session = Session()
    session.execute("alter table d.t add w int")
    session.execute("insert into d.t values (2, 2)")
    acknowledge("altered")
    time.sleep(0.5)


def check() -> None:
    start(SERVER, Session)
    session = Session()
    rows = session.execute("select v from d.t")
    if acknowledged() and (rows != ["1", "2"] or not session.execute("select w from d.t where w")):
        sys.exit(f"the table has only {rows}")


main(work, check, setup)
