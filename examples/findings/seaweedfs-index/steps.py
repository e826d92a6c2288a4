#!/usr/bin/python3 -BS
"""Two files are uploaded with fsync=true."""

from servers.steps import acknowledge, main
from servers.weed import check, put, serve, setup


def work() -> None:
    serve()
    for text in "one", "two":
        acknowledge(put(text), text)


main(work, check, setup)
