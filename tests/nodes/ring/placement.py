"""The owners of keys on a hash ring, by Python's hashlib and bisect.

placement.py POINTS COPIES KEYS NAME=WEIGHT...: one line of names for each of the keys "key-0",
"key-1" and so on.
"""

import bisect
import hashlib
import struct
import sys


def position(text):
    return struct.unpack("<qq", hashlib.md5(text.encode()).digest())


def main():
    points, copies, keys = map(int, sys.argv[1:4])
    ring = []
    for member in sys.argv[4:]:
        name, weight = member.split("=")
        ring += [(position(f"{name}-{j}"), name) for j in range(points * int(weight))]
    ring.sort()
    places = [place for place, _ in ring]
    lines = []
    for number in range(keys):
        at = bisect.bisect_right(places, position(f"key-{number}"))
        owners = []
        while len(owners) < copies:
            name = ring[at % len(ring)][1]
            if name not in owners:
                owners.append(name)
            at += 1
        lines.append(" ".join(owners))
    print("\n".join(lines))


main()
