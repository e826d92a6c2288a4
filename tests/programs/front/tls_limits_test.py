"""The limits of the port for clients hold under TLS: tls_limits_test.py PROGRAMS.

Needs Debian's Python, with its python3-grpcio.
"""

import contextlib
import socket
import ssl
import struct

import grpc

from support import SECONDS_MAX, main, tls_nodes
from support.tls_nodes import is_closed

MIB = 1 << 20
STATUS = b"GET /v0/cluster/status HTTP/1.1\r\nHost: localhost\r\n"
PREFACE = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
HEADERS, RST_STREAM, SETTINGS, PRIORITY, GOAWAY = 1, 3, 4, 2, 7  # kinds of frames
END_HEADERS = 4
REFUSED_STREAM = 7


def field(number, value):
    """Of Protobuf, with a length."""
    length, size = b"", len(value)
    while size > 127:
        length, size = length + bytes([size & 127 | 128]), size >> 7
    return bytes([number << 3 | 2]) + length + bytes([size]) + value


def frame(kind, stream=0, payload=b"", flags=0):
    """Of HTTP/2."""
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def watch_call(stream):
    headers = [(b":method", b"POST"), (b":scheme", b"https"), (b":authority", b"localhost"),
               (b":path", b"/etcdserverpb.Watch/Watch"), (b"content-type", b"application/grpc")]
    block = b"".join(bytes([0, len(name)]) + name + bytes([len(value)]) + value
                     for name, value in headers)
    return frame(HEADERS, stream, block, END_HEADERS)


def first_payload(connection, kind):
    with connection.makefile("rb") as received:
        while head := received.read(9):
            payload = received.read(int.from_bytes(head[:3], "big"))
            if head[3] == kind:
                return payload
    return None


def get_in_frame(key):
    """A ClientRequest of version 1 for group 1."""
    request = b"\x08\x01\x10\x01" + field(5, field(1, key))
    return struct.pack("<I", len(request)) + request


class Limits(tls_nodes.Nodes):
    def start_store(self, *flags, **options):
        self.start("mvcc", *self.client_tls, *flags, **options)
        self.assert_serves()

    def assert_serves(self):
        self.insist(*self.etcdctl(1, *self.trust(), "put", "served", "yes"))

    def send(self, data):
        connection = self.connect_with_tls()
        connection.sendall(data)
        return connection

    def test_stalled_connections_end_and_hold_up_no_other(self):
        self.start_store("--peer-auto-tls")
        outgoing = ssl.MemoryBIO()
        handshake = self.ca.client_context().wrap_bio(ssl.MemoryBIO(), outgoing,
                                                      server_hostname="localhost")
        self.assertRaises(ssl.SSLWantReadError, handshake.do_handshake)
        hello = outgoing.read()
        stalled = []
        for address in (self.address(1), self.store.peer(1)):
            for sent in [b"", hello[:20], hello] * 30:
                stalled.append(self.connect(address))
                stalled[-1].sendall(sent)
        # After the handshake: no protocol, and headers without an end.
        stalled += [self.send(sent) for sent in (b"G", STATUS, PREFACE)]
        self.assert_serves()
        stalled[0].setblocking(False)
        self.assertRaises(BlockingIOError, stalled[0].recv, 1)  # it was served meanwhile
        stalled[0].settimeout(SECONDS_MAX)
        self.assertTrue(all(is_closed(one) for one in stalled))
        for who in ("client", "node"):
            lines = [line for line in self.log().splitlines() if f"refuses the {who}" in line]
            self.assertEqual(len(lines), 1, self.log())
            self.assertIn("the handshake has not ended in time", lines[0])

    def test_sizes_of_http_and_frames(self):
        self.start_store()
        for request, status in [
                (STATUS + b"X: " + b"x" * (16 << 10) + b"\r\n\r\n", b"431"),
                (b"POST /v0/kv HTTP/1.1\r\nContent-Length: %d\r\n\r\n" % (64 * MIB), b"413")]:
            self.assertEqual(self.send(request).recv(12), b"HTTP/1.1 " + status)
        self.assertTrue(is_closed(self.send(struct.pack("<I", 8 * MIB + 1) + b"x")))
        self.assert_serves()

    def test_sizes_of_grpc(self):
        self.start_store()
        credentials = grpc.ssl_channel_credentials(
            *(path.read_bytes() for path in (self.ca.cert, self.client.key, self.client.cert)))
        channel = grpc.secure_channel(self.address(1), credentials, [("grpc.enable_http_proxy", 0)])
        self.addCleanup(channel.close)

        def call(method, request, metadata=()):
            return channel.unary_unary(f"/etcdserverpb.KV/{method}")(
                request, timeout=SECONDS_MAX, metadata=metadata)

        for size, metadata, code in [
                (MIB * 3 // 2 + 1, (), grpc.StatusCode.INVALID_ARGUMENT),
                (2 * MIB + 1, (), grpc.StatusCode.RESOURCE_EXHAUSTED),
                (1, [("x", "x" * (17 << 10))], grpc.StatusCode.RESOURCE_EXHAUSTED)]:
            with self.assertRaises(grpc.RpcError) as refusal:
                call("Put", field(1, b"a") + field(2, b"x" * size), metadata)
            self.assertEqual(refusal.exception.code(), code)
        value = bytes(range(256)) * 6000
        call("Put", field(1, b"a") + field(2, value))
        self.assertIn(value, call("Range", field(1, b"a")))

    def test_calls_resets_and_useless_frames_of_http2(self):
        self.start_store("--max-concurrent-streams=1000")
        begin = PREFACE + frame(SETTINGS)
        streams = range(1, 2 * 1001, 2)
        many = self.send(begin + b"".join(map(watch_call, streams)))
        self.assertEqual(first_payload(many, RST_STREAM), struct.pack(">I", REFUSED_STREAM))
        resets = (watch_call(one) + frame(RST_STREAM, one, bytes(4)) for one in range(1, 6000, 2))
        self.assertTrue(first_payload(self.send(begin + b"".join(resets)), GOAWAY))
        useless = frame(PRIORITY, 1, bytes(5)) * 3000
        self.assertTrue(first_payload(self.send(begin + useless), GOAWAY))
        self.assert_serves()

    def test_handshakes_count_as_connections(self):
        self.start_store(files_max=128)
        idle = []
        for _ in range(100):
            with contextlib.suppress(ConnectionResetError):  # refused before connect() returned
                idle.append(self.connect())
        self.assertGreaterEqual(len(idle), 64)
        self.store[1].await_line("refuses further clients: it has 64 connections")
        for connection in idle:
            connection.close()
        self.assert_serves()
        self.assertNotIn("TLS failure", self.log())  # such are the checks of a load balancer

    def test_clients_that_do_not_read_are_disconnected(self):
        self.start("map", *self.client_tls, "--store=map", "--memory-mib-max=16")
        self.insist(*self.plumbctl(1, *self.trust(), "put", "a", "-"), input="x" * MIB)
        for _ in range(3):
            self.send(get_in_frame(b"a") * 60)
        self.store[1].await_line("disconnects clients that do not read")
        self.assertEqual(len(self.insist(*self.plumbctl(1, *self.trust(), "get", "a"))), MIB)

    def test_damaged_record_ends_only_its_connection(self):
        self.start_store()
        connection = self.send(STATUS)
        with socket.fromfd(connection.fileno(), socket.AF_INET, socket.SOCK_STREAM) as below:
            below.sendall(b"\x17\x03\x03\x00\x20" + bytes(32))
        self.assertTrue(is_closed(connection))
        self.store[1].await_line("TLS has failed: decryption failed or bad record mac")
        self.assert_serves()

    def test_answer_ends_with_the_end_of_tls(self):
        self.start_store()
        connection = self.connect_with_tls(suppress_ragged_eofs=False)
        connection.sendall(STATUS + b"Connection: close\r\n\r\n")
        with connection.makefile("rb") as answer:
            self.assertTrue(answer.read().startswith(b"HTTP/1.1 200"))


if __name__ == "__main__":
    main("programs")
