#!/usr/bin/python3 -BS
"""etcd after its first start: writes, snapshots, a compaction and a defragmentation."""

import sys

from servers.gateway import post, serve
from servers.steps import acknowledge, acknowledged, main, stop

OPTIONS = "--snapshot-count 3"


def put(key: str) -> int:
    revision = post("kv/put", key=key)["header"]["revision"]
    acknowledge(key, revision)
    return int(revision)


def work() -> None:
    server = serve(OPTIONS)
    put("AAAA")
    post("kv/compaction", revision=put("BBBB"), physical=True)
    put("CCCC")
    post("maintenance/defragment")
    put("DDDD")
    stop(server)


def check() -> None:
    serve(OPTIONS)
    for key, revision in acknowledged():
        found = post("kv/range", key=key).get("kvs", [])
        if [one["mod_revision"] for one in found] != [revision]:
            sys.exit(f"{key} is {found}, and not at revision {revision}")


main(work, check, lambda: stop(serve(OPTIONS)))
