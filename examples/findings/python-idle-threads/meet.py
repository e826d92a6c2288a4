#!/usr/bin/env -S python3 -B
"""Four tasks wait for each other in a pool that may have four threads: meet.py POOLS MILLISECONDS.

Before them, the pool gets one task that computes for about MILLISECONDS, and waits for nothing.
With 5, Python switches threads near the end of that task."""

import random
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor

WORKERS = 4
pools, seconds = int(sys.argv[1]), float(sys.argv[2]) / 1000


def compute() -> None:
    end = time.monotonic() + seconds * random.uniform(1, 1.04)
    while time.monotonic() < end:
        pass


def all_tasks_start() -> bool:
    with ThreadPoolExecutor(max_workers=WORKERS) as pool:
        pool.submit(compute)
        barrier = threading.Barrier(WORKERS, timeout=5)
        tasks = [pool.submit(barrier.wait) for _ in range(WORKERS)]
        return not any(task.exception() for task in tasks)


stuck = sum(not all_tasks_start() for _ in range(pools))
print(f"{stuck} of {pools} pools were stuck", flush=True)
if stuck:
    sys.exit("a task waits in the queue, although the pool may start another thread")
