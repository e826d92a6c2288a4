"""Large commands beside leases: large_commands_bench.py PROGRAMS [KEYS [MEMBERS]].

Deletes 250,000 keys as a range, and by revoking their lease, on three members of plumbd and of
etcd. Other clients meanwhile renew a lease of 2 s and read at each member. The table has the time
of the command, the longest wait of each kind of client, and how far the resident memory of a member
has grown. Needs Debian's own Python.
"""

import collections
import contextlib
import functools
import pathlib
import sys
import time
from collections.abc import Callable

import grpc
from etcd3 import etcdrpc as rpc

from support import Cluster, Node, in_background, until

BATCH = 125
LARGE, SHORT = 1, 2  # leases
ALL = {"key": b"/q/", "range_end": b"/q0"}
WAITS = ("keep-alive", "earlier read", "serializable", "linearizable")


class Client:
    def __init__(self, member: Node) -> None:
        channel = grpc.insecure_channel(member.address, [("grpc.enable_http_proxy", 0)])
        self.kv, self.lease = rpc.KVStub(channel), rpc.LeaseStub(channel)
        self.maintenance = rpc.MaintenanceStub(channel)

    def read(self, **options: int) -> rpc.RangeResponse:
        return self.kv.Range(rpc.RangeRequest(key=b"/q/%09d" % 0, **options))

    def renew(self) -> bool:
        request = rpc.LeaseKeepAliveRequest(ID=SHORT)
        return next(self.lease.LeaseKeepAlive(iter([request]))).TTL > 0

    def term(self) -> int:
        return self.maintenance.Status(rpc.StatusRequest()).raftTerm


def attempt(call: Callable, *arguments: object) -> object:
    """None if the call has failed."""
    with contextlib.suppress(grpc.RpcError):
        return call(*arguments)
    return None


def answer_of(call: Callable, *arguments: object) -> object:
    return until(lambda: attempt(call, *arguments))


def load(client: Client, keys: int) -> None:
    client.lease.LeaseGrant(rpc.LeaseGrantRequest(ID=LARGE, TTL=3600))
    for first in range(0, keys, BATCH):
        answer_of(client.kv.Txn, rpc.TxnRequest(success=[
            {"request_put": {"key": b"/q/%09d" % number, "value": b"v" * 100, "lease": LARGE}}
            for number in range(first, min(first + BATCH, keys))]))


def measure(members: list[Node], command: str, keys: int) -> str:
    clients = [Client(member) for member in members]
    first = clients[0]
    answer_of(first.read)
    load(first, keys)
    revision = max(answer_of(client.read).header.revision for client in clients)
    longest: dict[str, float] = collections.defaultdict(float)

    def wait(name: str, call: Callable) -> None:
        sent = time.monotonic()
        until(lambda: attempt(call) is not None)
        longest[name] = max(longest[name], time.monotonic() - sent)

    for member in members:  # resets the peak
        pathlib.Path(f"/proc/{member.process.pid}/clear_refs").write_text("5", "ascii")
    memory = {member: member.memory_mib("VmRSS") for member in members}
    term = first.term()
    first.lease.LeaseGrant(rpc.LeaseGrantRequest(ID=SHORT, TTL=2))
    with contextlib.ExitStack() as others:
        for client in clients:
            calls = (client.renew, functools.partial(client.read, revision=revision),
                     functools.partial(client.read, serializable=True), client.read)
            for name, call in zip(WAITS, calls):
                others.enter_context(in_background(functools.partial(wait, name, call), 0.05))
        begun = time.monotonic()
        if command == "delete":
            attempt(first.kv.DeleteRange, rpc.DeleteRangeRequest(**ALL))
        else:
            attempt(first.lease.LeaseRevoke, rpc.LeaseRevokeRequest(ID=LARGE))
        # The command goes on after a timeout.
        until(lambda: all(answer_of(client.read).count == 0 for client in clients))
        seconds = time.monotonic() - begun
    grown = max(member.memory_mib("VmHWM") - before for member, before in memory.items())
    return (f"{seconds:6.2f} s" + "".join(f"{1000 * longest[name]:11.0f} ms" for name in WAITS)
            + f"{grown:6.0f} MiB{'kept' if first.renew() else 'lost':>7}{first.term() - term:11}")


def main(programs: str, keys: str = "250000", members: str = "3") -> None:
    print(f"{keys + ' keys':16}{'time':>8}" + "".join(f"{name:>14}" for name in WAITS)
          + f"{'memory':>10}{'lease':>7}{'new terms':>11}")
    for server, kind in (("plumbd", "mvcc as etcd"), ("etcd", "etcd")):
        for command in ("delete", "revoke"):
            with Cluster(kind, members=range(1, int(members) + 1), programs=programs) as nodes:
                peers = ",".join(f"{node.name}=http://{node.peer}" for node in nodes)
                for node in nodes:
                    node.launch(f"--name={node.name}", f"--initial-cluster={peers}",
                                f"--initial-advertise-peer-urls=http://{node.peer}", scheme="http")
                print(f"{server:8}{command:8}" + measure(list(nodes), command, int(keys)),
                      flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
