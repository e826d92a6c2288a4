#!/usr/bin/python3 -BS
"""Redis: the first start, a rewrite of the log, a restart, and writes in between."""

import time

from servers.aof import add, ask, check, serve
from servers.steps import main, stop


def work() -> None:
    server = serve("redis")
    add(1, 2)
    ask("bgrewriteaof")
    add(3)
    time.sleep(1)
    add(4)
    stop(server)
    serve("redis")
    add(5)


main(work, lambda: check("redis"))
