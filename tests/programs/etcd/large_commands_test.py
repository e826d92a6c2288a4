"""The memory that a large command of the MVCC store needs: large_commands_test.py PROGRAMS."""

import contextlib
import unittest

import grpc
from etcd3 import etcdrpc as rpc

from support import Cluster, main, until

KEYS, BATCH = 32_000, 100
ALL = {"key": b"k", "range_end": b"l"}
DIRECT = [("grpc.enable_http_proxy", 0)]


def attempt(method, request):
    with contextlib.suppress(grpc.RpcError):
        return method(request)
    return None


class LargeCommands(unittest.TestCase):
    def test_a_revocation_of_32_mb_of_keys_is_one_revision_and_needs_little_memory(self):
        with (Cluster("mvcc", "--memory-mib-max=256", members=(1,)) as nodes,
              grpc.insecure_channel(nodes[1].start().address, DIRECT) as channel):
            kv, leases = rpc.KVStub(channel), rpc.LeaseStub(channel)

            def ask(method, request):
                return until(lambda: attempt(method, request))

            lease = ask(leases.LeaseGrant, rpc.LeaseGrantRequest(TTL=3600)).ID
            for first in range(0, KEYS, BATCH):
                before = ask(kv.Txn, rpc.TxnRequest(success=[
                    {"request_put": {"key": (b"k%05d" % number).ljust(1000), "lease": lease}}
                    for number in range(first, first + BATCH)])).header.revision
            peak = nodes[1].memory_mib("VmHWM")

            def is_empty():
                seen = ask(kv.Range, rpc.RangeRequest(**ALL, count_only=True, serializable=True))
                self.assertIn((seen.header.revision, seen.count), ((before, KEYS), (before + 1, 0)))
                return seen.count == 0

            revocation = leases.LeaseRevoke.future(rpc.LeaseRevokeRequest(ID=lease))
            until(is_empty, revocation.details)
            self.assertLess(nodes[1].memory_mib("VmHWM") - peak, 200)


if __name__ == "__main__":
    main("programs")
