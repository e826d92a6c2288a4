#!/usr/bin/python3 -BS
"""One job stays, while others come and go until the binlog is compacted."""

import sys

from servers.steps import acknowledge, acknowledged, connect, main, start

BODY = "x" * 1500


class Beanstalkd:
    def __init__(self) -> None:
        start("beanstalkd -l 127.0.0.1 -b . -f0 -s 4096", lambda: connect(11300))
        self.stream = connect(11300).makefile("rwb")

    def ask(self, request: str) -> list[str]:
        self.stream.write(f"{request}\r\n".encode())
        self.stream.flush()
        return self.stream.readline().decode().split()

    def put(self) -> str:
        word, job = self.ask(f"put 0 0 60 {len(BODY)}\r\n{BODY}")
        assert word == "INSERTED"
        return job


def work() -> None:
    server = Beanstalkd()
    acknowledge(server.put())
    for _ in range(4):
        server.ask(f"delete {server.put()}")


def check() -> None:
    server = Beanstalkd()
    for job, in acknowledged():
        if server.ask(f"peek {job}")[0] != "FOUND":
            sys.exit(f"job {job} is lost")


main(work, check)
