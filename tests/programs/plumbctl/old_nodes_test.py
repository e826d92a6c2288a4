"""plumbctl refuses nodes before 0.6.0, here scripted ones: old_nodes_test.py PROGRAMS."""

import json
import socketserver
import threading
import unittest

from support import PATIENT_CTL, Place, compile_messages, main

wire = compile_messages("network/wire")
REFUSED, UNREACHABLE = 1, 3
STEP = "older than 0.6.0; use the plumbctl of its release, or stop all nodes"


class Node(socketserver.StreamRequestHandler):
    """Gives one answer to each GET. With `serves_frames`, it leads a map and names no protocol."""

    def handle(self):
        head = self.rfile.read(4)
        if head == b"GET ":
            while self.rfile.readline().strip():
                pass
            status, body = self.server.answer
            self.wfile.write(b"HTTP/1.1 %d \r\ncontent-length: %d\r\n\r\n%s"
                             % (status, len(body), body))
        elif self.server.serves_frames:
            size = int.from_bytes(head, "little")
            request = wire.ClientRequest.FromString(self.rfile.read(size))
            status = {"node": 1, "replica": 1, "role": "leader", "leader": 1, "store": "map"}
            reply = wire.ClientReply(version=1, id=request.id, result="OK", status=status)
            self.wfile.write(reply.ByteSize().to_bytes(4, "little") + reply.SerializeToString())


class OldNodes(unittest.TestCase):
    def ask(self, *words, scheme="http://", status=200, body=None, serves_frames=False):
        """Returns the exit status and the message."""
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Node))
        server.answer, server.serves_frames = (status, json.dumps(body).encode()), serves_frames
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        address = f"{scheme}127.0.0.1:{server.server_address[1]}"
        done = self.enterContext(Place()).ctl(*words, PATIENT_CTL, "--servers", address, text=True)
        return done.returncode, done.stderr

    def assert_refused(self, result, message=STEP):
        self.assertEqual(result[0], REFUSED, result)
        self.assertIn(message, result[1])

    def test_an_old_release_is_named_with_the_step_to_take(self):
        for scheme in ("http://", ""):
            result = self.ask("put", "k", "v", scheme=scheme,
                              body={"version": "0.5.0", "store": "ring"})
            self.assert_refused(result, "runs 0.5.0, which is " + STEP)

    def test_later_releases_are_accepted(self):
        for version in ("0.6.0", "0.10.0", "1.0.0"):
            result = self.ask("members", body={"version": version, "store": "ring", "members": []})
            self.assertEqual(result, (0, ""))

    def test_a_status_without_a_protocol_is_refused(self):
        for words in (["put", "k", "v"], ["status"]):
            self.assert_refused(self.ask(*words, scheme="", serves_frames=True))

    def test_a_url_without_a_version_is_refused(self):
        for status in (404, 501):
            self.assert_refused(self.ask("get", "k", status=status))

    def test_a_proxy_without_its_node_is_unreachable(self):
        self.assertEqual(self.ask("put", "k", "v", status=502)[0], UNREACHABLE)


if __name__ == "__main__":
    main("programs")
