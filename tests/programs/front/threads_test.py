"""Connection threads on real processes of all stores: threads_test.py PROGRAMS."""

import os
import re
import socket
from concurrent import futures

from support import STORES, Cluster, main, tls_nodes, until
from support import raw_requests as raw

MOVES = {"PLUMB_TEST_MOVES_CONNECTIONS": "1"}
# For each store: what a client sends first, and its request with a number for the key "big".
CLIENTS = {
    "map": (b"", lambda _: raw.REQUESTS["map"][1]),
    "mvcc": (raw.PREFACE, lambda n: raw.begin_call(2 * n + 1, "/etcdserverpb.KV/Range", raw.KEY)),
    "controller": (b"", lambda _: raw.REQUESTS["controller"][1]),
    "partition": (raw.PREFACE, lambda n: raw.begin_call(2 * n + 1, "/mkv.DataPlane/Get", raw.KEY)),
    "ring": (b"", lambda _: raw.REQUESTS["ring"][1]),
}
# The ring answers in Base64.
ANSWER = re.compile(rb"marker|bWFya2Vy")


def samples(text, name):
    """By thread."""
    found = re.findall(rf'^plumbline_thread_{name}{{thread="(.*)"}} (.*)$', text, re.MULTILINE)
    return {thread: float(value) for thread, value in found}


class Client:
    def __init__(self, kind, connection):
        self.connection, self.calls = connection, 0
        first, self.request = CLIENTS[kind]
        connection.sendall(first)

    def get(self, count):
        """Sends all requests before it reads an answer."""
        self.connection.sendall(b"".join(self.request(self.calls + n) for n in range(count)))
        self.calls += count
        received = b""
        while len(ANSWER.findall(received)) < count:
            part = self.connection.recv(1 << 16)
            assert part, f"the connection has ended after {received}"
            received += part


class Threads(tls_nodes.Nodes):
    def metrics(self):
        return self.insist(*self.curl(1, "/metrics", *self.trust()))

    def serve(self, kind):
        self.store = self.enterContext(Cluster(kind, members=[1]))
        self.address = self.store.address
        self.start(kind, "--connection-threads=4", *self.client_tls, variables=MOVES)
        self.store.use_servers(1)
        where = ["--namespace", "app"] if kind == "controller" else []
        self.insist(*self.plumbctl(1, "put", "big", "marker", *where, *self.trust()))
        return [Client(kind, self.connect_with_tls()) for _ in range(8)]

    def test_clients_of_each_store_move_and_outlast_a_reload_until_the_stop(self):
        for kind in STORES:
            with self.subTest(kind), futures.ThreadPoolExecutor(8) as pool:
                clients = self.serve(kind)

                def ask(rounds, count, clients=clients):
                    list(pool.map(lambda one: [one.get(count) for _ in range(rounds)], clients))

                ask(10, 5)
                until(lambda: ask(1, 1) or all(samples(self.metrics(), "connections").values()))
                busy = samples(self.metrics(), "cpu_seconds_total")
                self.assertEqual([*busy], ["loop", *(f"connections-{n}" for n in (1, 2, 3, 4))])
                self.hang_up("has read its certificates again")
                ask(3, 5)
                for client in clients[1:]:
                    client.connection.close()
                until(lambda: sum(samples(self.metrics(), "connections").values()) <= 1)
                self.store[1].stop()
                self.assertTrue(tls_nodes.is_closed(clients[0].connection))

    def test_a_bad_record_on_a_thread_is_reported_and_ends_only_its_connection(self):
        first, second = self.serve("controller")[:2]
        until(lambda: first.get(1) or sum(samples(self.metrics(), "connections").values()))
        with socket.socket(fileno=os.dup(first.connection.fileno())) as plain:
            plain.sendall(b"\x17\x03\x03\x00\x20" + bytes(32))
        self.assertTrue(tls_nodes.is_closed(first.connection))
        self.store[1].await_line("TLS has failed")
        second.get(1)

    def test_the_default_is_half_of_the_usable_cores(self):
        cores = sorted(os.sched_getaffinity(0))
        self.addCleanup(os.sched_setaffinity, 0, cores)
        for kind in ("map", "ring"):
            for usable in (cores[:1], cores[:2]):
                with self.subTest(kind, cores=usable), Cluster(kind, members=[1]) as store:
                    os.sched_setaffinity(0, usable)
                    store.environment.pop("PLUMBLINE_CONNECTION_THREADS", None)
                    store.start()
                    text = store.run("curl", "-fsS", f"{store.address(1)}/metrics", text=True)
                    threads = len(samples(text.stdout, "cpu_seconds_total")) - 1
                    self.assertEqual(threads, len(usable) // 2)


main("programs")
