"""A hash ring of three processes, by HTTP, plumbctl and programs with a store inside:
ring_test.py PROGRAMS EXAMPLE."""

import base64
import json
import re
import time
import unittest

from support import PATIENT_CTL, ROOT, SECONDS_MAX, Place, given, main, until

KEY = "secret"


def encoded(value):
    return base64.b64encode(value).decode()


class Ring(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.store = cls.enterClassContext(Place())
        cls.store.environment.update(
            PLUMBLINE_API_KEY=KEY, PLUMBCTL_API_KEY=KEY,
            PLUMBCTL_SERVERS=",".join(f"http://{one}" for one in cls.store.servers))
        cls.store.dev_cluster("--store", "ring")

    def ask(self, method, path, body=None, key=KEY, server=0, visited=""):
        """(status, body) of a request to one node, by curl."""
        status, answer = self.store.curl(
            server + 1, method, path, body.encode() if isinstance(body, str) else body,
            [f"X-Api-Key: {key}", f"X-Processed-On: {visited}"])
        return status, answer.decode()

    def test_a_request_that_returns_ends(self):  # R-ring-29
        self.assertEqual(self.ask("POST", "/kv", {"key": "loop", "value": ""})[0], 200)
        self.assertEqual(self.ask("DELETE", "/kv/loop", visited="n2, n1")[0], 508)
        self.assertEqual(self.ask("GET", "/kv/loop")[0], 200)
        self.assertEqual(self.ask("DELETE", "/kv/loop", visited="n2,n11")[0], 200)

    def counts(self, part):
        """Requests, hits, misses, writes and errors, each summed over the nodes."""
        text = "".join(self.ask("GET", "/metrics", server=server)[1] for server in range(3))
        for line in text.splitlines():
            labels = r'(\w+="[^"]+",?)+' if line.startswith("plumbline_") else r'part="\w+"'
            self.assertRegex(line, rf'^(# (HELP|TYPE) \w+ .+|\w+(\{{{labels}\}})? [\d.]+)$')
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
        until(lambda: (local := self.counts("local"))[0] == sum(local[1:])
              and added("local")[0] >= 21 and sum(added("remote")[1:]) >= 14,
              lambda: (self.counts("local"), added("remote")))
        remote = self.counts("remote")
        self.assertGreaterEqual(remote[0], sum(remote[1:]))

    def test_each_node_serves_each_key(self):  # R-ring-3, R-ring-11, R-ring-16
        value = encoded(b"\0any bytes\xff")
        before = int(time.time())
        self.assertEqual(self.ask("POST", "/kv", {"key": "a/b", "value": value})[0], 200)
        for server in range(3):
            status, body = self.ask("GET", "/kv/a%2Fb", server=server)
            pair = json.loads(body)
            self.assertEqual((status, pair["key"], pair["value"]), (200, "a/b", value))
            self.assertTrue(before <= pair["modified"] <= time.time(), (before, pair))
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
        put = self.store.ctl("put", "color", "blue", PATIENT_CTL)
        self.assertEqual((put.returncode, put.stdout), (0, b"stored\n"), put.stderr)
        self.assertEqual(self.store.ctl("get", "color", PATIENT_CTL).stdout.strip(), b"blue")
        self.assertEqual(self.store.ctl("delete", "color", PATIENT_CTL).returncode, 0)
        self.assertEqual(self.store.ctl("get", "color", PATIENT_CTL).returncode, 1)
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
        with Place() as one:
            run = one.plumbline("real", ROOT / "scenarios/suites/real/ring.json", "--seed", 1)
            self.assertEqual(run.returncode, 0, run.stdout + run.stderr)


class Embedded(unittest.TestCase):
    def test_programs_with_a_store_inside_see_each_others_keys(self):  # R-ring-1, R-ring-2
        with Place() as one:
            programs = [one.spawn(given.example, node, f"n{node}", one.base - 1000, text=True)
                        for node in (1, 2, 3)]
            for program in programs:
                for node in (1, 2, 3):
                    self.assertEqual(program.stdout.readline(), f"hello from node {node}\n")
            for program in programs:
                program.terminate()
                self.assertEqual(program.wait(SECONDS_MAX), 0)


if __name__ == "__main__":
    main("programs", "example")
