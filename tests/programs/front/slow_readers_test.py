"""Clients that read slowly keep no others waiting: slow_readers_test.py PROGRAMS.

It runs in a mount namespace of its own, and is skipped if this user may not create one.
"""

import base64
import concurrent.futures
import contextlib
import json
import socket
import unittest

from support import SECONDS_MAX, Cluster, ask_http, in_background, main, open_http, until
from support.disk_node import value_of
from support.growing_store import SECRET
from support.raw_requests import connect, field, grpc, http, part
from support.small_store import SmallStore, enter_mount_namespace

RANGE = "/etcdserverpb.KV/Range"
WINDOW = 65_535
DESCENDING = b"\x28\x02"
READERS = 40
VOLUME_MIB = {"map": 60, "controller": 60, "mvcc": 70, "partition": 90, "ring": 60}


def to_base64(data):
    return base64.b64encode(data).decode()


def receive_some(connection):
    """Up to one window of what has arrived."""
    with contextlib.suppress(BlockingIOError):
        return connection.recv(WINDOW)
    return b""


class Responses(unittest.TestCase):
    def setUp(self):
        nodes = self.enterContext(Cluster("mvcc", "--memory-mib-max=512", members=[1]))
        self.node, = nodes.start()
        self.node.insist("put", "first", "served")

    def put(self, key, size):
        pair = {"key": to_base64(key.encode()), "value": to_base64(value_of(key, size))}
        self.assertEqual(ask_http(self.node.address, "POST", "/v3/kv/put", pair)[0], 200)

    def metric(self, name):
        lines = ask_http(self.node.address, "GET", "/metrics")[1].decode().splitlines()
        return next(float(line.split()[1]) for line in lines if line.startswith(name + " "))

    @contextlib.contextmanager
    def slow_readers(self, request):
        """Each takes 16 kB a second, so none ends within the test, and none stalls."""
        def read_on():
            for reader in readers:
                receive_some(reader)
                reader.sendall(b"".join(part(8, 0, call, (8192).to_bytes(4, "big"))
                                        for call in (0, 1)))

        with contextlib.ExitStack() as stack:
            readers = [stack.enter_context(connect(self.node)) for _ in range(READERS)]
            for reader in readers:
                reader.sendall(grpc(RANGE, request))
                reader.setblocking(False)
            with in_background(read_on, pause=0.5):
                until(lambda: self.metric("plumbline_memory_held_bytes") > READERS * WINDOW)
                yield

    def test_others_get_large_answers_and_events(self):
        for n in range(200):
            self.put(f"k{n:03}", 100_000)
        self.put("large", 70_000)
        ranges = {"in pieces": field(1, b"k") + field(2, b"l"),
                  "sorted": field(1, b"k") + field(2, b"l") + DESCENDING,
                  "of 5 MB": field(1, b"k") + field(2, b"k050")}
        watch = {"create_request": {"key": to_base64(b"w"), "range_end": to_base64(b"x")}}
        for name, request in ranges.items():
            with self.subTest(name), self.slow_readers(request), open_http(
                    self.node.address, "POST", "/v3/watch", watch) as events:
                self.assertIn(b"created", events.readline())
                self.assertIn(value_of("large", 70_000), self.node.etcdctl("get", "large").stdout)
                for key, size in (("w1", 70_000), ("w2", 10)):
                    self.put(key, size)
                    event, = json.loads(events.readline())["result"]["events"]
                    self.assertEqual(event["kv"]["key"], to_base64(key.encode()))
        self.assertNotIn("disconnects clients", self.node.log())

    def test_a_closed_socket_frees_its_response(self):
        self.put("large", 400_000)
        with connect(self.node) as client:
            client.sendall(grpc(RANGE, field(1, b"large")))
            received = 0
            while received < WINDOW:
                received += len(client.recv(1 << 20))
            client.setblocking(False)
            until(lambda: not receive_some(client))  # unread bytes would make the close a reset
            self.assertGreater(self.metric("plumbline_memory_held_bytes"), 0)
        # The node would ping the client after 60 s.
        until(lambda: self.metric("plumbline_memory_held_bytes") == 0, seconds=45)


class Backups(unittest.TestCase):
    @contextlib.contextmanager
    def slow_backup(self, store):
        """It takes 64 kB a second, so it does not end within the test."""
        def read_on():
            with contextlib.suppress(ConnectionResetError):
                receive_some(client)

        request = (http("POST /v3/maintenance/snapshot", b"{}") if store.kind == "mvcc"
                   else http("GET /v1/backup"))
        if store.kind not in ("map", "mvcc"):
            secret = f"\r\nauthorization: Bearer {SECRET}\r\nx-api-key: {SECRET}\r\n"
            request = request.replace(b"\r\n", secret.encode(), 1)
        host, port = store.address(1).split(":")
        with socket.socket() as client:
            client.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, WINDOW)
            client.settimeout(SECONDS_MAX)
            client.connect((host, int(port)))
            client.sendall(request)
            self.assertIn(b" 200 ", client.recv(20))
            client.setblocking(False)
            with in_background(read_on, pause=1):
                yield

    def deletes_cure_a_full_store(self, kind):
        with SmallStore(kind, size=500_000) as store:
            store.mount_new_volume(1, VOLUME_MIB[kind])
            store.found()
            while store.put_next() or not store.is_full(1):
                pass
            # A full store is still saved.
            until(lambda: store.ctl("backup", "saved", "--timeout=60").returncode == 0)
            with self.slow_backup(store):
                count = len(store.keys)
                while store.keys:
                    store.do("delete", store.keys.pop())
                if kind == "mvcc":
                    store.defragment(1)
                until(lambda: store.put_next() and len(store.keys) > count // 3,
                      lambda: f"only {len(store.keys)} of {count} keys fit again")

    def test_deletes_cure_a_full_store_beside_a_slow_backup(self):
        with concurrent.futures.ThreadPoolExecutor(len(VOLUME_MIB)) as pool:
            runs = {kind: pool.submit(self.deletes_cure_a_full_store, kind) for kind in VOLUME_MIB}
        for kind, run in runs.items():
            with self.subTest(kind):
                run.result()


if __name__ == "__main__":
    enter_mount_namespace()
    main("programs")
