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
import subprocess
import sys
import threading
import time
import unittest

import store

PROGRAMS = MONKEY = ""  # set by main
KEY = "secret"
DISCOVERY = (7, 8, 9)  # their numbers, which also choose their ports


class Processes(unittest.TestCase):
    def setUp(self):
        self.store = store.Store(PROGRAMS)
        self.addCleanup(self.store.folder.cleanup)
        self.store.environment.update(PLUMBCTL_API_KEY=KEY,
                                      PLUMBCTL_SERVERS=f"http://{self.http(1)}")
        self.running = {}
        self.addCleanup(lambda: [self.kill(node) for node in list(self.running)])

    def http(self, node):
        return f"127.0.0.1:{self.store.base + node}"

    def peers(self, node):
        return f"127.0.0.1:{self.store.base - 1000 + node}"

    def spawn(self, node, *words):
        path = self.store.path
        with open(path / f"{node}.out", "ab") as out, open(path / f"{node}.log", "ab") as log:
            self.running[node] = subprocess.Popen(map(str, words), cwd=path, stdout=out, stderr=log)

    def plumbd(self, kind, node, members, *flags):
        self.spawn(node, self.store.programs / "plumbd", kind, "--node", node, "--data", f"n{node}",
                   "--listen", self.http(node),
                   "--peer", ",".join(f"{one}={self.peers(one)}" for one in members), *flags)

    def kill(self, node):
        self.running[node].kill()
        self.running.pop(node).wait()

    def stop(self, node):
        self.running[node].terminate()
        self.assertEqual(self.running[node].wait(store.SECONDS_MAX), 0)

    def curl(self, node, method, path, body=None, key=KEY, origin=""):
        """(status, body); status 0 without an answer."""
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        answer = self.store.run("curl", "-s", "--noproxy", "*", "-X", method, "-w", "%{http_code}",
                                "-H", f"X-Api-Key: {key}", f"http://{self.http(node)}{path}",
                                "-H", f"Origin:{origin}",
                                *([] if body is None else ["--data-binary", "@-"]), input=body)
        return int(answer.stdout[-3:]), answer.stdout[:-3]

    def insist(self, *request):
        """The body of the first answer with status 200."""
        return self.until(lambda: (answer := self.curl(*request))[0] == 200 and answer)[1]

    def until(self, holds):
        end = time.monotonic() + store.SECONDS_MAX
        while not (result := holds()):
            if time.monotonic() > end:
                self.fail("".join(log.read_text() for log in self.store.path.glob("*.log")))
            time.sleep(0.2)
        return result

    def is_stable(self, node, members):
        status = json.loads(self.insist(node, "GET", "/status"))
        listed = tuple(one["node"] for one in status["members"])
        return (status["step"], status["disk"], listed) == ("stable", "ok", members)

    def settle(self, members):
        """Waits until just the owners of each key have equal copies, and returns the keys."""
        copies = collections.defaultdict(dict)

        def agree():
            copies.clear()
            for node in members:
                if not self.is_stable(node, members):
                    return False
                for copy in map(json.loads, self.insist(node, "GET", "/copies").splitlines()):
                    copies[copy["key"]][node] = copy
            return all(found == dict.fromkeys(copy["owners"], copy)
                       for found in copies.values() for copy in found.values())

        self.until(agree)
        return set(copies)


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
        self.stop(1)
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
        self.assertEqual({pushes.get(timeout=store.SECONDS_MAX) for _ in range(2)},
                         {("/updateMe", "b", "up"), ("/updateMe", "b", "down")})
        self.insist(7, "DELETE", "/node/" + first["ID"])
        self.assertEqual(len(json.loads(self.insist(7, "GET", "/node"))), 2)
        for body in (b"", b"[]", {}, {**node, "Meta": [1]}, {**node, "UpdEndpoint": "a b"}):
            self.assertEqual(self.curl(7, "POST", "/node", body)[0], 400, body)
        self.assertEqual(self.curl(7, "PUT", "/ring/s", b"no record")[0], 400)
        self.assertEqual(self.curl(7, "GET", "/node", key="wrong")[0], 403)
        self.assertEqual(self.curl(7, "GET", "/other")[0], 501)
        self.assertNotEqual(self.store.ctl("put", "ring/s", "x", "--servers", self.http(7))
                            .returncode, 0)
        self.assertEqual(self.curl(7, "GET", "/ring/s")[0], 204)


class Members(Processes):
    def ring(self, node, *flags):
        self.plumbd("ring", node, [node], "--api-key", KEY, "--points", 16,
                    "--discovery", ",".join(map(self.http, DISCOVERY)), *flags)

    def put(self, node, keys):
        for key in keys:
            self.insist(node, "POST", "/kv", {"key": key, "value": "eA=="})

    def test_nodes_join_and_leave_and_the_discovery_is_restored(self):  # R-ring-9, R-ring-20
        for node in DISCOVERY:
            self.plumbd("discovery", node, DISCOVERY, "--api-key", KEY)
        self.ring(1)
        self.put(1, "abcdefgh")
        self.kill(7)
        for node in (2, 3, 4):
            self.ring(node, "--weight", node)
        self.assertEqual(self.settle((1, 2, 3, 4)), set("abcdefgh"))
        self.assertRegex(self.store.ctl("members").stdout.decode(), r"\n3 +n3 +3 +member")
        self.ring(5, "--merger", "counter")
        self.assertEqual(self.running[5].wait(store.SECONDS_MAX), 2)
        for node in (8, 9):
            self.kill(node)
        self.put(2, "i")
        self.assertEqual(self.store.ctl("members", "remove", 2).returncode, 3)
        shutil.rmtree(self.store.path / "n7")
        self.plumbd("discovery", 7, [7], "--api-key", KEY)
        record = self.insist(1, "GET", "/ring")
        self.until(lambda: self.curl(7, "PUT", "/ring/ring", record)[0] == 409)
        self.ring(6)  # founds a second ring
        self.insist(7, "GET", "/ring/ring")
        self.kill(6)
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
        path = self.store.path
        self.kill(3)
        (path / "n3").rename(path / "old")
        self.plumbd("ring", 3, (1, 2, 3))
        self.put(3, "b")
        self.settle((1, 2, 3))
        self.kill(3)
        shutil.rmtree(path / "n3")
        (path / "old").rename(path / "n3")
        self.plumbd("ring", 3, (1, 2, 3))
        self.assertEqual(self.settle((1, 2, 3)), set("ab"))
        self.assertIn("has run with another data directory", (path / "3.log").read_text())


class Monkey(Processes):
    def monkey(self, node):
        self.spawn(node, MONKEY, node, f"n{node}", self.peers(node), self.http(node), self.http(7))

    def outcomes(self):
        return [line.split(" ", 2) for node in (1, 2, 3)
                for line in (self.store.path / f"{node}.out").read_text().splitlines()]

    def deregisters(self):
        self.insist(3, "GET", "/status")
        self.until(lambda: self.insist(7, "GET", "/node").count(b'"Hostname"') == 3)
        self.stop(3)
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
            dice.choice((self.kill, self.stop))(node)
            for resume in (self.monkey, lambda _: None):
                count = len(self.outcomes()) + dice.randint(5, 30)
                self.until(lambda count=count: len(self.outcomes()) >= count)
                resume(node)
        # The same nodes without the program's writes, so that their copies can be compared.
        lines = "".join(f"{node}={self.peers(node)} monkey{node}\n" for node in (1, 2, 3))
        (self.store.path / "members").write_text(lines)
        for node in (1, 2, 3):
            self.kill(node)
        outcomes = self.outcomes()
        for node in (1, 2, 3):
            self.spawn(node, self.store.programs / "plumbd", "ring", "--node", node, "--data",
                       f"n{node}", "--listen", self.http(node), "--members-file", "members",
                       "--discovery", self.http(7), "--service", "monkey")
        counts = collections.Counter(outcome for _, _, outcome in outcomes)
        print(dict(counts))
        self.assertLessEqual(set(counts), {"done", "not found", "no quorum", "unknown"})
        written = {key for what, key, outcome in outcomes if (what, outcome) == ("write", "done")}
        self.assertTrue(written)
        self.assertLessEqual(written, self.settle((1, 2, 3)))


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    MONKEY = os.path.abspath(sys.argv.pop(1))
    unittest.main()
