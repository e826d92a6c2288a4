"""Peak resident memory of a node under bad clients: memory_bench.py PROGRAMS [MIB [STORE...]].

MIB is the budget. With 0 there is none, for comparison. The node meets stalled uploads, clients
that never read, and very large requests, while another client writes small values.
"""

import contextlib
import resource
import socket
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc
from etcd3 import etcdrpc

from support import STORES, Cluster, Node, ask_http, compile_messages, until
from support import raw_requests as raw

CLIENTS = 400
WINDOW_UPDATE = 8
PIECE = raw.PART[:16_000]
mkv = compile_messages("network/partition")


def send_part(client: socket.socket, request: bytes) -> None:
    """Sends as much as the node takes. A gRPC upload goes on when the node opens its window."""
    with contextlib.suppress(OSError):
        client.sendall(request)
        if not request.startswith(b"PRI ") or not request.endswith(PIECE):
            return
        window, left = 65_535 - 5 - len(PIECE), len(raw.PART) - len(PIECE)
        while len(head := client.recv(9, socket.MSG_WAITALL)) == 9 and left > 0:
            payload = client.recv(int.from_bytes(head[:3], "big"), socket.MSG_WAITALL)
            if head[3] == WINDOW_UPDATE and head[8] == 1:
                window += int.from_bytes(payload, "big")
            while left > 0 and window >= len(PIECE):
                client.sendall(raw.part(0, 0, 1, PIECE))
                window, left = window - len(PIECE), left - len(PIECE)


def call(node: Node, method: str, request: object) -> bool:
    with grpc.insecure_channel(node.address, [("grpc.max_receive_message_length", -1)]) as channel:
        try:
            return bool(channel.unary_unary(method)(request.SerializeToString()))
        except grpc.RpcError as error:
            if error.code() not in (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED):
                raise
    return False


def post(node: Node, path: str, body: object) -> bool:
    status, answer = ask_http(node.address, "POST", path, body)
    assert status in (200, 503, 504), (status, answer)
    return status == 200


def largest_requests(node: Node, kind: str) -> list:
    """Functions that return whether the node has served the request."""
    if kind == "mvcc":
        steps = [{"request_put": {"key": b"x"}}] + [{"request_range": {"key": b"big"}}] * 64
        keys = {"key": "bA==", "range_end": "bQ=="}  # from l to m
        return [lambda: call(node, "/etcdserverpb.KV/Txn", etcdrpc.TxnRequest(success=steps)),
                lambda: post(node, "/v3/kv/range", keys)]
    if kind == "controller":
        items = [{"key": str(number), "value": "v" * 40} for number in range(50_000)]
        deletes = [{"key": f"long{number}", "delete": True} for number in range(32)]
        return [lambda: post(node, f"/v1/kv/{'n' * 167}/batch", {"items": items}),
                lambda: post(node, "/v1/kv/app/batch", {"items": deletes})]
    if kind == "partition":
        items = [{"key": number.to_bytes(3, "big")} for number in range(149_000)]
        return [lambda: call(node, "/mkv.DataPlane/Upsert", mkv.UpsertRequest(items=items))]
    return [lambda: node.ctl("put", "big", "-", "--timeout=300", input=raw.VALUE).returncode == 0]


def measure(node: Node, kind: str) -> str:
    for key in "big", *(f"long{number}" for number in range(32)):
        node.insist("put", key, "-", input=raw.VALUE)
    before = node.memory_mib("VmRSS")
    uploads, read = raw.REQUESTS[kind]
    reads = [read]
    if kind == "mvcc":
        uploads = [*uploads, raw.grpc("/etcdserverpb.KV/Put", PIECE, len(raw.VALUE))]
        reads.append(raw.grpc("/etcdserverpb.KV/Range", raw.KEY))
    with contextlib.ExitStack() as clients, ThreadPoolExecutor() as pool:
        for number in range(CLIENTS):
            for request in uploads[number % len(uploads)], reads[number % len(reads)]:
                client = clients.enter_context(raw.connect(node))
                client.settimeout(None)
                threading.Thread(target=send_part, args=(client, request), daemon=True).start()
        began, waits, failed = time.monotonic(), [], 0
        large = [pool.submit(until, request) for request in largest_requests(node, kind)]
        while len(waits) < 20 or not all(request.done() for request in large):
            asked = time.monotonic()
            failed += node.ctl("put", "small", "value").returncode != 0
            waits.append(time.monotonic() - asked)
            time.sleep(0.25)
        for request in large:
            request.result()
        return (f"{before:.0f} MiB before, peak {node.memory_mib('VmHWM'):.0f} MiB; {failed} of "
                f"{len(waits)} small writes failed, the slowest took {max(waits):.2f} s; the large "
                f"requests ended within {time.monotonic() - began:.0f} s")


def main(programs: str, mib: str = "256", *kinds: str) -> None:
    _, most = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    for kind in kinds or STORES:
        flags = ("--memory-mib-max", mib, *(("--store", "map") if kind == "map" else ()))
        with Cluster(kind, *flags, members=[1], programs=programs) as nodes:
            print(f"{kind}: {measure(nodes[1].start(), kind)}", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
