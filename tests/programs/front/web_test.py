"""HTTP/1.1 on every store, directly and through nginx: web_test.py PROGRAMS [TEST...]."""

import json
import re
import socket
import unittest

from support import (PATIENT_CTL, SECONDS_MAX, STORES, UNKNOWN, Cluster, Controller, Nginx,
                     ask_http, insist, main, open_http, until)

GET = "GET /version HTTP/1.1\r\nHost: localhost\r\n"
CHUNKED = GET + "Transfer-Encoding: chunked\r\n\r\n"
# What a client sends before one more ordinary request, and the statuses of all answers.
EXCHANGES = {
    "GET http://localhost/version HTTP/1.1\r\nHost: other.example\r\n\r\n": [200, 200],
    f"\r\n{GET}\r\n\r\n": [200, 200],
    f"\r\n\r\n\n{GET}\r\n": [200, 200],
    "GET /version HTTP/1.1\nHost: localhost\n\n": [200, 200],
    "OPTIONS * HTTP/1.1\r\nHost: localhost\r\n\r\n": [200, 200],
    "HEAD /version HTTP/1.2\r\nHost: localhost\r\n\r\n": [200, 200],
    "GET /version HTTP/1.1\r\n\r\n": [200, 200],  # unlike the RFC
    GET + "Host: localhost\r\n\r\n": [400],
    GET + "Connection: TE, Close\r\n\r\n": [200],
    "GET /version HTTP/1.0\r\n\r\n": [200],
    "GET /version HTTP/1.0\r\nConnection: keep-alive\r\n\r\n": [200, 200],
    CHUNKED + '1 ; a = "b"\r\nx\r\n0\r\nTrailer: 1\r\n\r\n': [200, 200],
    CHUNKED + "1\nx\n0\n\n": [400],
    GET + "Content-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n": [400],
    GET + "Transfer-Encoding: gzip\r\n\r\n": [400],
    "GET /" + "x" * 100_000 + " HTTP/1.1\r\n\r\n": [414],
}
EVENT_SOURCE = {"Accept": "text/event-stream", "Origin": "http://localhost:5173"}
# Passes a request on, and replaces any answer.
FALSE_503 = """location ~ ^/(plumbctl|kv) { mirror /passed; proxy_pass http://%s/busy$is_args; }
    location = /passed { proxy_pass http://%s$request_uri; }
    location = /busy { add_header Retry-After 1 always; return 503; }"""
# As in docs/operating/cluster.md.
RETRY_WHILE_DOWN = """location = /v1/stream { proxy_pass http://%s; error_page 502 504 = @retry; }
    location @retry {
      if ($http_accept !~ text/event-stream) { return 502; }
      default_type text/event-stream;
      return 200 "retry: 1000\\n";
    }"""


def statuses_for(address, text):
    with socket.create_connection(address.split(":"), SECONDS_MAX) as client:
        client.sendall(text.encode())
        client.shutdown(socket.SHUT_WR)
        with client.makefile("rb") as answers:
            return [int(status) for status in re.findall(rb"HTTP/1.1 (\d+) ", answers.read())]


def line_with(part, response):
    return next(line for line in response if part in line)


class Web(unittest.TestCase):
    def start(self, kind, *flags, members=(1,)):
        nodes = self.enterContext(Cluster(kind, members=members, node_type=Controller))
        return nodes[1].start(*flags)

    def test_every_store_reads_requests_as_rfc_9112_says(self):
        for kind in (*STORES, "discovery"):
            node = self.start(kind)
            for text, statuses in EXCHANGES.items():
                with self.subTest(kind=kind, text=text[:100]):
                    self.assertEqual(statuses_for(node.address, f"{text}{GET}\r\n"), statuses)
            node.kill()

    def test_an_error_has_one_line(self):
        node = self.start("controller")
        for path in ("/v1/kv/a/x%0Ay", "/v1/kv/a%0D/x", "/v1/kv?%0A%FF=1", "/v1/kv/a?limit=%0A"):
            with self.subTest(path), node.open("GET", path) as response:
                self.assertIn(response.status, (400, 404))
                self.assertEqual(len(response.read().decode().splitlines()), 1)

    def test_the_controller_streams_through_nginx(self):
        node = self.start("controller")
        proxy = Nginx(node)
        first = node.put("before", "1")
        with open_http(proxy.address, "GET", "/v1/stream?namespace=app") as stream:
            line_with(b"synced", stream)
            node.put("color", "blue")
            self.assertIn(b"blue", line_with(b"color", stream))
        _, changes = ask_http(proxy.address, "POST", "/plumbctl/v1/changes",
                              {"revision": first, "waitMs": 5000})
        self.assertEqual(json.loads(changes)["items"][-1]["key"], "Y29sb3I=")

    def test_the_gateway_streams_through_nginx(self):
        node = self.start("mvcc")
        node.insist("put", "before", "1")
        watch = {"create_request": {"key": "Y29sb3I="}}
        with open_http(Nginx(node).address, "POST", "/v3/watch", watch) as stream:
            self.assertTrue(json.loads(stream.readline())["result"]["created"])
            node.insist("put", "color", "blue")
            event = json.loads(stream.readline())["result"]["events"][0]
            self.assertEqual(event["kv"]["value"], "Ymx1ZQ==")

    def test_event_source_is_told_to_retry_during_an_outage(self):
        node = self.start("controller", members=(1, 2))
        proxy = Nginx(node, RETRY_WHILE_DOWN % node.address)

        def first_line():
            with open_http(proxy.address, "GET", "/v1/stream", None, EVENT_SOURCE) as response:
                self.assertEqual((response.status, response.headers["Content-Type"]),
                                 (200, "text/event-stream"))
                if node.is_running():
                    self.assertEqual(response.headers["Access-Control-Allow-Origin"],
                                     EVENT_SOURCE["Origin"])
                return response.readline()

        self.assertEqual(first_line(), b"retry: 1000\n")
        self.assertEqual(ask_http(node.address, "GET", "/v1/stream?x", None, EVENT_SOURCE)[0], 400)
        node.place.start(2)
        until(lambda: first_line() == b"event: synced\n")
        node.kill()
        self.assertEqual(first_line(), b"retry: 1000\n")

    def test_a_store_marks_its_own_503(self):
        for kind, flags, request in (("controller", (), ("GET", "/v1/stream")),
                                     ("ring", ("--timeout-ms=100",), ("DELETE", "/kv/k"))):
            proxy = Nginx(self.start(kind, *flags, members=(1, 2, 3)))
            with self.subTest(kind), open_http(proxy.address, *request) as response:
                self.assertEqual((response.status, response.headers["Plum-Executed"]), (503, "no"))

    def test_the_503_of_a_proxy_leaves_a_write_unknown(self):
        for kind in ("controller", "ring"):
            with self.subTest(kind):
                node = self.start(kind)
                node.insist("put", "k", "old")
                proxy = Nginx(node, FALSE_503 % (node.place.address(9), node.address))

                def is_written(node=node, proxy=proxy):
                    done = node.place.ctl("put", "k", "new", f"--servers=http://{proxy.address}",
                                          PATIENT_CTL)
                    self.assertEqual(done.returncode, UNKNOWN, done.stderr)
                    return node.insist("get", "k") == b"new"

                until(is_written)

    def test_the_commands_that_the_console_shows_under_https_work(self):
        nodes = self.enterContext(Cluster("controller", members=(1,)))
        nodes.run("openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj", "/CN=own",
                  "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "cert")
        nodes.environment["SSL_CERT_FILE"] = "cert"  # replaces the system's authorities
        node = nodes[1].start("--cert-file=cert", "--key-file=key")
        insist(nodes.ctl, "put", "k", "v", "--servers", f"https://{node.address}")
        self.assertEqual(node.insist("get", "k", "--tls"), b"v")


if __name__ == "__main__":
    main("programs")
