"""A client of Redis and Valkey, with a log that is synced for each write."""

import os
import sys

from servers.steps import acknowledge, acknowledged, connect, require, start


def ask(request: str) -> str:
    with connect(6379) as connection:
        connection.sendall(f"{request}\r\n".encode())
        return connection.makefile().readline().strip()


def serve(name: str) -> int:
    return start(f"{name}-server --bind 127.0.0.1 --loglevel warning --save '' --appendonly yes "
                 "--appendfsync always", lambda: ask("ping") == "+PONG")


def add(*values: int) -> None:
    for value in values:
        if ask(f"sadd set {value}") == ":1":
            acknowledge(value)


def check(name: str) -> None:
    require(f"{name}-check-aof")
    try:
        serve(name)
    except SystemExit:  # the server's message and its manual prescribe this repair
        os.system(f'cd "$DATA"/appendonlydir && echo y | {name}-check-aof --fix *.manifest')
        serve(name)
    for value, in acknowledged():
        if ask(f"sismember set {value}") != ":1":
            sys.exit(f"{value} is lost")
