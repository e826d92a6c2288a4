"""All five stores on hosts, at the same time: stores_test.py PROGRAMS [Short | Long | Upgrade].

Upgrade takes the programs of the earlier release from $FORMER. $SEED chooses other nodes and
another order of the faults. Failed runs stay in out/hosts."""

import os
import random
import shutil
import unittest
from concurrent import futures

from real_runs import PASSED, fault, main_with_hosts, workload, write_scenario
from support import ROOT, Place

SEED = int(os.environ.get("SEED", 1))
RAFT = {"nodes": 3, "election_timeout_ms": 300, "heartbeat_ms": 50, "snapshot_entries": 300,
        "trailing_entries": 50, "segment_kib": 64}
STORES = {
    # A later write would hide a lost one in a register, but not in a list.
    "map": {"cluster": RAFT, "workloads": [workload("append-session", 4, keys=24)]},
    "mvcc": {"system": "mvcc", "cluster": RAFT, "options": {"progress": 0},
             "workloads": [workload("mvcc", 4, keys=8, attempt_ms=2000)]},
    "controller": {"system": "controller", "cluster": RAFT,
                   "workloads": [workload("value", 4, keys=8, attempt_ms=2000)]},
    "partition": {"system": "partition", "cluster": RAFT, "options": {"partitions": 3},
                  "workloads": [workload("partition-append", 4, keys=24, attempt_ms=1000)]},
    "ring": {"system": "ring", "options": {"discovery": 0},
             "workloads": [workload("pairs", 4, keys=24, attempt_ms=2000)]},
}
# kind: amount
USUAL = {"power-loss": 0, "power-loss-all": 100, "kill": 0, "pause": 0, "partition": 0,
         "one-way-partition": 0, "loss": 200_000}
OF_MACHINES = {"disk-full": 0, "clock-step": 60_000, "clock-drift": 200_000, "clock-freeze": 0}
MISTAKES = ("emptied", "old-copy", "missing-file", "sibling-disk")


def draw_faults(amounts, rounds, begin, end):
    """Neighbours overlap in part."""
    draw = random.Random(SEED)
    kinds = draw.sample(list(amounts) * rounds, len(amounts) * rounds)
    step = (end - begin) / len(kinds)
    return [fault(kind, begin + n * step, draw.uniform(0.3, 1.3) * step,
                  draw.sample([1, 2, 3], 3 if kind.endswith("-all") else 1), amount=amounts[kind],
                  insists=True) for n, kind in enumerate(kinds)]


class Stores(unittest.TestCase):
    def run_all(self, seconds, faults, *flags):
        """Returns the logs of each store."""
        def run(kind):
            with Place() as place:
                scenario = write_scenario(place, seconds, faults, name=kind, **STORES[kind])
                result = place.plumbline("real", scenario, f"--seed={SEED}", "--keep-data", *flags)
                print(kind, (result.stdout + result.stderr).split("report.html\n")[-1], end="")
                if result.returncode != PASSED:
                    shutil.copytree(place.path, ROOT / "out/hosts" / kind, dirs_exist_ok=True)
                logs = sorted(place.path.glob("out/runs/*/nodes/n?.log"))
                return result.returncode, [log.read_text("utf-8", "replace") for log in logs]

        with futures.ThreadPoolExecutor(len(STORES)) as pool:
            codes, logs = zip(*pool.map(run, STORES))
        self.assertEqual(dict(zip(STORES, codes)), dict.fromkeys(STORES, PASSED))
        return logs


class Short(Stores):
    def test_each_fault_once(self):
        self.run_all(26, draw_faults(USUAL | OF_MACHINES, 1, 6, 22))


class Long(Stores):
    def test_three_minutes(self):
        """Mistakes wait for a calm time. A flipped bit may cost its node, so it comes last."""
        mistakes = [fault(kind, 110 + 12 * n, 4, [(SEED + n) % 3 + 1])
                    for n, kind in enumerate(MISTAKES)]
        self.run_all(180, [fault("reset-connections", 2, 0),
                           *draw_faults(USUAL | OF_MACHINES, 4, 3, 105), *mistakes,
                           fault("bit-rot", 172, 0, amount=3), fault("kill", 174)])


class Upgrade(Stores):
    def test_under_load_and_faults(self):
        with Place() as place:
            version = place.plumbd("--version", text=True).stdout.split()[-1]
        for logs in self.run_all(60, draw_faults(USUAL, 2, 3, 55),
                                 f"--upgrade-from={os.path.abspath(os.environ['FORMER'])}"):
            self.assertEqual([f"runs version {version}" in log for log in logs], [True] * 3)


if __name__ == "__main__":
    main_with_hosts("programs")
