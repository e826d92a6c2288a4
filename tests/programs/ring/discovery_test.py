"""Hash rings with `plumbd discovery`, as processes: discovery_test.py PROGRAMS MONKEY.

MONKEY_SECONDS=600 gives the example its full length. All HTTP goes through curl.
"""

import collections
import http.server
import json
import os
import queue
import random
import shutil
import threading
import time

from support import SECONDS_MAX, given, main
from support.ring_nodes import KEY, Processes

DISCOVERY = (7, 8, 9)  # their numbers, which also choose their ports


class Routes(Processes):
    def serve(self, handler):
        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_port}"

    def listen_for_pushes(self):
        pushes = queue.Queue()

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response_only(200 if self.path != "/sick" else 500)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def do_POST(self):
                node = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                pushes.put((self.path, node["Hostname"], node["State"]))
                self.do_GET()

        return f"http://{self.serve(Handler)}", pushes

    def test_web_pages_are_refused(self):
        self.plumbd("discovery", 7, [7])
        self.plumbd("ring", 1, [1])
        self.insist(7, "GET", "/node")
        self.insist(1, "POST", "/kv", {"key": "k", "value": ""})
        for node, path in ((7, "/node"), (1, "/kv"), (1, "/updateMe")):
            for origin in ("https://example.com", "null"):
                answer = self.curl(node, "POST", path, {"key": "k", "value": "eA=="}, origin=origin)
                self.assertEqual(answer[0], 403, path)
        self.assertEqual(json.loads(self.insist(1, "GET", "/kv/k"))["value"], "")

    def test_answers_of_the_discovery_are_lost(self):
        records, deletes, registered = [b""], [], threading.Event()

        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self, status, body=b""):
                self.send_response_only(status)
                self.send_header("Content-Length", str(len(body)))
                self.end_headers()
                if body:
                    self.wfile.write(body)

            def do_GET(self):
                self.answer(200 if records[-1] else 204, records[-1])

            def do_PUT(self):
                record = self.rfile.read(int(self.headers["Content-Length"]))
                is_new = record not in records
                if is_new:
                    records.append(record)
                self.answer(504 if is_new else 409)

            def do_POST(self):
                self.rfile.read(int(self.headers["Content-Length"]))
                registered.set()
                self.answer(200, b'{"ID": "one"}')

            def do_DELETE(self):
                deletes.append(self.path)
                self.answer(409 if len(deletes) == 1 else 200)

        self.plumbd("ring", 1, [1, 2], "--points", 4,
                    "--discovery", f"{self.serve(Handler)},{self.serve(Handler)}")
        self.until(registered.is_set)
        epoch = json.loads(self.insist(1, "GET", "/status"))["epoch"]
        self.assertEqual(self.curl(1, "DELETE", f"/members/2?epoch={epoch}")[0], 504)
        self.store[1].stop()
        self.assertEqual(deletes[:2], ["/node/one"] * 2)

    def test_nodes_register_and_get_pushes(self):  # R-ring-9
        url, pushes = self.listen_for_pushes()
        self.plumbd("discovery", 7, [7], "--api-key", KEY)
        node = {"Hostname": "a", "ServiceName": "s", "HealthEndpoint": url + "/health",
                "UpdEndpoint": url + "/updateMe", "Meta": {"weight": "2"}}
        first = json.loads(self.insist(7, "POST", "/node", node))
        self.assertEqual((first["State"], first["Meta"]), ("up", {"weight": "2"}))
        self.insist(7, "POST", "/node", {**node, "ServiceName": "other"})
        self.assertEqual(json.loads(self.insist(7, "GET", "/node/s")), [first])
        self.insist(7, "POST", "/node", {**node, "Hostname": "b", "HealthEndpoint": url + "/sick"})
        self.assertEqual({pushes.get(timeout=SECONDS_MAX) for _ in range(2)},
                         {("/updateMe", "b", "up"), ("/updateMe", "b", "down")})
        self.insist(7, "DELETE", "/node/" + first["ID"])
        self.assertEqual(len(json.loads(self.insist(7, "GET", "/node"))), 2)
        for body in (b"", b"[]", {}, {**node, "Meta": [1]}, {**node, "UpdEndpoint": "a b"}):
            self.assertEqual(self.curl(7, "POST", "/node", body)[0], 400, body)
        self.assertEqual(self.curl(7, "PUT", "/ring/s", b"no record")[0], 400)
        self.assertEqual(self.curl(7, "GET", "/node", key="wrong")[0], 403)
        self.assertEqual(self.curl(7, "GET", "/other")[0], 501)
        self.assertNotEqual(self.store.ctl("put", "ring/s", "x", "--servers",
                                           self.store.address(7)).returncode, 0)
        self.assertEqual(self.curl(7, "GET", "/ring/s")[0], 204)


class Members(Processes):
    def ring(self, node, *flags):
        self.plumbd("ring", node, [node], "--api-key", KEY, "--points", 16,
                    "--discovery", ",".join(map(self.store.address, DISCOVERY)), *flags)

    def put(self, node, keys):
        for key in keys:
            self.insist(node, "POST", "/kv", {"key": key, "value": "eA=="})

    def test_nodes_join_and_leave_and_the_discovery_is_restored(self):  # R-ring-9, R-ring-20
        for node in DISCOVERY:
            self.plumbd("discovery", node, DISCOVERY, "--api-key", KEY)
        self.ring(1)
        self.put(1, "abcdefgh")
        self.store.kill(7)
        for node in (2, 3, 4):
            self.ring(node, "--weight", node)
        self.assertEqual(self.settle((1, 2, 3, 4)), set("abcdefgh"))
        self.assertRegex(self.store.ctl("members").stdout.decode(), r"\n3 +n3 +3 +member")
        self.ring(5, "--merger", "counter")
        self.store[5].await_exit(2)
        self.store.kill(8, 9)
        self.put(2, "i")
        self.assertEqual(self.store.ctl("members", "remove", 2).returncode, 3)
        shutil.rmtree(self.store.path / "n7")
        self.plumbd("discovery", 7, [7], "--api-key", KEY)
        record = self.insist(1, "GET", "/ring")
        self.until(lambda: self.curl(7, "PUT", "/ring/ring", record)[0] == 409)
        self.ring(6)  # founds a second ring
        self.insist(7, "GET", "/ring/ring")
        self.store.kill(6)
        for path in ("/ring/ring", "/ring/unused"):
            self.until(lambda to=path: self.curl(7, "PUT", to + "?restore=true", record)[0] == 409)
            self.assertEqual(self.insist(7, "GET", path), record)
        self.until(lambda: self.store.ctl("members", "remove", 2).returncode in (0, 1))
        self.assertEqual(self.settle((1, 3, 4)), set("abcdefghi"))
        self.assertEqual(self.store.ctl("members", "remove", 2).returncode, 1)

    def test_an_older_directory_of_a_member_is_refilled(self):
        for node in (1, 2, 3):
            self.plumbd("ring", node, (1, 2, 3))
        self.put(1, "a")
        self.settle((1, 2, 3))
        self.store.kill(3)
        self.store[3].data.rename(self.store.path / "old")
        self.plumbd("ring", 3, (1, 2, 3))
        self.put(3, "b")
        self.settle((1, 2, 3))
        self.store[3].replace_data("old")
        self.plumbd("ring", 3, (1, 2, 3))
        self.assertEqual(self.settle((1, 2, 3)), set("ab"))
        self.assertIn("has run with another data directory", self.store[3].log())


class Monkey(Processes):
    def monkey(self, node):
        one = self.store[node]
        one.execute(given.monkey, node, one.name, one.peer, one.address, self.store.address(7))

    def outcomes(self):
        return [line.split(" ", 2) for node in (1, 2, 3)
                for line in self.store[node].log(["out"], all_starts=True).splitlines()]

    def deregisters(self):
        self.insist(3, "GET", "/status")
        self.until(lambda: self.insist(7, "GET", "/node").count(b'"Hostname"') == 3)
        self.store[3].stop()
        is_gone = b"monkey3" not in self.insist(7, "GET", "/node")
        self.monkey(3)
        return is_gone

    def test_processes_stop_and_start(self):  # R-ring-2, R-ring-28
        self.plumbd("discovery", 7, [7])
        for node in (1, 2, 3):
            self.monkey(node)
        self.until(lambda: self.is_stable(1, (1, 2, 3)))
        self.until(self.deregisters)  # a node that stops does not wait for a slow discovery
        dice = random.Random(1)
        end = time.monotonic() + int(os.environ.get("MONKEY_SECONDS", "4"))
        while time.monotonic() < end:
            node = dice.randint(1, 3)
            self.insist(node, "GET", "/status")
            dice.choice((self.store[node].kill, self.store[node].stop))()
            for resume in (self.monkey, lambda _: None):
                count = len(self.outcomes()) + dice.randint(5, 30)
                self.until(lambda count=count: len(self.outcomes()) >= count)
                resume(node)
        # The same nodes without the program's writes, so that their copies can be compared.
        lines = "".join(f"{node}={self.store.peer(node)} monkey{node}\n" for node in (1, 2, 3))
        (self.store.path / "members").write_text(lines)
        self.store.kill(1, 2, 3)
        outcomes = self.outcomes()
        for node in (1, 2, 3):
            self.store[node].execute(
                given.programs / "plumbd", "ring", "--node", node, "--data", f"n{node}",
                "--listen", self.store.address(node), "--members-file", "members",
                "--discovery", self.store.address(7), "--service", "monkey")
        counts = collections.Counter(outcome for _, _, outcome in outcomes)
        print(dict(counts))
        self.assertLessEqual(set(counts), {"done", "not found", "no quorum", "unknown"})
        written = {key for what, key, outcome in outcomes if (what, outcome) == ("write", "done")}
        self.assertTrue(written)
        self.assertLessEqual(written, self.settle((1, 2, 3)))


if __name__ == "__main__":
    main("programs", "monkey")
