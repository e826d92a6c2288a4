"""Clients that repeat no write, so that a test sees each refusal."""

import collections
import contextlib
import http.client
import json
import socket
import struct
import threading
from concurrent.futures import ThreadPoolExecutor

import grpc

from . import raw_requests as raw
from .waiting import SECONDS_MAX

DONE, REFUSED = "done", "refused"


def put_in_map(node, key, value, seconds):
    command = b"\x08\x01\x10\x02" + raw.field(3, key) + raw.field(4, value)
    with raw.connect(node) as link, link.makefile("rb") as replies:
        link.settimeout(seconds)
        # As the C++ client, it leaves with a reset. Otherwise it seems to wait for its reply.
        link.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        link.sendall(raw.frame(b"\x08\x01\x10\x01\x18\x07" + raw.field(4, command)))
        reply = replies.read(int.from_bytes(replies.read(4), "little"))
    return {b"\x18\x01": DONE, b"\x18\x06": REFUSED}.get(reply[4:6], reply)


def send_json(node, method, path, body, seconds):
    with contextlib.closing(http.client.HTTPConnection(node.address, timeout=seconds)) as link:
        link.request(method, path, json.dumps(body))
        response = link.getresponse()
        text = response.read()
    return DONE if response.status < 300 else REFUSED if b"repeat" in text else text


class Writers:
    """Write to a node of any store, or of etcd. An outcome is DONE, REFUSED for overload, or the
    text of another failure. For the ring, a value must be Base64."""

    def __init__(self, node):
        self.node, self.kind = node, node.place.kind
        self.channel = node.place.enter_context(grpc.insecure_channel(
            node.address, [("grpc.enable_http_proxy", 0), ("grpc.use_local_subchannel_pool", 1)]))

    def put(self, key, value, seconds=SECONDS_MAX):
        try:
            return self.attempt(key, value, seconds)
        except grpc.RpcError as error:
            is_refused = error.code() == grpc.StatusCode.RESOURCE_EXHAUSTED
            return REFUSED if is_refused else error.details()
        except OSError as error:
            return str(error)

    def attempt(self, key, value, seconds):
        if self.kind == "map":
            return put_in_map(self.node, key.encode(), value.encode(), seconds)
        if self.kind == "controller":
            return send_json(self.node, "PUT", f"/v1/kv/app/{key}", {"value": value}, seconds)
        if self.kind == "ring":
            return send_json(self.node, "POST", "/kv", {"key": key, "value": value}, seconds)
        pair = raw.field(1, key.encode()) + raw.field(2, value.encode())
        if self.kind != "partition":
            self.channel.unary_unary("/etcdserverpb.KV/Put")(pair, seconds)
            return DONE
        reply = self.channel.unary_unary("/mkv.DataPlane/Upsert")(raw.field(1, pair), seconds)
        return DONE if reply.startswith(b"\x08\xc8\x01") else reply

    @contextlib.contextmanager
    def impatient(self, timeout):
        """One client that writes short values meanwhile, and waits so many seconds for each."""
        def run():
            while not ended.is_set():
                self.put("impatient", "vvvv", timeout)

        ended = threading.Event()
        with ThreadPoolExecutor() as pool:
            running = pool.submit(run)
            try:
                yield
            finally:
                ended.set()
            running.result()

    def count_outcomes(self, clients, value_bytes, goes_on):
        """Each patient client writes one value after the other, while `goes_on` is true for the
        number of its writes."""
        def run(client):
            outcomes = collections.Counter()
            while goes_on(outcomes.total()):
                outcomes[self.put(f"k{client}", "v" * value_bytes)] += 1
            return outcomes

        with ThreadPoolExecutor(clients) as pool:
            return sum(pool.map(run, range(clients)), collections.Counter())
