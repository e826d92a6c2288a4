"""What the tests of `plumbline real` on hosts share."""

import json
import shutil
import subprocess
import sys
import unittest

from support import ROOT, Place, main
from support.program import SKIPPED

SERVERS = ROOT / "examples/servers"
TOY = SERVERS / "toy"
PASSED, VIOLATION, USAGE, INDETERMINATE = 0, 1, 2, 4
QUIET_MS = 90_000  # only a failing run waits so long


def fault(kind, at, lasts=0.5, nodes=(1,), **more):
    return {"kind": kind, "at_us": int(at * 1e6), "duration_us": int(lasts * 1e6),
            "nodes": list(nodes), **more}


def workload(kind, clients=3, **more):
    return {"kind": kind, "clients": clients, "operations": 100_000, "think_ms": [0, 200],
            "timeout_ms": 5000, **more}


def write_scenario(place, seconds, faults, quiet_ms=QUIET_MS, **more):
    scenario = {"name": "s", "duration_ms": int(seconds * 1000) + quiet_ms, "quiet_ms": quiet_ms,
                "faults": [{"id": n, **one} for n, one in enumerate(faults, 1)], **more}
    (place.path / "s.json").write_text(json.dumps(scenario), "utf-8")
    return "s.json"


def write_toy(place, more="", **edits):
    """The toy server with further lines in its script. `edits` replace texts in its files."""
    shutil.copytree(TOY, place.path, dirs_exist_ok=True)
    for stem, (old, new) in edits.items():
        text = (TOY / f"{stem}.py").read_text("utf-8")
        assert old in text, old
        (place.path / f"{stem}.py").write_text(text.replace(old, new), "utf-8")
    with open(place.path / "server.sh", "a", encoding="utf-8") as script:
        script.write(more + "\n")
    return "--server=server.sh"


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def real(self, *words, code, **variables):
        self.place.environment.update(variables)
        result = self.place.plumbline("real", *words, "--seed=1")
        self.assertEqual(result.returncode, code,
                         result.stdout + result.stderr + self.read("nodes/lines.tsv")[-3000:])
        return result.stdout + result.stderr

    def toy(self, more="", **edits):
        return write_toy(self.place, more, **edits)

    def read(self, name):
        return "".join(file.read_text("utf-8", "replace")
                       for file in self.place.path.glob(f"out/runs/*/{name}"))


def main_with_hosts(*names):
    trial = "unshare --net --mount --pid --fork sh -c 'nft list tables && : <>$(losetup --find)'"
    if subprocess.run(trial, shell=True, check=False).returncode != 0:
        print("skipped: hosts need root, loop devices and nftables")
        sys.exit(SKIPPED)
    main(*names)
