"""Tables beside idle clients, with few file descriptors: open_tables_test.py PROGRAMS."""

import base64
import contextlib
import http.client
import json
import os
import pathlib
import socket
import unittest

from support import NODES, SECONDS_MAX, Cluster, main, until
from support.disk_node import DiskNode, value_of

DESCRIPTORS = 48
SIZE = 1_000_000


def count_open_tables(node):
    count = 0
    for link in pathlib.Path(f"/proc/{node.process.pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            count += os.readlink(link).endswith(".sst")
    return count


class FewDescriptors(unittest.TestCase):
    def start(self, kind, count):
        cluster = self.enterContext(Cluster(kind, members=NODES[:count], node_type=DiskNode))
        nodes = cluster.start(files_max=DESCRIPTORS)
        nodes[0].put(["first"], SIZE)
        return nodes[0]

    def test_mvcc_writes_while_idle_clients_have_all_their_descriptors(self):
        node = self.start("mvcc", 3)
        writer = http.client.HTTPConnection(node.address, timeout=SECONDS_MAX)
        self.addCleanup(writer.close)

        def put(key):
            pair = {"key": key.encode(), "value": value_of(key, SIZE)}
            writer.request("POST", "/v3/kv/put", json.dumps(
                {name: base64.b64encode(one).decode() for name, one in pair.items()}))
            with writer.getresponse() as response:
                response.read()
                return response.status == 200

        keys = [f"key{i}" for i in range(100)]
        put(keys[0])
        with contextlib.ExitStack() as idle:
            for _ in range(DESCRIPTORS):
                idle.enter_context(socket.create_connection((writer.host, writer.port)))
            for key in keys:
                until(lambda key=key: put(key), node.log)
        until(lambda: count_open_tables(node) == 0, node.log)
        node.insist("get", "first")
        node.expect(keys[::10], SIZE)

    def test_partitions_and_the_ring_keep_no_table_open(self):
        for kind in ("partition", "ring"):
            with self.subTest(kind):
                node = self.start(kind, 1)
                keys = [f"key{i}" for i in range(36)]
                node.put(keys, SIZE)
                until(lambda node=node: len(list(node.files.rglob("*.sst"))) > 0, node.log)
                node.expect(keys[::10], SIZE)
                until(lambda node=node: count_open_tables(node) == 0, node.log)


if __name__ == "__main__":
    main("programs")
