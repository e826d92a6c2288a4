"""The toy server's bugs under the workloads: verdicts_test.py PROGRAMS [Some | All].

The expected words are those of the table in the manual."""

import json
import re
import unittest
from concurrent import futures

from real_runs import PASSED, TOY, VIOLATION, fault, main_with_hosts, workload, write_scenario
from support import ROOT, Place


def read_table():
    """Maps (workload, bug) to the words of which the output has one. Without words, it passes."""
    page = (ROOT / "docs/testing/any-server.md").read_text("utf-8")
    lines = re.search(r"(?s)\| workload \| `loses-tail`.*?\n\n", page)[0].replace("`", "").strip()
    head, _, *rows = (line.strip("| ").split(" | ") for line in lines.split("\n"))
    return {(row[0], bug): None if cell[0] == "(" else cell.replace(" or ", "|")
            for row in rows for bug, cell in zip(head[1:], row[1:], strict=True)}


TABLE = read_table()
WORKLOADS = sorted({kind for kind, _ in TABLE})

ANSWERS_MIN = 10  # of each client after the restart, so that both sides of a split write
SECONDS_MAX = 32


def count_answers_after_fault(place):
    """Of the client with the fewest. Later clients only read in the ending."""
    [run] = place.path.glob("out/runs/*")
    [loss] = json.loads((run / "verdict.json").read_bytes())["faults"]
    events = map(json.loads, (run / "history.jsonl").read_bytes().splitlines())
    clients = [event["process"] for event in events
               if event.get("type") == "ok" and event["time"] > loss["end_ms"] * 10**6]
    return min(map(clients.count, (1, 2, 3)))


def find_surprise(kind, bug, seed=1, seconds=4):
    words = TABLE.get((kind, bug))
    with Place() as place:
        place.environment["BUG"] = bug
        # Nothing later hides what a register has lost.
        at = 3.5 if (kind, bug) in (("register", "loses-tail"), ("register", "forgets")) else 1.5
        faults = [fault("power-loss-all", at, nodes=())]
        if bug == "fails-over":
            faults = [fault("partition", 1, 2, await_failover_ms=120_000)]
        # Transfers with unknown outcomes can explain as much as a few repeated ones.
        if (kind, bug) == ("bank", "repeats"):
            faults = []
        scenario = write_scenario(place, seconds, faults, 20_000 if words else 90_000,
                                  workloads=[workload(kind, think_ms=[0, 30])])
        ran = place.plumbline("real", f"--server={TOY}/server.sh", scenario, f"--seed={seed}")
        is_short = bug == "diverges" and count_answers_after_fault(place) < ANSWERS_MIN
    # On a slow machine, the restart takes all the time. The verdict has no say in this repetition.
    if is_short and seconds < SECONDS_MAX:
        return find_surprise(kind, bug, seed, 2 * seconds)
    told = re.findall("(?m)^anomalies: .*", ran.stdout) + ran.stdout.splitlines()[-1:]
    print(kind, bug, *(line[:120] for line in told), sep=" | ")
    if ran.returncode == (VIOLATION if words else PASSED) and re.search(words or "", str(told)):
        return ""
    return f"{kind}, {bug}: expected {words}, got {told} {ran.stderr}\n"


class Cells(unittest.TestCase):
    def check(self, cells):
        with futures.ThreadPoolExecutor(4) as pool:
            surprises = "".join(pool.map(lambda cell: find_surprise(*cell), cells))
        self.assertFalse(surprises, "\n" + surprises)


class Some(Cells):
    def test_each_bug_and_each_workload(self):
        self.check([("set", "diverges"), ("counter", "read-only"), ("register", "hangs"),
                    ("log", "loses-tail"), ("queue", "repeats"), ("set-full", "stale"),
                    ("set", "stale"), ("bank", "none"), ("rw-register", "none"),
                    ("list-append", "none"), ("lock", "none"), ("unique-ids", "none")])


class All(Cells):
    def test_each_cell(self):
        self.check(TABLE)

    def test_without_a_bug_all_pass(self):
        self.check([(kind, "none", seed) for kind in WORKLOADS for seed in (1, 2, 3)])


if __name__ == "__main__":
    main_with_hosts("programs")
