"""A controller whose database has ten times its memory limit: controller_large_bench.py PROGRAMS.

R-plum-53. Loads a million keys, reads and lists them, restarts, sends them to an empty member, and
restores a backup. It fails if the resident memory of a process has ever exceeded the limit.
It takes minutes and 5 GiB of temporary files, so only `./dev bench large` runs it.
"""

import base64
import contextlib
import pathlib
import random
import shutil
import sys
import time

from support import Cluster, Controller

LIMIT_MIB = 64
LIST_MIB_MAX = 16
KEYS = 1_000_000
BATCH = 500
# A node keeps its Raft log in memory too.
SHORT_LOG = ["--snapshot-log-kib", "4096", "--trailing-kib", "1024", "--catch-up-mib", "4"]
TEXT = base64.b64encode(random.Random(1).randbytes(KEYS)).decode()


def item(number):
    return {"key": f"{number:07}", "value": TEXT[number:number + 620]}


def read_some(member):
    for one in map(item, [*range(0, KEYS, 997), KEYS - 1]):
        assert member.ask("GET", "/v1/kv/app/" + one["key"])[0]["value"] == one["value"], one


@contextlib.contextmanager
def step(name, member):
    begun = time.monotonic()
    yield
    peak = member.memory_mib("VmHWM")
    print(f"{name:42} {time.monotonic() - begun:6.1f} s, at most {peak:.0f} MiB", flush=True)
    assert peak <= LIMIT_MIB


def list_all(member):
    before = member.memory_mib("VmRSS")
    pathlib.Path(f"/proc/{member.process.pid}/clear_refs").write_text("5")  # resets VmHWM
    with member.open("GET", "/v1/kv/app") as response:
        count = sum(piece.count(b"{") for piece in iter(lambda: response.read(1 << 20), b""))
    added = member.memory_mib("VmHWM") - before
    print(f"a list of {count} keys adds {added:.1f} MiB")
    assert count == KEYS and added <= LIST_MIB_MAX


def run(place, first, second):
    flags = [*SHORT_LOG, "--peer", f"{first.member},{second.member}", "--members", "1"]
    with step("load", first):
        first.start(*flags)
        for at in range(0, KEYS, BATCH):
            first.ask("POST", "/v1/kv/app/batch", {"items": [*map(item, range(at, at + BATCH))]})
    size = next(place.path.rglob("state.db")).stat().st_size >> 20
    print(f"the database has {size} MiB; the limit is {LIMIT_MIB} MiB")
    assert size >= 10 * LIMIT_MIB
    with step("kill, restart, and read 1,000 keys", first):
        first.kill()
        first.start(*flags)
        read_some(first)
    with step("list", first):
        list_all(first)
    with step("send to an empty member, and read there", second):
        place.ctl("members", "add", second.member).check_returncode()
        second.start(*flags, "--node", "2", "--join", "--replica", "2", "--data", "second")
        read_some(second)
    with (step("back up", first), first.open("GET", "/v1/backup") as response,
          (place.path / "backup.db").open("wb") as file):
        shutil.copyfileobj(response, file)
    with step("restore, and read", first):
        first.kill()
        first.start("--restore", "backup.db", "--data", "restored")
        read_some(first)


if __name__ == "__main__":
    with Cluster("controller with defaults", node_type=Controller, programs=sys.argv[1]) as nodes:
        run(nodes, nodes[1], nodes[2])
