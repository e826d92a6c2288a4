"""`plumbline crash` leaves what ext4 and XFS can, and no more: disk_rules_test.py PROGRAMS.

tests/sim/file_systems has the same cases on real file systems."""

import subprocess
import sys
import unittest

from support import Place, main
from support.program import SKIPPED


class Rules(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())
        for letter, count in (("a", 100), ("b", 1000), ("c", 100), ("d", 1500), ("e", 4096)):
            (self.place.path / letter).write_text(letter * count, "utf-8")

    def crash(self, setup, run, check, *words, code):
        ran = self.place.run(self.place.programs / "plumbline", "crash", "--setup", setup,
                             "--run", run, "--check", check, "--jobs=1", "--max-failures=1", *words,
                             text=True, timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def test_the_first_write_to_a_block_is_torn_only_under_posix(self):
        steps = (": >$DATA/f", "dd if=d of=$DATA/f bs=1500 status=none && sync $DATA/f && echo yes",
                 "n=$(tr -cd d <$DATA/f | wc -c); [ $n = 1500 ] || { [ $n = 0 ] && ! grep yes; }")
        self.assertIn("(100.0 %)", self.crash(*steps, code=0))
        self.assertIn("needs --file-system posix",
                      self.crash(*steps, "--file-system=posix", "--out=posix", code=1))

    def test_the_sync_of_another_file_saves_a_direct_overwrite(self):
        output = self.crash(
            "cp e $DATA/f; cp a $DATA/g",
            "dd if=d of=$DATA/f bs=512 count=1 oflag=direct conv=notrunc status=none &&"
            " cat b >>$DATA/g && sync $DATA/g && echo yes",
            "grep -q e $DATA/f && { ! grep -q yes || grep -q d $DATA/f; }", code=0)
        self.assertIn("(100.0 %)", output)

    def test_an_append_after_a_failed_sync_saves_the_rest_of_its_page(self):
        output = self.crash(
            "cp a $DATA/f",
            "cat b >>$DATA/f || exit; sync $DATA/f; cat c >>$DATA/f && sync $DATA/f && echo yes",
            "grep -q a $DATA/f && { ! grep -q yes || cat a b c | cmp - $DATA/f; }",
            "--fail-calls", code=0)
        self.assertIn("(100.0 %)", output)

    def test_a_repeated_sync_does_not_save_the_size_of_a_failed_one(self):
        output = self.crash(
            "cp e $DATA/f", "cat c >>$DATA/f && { sync $DATA/f || sync $DATA/f; } && echo yes",
            "n=$(wc -c <$DATA/f); echo size $n; ! grep -q yes || [ $n = 4196 ]",
            "--fail-calls", code=1)
        self.assertIn("failed-sync-of-f", output)


if __name__ == "__main__":
    if subprocess.run(["unshare", "-Urnm", "true"], check=False).returncode != 0:
        print("skipped: this machine forbids user namespaces")
        sys.exit(SKIPPED)
    main("programs")
