"""A node of pysyncobj.sh. Each connection has one request and one answer, as lines of JSON."""

import json
import os
import random
import socketserver

from pysyncobj import SyncObj, SyncObjConf, SyncObjException  # type: ignore[import]
from pysyncobj.batteries import ReplList  # type: ignore[import]

added, ballast = ReplList(), ReplList()
ballast.rawData().append(random.Random(0).randbytes(300_000))  # so that a dump has five chunks
settings = SyncObjConf(journalFile="journal", fullDumpFile="dump",
                       logCompactionMinEntries=int(os.environ["COMPACT_AFTER"]))
peers = [f"{host}:4321" for host in os.environ["HOSTS"].split() if host != os.environ["HOST"]]
node = SyncObj(os.environ["HOST"] + ":4321", peers, settings, consumers=[added, ballast])


def execute(request: list) -> object:
    match request:
        case ["add", key, value]:
            added.append((key, value), sync=True, timeout=2)
            return []
        case ["read", key]:
            return [[value for other, value in added.rawData() if other == key]]
        case ["leader"]:
            return node._isLeader()
    return node.isReady()


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            answer = execute(json.loads(self.rfile.readline()))
        except SyncObjException as error:
            answer = f"error {error.errorCode}"
        self.wfile.write(json.dumps(answer).encode() + b"\n")


socketserver.ThreadingTCPServer.allow_reuse_address = True
socketserver.ThreadingTCPServer((os.environ["HOST"], 8000), Handler).serve_forever()
