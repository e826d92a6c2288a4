"""Short requests that name much data: answers_test.py PROGRAMS."""

import base64
import contextlib
import json
import queue
import re
import unittest
from concurrent.futures import ThreadPoolExecutor

import grpc
from etcd3 import etcdrpc as rpc
from etcd3.etcdrpc import rpc_pb2

from support import SECONDS_MAX, Cluster, Controller, ask_http, main, open_http, until

ALL = {"key": b"/d/", "range_end": b"/d0"}
ALL_IN_JSON = {name: base64.b64encode(key).decode() for name, key in ALL.items()}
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

    def test_a_write_beyond_a_message_or_the_memory_changes_nothing(self):
        with Cluster("mvcc", "--memory-mib-max=256", members=(1,)) as nodes:
            fill(nodes[1].start(), 25)
            nested = rpc.TxnRequest(success=[{"request_txn": put_and_ranges(100)}])
            keeping = put_and_ranges(0)
            for number in range(25):
                keeping.success.add(request_put={"key": b"/d/%d" % number, "ignore_value": True})
            for request, reason in ((put_and_ranges(127), "2 GiB"), (nested, "2 GiB"),
                                    (keeping, "ignore_value")):
                with self.assertRaisesRegex(grpc.RpcError, f"response is too large.*{reason}"):
                    ask(nodes[1], "Txn", request)
            self.assertEqual(ask(nodes[1], "Range", rpc.RangeRequest(key=b"x")).count, 0)

    def test_the_gateway_returns_the_long_values_of_a_delete(self):
        with Cluster("mvcc", members=(1,)) as nodes:
            fill(nodes[1].start(), 2)
            _, body = ask_http(nodes[1].address, "POST", "/v3/kv/deleterange",
                               ALL_IN_JSON | {"prev_kv": True})
            values = [base64.b64decode(kv["value"]) for kv in json.loads(body)["prev_kvs"]]
            self.assertEqual(values.count(VALUE), 2)

    def test_a_batch_of_the_controller_counts_its_namespace_for_each_item(self):
        with Cluster("controller", members=(1,), node_type=Controller) as nodes:
            items = [{"key": str(number), "value": "v"} for number in range(2049)]
            path = f"/v1/kv/{'n' * 4096}/batch"
            with nodes[1].start().open("POST", path, {"items": items}) as response:
                self.assertEqual(response.status, 413)
                self.assertIn(b"split the batch", response.read())


class LongResponses(unittest.TestCase):
    """Each response has 100 MB, and the share of all responses is 96 MiB."""

    def setUp(self):
        nodes = self.enterContext(Cluster("mvcc", "--memory-mib-max=256", members=(1,)))
        self.node = nodes[1].start()
        # In the order of their puts, which is neither that of the keys nor that of the values.
        self.pairs = [(b"/d/%03d" % (number * 37 % 100), b"%02d" % (number * 71 % 100) + VALUE)
                      for number in range(100)]
        for key, value in self.pairs:
            last = ask(self.node, "Put", rpc.PutRequest(key=key, value=value))
        self.revision = last.header.revision
        self.channel = self.enterContext(grpc.insecure_channel(self.node.address, CHANNEL))

    def tearDown(self):
        _, metrics = ask_http(self.node.address, "GET", "/metrics")
        held = re.search(rb"^plumbline_memory_held_peak_bytes (.+)$", metrics, re.M)[1]
        self.assertLess(float(held), 96 << 20)
        self.assertLess(self.node.memory_mib("VmHWM"), 256)

    def expect(self, kvs, pairs=None):
        self.assertTrue([(kv.key, kv.value) for kv in kvs] == (pairs or sorted(self.pairs)))

    def expect_json(self, kvs):
        pairs = [(base64.b64decode(kv["key"]), base64.b64decode(kv["value"])) for kv in kvs]
        self.assertTrue(pairs == sorted(self.pairs))

    def test_reads_have_all_keys_in_each_order_and_protocol(self):
        kv, by_key = rpc.KVStub(self.channel), sorted(self.pairs)
        for options, pairs in (({}, by_key), ({"sort_order": "DESCEND"}, by_key[::-1]),
                               ({"sort_target": "MOD", "limit": 99}, self.pairs[:99]),
                               ({"sort_target": "VALUE"}, sorted(by_key, key=lambda one: one[1]))):
            with self.subTest(options):
                response = kv.Range(rpc.RangeRequest(**ALL, **options))
                self.expect(response.kvs, pairs)
                self.assertEqual((response.header.revision, response.count, response.more),
                                 (self.revision, 100, "limit" in options))
        with self.subTest("transaction"):
            response = kv.Txn(rpc.TxnRequest(success=[{"request_range": ALL}]))
            self.expect(response.responses[0].response_range.kvs)
        with self.subTest("gRPC over HTTP/1"):
            request = rpc.RangeRequest(**ALL).SerializeToString()
            _, body = ask_http(self.node.address, "POST", "/etcdserverpb.KV/Range",
                               len(request).to_bytes(5, "big") + request,
                               {"content-type": "application/grpc"})
            self.assertEqual(int.from_bytes(body[:5], "big"), len(body) - 5)
            self.expect(rpc_pb2.RangeResponse.FromString(body[5:]).kvs)
        with self.subTest("JSON, while all is deleted and compacted"), open_http(
                self.node.address, "POST", "/v3/kv/range", ALL_IN_JSON) as body:
            deleted = kv.DeleteRange(rpc.DeleteRangeRequest(**ALL)).header.revision
            kv.Compact(rpc.CompactionRequest(revision=deleted, physical=True))
            self.expect_json(json.load(body)["kvs"])

    def test_a_write_and_its_watcher_get_all_keys(self):
        watch = {"create_request": ALL_IN_JSON | {"prev_kv": True}}
        with open_http(self.node.address, "POST", "/v3/watch", watch) as lines:
            self.assertIn(b'"created":true', lines.readline())
            response = rpc.KVStub(self.channel).Txn(rpc.TxnRequest(success=[
                {"request_range": ALL}, {"request_delete_range": ALL | {"prev_kv": True}}]))
            self.expect(response.responses[0].response_range.kvs)
            self.expect(response.responses[1].response_delete_range.prev_kvs)
            events = json.loads(lines.readline())["result"]["events"]
            self.expect_json(event["prev_kv"] for event in events)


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
