"""A hash ring of three processes, by HTTP, plumbctl and programs with a store inside:
ring_test.py PROGRAMS EXAMPLE."""

import base64
import json
import re
import subprocess
import sys
import time
import unittest

import store

PROGRAMS = EXAMPLE = ""  # set by main
KEY = "secret"


def encoded(value):
    return base64.b64encode(value).decode()


class Ring(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = store.Store(PROGRAMS)
        cls.addClassCleanup(cls.store.folder.cleanup)
        cls.store.environment.update(
            PLUMBLINE_API_KEY=KEY, PLUMBCTL_API_KEY=KEY,
            PLUMBCTL_SERVERS=",".join(f"http://{one}" for one in cls.store.servers))
        started = cls.store.cluster("--store", "ring")
        assert started.returncode == 0, started.stderr
        cls.addClassCleanup(cls.store.cluster, "stop")

    def ask(self, method, path, body=None, key=KEY, server=0, visited=""):
        """(status, body) of a request to one node, by curl."""
        if isinstance(body, dict):
            body = json.dumps(body)
        answer = self.store.run(
            "curl", "-s", "--noproxy", "*", "-X", method, "-w", "%{http_code}",
            "-H", f"X-Api-Key: {key}", "-H", f"X-Processed-On: {visited}",
            *([] if body is None else ["--data-binary", "@-"]),
            f"http://{self.store.servers[server]}{path}", input=body, text=True).stdout
        return int(answer[-3:]), answer[:-3]

    def test_a_request_that_returns_ends(self):  # R-ring-29
        self.assertEqual(self.ask("POST", "/kv", {"key": "loop", "value": ""})[0], 200)
        self.assertEqual(self.ask("DELETE", "/kv/loop", visited="n2, n1")[0], 508)
        self.assertEqual(self.ask("GET", "/kv/loop")[0], 200)
        self.assertEqual(self.ask("DELETE", "/kv/loop", visited="n2,n11")[0], 200)

    def counts(self, part):
        """Requests, hits, misses, writes and errors, each summed over the nodes."""
        text = "".join(self.ask("GET", "/metrics", server=server)[1] for server in range(3))
        for line in text.splitlines():
            self.assertRegex(line, r'^(# (HELP|TYPE) \w+ .+|\w+(\{part="\w+"\})? [\d.]+)$')
        return [sum(map(int, re.findall(rf'ring_{name}_total{{part="{part}"}} (\d+)', text)))
                for name in ("requests", "hits", "misses", "writes", "errors")]

    def test_metrics_add_up(self):  # R-ring-27
        before = {part: self.counts(part)
                  for part in ("controller", "processor", "local", "remote")}

        def added(part):
            return [now - then for now, then in zip(self.counts(part), before[part])]

        self.ask("POST", "/kv", {"key": "counted", "value": ""})
        for method in ("GET", "GET", "DELETE", "GET"):
            self.ask(method, "/kv/counted")
        self.ask("POST", "/kv", "{")
        self.assertEqual(added("controller"), [6, 2, 1, 2, 1])
        self.assertEqual(added("processor"), [5, 2, 1, 2, 0])
        # Seven rounds go to three owners, of which two are remote. The third may answer late.
        end = time.monotonic() + store.SECONDS_MAX
        while True:
            local, remote = self.counts("local"), added("remote")
            if local[0] == sum(local[1:]) and added("local")[0] >= 21 and sum(remote[1:]) >= 14:
                break
            self.assertLess(time.monotonic(), end, (local, remote))
        remote = self.counts("remote")
        self.assertGreaterEqual(remote[0], sum(remote[1:]))

    def test_each_node_serves_each_key(self):  # R-ring-3, R-ring-11, R-ring-16
        value = encoded(b"\0any bytes\xff")
        self.assertEqual(self.ask("POST", "/kv", {"key": "a/b", "value": value})[0], 200)
        for server in range(3):
            status, body = self.ask("GET", "/kv/a%2Fb", server=server)
            pair = json.loads(body)
            self.assertEqual((status, pair["key"], pair["value"]), (200, "a/b", value))
            self.assertLess(abs(pair["modified"] - time.time()), store.SECONDS_MAX)
        self.assertNotIn("value", json.loads(self.ask("GET", "/kv/a%2Fb?no-value=true")[1]))
        self.assertEqual(self.ask("DELETE", "/kv/a%2Fb", server=1)[0], 200)
        self.assertEqual(self.ask("GET", "/kv/a%2Fb", server=2)[0], 404)

    def test_bad_requests_are_refused(self):  # R-ring-16
        self.assertEqual(self.ask("GET", "/kv/x", key="wrong")[0], 403)
        self.assertEqual(self.ask("GET", "/kv/x", key="")[0], 403)
        self.assertEqual(self.ask("GET", "/kv/%zz")[0], 400)
        self.assertEqual(self.ask("DELETE", "/members/2")[0], 409)
        self.assertEqual(self.ask("PUT", "/kv/x", "")[0], 501)
        self.assertEqual(self.ask("GET", "/other")[0], 501)
        for body in ("", "[]", "{", '{"key": "x"}', '{"key": 1, "value": ""}',
                     '{"key": "", "value": ""}', '{"key": "x", "value": "?"}'):
            self.assertEqual(self.ask("POST", "/kv", body)[0], 400, body)
        large = {"key": "x", "value": encoded(bytes((1 << 20) + 1))}
        self.assertEqual(self.ask("POST", "/kv", large)[0], 413)
        self.assertEqual(self.ask("GET", "/kv/" + "x" * 5000)[0], 413)

    def test_plumbctl(self):
        put = self.store.ctl("put", "color", "blue")
        self.assertEqual((put.returncode, put.stdout), (0, b"stored\n"), put.stderr)
        self.assertEqual(self.store.ctl("get", "color").stdout.strip(), b"blue")
        self.assertEqual(self.store.ctl("delete", "color").returncode, 0)
        self.assertEqual(self.store.ctl("get", "color").returncode, 1)
        self.assertEqual(self.store.ctl("cas", "color", "red", "--absent").returncode, 2)
        code, status = self.store.json("status")
        self.assertEqual(code, 0)
        self.assertEqual([one["status"]["node"] for one in status["servers"]], [1, 2, 3])

    def test_a_node_refuses_what_no_ring_can_have(self):
        node = [self.store.programs / "plumbd", "ring", "--node", 1, "--data", "other", "--listen",
                "127.0.0.1:0", "--peer"]
        for words, reason in ((["1=127.0.0.1:0", "--write-quorum", 1], "do not overlap"),
                              (["2=127.0.0.1:0"], "--node 1 has no address"),
                              (["1=0.0.0.0:0"], "not a loopback address")):
            result = self.store.run(*node, *words)
            self.assertEqual(result.returncode, 2)
            self.assertIn(reason, result.stderr.decode())


class UnderFaults(unittest.TestCase):
    def test_the_history_of_real_processes_is_valid(self):  # R-ring-13, R-ring-24
        one = store.Store(PROGRAMS)
        with one.folder:
            run = one.run(one.programs / "plumbline", "real",
                          store.ROOT / "scenarios/suites/real/ring.json", "--seed", 1,
                          "--out", one.path / "run", "--progress", "none")
            self.assertEqual(run.returncode, 0, run.stdout + run.stderr)


class Embedded(unittest.TestCase):
    def test_programs_with_a_store_inside_see_each_others_keys(self):  # R-ring-1, R-ring-2
        one = store.Store(PROGRAMS)
        with one.folder:
            programs = [subprocess.Popen([EXAMPLE, str(node), one.path / f"n{node}",
                                          str(one.base - 1000)], stdout=subprocess.PIPE, text=True)
                        for node in (1, 2, 3)]
            for program in programs:
                for node in (1, 2, 3):
                    self.assertEqual(program.stdout.readline(), f"hello from node {node}\n")
            for program in programs:
                program.terminate()
                self.assertEqual(program.wait(store.SECONDS_MAX), 0)
                program.stdout.close()


if __name__ == "__main__":
    EXAMPLE = sys.argv.pop()
    PROGRAMS = sys.argv.pop()
    unittest.main()
