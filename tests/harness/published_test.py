"""The published findings of examples/crash-points/README.md: published_test.py PROGRAMS [CLASS]."""

import json
import os
import platform
import re
import unittest

from harness.crash_points.budget import status_within_budget
from support import ROOT, Place, given, main
from support.containers import require_hosts

ROWS = ROOT / "examples/crash-points"
CACHED = "still found the unwritten pages in the cache"
# Patterns for the end of the failure's identity, and for its report or the check's output.
SHORT = {
    "gdbm-store": ("lost-write-of-db", "the stored key is lost"),
    "git-order": ("lost-(link-to|mkdir-of)-.git/objects/.*", "missing blob"),
    "sqlite-commit": ("lost-removal-of-db-journal", "the commit is lost"),
    "sqlite-failed-commit": ("failed-sync-of-db-wal", CACHED),
}
LONG = {
    "etcd-first-start": ("lost-write-of-etcd/member/snap/db",
                         "invalid database|bus error|file size too small"),
    "gdbm-create": ("not-atomic-after-write-of-db", "_gdbm.error"),
    "git-rename": ("lost-write-of-.git/(index|refs/heads/main).lock", "fatal: "),
    "hg-commit": (r"lost-write-of-a/.hg/store/.*\.i", "integrity errors"),
    "leveldb-failed-put": (r"failed-sync-of-\*.log", CACHED),
    "leveldb-order": (r"lost-write-of-\*.log", "an earlier put is lost"),
    "leveldb-repair": (r"lost-write-of-\*.log", "a value that nobody wrote"),
    "postgres-failed-commit": ("failed-sync-of-pg_wal/.*", CACHED),
    "postgres-statistics": ("lost-write-of-pg_stat/pgstat.tmp", "corrupted statistics file"),
    "redis-acl": ("lost-(write-of|rename-to)-users.acl.*", "joe is lost"),
    "zookeeper-snapshot": ("lost-write-of-version-./snapshot.*", "No snapshot found"),
}
# Another failure can come first in these, so they go on to their last point.
SEVERAL_FAILURES = ("etcd-first-start", "gdbm-create")
# All points of these controls would take many minutes.
LARGE = ("hg-commit", "postgres-statistics")


class Rows(unittest.TestCase):
    def run_row(self, row, *options, control, code):
        """Returns the note on the checked points, and each failure's identity and texts.
        Prints the figures of the README."""
        with Place() as place:
            place.environment.update(PATH="/usr/bin:/bin", CONTROL="1" * control,
                                     PLUMBLINE=str(place.programs / "plumbline"))
            cpu = sum(os.times()[2:4])
            ran = place.run(ROWS / "run", row, "--jobs=1", "--out=out", *options, text=True,
                            timeout=None)
            cpu = sum(os.times()[2:4]) - cpu
            if control and row in LARGE:
                code = status_within_budget(place.path / "out")
            self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
            [checked] = re.findall(r"checked .* disks?", ran.stdout)
            print(f"{row}{', control' * control}: {cpu:.1f} CPU s, {checked}", flush=True)
            out = place.path / "out"
            results = map(json.loads, (out / "results.jsonl").read_text("utf-8").splitlines())
            return checked, [
                (one["identity"].split("/", 3)[3].partition("/with:")[0], one["sentence"]
                 + (out / one["run"] / "nodes/n1.log").read_text("utf-8", "replace"))
                for one in results if one.get("verdict") == "violation" and one.get("run")]

    def check(self, row, identity, symptom):
        limit = [] if row in SEVERAL_FAILURES else ["--max-failures=1"]
        _, failures = self.run_row(row, "--time-budget=0", *limit, control=False, code=1)
        self.assertTrue(any(re.fullmatch(identity, name) and re.search(symptom, text)
                            for name, text in failures), failures)
        budget = 120 if row in LARGE else 0
        checked, _ = self.run_row(row, f"--time-budget={budget}", control=True, code=0)
        if not budget:
            self.assertRegex(checked, r"checked (\d+) of \1 crash points")

    def check_all(self, rows):
        for row, expected in rows.items():
            with self.subTest(row):
                self.check(row, *expected)


class Short(Rows):
    def test_each_row_fails_as_published_and_its_control_passes(self):
        self.check_all(SHORT)

    def test_each_row_has_a_test_and_a_wrapper_of_under_20_lines(self):
        lines = {file.stem: file.read_text("utf-8").count("\n") for file in ROWS.glob("*-*")}
        rows = re.findall(r"^\| `([\w-]+)` \|", (ROWS / "README.md").read_text("utf-8"), re.M)
        self.assertEqual(set(lines), set(rows))
        self.assertEqual(set(lines), {*SHORT, *LONG})
        self.assertLess(max(lines.values()), 20, lines)


@unittest.skipUnless(platform.freedesktop_os_release().get("VERSION_CODENAME") == "bookworm",
                     "these rows need the versions of Debian 12; later ones have some of the fixes")
class Long(Rows):
    def test_each_row_fails_as_published_and_its_control_passes(self):
        self.check_all(LONG)


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
