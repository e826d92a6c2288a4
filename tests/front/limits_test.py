"""Clients that stall, against each store. The cases wait for time limits, so they run at once.

Usage: limits_test.py PROGRAMS
"""

import concurrent.futures
import contextlib
import socket
import time
import unittest

from support import SECONDS_MAX, Cluster, main, until
from support.calls import open_http
from support.cluster import STORES

VALUE = b"v" * 1_000_000
PART = VALUE[:900_000]
CLIENTS = 60
GROWTH_MIB_MAX = 64  # beyond the budget


def frame(payload, length=None):
    return (length or len(payload)).to_bytes(4, "little") + payload


def http(line, body=b"", length=None):
    head = f"{line} HTTP/1.1\r\nhost: localhost\r\ncontent-length: {length or len(body)}\r\n\r\n"
    return head.encode() + body


def grpc(method, message, length=None):
    """A connection with one call. It never opens a window."""
    def part(kind, flags, call, payload):
        return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, call]) + payload
    headers = {":method": "POST", ":path": method, "content-type": "application/grpc"}
    block = "".join(f"\0{len(name):c}{name}{len(text):c}{text}" for name, text in headers.items())
    data = (length or len(message)).to_bytes(5, "big") + message
    return (b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + part(4, 0, 0, b"")
            + part(1, 4, 1, block.encode()) + part(0, length is None, 1, data))


KEY = b"\x0a\x03big"
UNFINISHED_FRAME = frame(PART, len(VALUE))
# For each store: requests that are never finished, and one for a long answer.
REQUESTS = {
    "map": ([UNFINISHED_FRAME], frame(b"\x08\x01\x10\x01\x18\x07\x2a\x05" + KEY)),
    "mvcc": ([UNFINISHED_FRAME, http("POST /v3/kv/put", PART, len(VALUE))],
             http("POST /v3/kv/range", b'{"key": "Ymln"}')),
    "controller": ([UNFINISHED_FRAME, http("PUT /v1/kv/app/k", PART, len(VALUE))],
                   http("GET /v1/kv/app/big")),
    "partition": ([grpc("/mkv.DataPlane/Upsert", PART[:16_000], len(VALUE))],
                  grpc("/mkv.DataPlane/Get", KEY)),
    "ring": ([http("POST /kv", PART, len(VALUE))], http("GET /kv/big")),
}


def connect(node):
    host, port = node.address.split(":")
    return socket.create_connection((host, int(port)), timeout=SECONDS_MAX)


class Limits(unittest.TestCase):
    def stalled_clients_are_bounded(self, kind):
        budget = 256 if kind == "mvcc" else 32
        flags = ("--memory-mib-max", str(budget), *(("--store", "map") if kind == "map" else ()))
        with Cluster(kind, *flags, members=[1]) as nodes, contextlib.ExitStack() as clients:
            node, = nodes.start()
            node.insist("put", "big", "-", input=VALUE)
            before = node.memory_mib("VmHWM")
            uploads, read = REQUESTS[kind]
            for request in [*uploads, read] * CLIENTS:
                # As much as the kernel takes at once.
                clients.enter_context(connect(node)).send(request)
            node.insist("put", "small", "served")
            self.assertEqual(node.insist("get", "small").strip(), b"served")
            for fault in "finish their requests", "read their answers":
                until(lambda: "disconnects clients that do not " + fault in node.log())
            self.assertLess(node.memory_mib("VmHWM") - before, budget + GROWTH_MIB_MAX)
            clients.close()
            node.insist("put", "big", "-", input=PART)
            self.assertEqual(node.insist("get", "big").strip(), PART)

    def a_reader_may_pause(self, kind):
        with Cluster(kind, members=[1]) as nodes:
            node, = nodes.start()
            node.insist("put", "big", "-", input=VALUE)
            with open_http(node.address, "GET", "/v1/kv/app/big") as response:
                time.sleep(13)  # longer than a node may leave bytes of another node unread
                self.assertIn(VALUE, response.read())

    def a_client_may_connect_early(self, kind):
        with Cluster(kind, members=[1]) as nodes, connect(*nodes.start()) as client:
            time.sleep(11)  # longer than other stores wait for a first byte
            client.sendall(REQUESTS[kind][1])
            self.assertTrue(client.recv(1))

    def test_all_stores(self):
        cases = [(self.stalled_clients_are_bounded, kind) for kind in STORES]
        cases += [(self.a_reader_may_pause, "controller"), (self.a_client_may_connect_early, "map")]
        with concurrent.futures.ThreadPoolExecutor(len(cases)) as pool:
            runs = [pool.submit(*case) for case in cases]
        for (case, kind), run in zip(cases, runs):
            with self.subTest(case.__name__, store=kind):
                run.result()


if __name__ == "__main__":
    main("programs")
