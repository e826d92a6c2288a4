"""Finds requests that cost more than their answer: cliffs_bench.py PROGRAMS [STORE...].

Each kind of request meets each kind of state, at one size and at ten times that size, on one node.
Each request draws its keys and revisions anew, so that no cache of the last one helps. The cost is
the server's mean CPU time. The MVCC store runs beside etcd, which $ETCD may name.
The program prints the cells whose cost grows three times as fast as their answer, or is above twice
etcd's. Differences below 0.3 ms are noise, and do not count."""

import os
import pathlib
import random
import sys
import time

from cliffs_stores import open_store
from support import STORES, given, until

NOISE_MS = 0.3
GROWTH_MAX = 3
REQUESTS = 40


def keys(count):
    return [b"p/%07d" % number for number in range(count)]


def delete_many(store, count):
    store.write(keys(count))
    store.write(keys(count), value=None)


def overwrite(store, count):
    for _ in range(count // 100):
        store.write(keys(100))


def delete_most(store, count):
    store.write(keys(count))
    store.write([key for key in keys(count) if not key.endswith(b"0")], value=None)


def rewrite(store, count):
    for turn in range(6):
        store.write(random.Random(turn).sample(keys(count), count), os.urandom(500).hex().encode())


def restart(store, count):
    delete_many(store, count)
    store.write([key + b"+" for key in keys(count)[count // 2:]])
    store.restart()


# The smaller size, the method that a store needs, and how the state is made.
STATES = {
    "many keys": (2000, "write", lambda store, count: store.write(keys(count))),
    "large values": (100, "write", lambda store, count: store.write(
        keys(count), os.urandom(50_000).hex().encode(), batch=8)),
    "deleted keys": (2000, "write", delete_many),
    "sparse keys": (900, "write", delete_most),
    "old versions": (300, "write", rewrite),
    "long history": (2000, "write", overwrite),
    "many leases": (1000, "lease", lambda store, count: store.lease(keys(count))),
    "many watchers": (1000, "watch", lambda store, count: store.watch(count)),
    "many users": (100, "add_users", lambda store, count: store.add_users(count, keys(20 * count))),
    "fresh restart": (2000, "restart", restart),
}


def cpu_ms(store):
    # The clock of another process, as clock_getcpuclockid(3) makes it.
    return time.clock_gettime(~store.node.process.pid << 3 | 2) * 1000


def measure(store, request):
    """Returns the mean cost, and the mean bytes of an answer. All stores get the same draws."""
    store.random.seed(1)
    began = cpu_ms(store)
    size = sum(request() for _ in range(REQUESTS))
    return (cpu_ms(store) - began) / REQUESTS, max(size / REQUESTS, 100)


def settle(store):
    """Waits until the server has been nearly idle for five looks in a row."""
    used = []
    until(lambda: used.append(cpu_ms(store)) or len(used) > 5 and used[-1] - used[-6] < 5)


def measure_all(kind, state, factor):
    size, needed, make = STATES[state]
    with open_store(kind, has_users=needed == "add_users") as store:
        if not hasattr(store, needed):
            return {}
        store.write([b"p/z", b"quiet"])
        make(store, size * factor)
        settle(store)
        store.keys = keys(100 if make is overwrite else size * factor)
        requests = store.requests() | store.puts()
        return {name: measure(store, request) for name, request in requests.items()}


def main(programs, *kinds):
    given.programs = pathlib.Path(programs).resolve()
    cells = cliffs = 0
    for kind in kinds or STORES:
        for state in STATES:
            small, large = measure_all(kind, state, 1), measure_all(kind, state, 10)
            etcd = measure_all("etcd", state, 10) if kind == "mvcc" else {}
            for name, (cost, size) in large.items():
                (first, first_size), peer = small[name], etcd.get(name, (cost,))[0]
                expected = first * max(size / first_size, 1)
                cells += 1
                if any(cost > max(factor * usual, usual + NOISE_MS)
                       for factor, usual in ((GROWTH_MAX, expected), (2, peer))):
                    cliffs += 1
                    print(f"{kind:10} {state:13} {name:18} {first:6.2f} -> {cost:6.2f} ms"
                          + (f", etcd {peer:.2f} ms" if etcd else ""), flush=True)
    print(f"{cliffs} of {cells} cells are cliffs")


if __name__ == "__main__":
    main(*sys.argv[1:])
