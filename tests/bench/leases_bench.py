"""Renews many leases on one stream, with a round trip of 10 ms between three members.

Exits with status 1 if a lease has expired. Needs Debian's own Python.
"""

import argparse
import asyncio
import collections
import signal
import statistics
import sys
import time

import grpc
from etcd3 import etcdrpc

from support import Cluster, insist
from support.slow_links import start_far_apart

ROUND_TRIP = 0.01  # seconds
TTL = 10
NO_PROXY = [("grpc.enable_http_proxy", 0)]
CASES = ("leader", "follower", "frozen-leader")


async def start_members(nodes):
    """Returns the leader."""
    await asyncio.to_thread(start_far_apart, nodes, ROUND_TRIP)
    for node in nodes:
        await asyncio.to_thread(insist, node.etcdctl, "put", "started", "yes")
    async with grpc.aio.insecure_channel(nodes[1].address, NO_PROXY) as link:
        while True:
            status = await etcdrpc.MaintenanceStub(link).Status(etcdrpc.StatusRequest())
            if status.leader:
                return nodes[status.leader]


async def renew(stub, leases, seconds):
    """Renews each lease three times within its time to live. Returns the latencies."""
    sent = collections.defaultdict(collections.deque)

    async def requests():
        begun, pause = time.monotonic(), TTL / 3 / len(leases)
        for number in range(int(seconds / pause)):
            await asyncio.sleep(begun + number * pause - time.monotonic())
            lease = leases[number % len(leases)]
            sent[lease].append(time.monotonic())
            yield etcdrpc.LeaseKeepAliveRequest(ID=lease)

    latencies = []
    try:
        async for answer in stub.LeaseKeepAlive(requests(), timeout=seconds + TTL):
            latencies.append(time.monotonic() - sent[answer.ID].popleft())
    except grpc.RpcError as error:
        print(f"the stream has failed: {error.details()}")
    return latencies


async def measure(case, options):
    """Returns the number of leases that have expired."""
    with Cluster("mvcc", programs=options.programs) as nodes:
        leader = await start_members(nodes)
        asked = leader if case == "leader" else nodes[leader.number % 3 + 1]
        async with grpc.aio.insecure_channel(asked.address, NO_PROXY) as link:
            stub, leases = etcdrpc.LeaseStub(link), range(1, options.leases + 1)
            for first in range(0, len(leases), 100):
                await asyncio.gather(*(stub.LeaseGrant(etcdrpc.LeaseGrantRequest(ID=one, TTL=TTL))
                                       for one in leases[first:first + 100]))
            if case == "frozen-leader":
                asyncio.get_running_loop().call_later(
                    options.seconds / 3, leader.process.send_signal, signal.SIGSTOP)
            latencies = await renew(stub, leases, options.seconds)
        listed = await asyncio.to_thread(insist, asked.etcdctl, "lease", "list")
    expired = len(leases) - int(listed.stdout.split()[1])
    print(f"{case}: {expired} of {len(leases)} leases expired; {len(latencies)} answers, median "
          f"{statistics.median(latencies) * 1000:.0f} ms, slowest {max(latencies) * 1000:.0f} ms")
    return expired


async def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder of plumbd")
    parser.add_argument("--leases", type=int, default=1500)
    parser.add_argument("--seconds", type=float, default=60)
    parser.add_argument("--case", choices=CASES, action="append")
    options = parser.parse_args()
    expired = [await measure(case, options) for case in options.case or CASES]
    return 1 if any(expired) else 0


sys.exit(asyncio.run(main()))
