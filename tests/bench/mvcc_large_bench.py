"""An MVCC store with more data than memory: mvcc_large_bench.py PROGRAMS [DATA_MIB [LEASES]].

Loads 2 GiB, serves ranges and watches from old revisions, compacts, restarts, and sends the state
to an empty member. Then it holds a million leases, and ten thousand of them end at once. Each step
prints the latency of another client's puts. It fails if the resident memory of a process has ever
exceeded 512 MiB. It takes minutes and 10 GiB of temporary files, so only `./dev bench mvcc_large`
runs it. Needs Debian's own Python.
"""

import collections
import contextlib
import random
import sys
import time

import grpc
from etcd3 import etcdrpc as rpc

from support import Cluster, bytes_in, in_background, until

LIMIT_MIB = 512
VALUE_BYTES = 1024
BATCH = 128
SHORT_TTL = 30
STEP_SECONDS_MAX = 1800
ALL = {"key": b"k", "range_end": b"l"}


class Client:
    def __init__(self, member):
        self.channel = grpc.insecure_channel(member.address, [
            ("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1)])
        self.kv = rpc.KVStub(self.channel)
        self.lease = rpc.LeaseStub(self.channel)

    def count(self, **keys):
        """None while the member cannot answer."""
        with contextlib.suppress(grpc.RpcError):
            return self.kv.Range(rpc.RangeRequest(count_only=True, **keys)).count
        return None

    def stream(self, **options):
        # A RangeStreamResponse has the field of this message.
        call = self.channel.unary_stream("/etcdserverpb.KV/RangeStream",
                                         rpc.RangeRequest.SerializeToString,
                                         rpc.ResponseOp.FromString)
        for part in call(rpc.RangeRequest(**ALL, **options)):
            yield from part.response_range.kvs


def call_all(method, requests, at_once):
    """Returns the last response."""
    calls = collections.deque()
    for request in requests:
        calls.append(method.future(request))
        if len(calls) > at_once:
            calls.popleft().result()
    return [call.result() for call in calls][-1]


def transactions(keys, edition):
    for first in range(0, keys, BATCH):
        values = random.Random(2 * first + edition).randbytes(BATCH * VALUE_BYTES)
        yield rpc.TxnRequest(success=[{"request_put": {
            "key": b"k%09d" % (first + at),
            "value": values[at * VALUE_BYTES:(at + 1) * VALUE_BYTES]}}
            for at in range(BATCH)])


@contextlib.contextmanager
def step(name, *members, probe=True):
    latencies = []
    client = Client(members[0]) if probe else None

    def put():
        sent = time.monotonic()
        try:
            client.kv.Put(rpc.PutRequest(key=b"probe"))
            latencies.append(1000 * (time.monotonic() - sent))
        except grpc.RpcError:  # a refusal counts as a long wait
            latencies.append(float("inf"))

    if probe:
        client.count(key=b"probe")
    begun = time.monotonic()
    with in_background(put) if probe else contextlib.nullcontext():
        yield
    peak = max(member.memory_mib("VmHWM") for member in members)
    line = f"{name:44} {time.monotonic() - begun:6.1f} s, at most {peak:3.0f} MiB"
    if latencies:
        latencies.sort()
        line += "; puts: p50 {:.1f}, p99 {:.1f}, max {:.1f} ms".format(
            *(latencies[int(share * (len(latencies) - 1))] for share in (0.5, 0.99, 1)))
    print(line, flush=True)
    assert peak <= LIMIT_MIB


def read_pages(client, revision):
    page = rpc.RangeRequest(**ALL, limit=1000, revision=revision)
    found = 0
    while kvs := client.kv.Range(page).kvs:
        found += len(kvs)
        page.key = kvs[-1].key + b"\0"
    return found


def watch_from(client, revision, events):
    create = rpc.WatchRequest(create_request={**ALL, "start_revision": revision})
    responses = rpc.WatchStub(client.channel).Watch(iter([create]))
    while events > 0:
        events -= len(next(responses).events)
    responses.cancel()
    assert events == 0


def read_at_once(client, keys):
    """Sixteen responses of 32 MiB would take all the memory."""
    request = rpc.RangeRequest(**ALL, limit=32 << 10)
    for call in [client.kv.Range.future(request) for _ in range(16)]:
        assert len(call.result().kvs) == min(keys, request.limit)


def run_data(place, first, second, mib):
    keys = (mib << 20) // VALUE_BYTES
    replaced = keys // 4 // BATCH * BATCH
    first.start("--members=1")
    client = Client(first)
    with step(f"load {mib} MiB in {keys} keys", first):
        call_all(client.kv.Txn, transactions(keys, 0), 8)
    old = client.kv.Put(rpc.PutRequest(key=b"probe")).header.revision
    with step("replace a quarter", first):
        newest = call_all(client.kv.Txn, transactions(replaced, 1), 8).header.revision
    with step("pages of 1,000 at an old revision", first):
        assert read_pages(client, old) == keys
    with step("RangeStream at an old revision", first):
        assert sum(kv.version for kv in client.stream(revision=old)) == keys
    with step("16 ranges of 32 MiB at once, and one of all", first):
        read_at_once(client, keys)
    with step("watch from the first revision", first):
        watch_from(client, 1, keys + replaced)
    before = bytes_in(first.data) >> 20
    with step("compact and defragment", first):
        client.kv.Compact(rpc.CompactionRequest(revision=newest))
        rpc.MaintenanceStub(client.channel).Defragment(rpc.DefragmentRequest())
    with step("kill, restart, and count", first, probe=False):
        first.kill()
        first.start("--members=1")
        client = Client(first)
        until(lambda: client.count(**ALL) == keys, seconds=STEP_SECONDS_MAX)
    print(f"the directory had {before} MiB, and has {bytes_in(first.data) >> 20} MiB")
    with step("send to an empty member, and read there", first, second):
        place.ctl("members", "add", second.member).check_returncode()
        second.start("--members=1", "--join", "--replica=2")
        other = Client(second)
        until(lambda: other.count(**ALL) == keys, seconds=STEP_SECONDS_MAX)
        assert sum(kv.version for kv in other.stream()) == keys + replaced


def run_leases(member, leases):
    ending = range(1, min(leases, 10_000) + 1)
    member.start(members=[member.number])
    client = Client(member)
    with step("no other request", member):
        time.sleep(2)
    with step(f"grant {leases} leases", member):
        lasting = (rpc.LeaseGrantRequest(TTL=86400) for _ in range(leases - len(ending)))
        short = (rpc.LeaseGrantRequest(TTL=SHORT_TTL, ID=n) for n in ending)
        call_all(client.lease.LeaseGrant, (one for kind in (lasting, short) for one in kind), 64)
        call_all(client.kv.Put, (rpc.PutRequest(key=b"k%d" % n, lease=n) for n in ending), 64)
    # A new leader gives all leases their full time again, so the short ones end together.
    with step("kill, and restart", member, probe=False):
        member.kill()
        member.start(members=[member.number])
        client = Client(member)
        until(lambda: client.count(**ALL) == len(ending))
    with step("list the leases", member):
        client.channel.unary_unary("/etcdserverpb.Lease/LeaseLeases")(b"")
    until(lambda: client.lease.LeaseTimeToLive(rpc.LeaseTimeToLiveRequest(ID=1)).TTL <= 0)
    with step(f"{len(ending)} leases end at once", member):
        # They end in about the order of their ids. Counting all keys meanwhile would delay puts.
        until(lambda: client.count(key=b"k%d" % ending[-1]) == 0)
        until(lambda: client.count(**ALL) == 0)


def main(programs, mib=2048, leases=1_000_000):
    with Cluster("mvcc", "--memory-mib-max", LIMIT_MIB, members=(1, 2), programs=programs) as nodes:
        run_data(nodes, nodes[1], nodes[2], int(mib))
        nodes.kill()
        run_leases(nodes[3], int(leases))


if __name__ == "__main__":
    main(*sys.argv[1:])
