"""Puts 32 KiB from 100 patient clients and an impatient one, where each write takes long.

Compares the MVCC store with the etcd that the variable ETCD names, or with Debian's. Exits with
status 1 if plumbd fails a patient client. Needs Debian's own Python, and strace.
"""

import argparse
import os
import sys
import time

from support import etcd
from support.slow_links import start_far_apart
from support.writers import DONE, Writers

CASES = ("syncs of 150 ms", "the same, long segments",
         "120 ms, at the leader", "120 ms, at a follower")
# As those of etcd.
LONG_SEGMENTS = ("--segment-kib=65536", "--log-mib-max=1024")
# Go does not call the C library, so LD_PRELOAD would not slow etcd down.
SLOW_SYNCS = ("strace", "-D", "-f", "--seccomp-bpf", "-o", "/dev/null", "-e", "fsync,fdatasync",
              "-e", "inject=fsync,fdatasync:delay_enter=150000")


def start(members, case):
    """Returns the member that clients call."""
    if case in CASES[:2]:
        flags = LONG_SEGMENTS if case == CASES[1] and members.kind != "etcd" else ()
        return members[1].execute(*SLOW_SYNCS, *members[1].command(*flags)).await_ready()
    start_far_apart(members, round_trip=0.12)
    members.lead_first()
    return members[1 if case == CASES[2] else 2]


def measure(kind, case, options):
    """Returns the puts of a second, and the number of failures."""
    with etcd.Etcd(kind=kind, members=(1,) if case in CASES[:2] else (1, 2, 3),
                   programs=options.programs) as members:
        writers = Writers(start(members, case))
        writers.count_outcomes(options.clients, 4, lambda writes: writes < 2)
        with writers.impatient(timeout=0.3 if case in CASES[:2] else 0.1):
            began = time.monotonic()
            outcomes = writers.count_outcomes(options.clients, 32 << 10,
                                              lambda _: time.monotonic() < began + options.seconds)
            rate = outcomes.pop(DONE, 0) / (time.monotonic() - began)
    return rate, outcomes.total()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", help="the folder of plumbd")
    parser.add_argument("--clients", type=int, default=100)
    parser.add_argument("--seconds", type=float, default=10)
    options = parser.parse_args()
    print(f"{'':24} {'puts/s':>7} {'failed':>7} {'of etcd':>8} {'failed':>7} {'ratio':>6} load")
    has_failed = False
    for case in CASES:
        (ours, failed), (theirs, their_failed) = (
            measure(kind, case, options) for kind in ("mvcc as etcd", "etcd"))
        print(f"{case:24} {ours:7.0f} {failed:7} {theirs:8.0f} {their_failed:7} "
              f"{ours / theirs:6.2f} {os.getloadavg()[0]:4.1f}", flush=True)
        has_failed = has_failed or failed > 0
    return int(has_failed)


sys.exit(main())
