#!/usr/bin/python3 -BS
"""A node of a cluster, whose configuration is on disk, gets a further slot."""

import sys

from servers.steps import acknowledge, acknowledged, connect, main, start, stop


def ask(request: str) -> str:
    with connect(6379) as connection:
        connection.sendall(f"{request}\r\n".encode())
        lines = connection.makefile()
        first = lines.readline().strip()
        return lines.readline().strip() if first.startswith("$") else first


def serve() -> int:
    return start("valkey-server --bind 127.0.0.1 --loglevel warning --save '' --appendonly yes "
                 "--appendfsync always --cluster-enabled yes", lambda: ask("ping") == "+PONG")


def setup() -> None:
    server = serve()
    assert ask("cluster addslotsrange 0 100") == ask("cluster saveconfig") == "+OK"
    stop(server)


def work() -> None:
    serve()
    acknowledge(ask("cluster myid"))
    assert ask("cluster addslots 101") == "+OK"


def check() -> None:
    serve()
    for name, in acknowledged():
        if ask("cluster myid") != name:
            sys.exit("the node has forgotten its name")


main(work, check, setup)
