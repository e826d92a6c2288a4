"""A toy store for all workloads. Node 1 has the data and a journal; the others pass requests on.

$BUG switches on one way to be wrong:

    loses-tail   the journal is not synced
    diverges     after a restart, node 3 goes on alone with a copy of the data
    read-only    after a restart, a node refuses writes
    repeats      each tenth write happens twice
    stale        the other nodes answer reads from a copy, which they renew each second
    hangs        after a restart, a node accepts connections and never answers
    forgets      a start ignores the journal
    loses-shard  after a restart, a node refuses writes to the third key
    fails-over   after 20 s without node 1, node 2 leads with its copy; node 1 goes on meanwhile
"""

import contextlib
import json
import os
import socket
import socketserver
import threading
import time
from typing import Any

BUG, NODE = os.environ["BUG"], int(os.environ["NODE"])
IS_RESTART = os.path.exists("started")
ACCOUNTS = 100
FAILOVER_SECONDS = 20
Reply = list | str  # the results, or why the request is refused


def run_step(data: dict, what: str, key: str, value: Any) -> list:
    if what == "r":
        return [what, key, data.get(key)]
    data[key] = data.get(key, []) + [value] if what == "append" else value
    return [what, key, value]


def apply(data: dict, workload: str, function: str, key: str, arguments: list, who: str) -> Reply:
    old: Any = data.get(key)
    match workload, function, arguments:
        case "bank", "read", []:
            return [[[n, data.get(str(n), 100)] for n in range(1, ACCOUNTS + 1)]]
        case "bank", "transfer", [source, target, amount]:
            if data.get(str(source), 100) < amount:
                return "the account would be overdrawn"
            for account, change in ((str(source), -amount), (str(target), amount)):
                data[account] = data.get(account, 100) + change
        case _, "read", []:
            return [data.get(key, {"register": None, "counter": 0}.get(workload, []))]
        case _, "write", [value]:
            data[key] = value
        case _, "cas", [expected, value]:
            data[key] = value if old == expected else old
            return [old == expected]
        case "counter", "add", [amount]:
            data[key] = (old or 0) + amount
        case _, "add" | "enqueue" | "send", [value]:
            data[key] = (old or []) + [value]
            return [len(data[key]) - 1] if function == "send" else []
        case _, "dequeue", []:
            return [old.pop(0) if old else None]
        case _, "poll", [offset]:
            return [list(enumerate(old or []))[offset:offset + 50]]
        case _, "txn", steps:
            return [run_step(data, *step) for step in steps]
        case _, "acquire", []:
            if data.setdefault("locks", {}).setdefault(key, who) != who:
                return "another client holds the lock"
        case _, "release", [] if data.get("locks", {}).get(key) == who:
            del data["locks"][key]
        case _, "generate", []:
            data[key] = (old or 0) + 1
            return [data[key]]
        case _, "copy", []:
            return [data | {"locks": {}}]
        case _, "restore", [copy]:
            data.update(copy)
    return []


def is_read(request: list) -> bool:
    _, function, _, arguments, _ = request
    if function == "txn":
        return all(step[0] == "r" for step in arguments)
    return function in ("read", "poll", "copy")


def has_third_key(request: list) -> bool:
    _, function, key, arguments, _ = request
    return 3 in arguments[:2] if function == "transfer" else "k3" in f"{key}{arguments}"


def leader() -> int:
    return 2 if os.path.exists("failed-over") else 1


def ask(node: int, request: list) -> Any:
    with socket.create_connection((f"n{node}", 7000), timeout=1) as other:
        other.sendall(json.dumps(request).encode() + b"\n")
        return json.loads(other.makefile().readline())


def await_failover() -> None:
    copy, copied_at = {}, time.time()
    while NODE != 2 or time.time() < copied_at + FAILOVER_SECONDS:
        with contextlib.suppress(OSError, ValueError):
            if NODE == 2:
                [copy], copied_at = ask(1, ["", "copy", "", [], ""]), time.time()
            elif ask(2, ["", "leader", "", [], ""]) == 2:
                break
        time.sleep(0.2)
    store.write(["", "restore", "", [copy], ""])
    with open("failed-over", "wb") as mark:
        os.fsync(mark.fileno())


class Store:
    def __init__(self) -> None:
        self.data: dict = {}
        self.lock = threading.Lock()
        self.writes = 0
        self.copied_at = 0.0
        self.journal = open("journal", "r+b", buffering=0)
        *records, torn = self.journal.read().split(b"\n")
        for record in [] if BUG == "forgets" else records:
            apply(self.data, *json.loads(record))
        self.journal.truncate(self.journal.seek(-len(torn), os.SEEK_END))
        os.fsync(self.journal.fileno())  # a kill may have come between a write and its sync

    def write(self, request: list) -> Reply:
        self.journal.write(json.dumps(request).encode() + b"\n")
        if BUG != "loses-tail":
            os.fsync(self.journal.fileno())
        return apply(self.data, *request)

    def answer(self, request: list) -> str:
        if BUG == "hangs" and IS_RESTART:
            threading.Event().wait()
        if BUG == "read-only" and IS_RESTART and not is_read(request):
            return json.dumps("the node is read-only")
        if BUG == "loses-shard" and IS_RESTART and not is_read(request) and has_third_key(request):
            return json.dumps("the shard is down")
        if request[1] == "leader":
            return json.dumps(leader())
        is_alone = BUG == "diverges" and IS_RESTART and NODE == 3
        lags = BUG == "stale" and NODE != 1 and is_read(request)
        if NODE != leader() and not is_alone and not lags:
            return json.dumps(ask(leader(), request))
        with self.lock:
            if (is_alone and not self.copied_at) or (lags and time.time() > self.copied_at + 1):
                [self.data] = ask(1, ["", "copy", "", [], ""])
                self.copied_at = time.time()
            if is_read(request):
                return json.dumps(apply(self.data, *request))
            reply = json.dumps(self.write(request))
            self.writes += 1
            if BUG == "repeats" and self.writes % 10 == 0:
                self.write(request)
            return reply


class Handler(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        try:
            for line in self.rfile:
                self.wfile.write(store.answer(json.loads(line)).encode() + b"\n")
        except ConnectionRefusedError:
            self.wfile.write(b'"the leader is down"\n')
        except (OSError, ValueError) as error:
            print("a request has failed:", error, flush=True)


class Server(socketserver.ThreadingTCPServer):
    allow_reuse_address = True
    request_queue_size = 128


if BUG != "none" and f"\n    {BUG} " not in __doc__:
    raise SystemExit(f"BUG={BUG} is unknown; the head of {__file__} lists the bugs")
with open("started", "wb") as mark:
    os.fsync(mark.fileno())
store = Store()
if BUG == "fails-over" and leader() == 1:
    threading.Thread(target=await_failover, daemon=True).start()
Server(("", 7000), Handler).serve_forever()
