"""Mistakes of an operator with the processes of a hash ring: ring_mistakes_test.py PROGRAMS."""

import base64
import contextlib
import http.client
import itertools
import json
import re
import shutil

from support import NODES, SECONDS_MAX, ask_http, in_background, main
from support.ring_nodes import Processes

KEYS = [f"key{number}" for number in range(20)]


class Ring(Processes):
    flags = ()

    def start(self, *nodes):
        for node in nodes:
            self.plumbd("ring", node, NODES, "--points", 8, "--tombstone-ttl-ms", 500,
                        "--timeout-ms", 1000, *self.flags)

    def ask(self, node, method, path, body=None):
        """(status, body); status 0 without an answer."""
        with contextlib.suppress(OSError, http.client.HTTPException):
            return ask_http(self.store.address(node), method, path, body)
        return 0, b""

    def put(self, node, key, value):
        pair = {"key": key, "value": base64.b64encode(value.encode()).decode()}
        return self.ask(node, "POST", "/kv", pair)[0] == 200

    def fill(self, value):
        for key in KEYS:
            self.until(lambda key=key: self.put(1, key, value))

    def expect(self, node, keys, value):
        for key in keys:
            status, body = self.until(lambda key=key: (
                answer := self.ask(node, "GET", f"/kv/{key}"))[0] in (200, 404) and answer)
            found = base64.b64decode(json.loads(body)["value"]).decode() if status == 200 else None
            self.assertEqual(found, value, key)

    def move(self, old, new):
        (self.store.path / old).rename(self.store.path / new)

    def wait_until_whole(self, node):
        row = re.compile(rb"^%d .* 2 +yes " % node, re.M)
        self.until(lambda: row.search(self.store[node].ctl("status").stdout))


class EachRing:
    def test_the_directory_of_another_ring_is_ignored(self):
        self.start(*NODES)
        self.fill("other")
        self.settle(NODES)
        self.store.kill(3)
        self.move("n3", "other")
        self.store.empty(*self.store.running())
        self.start_discovery()
        self.start(*NODES)
        self.fill("own")
        self.settle(NODES)
        self.store.kill(3)
        self.move("n3", "own")
        self.move("other", "n3")
        self.start(3)
        self.until(lambda: "ignores a member: node 3" in self.store[1].log())
        self.expect(2, KEYS, "own")
        self.assertEqual(self.ask(3, "GET", "/kv/key1")[0], 503)
        self.assertIn(b"node 1 ignores node 3", self.store.ctl("status").stdout)
        self.assertIn("correct the data directory", self.store[1].log())
        self.store[3].replace_data("own")
        self.start(3)
        self.assertEqual(self.settle(NODES), set(KEYS))
        self.expect(3, KEYS, "own")
        self.assertEqual(list(self.store.path.glob("n*/store/copies-2")), [])

    def test_emptied_directories_heal_under_load(self):
        self.start(*NODES)
        self.settle(NODES)
        written, numbers = [], itertools.count()

        def write():
            number = next(numbers)
            if self.put(NODES[number % 3], f"load{number}", "x"):
                written.append(f"load{number}")

        with in_background(write):
            for node in NODES:
                self.until(lambda count=len(written): len(written) > count + 20)
                self.store.empty(node)
                self.start(node)
                self.wait_until_whole(node)
        self.expect(1, written, "x")


class WithDiscovery(EachRing, Ring):
    def setUp(self):
        super().setUp()
        self.flags = ("--discovery", self.store.address(7))
        self.start_discovery()

    def start_discovery(self):
        self.plumbd("discovery", 7, [7])


class FixedMembers(EachRing, Ring):
    def start_discovery(self):
        """There is none."""

    def test_a_copy_of_a_running_node_brings_no_deleted_key_back(self):
        self.start(*NODES)
        self.fill("x")
        self.settle(NODES)
        self.store[3].copy_data("copy")
        for key in KEYS[:10]:
            self.insist(1, "DELETE", f"/kv/{key}")
        self.until(lambda: self.settle(NODES) == set(KEYS[10:]))
        self.store[3].replace_data("copy")
        self.start(3)
        self.assertEqual(self.settle(NODES), set(KEYS[10:]))
        self.assertIn("runs on an old copy", self.store[3].log())
        self.assertIn("node 3 has lost data", self.store[1].log())
        self.assertIn("copies-1 in its folder store may be removed", self.store[3].log())
        shutil.rmtree(self.store.path / "n3/store/copies-1")
        self.store.empty(2)
        self.start(2)
        self.wait_until_whole(2)
        self.store.kill(1)
        self.expect(2, KEYS[:10], None)
        self.expect(2, KEYS[10:], "x")


class OneNode(Ring):
    def setUp(self):
        super().setUp()
        self.plumbd("ring", 1, [1])
        self.fill("x")

    def test_a_key_may_have_slashes(self):
        for key in ("a/b", "/a//b/"):
            self.assertTrue(self.put(1, key, key))
            self.expect(1, [key], key)
            self.assertEqual(self.ask(1, "GET", f"/copies/{key}")[0], 200)
            self.assertEqual(self.ask(1, "DELETE", f"/kv/{key}")[0], 200)
            self.expect(1, [key], None)
        self.assertEqual(self.ask(1, "DELETE", "/kv/")[0], 400)

    def test_it_halts_until_a_missing_file_is_back(self):
        for pattern in ("log/*.wal", "log", "tables/*/*.sst", "tables/*/MANIFEST*"):
            self.store[1].stop()
            missing = max((self.store.path / "n1/store/copies-1").glob(pattern))
            self.move(missing, "missing")
            self.plumbd("ring", 1, [1])
            self.assertNotEqual(self.store[1].process.wait(SECONDS_MAX), 0)
            self.assertRegex(self.store[1].log().splitlines()[-1], "copies-1.*put the file back")
            self.move("missing", missing)
            self.plumbd("ring", 1, [1])
            self.expect(1, KEYS, "x")


if __name__ == "__main__":
    main("programs")
