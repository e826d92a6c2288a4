"""Loads that etcd serves, and the limits that remain: load_test.py PROGRAMS."""

import gzip
import itertools
import pathlib
import random
import re
import unittest

import grpc
from etcd3 import etcdrpc as pb

from support import SECONDS_MAX, ask_http, etcd, main, until
from support import raw_requests as raw
from support.program import ROOT

THEIRS, OURS = "etcd", "mvcc as etcd"
GZIP = {"compression": grpc.Compression.Gzip}
BUDGET = "--memory-mib-max=256"


class Client:
    def __init__(self, test, kind, *flags):
        self.node, = test.enterContext(etcd.Etcd(*flags, kind=kind, members=[1])).start()
        self.channel = test.enterContext(grpc.insecure_channel(
            self.node.address, [("grpc.enable_http_proxy", 0),
                                ("grpc.max_receive_message_length", -1)]))
        self.kv = pb.KVStub(self.channel)

    def put(self, size, key=b"k", **options):
        self.kv.Put(pb.PutRequest(key=key, value=b"v" * size), **options)

    def get(self, size):
        self.kv.Range(pb.RangeRequest(key=b"k" * size))

    def put_json(self, size):
        status, _ = ask_http(self.node.address, "POST", "/v3/kv/put", b'{"key":"aw=="}'.rjust(size))
        return None if status == 200 else str(status)

    def txn(self, count):
        self.kv.Txn(pb.TxnRequest(success=[{"request_range": {"key": b"absent"}}] * count))

    def grant(self, seconds):
        pb.LeaseStub(self.channel).LeaseGrant(pb.LeaseGrantRequest(TTL=seconds))

    def keep(self, size):
        keys = [b"r/%d" % number for number in range(32)]
        for key in keys:
            self.put(size // 32, key)
        self.kv.Txn(pb.TxnRequest(
            success=[{"request_put": {"key": key, "ignore_value": True}} for key in keys]))

    def watch(self, count, key_bytes):
        """On one stream. Returns the reason of the first refusal."""
        keys = ((b"%d" % number).rjust(key_bytes - 1) for number in range(count))
        stream = pb.WatchStub(self.channel).Watch(
            (pb.WatchRequest(create_request={"key": key + b"/", "range_end": key + b"0"})
             for key in keys), timeout=SECONDS_MAX)
        reasons = [next(stream).cancel_reason for _ in range(count)]
        stream.cancel()
        return next(filter(None, reasons), None)

    def bytes_read(self):
        counts = pathlib.Path(f"/proc/{self.node.process.pid}/io").read_text("ascii")
        return int(re.search(r"rchar: (\d+)", counts)[1])


# For each row of the manual's table: sends a request of a given size.
REQUESTS = {
    "a write (`--max-request-bytes`)": Client.put,
    "a message, uncompressed": Client.get,
    "operations (`--max-txn-ops`)": Client.txn,
    "a lease": Client.grant,
    "headers": lambda client, size: client.put(1, metadata=[("filler", "f" * size)]),
    "a JSON request": Client.put_json,
    "values that a write keeps (`ignore_value`)": Client.keep,
    "all watchers": lambda client, size: client.watch(size // 40_512, 10_000),
}
PERCENT = (256 << 20) / 100
UNITS = {"": 1, "s": 1, "KiB": 1 << 10, "MiB": 1 << 20, "% of the budget": PERCENT,
         "% of `--memory-mib-max`": PERCENT}


def refusal_of(client, name, size):
    try:
        return REQUESTS[name](client, int(size))
    except grpc.RpcError as error:
        return error.code().name


class Load(unittest.TestCase):
    def test_both_servers_have_the_limits_of_the_manual(self):
        page = (ROOT / "docs/operating/limits.md").read_text("utf-8").split("## The MVCC store")[1]
        rows = re.findall(r"^\| (.+) \| ([\d.,]+) ?(.*) \| `(.+)` \| (\w+) \|$", page, re.M)
        self.assertEqual([row[0] for row in rows], list(REQUESTS))
        ours, theirs = Client(self, OURS, BUDGET), Client(self, THEIRS)
        for name, number, unit, refusal, in_etcd in rows:
            limit = float(number.replace(",", "")) * UNITS[unit]
            with self.subTest(name):
                self.assertIsNone(refusal_of(ours, name, limit * 0.95))
                self.assertIn(refusal, refusal_of(ours, name, limit * 1.01) or "served")
                self.assertEqual(refusal_of(theirs, name, limit * 1.01),
                                 {"same": refusal, "serves": None}[in_etcd])

    def test_one_stream_has_more_than_4_mib_of_watchers(self):
        self.assertIsNone(Client(self, OURS).watch(5_000, 460))

    def test_a_watch_from_a_negative_revision_is_canceled_and_its_stream_goes_on(self):
        stream = pb.WatchStub(Client(self, OURS).channel).Watch(
            (pb.WatchRequest(create_request={"key": b"k", "start_revision": start})
             for start in (-1, -7, 0)), timeout=SECONDS_MAX)
        refusal = (-1, True, True, "etcdserver: mvcc: required revision has been compacted")
        self.assertEqual([(one.watch_id, one.created, one.canceled, one.cancel_reason)
                          for one in itertools.islice(stream, 3)],
                         [refusal, refusal, (0, True, False, "")])

    def test_compressed_puts_are_stored(self):
        client = Client(self, OURS, BUDGET)
        digits = random.Random(1).randbytes(400_000).hex().encode()
        for value in b"v" * 100, b"v" * 1_000_000, digits:
            client.kv.Put(pb.PutRequest(key=b"k", value=value), **GZIP)
            self.assertTrue(client.kv.Range(pb.RangeRequest(key=b"k")).kvs[0].value == value)
        with self.assertRaisesRegex(grpc.RpcError, "after decompression; the limit is 2097152"):
            client.put(3_000_000, **GZIP)
        put = gzip.compress(pb.PutRequest(key=b"k", value=b"by HTTP/1").SerializeToString())
        ask_http(client.node.address, "POST", "/etcdserverpb.KV/Put",
                 b"\1" + len(put).to_bytes(4, "big") + put,
                 {"content-type": "application/grpc", "grpc-encoding": "gzip"})
        self.assertEqual(client.kv.Range(pb.RangeRequest(key=b"k")).kvs[0].value, b"by HTTP/1")

    def test_ranges_of_a_closed_connection_read_few_bytes(self):
        client, draw = Client(self, OURS, BUDGET), random.Random(1)
        for first in range(0, 4_000, 50):  # more than the cache holds
            client.kv.Txn(pb.TxnRequest(success=[
                {"request_put": {"key": b"job/%04d" % number, "value": draw.randbytes(20_000)}}
                for number in range(first, first + 50)]))
        scan = pb.RangeRequest(key=b"job/", range_end=b"job0", limit=1, sort_target="VALUE",
                               sort_order="DESCEND")
        before = client.bytes_read()
        with raw.connect(client.node) as leaving:
            leaving.sendall(raw.PREFACE + b"".join(
                raw.begin_call(call, "/etcdserverpb.KV/Range", scan.SerializeToString())
                for call in range(1, 200, 2)))
            until(lambda: client.bytes_read() > before + 80_000_000)
        closed = client.bytes_read()
        self.assertEqual(client.kv.Range(scan).count, 4_000)  # it waits for its turn after those
        self.assertLess(client.bytes_read() - closed, 4 * 80_000_000)


main("programs")
