"""The messages of plumbd and of etcd-server on the wire are the same: messages_test.py PROGRAMS.

Needs Debian's Python, with its python3-grpcio and python3-protobuf.
"""

import pathlib
import re
import unittest

import grpc
from google.protobuf import text_format

from support import SECONDS_MAX, compile_messages, etcd, main

HERE = pathlib.Path(__file__).parent
SERVICES = {"Watch": "Watch", "Status": "Maintenance", "HashKV": "Maintenance"}
# Of the answering member and of the store; times and lengths of logs.
VARYING = {"cluster_id", "member_id", "raft_term", "raftTerm", "raftIndex", "raftAppliedIndex",
           "leader", "dbSize", "dbSizeInUse"}


def clear_varying(message):
    for field, value in message.ListFields():
        if field.name in VARYING:
            message.ClearField(field.name)
        elif field.message_type and field.label == field.LABEL_REPEATED:
            for one in value:
                clear_varying(one)
        elif field.message_type:
            clear_varying(value)


class Client:
    def __init__(self, server, messages):
        self.messages = messages
        self.channel = grpc.insecure_channel(server, [("grpc.enable_http_proxy", 0)])
        self.start = self.call("Range", ['key: "x"'], 1)[0].header.revision

    def call(self, method, requests, count):
        name = "Compaction" if method == "Compact" else method
        service = SERVICES.get(method, "Lease" if method.startswith("Lease") else "KV")
        request = getattr(self.messages, name + "Request")
        response = getattr(self.messages, name + "Response")
        sent = [text_format.Parse(text, request()) for text in requests]
        call = self.channel.stream_stream(
            f"/etcdserverpb.{service}/{method}", request_serializer=request.SerializeToString,
            response_deserializer=response.FromString)(iter(sent), timeout=SECONDS_MAX)
        received = [next(call) for _ in range(count)]
        call.cancel()
        return received

    def transcript(self, line):
        line = re.sub(r"@(\d+)", lambda found: str(self.start + int(found[1])), line)
        method, count, requests = re.fullmatch(r"(\w+)(\*\d+)?(.*)", line).groups()
        try:
            received = self.call(method, requests.split(";"), int((count or "*1")[1:]))
        except grpc.RpcError as error:
            return f"{line}\n{error.code()} {error.details()}\n"
        if method == "Watch":  # watchers take turns
            received.sort(key=lambda response: response.watch_id)
        for response in received:
            clear_varying(response)
            if method == "LeaseTimeToLive" and response.TTL > 0:  # the time that is left
                response.TTL = 1
        return f"{line}\n" + "".join(f"{{\n{response}}}\n" for response in received)


class Messages(unittest.TestCase):
    maxDiff = None

    def test_responses_are_equal(self):
        """R-etcd-1, R-etcd-2, R-etcd-3, R-etcd-5, R-etcd-7, R-etcd-8, R-etcd-9, R-etcd-13,
        R-etcd-14, R-etcd-15, R-etcd-16, R-etcd-18, R-etcd-19"""
        stores = etcd.both_stores(self)
        messages = compile_messages("network/etcd")
        lines = (HERE / "messages.txt").read_text(encoding="ascii").splitlines()
        for node in (0, 1):  # the leader, then another member
            clients = [Client(one.servers[node], messages) for one in stores]
            for line in lines:
                if not line or line.startswith("#"):
                    continue
                expected, received = (client.transcript(line) for client in clients)
                with self.subTest(server=node + 1, request=line):
                    self.assertEqual(received, expected)


if __name__ == "__main__":
    main("programs")
