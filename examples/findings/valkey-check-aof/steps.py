#!/usr/bin/python3 -BS
"""A set gets two members."""

from servers.aof import add, check, serve
from servers.steps import main, stop


def work() -> None:
    serve("valkey")
    add(1, 2)


main(work, lambda: check("valkey"), lambda: stop(serve("valkey")))
