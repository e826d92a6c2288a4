#!/usr/bin/env -S python3 -B
"""Two threads replace the value of a key, while a third reads it: replace.py READS.

Nothing deletes the key, and it does not expire."""

import sys
import tempfile
import threading

import diskcache

VALUE = bytes(32 * 1024)  # the smallest one that gets a file of its own by default
reads = int(sys.argv[1])
is_over = threading.Event()


def replace(cache: diskcache.Cache) -> None:
    for _ in range(reads):
        if not is_over.is_set():
            cache["key"] = VALUE


with tempfile.TemporaryDirectory() as folder, diskcache.Cache(folder) as shared:
    shared["key"] = VALUE
    writers = [threading.Thread(target=replace, args=[shared]) for _ in range(2)]
    for writer in writers:
        writer.start()
    misses = sum(shared.get("key") is None for _ in range(reads))
    is_over.set()
    for writer in writers:
        writer.join()
print(f"{misses} of {reads} reads missed the key", flush=True)
if misses:
    sys.exit("a key that always exists is missing")
