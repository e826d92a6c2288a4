"""Clients that behave unlike most, on real processes of each kind of store.

Usage: clients_test.py PROGRAMS
"""

import contextlib
import socket
import unittest

from support import PATIENT_CTL, SECONDS_MAX, Cluster, main

READ_MAX = 1 << 16
MIB = 1 << 20
MIB_MAX = 200  # of memory for a node


def frame(operation):
    """A ClientRequest (network/wire): version 1, group 1, id 7, and an operation."""
    request = b"\x08\x01\x10\x01\x18\x07" + operation
    return len(request).to_bytes(4, "little") + request


def http_request(address, method, path, body=""):
    """A browser names the server that it wants; the controller refuses other names."""
    return (f"{method} {path} HTTP/1.1\r\nhost: {address[0]}:{address[1]}\r\n"
            f"content-length: {len(body)}\r\n\r\n{body}").encode()


STATUS_REQUEST = frame(b"\x32\x00")
GET_BIG_REQUEST = frame(b"\x2a\x05\x0a\x03big")


class OneNode(unittest.TestCase):
    def serve(self, kind, *flags, files_max=1024):
        """The address of a server with one member."""
        cluster = self.enterContext(Cluster(kind, *flags, members=[1]))
        self.node = cluster[1].start(files_max=files_max)
        return "127.0.0.1", cluster.base + 1


class HalfClosed(OneNode):
    """A client that sends a request and closes its sending half at once, as `nc -N` does."""

    @staticmethod
    def ask(address, request):
        with socket.create_connection(address, timeout=SECONDS_MAX) as client:
            client.sendall(request)
            client.shutdown(socket.SHUT_WR)
            answer = b""
            while part := client.recv(READ_MAX):
                answer += part
            return answer

    def ask_http(self, address, method, path, body=""):
        answer = self.ask(address, http_request(address, method, path, body))
        return answer.split(b"\r\n", 1)[0], answer.rsplit(b"\r\n\r\n", 1)[-1]

    def test_frames(self):
        answer = self.ask(self.serve("map"), STATUS_REQUEST)
        self.assertGreater(len(answer), 4)
        self.assertEqual(int.from_bytes(answer[:4], "little"), len(answer) - 4)

    def test_http(self):
        put = '{"key": "aGVsbG8=", "value": "d29ybGQ="}'
        for kind, path in (("mvcc", "/v0/kv"), ("ring", "/kv")):
            address = self.serve(kind)
            self.assertIn(b" 200 ", self.ask_http(address, "POST", path, put)[0])
        address = self.serve("controller")
        value = '{"value": "100", "type": "int"}'
        self.assertIn(b" 200 ", self.ask_http(address, "PUT", "/v1/kv/app/counter", value)[0])
        self.assertIn(b"100", self.ask_http(address, "GET", "/v1/kv/app/counter")[1])


class Idle(OneNode):
    def test_clients_that_take_all_descriptors(self):
        for kind in ("map", "ring"):
            with self.subTest(kind):
                address = self.serve(kind, files_max=64)
                with contextlib.ExitStack() as stack:
                    for _ in range(100):
                        # The refusal can arrive before connect() has returned.
                        with contextlib.suppress(ConnectionResetError):
                            stack.enter_context(socket.create_connection(address))
                    self.node.await_line(
                        "warning plumbd: node 1 refuses further clients: it has 32 ")
                self.assertEqual(self.node.log().count("refuses"), 1)


class Unread(OneNode):
    """Clients that ask for much and never read."""

    @contextlib.contextmanager
    def clients(self, address, request):
        """Twenty of them. The server must never need much memory."""
        with contextlib.ExitStack() as stack:
            for _ in range(20):
                client = stack.enter_context(socket.create_connection(address))
                client.setblocking(False)
                client.send(request)
            self.node.await_line("warning plumbd: node 1 disconnects clients that do not read")
            yield
        self.assertLess(self.node.memory_mib("VmHWM"), MIB_MAX)

    def ctl(self, *words, **options):
        done = self.node.ctl(*words, PATIENT_CTL, **options)
        self.assertEqual(done.returncode, 0, done.stderr)
        return done.stdout

    def test_answers_to_many_requests(self):
        address = self.serve("map", "--store", "map", "--memory-mib-max", "128")
        self.ctl("put", "big", "-", input=b"x" * MIB)
        with self.clients(address, GET_BIG_REQUEST * 200):
            self.assertEqual(len(self.ctl("get", "big")), MIB)


if __name__ == "__main__":
    main("programs")
