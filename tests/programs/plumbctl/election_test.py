"""plumbctl during an election, with scripted servers: election_test.py PROGRAMS."""

import socket
import socketserver
import threading
import unittest

from support import PATIENT_CTL, Place, compile_messages, main, until

wire = compile_messages("network/wire")


class Member(socketserver.StreamRequestHandler):
    def handle(self):
        head = self.rfile.read(4)
        if head == b"GET ":
            while self.rfile.readline().strip():
                pass
            self.wfile.write(b"HTTP/1.1 %d \r\ncontent-length: 0\r\n\r\n" % self.server.readiness)
            return
        request = wire.ClientRequest.FromString(self.rfile.read(int.from_bytes(head, "little")))
        role = self.server.roles.pop(0) if self.server.roles[1:] else self.server.roles[0]
        status = {"node": self.server.node, "replica": self.server.node, "role": role, "term": 2,
                  "leader": 0 if role == "candidate" else 1, "nodes": self.server.nodes,
                  "store": "map", "protocol": 2, "latest_protocol": 2,
                  "members": {"voters": [{"node": n, "replica": n} for n in (1, 2)]}}
        reply = wire.ClientReply(version=1, id=request.id, result="OK", status=status)
        self.wfile.write(reply.ByteSize().to_bytes(4, "little") + reply.SerializeToString())


class Election(unittest.TestCase):
    def serve(self, node, *roles, readiness=200, nodes=()):
        """Each status has the next of these roles, and the last one stays."""
        server = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), Member))
        server.node, server.roles = node, list(roles)
        server.readiness, server.nodes = readiness, nodes
        threading.Thread(target=server.serve_forever).start()
        self.addCleanup(server.shutdown)
        return f"127.0.0.1:{server.server_address[1]}"

    def test_a_candidate_that_wins_between_two_answers_is_asked_again(self):
        servers = self.serve(1, "candidate", "leader") + "," + self.serve(2, "follower")
        done = self.enterContext(Place()).ctl("transfer", 1, PATIENT_CTL, "--servers", servers)
        self.assertEqual(done.stdout, b"Node 1 leads already.\n", done.stderr)

    def test_a_leader_that_neither_we_nor_its_follower_reach_is_named(self):
        place, closed = self.enterContext(Place()), self.enterContext(socket.socket())
        closed.bind(("127.0.0.1", 0))
        leader = {"node": 1, "for_clients": f"127.0.0.1:{closed.getsockname()[1]}"}
        follower = self.serve(2, "follower", readiness=503, nodes=[leader])
        # In five seconds it asks more often than a time can be doubled.
        until(lambda: b"follows node 1, which cannot be reached" in
              place.ctl("transfer", "--timeout=5", "--servers", follower).stderr)


if __name__ == "__main__":
    main("programs")
