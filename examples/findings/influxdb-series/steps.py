#!/usr/bin/python3 -BS
"""A new database gets two points."""

import sys

from servers.steps import DATA, acknowledge, acknowledged, configure, http, main, start

CONFIGURATION = f"""reporting-enabled = false
bind-address = "127.0.0.1:8088"
[meta]
dir = "{DATA}/meta"
[data]
dir = "{DATA}/data"
wal-dir = "{DATA}/wal"
wal-fsync-delay = "0s"
[monitor]
store-enabled = false
[http]
bind-address = "127.0.0.1:8086"
[logging]
level = "warn"
"""


def serve() -> None:
    start(f"influxd -config {configure(CONFIGURATION)}", lambda: http(8086, "GET /ping")[0] == 204)


def query(text: str) -> str:
    return http(8086, "POST /query?db=d", f"q={text}", "application/x-www-form-urlencoded")[1]


def work() -> None:
    serve()
    query("create database d")
    for tag in "one", "two":
        assert http(8086, "POST /write?db=d", f"m,tag={tag} value=1")[0] == 204
        acknowledge(tag)


def check() -> None:
    tags = acknowledged()
    if tags:  # a crash before the first acknowledgement is not judged
        serve()
    for tag, in tags:
        if f'"{tag}"' not in query("select * from m"):
            sys.exit(f"the point '{tag}' is lost")


main(work, check)
