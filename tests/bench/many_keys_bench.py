"""Memory and time of list, export, backup and restore: many_keys_bench.py PROGRAMS [KEYS [KINDS]].

One node of each store that keeps its data on disk runs with --memory-mib-max 256. Keys have 11
bytes and values 256. The node starts again before each command. Figures are peaks of resident
memory, and the program fails if one is above the budget."""

import base64
import os
import pathlib
import random
import subprocess
import sys
import time
from concurrent import futures

from support import PATIENT_CTL, ask_http, given, until
from support.growing_store import SECRET, Store

BUDGET_MIB = 256
BUDGET = f"--memory-mib-max={BUDGET_MIB}"
BATCH = 128


def load(store, keys):
    def write(first):
        draw = random.Random(first)
        writes = [{"key": base64.b64encode(b"key/%07d" % n).decode(),
                   "value": base64.b64encode(draw.randbytes(128).hex().encode()).decode()}
                  for n in range(first, min(first + BATCH, keys))]
        body = {"namespace": "app" if store.space else "", "writes": writes}
        until(lambda: ask_http(store.address(1), "POST", "/plumbctl/v1/write", body,
                               {"Authorization": f"Bearer {SECRET}"})[0] == 200)

    with futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(write, range(0, keys, BATCH)))


def run(store, *words):
    """Returns the lines that plumbctl has printed, and its memory."""
    process = store.spawn(store.programs / "plumbctl", *words, PATIENT_CTL)
    lines = int(subprocess.check_output(["wc", "-l"], stdin=process.stdout))
    _, status, usage = os.wait4(process.pid, 0)
    assert status == 0, words
    return lines, usage.ru_maxrss / 1024


def report(store, name, began, client_mib=0):
    node_mib = store.nodes[1].memory_mib("VmHWM")
    print(f"{store.kind:11} {name:8} {time.monotonic() - began:6.1f} s   plumbd {node_mib:4.0f} MiB"
          + (f"   plumbctl {client_mib:3.0f} MiB" if client_mib else ""), flush=True)
    return max(node_mib, client_mib)


def measure(store, keys):
    load(store.found(BUDGET), keys)
    for words in (["list", *store.space], ["export", *store.space], ["backup", "saved"]):
        store.nodes[1].stop()
        store.found(BUDGET)
        began = time.monotonic()
        lines, client_mib = run(store, *words)
        assert lines == (1 if words[0] == "backup" else keys), (words, lines)
        yield report(store, words[0], began, client_mib)
    began = time.monotonic()
    store.launch(1, BUDGET, "--restore=saved", data="restored").await_ready()
    yield report(store.await_members(1), "restore", began)
    assert run(store, "list", *store.space)[0] == keys


def main():
    given.programs = pathlib.Path(sys.argv[1]).resolve()
    peaks = []
    for kind in sys.argv[3:] or ("mvcc", "controller", "partition", "ring"):
        with Store(kind) as store:
            peaks += measure(store, int(sys.argv[2]) if sys.argv[2:] else 1_000_000)
    assert max(peaks) <= BUDGET_MIB


if __name__ == "__main__":
    main()
