"""tools/campaign.py with the real program, in a tree with a few short scenarios."""

import json
import pathlib
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PLUMBLINE = pathlib.Path(sys.argv.pop(1)).resolve()
CALM = {
    "name": "calm",
    "mode": "liveness",
    "duration_ms": 4000,
    "quiet_ms": 3000,
    "cluster": {"nodes": 1},
    "workloads": [
        {"kind": "append-session", "clients": 2, "operations": 20, "keys": 1, "think_ms": [0, 10]}
    ],
}
BROKEN = {
    **CALM,
    "name": "broken",
    "system": "controller",
    "workloads": [{"kind": "get-put-counter", "clients": 4, "operations": 8, "think_ms": [0, 1]}],
}
# Stands for the program. If the file `interrupt` exists, it interrupts the second round.
PROGRAM = f"""#!/bin/sh
if [ -e interrupt ] && [ "$4" = 21 ]; then rm interrupt; kill -TERM $PPID; exit 130; fi
exec '{PLUMBLINE}' "$@"
"""


class Campaign(unittest.TestCase):
    def setUp(self):
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (self.path / "program").write_text(PROGRAM)
        (self.path / "program").chmod(0o755)
        self.add("a", CALM)
        self.git("init")
        self.first_seed = self.commit()

    def git(self, *words):
        """The same commits in each run, and so the same seeds."""
        fields = {"NAME": "test", "EMAIL": "test", "DATE": "2020-01-01T00:00:00Z"}
        variables = {f"GIT_{role}_{name}": value for name, value in fields.items()
                     for role in ("AUTHOR", "COMMITTER")}
        return subprocess.run(["git", *words], cwd=self.path, env=variables, capture_output=True,
                              text=True, check=True).stdout

    def commit(self):
        self.git("commit", "--allow-empty", "-m", "next")
        return int(self.git("rev-parse", "HEAD")[:16], 16)

    def seeds(self, out="out/campaign"):
        lines = (self.path / out / "results/a/results.jsonl").read_text().splitlines()
        return sorted(int(json.loads(line)["seed"], 16) for line in lines)

    def add(self, suite, scenario):
        folder = self.path / "scenarios/suites" / suite
        folder.mkdir(parents=True)
        (folder / "one.json").write_text(json.dumps(scenario))

    def campaign(self, *words, status=0):
        result = subprocess.run(
            [sys.executable, "-B", ROOT / "tools/campaign.py", "--program", "program", *words],
            cwd=self.path,
            capture_output=True,
            text=True,
            check=False,
        )
        self.assertEqual(result.returncode, status, result.stdout + result.stderr)
        return result.stdout + result.stderr

    def test_an_interrupted_campaign_covers_all_suites_and_continues(self):
        self.add("b", CALM)
        self.add("control", BROKEN)
        (self.path / "interrupt").touch()
        self.assertIn("| all 2 suites | 40 | 40 | 0 | 0 |", self.campaign("21", status=130))
        self.assertIn("| all 2 suites | 42 | 42 | 0 | 0 |", self.campaign("21"))
        self.assertEqual(
            (self.path / "out/campaign/results/a/results.jsonl").read_text().count("\n"), 21
        )

    def test_a_new_commit_gives_new_seeds_only_to_a_new_campaign(self):
        self.campaign("1")
        later = self.commit()
        self.campaign("2")
        self.assertEqual(self.seeds(), [self.first_seed, self.first_seed + 1])
        self.campaign("1", "--out=other")
        self.assertEqual(self.seeds("other"), [later])

    def test_a_named_first_seed_is_used_and_kept(self):
        self.assertIn("seven is no seed", self.campaign("1", "--seed-base=seven", status=2))
        self.campaign("2", "--seed-base=7")
        self.assertEqual(self.seeds(), [7, 8])
        self.assertIn("from seed 0x7", self.campaign("2", "--seed-base=9", status=2))

    def test_options_and_faults_that_never_met_are_listed(self):
        self.add("b", {**CALM, "options": {"upgrade": 1}})
        pause = {"id": 1, "kind": "pause", "at_us": 500_000, "duration_us": 1000, "nodes": [1]}
        self.add("c", {**CALM, "faults": [pause]})
        self.campaign("1")
        unmet = (self.path / "out/campaign/unmet.txt").read_text()
        self.assertIn("map: upgrade never met pause", unmet)
        self.assertNotIn("nodes", unmet)

    def test_builds_are_not_mixed(self):
        self.campaign("1")
        (self.path / "program").write_text("#!/bin/false\n")
        self.assertIn("a campaign of another build", self.campaign("2", status=2))
        self.assertIn("| `a` | 2 | 2 |", self.campaign("2", "--kept-build"))

    def test_a_failed_seed_fails_the_campaign(self):
        self.add("b", BROKEN)
        self.assertIn("`b` has failures", self.campaign("2", status=1))

    def test_a_control_that_passes_fails_the_campaign(self):
        self.add("control", CALM)
        self.assertIn("The control `one` must have a violation", self.campaign("1", status=1))


if __name__ == "__main__":
    unittest.main()
