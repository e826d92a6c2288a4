"""Clients that stall, against each store. The cases wait for time limits, so they run at once.

Usage: limits_test.py PROGRAMS
"""

import concurrent.futures
import contextlib
import time
import unittest

from support import Cluster, main, until
from support.calls import open_http
from support.cluster import STORES
from support.raw_requests import PART, REQUESTS, VALUE, connect

CLIENTS = 60
GROWTH_MIB_MAX = 64  # beyond the budget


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
