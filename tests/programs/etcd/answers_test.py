"""Short requests that name much data: answers_test.py PROGRAMS."""

import base64
import contextlib
import json
import queue
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc
from etcd3 import etcdrpc as rpc

from support import SECONDS_MAX, Cluster, Controller, ask_http, main, until

ALL = {"key": b"/d/", "range_end": b"/d0"}
CHANNEL = [("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1),
           ("grpc.use_local_subchannel_pool", 1)]
VALUE = b"v" * 1_000_000


def ask(node, method, request):
    """Repeats the call while there is no leader."""
    def attempt():
        try:
            return getattr(rpc.KVStub(channel), method)(request)
        except grpc.RpcError as error:
            if error.code() != grpc.StatusCode.UNAVAILABLE:
                raise
        return None
    with grpc.insecure_channel(node.address, CHANNEL) as channel:
        return until(attempt, node.log)


def fill(node, keys):
    for number in range(keys):
        ask(node, "Put", rpc.PutRequest(key=b"/d/%d" % number, value=VALUE))


def put_and_ranges(count):
    ranges = [{"request_range": ALL}] * count
    return rpc.TxnRequest(success=[{"request_put": {"key": b"x"}}, *ranges])


class Writes(unittest.TestCase):
    def test_only_the_asked_member_builds_a_response_whatever_the_limits_of_the_others(self):
        with Cluster("mvcc") as nodes:
            nodes[1].flags = ("--memory-mib-max=1024",)
            nodes[2].flags = nodes[3].flags = ("--memory-mib-max=256",)
            nodes.start()
            fill(nodes[1], 4)
            # With protocol 1, a leader also builds the responses of its followers.
            until(lambda: b"uses protocol 1" not in nodes[1].insist("status"))
            peak = max(node.memory_mib("VmHWM") for node in nodes)
            answer = ask(nodes[1], "Txn", put_and_ranges(25))
            values = [kv.value for one in answer.responses for kv in one.response_range.kvs]
            self.assertEqual(values.count(VALUE), 100)
            nodes.kill(3)
            nodes.start(3)
            for node in (nodes[2], nodes[3]):
                self.assertEqual(ask(node, "Range", rpc.RangeRequest(key=b"x")).count, 1)
                self.assertLess(node.memory_mib("VmHWM") - peak, 80)

    def test_a_write_with_too_large_a_response_changes_nothing(self):
        with Cluster("mvcc", "--memory-mib-max=256", members=(1,)) as nodes:
            fill(nodes[1].start(), 1)
            nested = rpc.TxnRequest(success=[{"request_txn": put_and_ranges(100)}])
            for request in (put_and_ranges(127), nested):
                with self.assertRaisesRegex(grpc.RpcError, "response is too large"):
                    ask(nodes[1], "Txn", request)
            self.assertEqual(ask(nodes[1], "Range", rpc.RangeRequest(key=b"x")).count, 0)

    def test_the_gateway_returns_the_long_values_of_a_delete(self):
        with Cluster("mvcc", members=(1,)) as nodes:
            fill(nodes[1].start(), 2)
            request = {name: base64.b64encode(key).decode() for name, key in ALL.items()}
            _, body = ask_http(nodes[1].address, "POST", "/v3/kv/deleterange",
                               request | {"prev_kv": True})
            values = [base64.b64decode(kv["value"]) for kv in json.loads(body)["prev_kvs"]]
            self.assertEqual(values.count(VALUE), 2)

    def test_a_batch_of_the_controller_counts_its_namespace_for_each_item(self):
        with Cluster("controller", members=(1,), node_type=Controller) as nodes:
            items = [{"key": str(number), "value": "v"} for number in range(2049)]
            path = f"/v1/kv/{'n' * 4096}/batch"
            with nodes[1].start().open("POST", path, {"items": items}) as response:
                self.assertEqual(response.status, 413)
                self.assertIn(b"split the batch", response.read())


class Readers(unittest.TestCase):
    def test_no_reader_and_no_watcher_of_much_data_is_disconnected(self):
        with Cluster("mvcc", members=(1,)) as nodes, contextlib.ExitStack() as stack:
            fill(nodes[1].start(), 12)
            pool = stack.enter_context(ThreadPoolExecutor(20))
            channels = [stack.enter_context(grpc.insecure_channel(nodes[1].address, CHANNEL))
                        for _ in range(20)]
            streams = []
            for channel in channels:
                requests = queue.Queue()
                requests.put(rpc.WatchRequest(create_request=ALL | {"prev_kv": True}))
                stack.callback(requests.put, None)
                streams.append(rpc.WatchStub(channel).Watch(iter(requests.get, None), SECONDS_MAX))
                self.assertTrue(next(streams[-1]).created)
            peak = nodes[1].memory_mib("VmHWM")
            events = pool.map(lambda stream: len(next(stream).events), streams)
            before = ask(nodes[1], "Range", rpc.RangeRequest(key=b"x")).header.revision
            ask(nodes[1], "DeleteRange", rpc.DeleteRangeRequest(**ALL))
            self.assertEqual(list(events), [12] * 20)
            self.assertLess(nodes[1].memory_mib("VmHWM") - peak, 100)

            request = rpc.RangeRequest(**ALL, revision=before, serializable=True)
            keys = pool.map(lambda one: len(rpc.KVStub(one).Range(request).kvs), channels[:12])
            self.assertEqual(list(keys), [12] * 12)


if __name__ == "__main__":
    main("programs")
