"""Processor time of `plumbctl get` beside `etcdctl get`: plumbctl_bench.py PROGRAMS [CALLS]."""

import resource
import sys

from support import Place


def seconds_of(place: Place, *words: object) -> float:
    before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
    assert b"blue" in place.run(*words).stdout, words
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before


def main(programs: str, calls: str = "100") -> None:
    with Place(programs) as place:
        place.dev_cluster("--store", "mvcc")
        place.ctl_until_known("put", "color", "blue")
        ours = theirs = 0.0
        for _ in range(int(calls)):
            ours += seconds_of(place, place.programs / "plumbctl", "get", "color")
            theirs += seconds_of(place, "etcdctl", "--endpoints", ",".join(place.servers),
                                 "get", "color")
    print(f"get on three members: plumbctl {1000 * ours / int(calls):.1f} ms, etcdctl "
          f"{1000 * theirs / int(calls):.1f} ms, ratio {ours / theirs:.2f} (goal: at most 0.5)")


if __name__ == "__main__":
    main(*sys.argv[1:])
