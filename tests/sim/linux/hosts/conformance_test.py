"""conformance_test.py ON_HOSTS CASES: the kernel is the oracle for simulated hosts.

Each case prints the same natively and on a host, or is refused by name. It has the same trace with
--strace, and with forks. ONLY selects by a pattern.
"""

import contextlib
import os
import re
import shlex
import subprocess
import tempfile
import threading

from hosted import Hosted
from support.program import given, main
from support.waiting import SECONDS_MAX

SEEDS = 2 * int(os.environ.get("PLUMBLINE_CASES", "1"))


class Conformance(Hosted):
    maxDiff = None

    def natively(self, word):
        return subprocess.run([given.cases, word], cwd=self.folder, input="", text=True,
                              capture_output=True, check=True, umask=0o022,
                              timeout=SECONDS_MAX).stdout.splitlines()

    def file_system(self):
        return subprocess.check_output(["stat", "-fc%T", self.folder], text=True).strip()

    def compare(self, name, refusal):
        if name.startswith("on_disk") and self.file_system() not in ("ext2/ext3", "xfs"):
            self.skipTest(f"{self.folder} is on neither ext4 nor XFS; set TMPDIR")
        expected = self.natively(name)
        self.assertTrue(expected)
        for seed in range(SEEDS):
            words = "--summary", 1, "--seed", seed, f"1:exec {shlex.quote(str(given.cases))} {name}"
            run = self.on_hosts(*words)
            if refusal:
                self.assertRegex(run.stderr, f"called .*{refusal}.*not simulated")
            else:
                lines = re.split(r"^ns \d+ events ", run.stdout, flags=re.M)[0].splitlines()
                self.assertEqual((lines, run.returncode, run.stderr), (expected, 0, ""),
                                 f"seed {seed}")
        straced = self.on_hosts("--strace", 1, *words)
        self.assertEqual(straced.stdout, run.stdout, "--strace has changed the run")
        self.assertIn(" execve(", straced.stderr)
        events = int(re.search(r"^ns \d+ events (\d+)", run.stdout, re.M)[1])
        forked = self.on_hosts(*words, PLUMBLINE_FORKS=str(events // SEEDS + 1))
        self.assertEqual(forked.stdout, run.stdout, "a fork has changed the run")
        self.assertNotIn("in its fork", forked.stderr)

    def test_each_case_is_equal_or_refused(self):
        for name, refusal in (line.split(":") for line in self.natively("--hosts")):
            if re.search(os.environ.get("ONLY", ""), name):
                with self.subTest(name):
                    self.setUp()
                    self.compare(name, refusal)

    def test_a_fork_at_each_step_keeps_a_mapping_with_its_linked_file(self):
        for name in ("named_semaphore_is_opened_later",
                     "mapping_stays_with_the_other_name_of_its_file"):
            with self.subTest(name):
                run = self.on_hosts(f"1:exec {shlex.quote(str(given.cases))} {name}",
                                    PLUMBLINE_FORKS="1")
                self.assertEqual(run.stdout.splitlines(), self.natively(name))
                self.assertRegex(run.stderr, r"[1-9]\d+ forks")

    def test_fork_succeeds_while_the_machine_gets_new_folders(self):
        is_over = threading.Event()

        def make_folders():
            with contextlib.ExitStack() as folders:
                for _ in range(200):
                    folders.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))
                    is_over.wait(0.01)
                is_over.wait()

        maker = threading.Thread(target=make_folders)
        maker.start()
        self.addCleanup(maker.join)
        self.addCleanup(is_over.set)
        run = self.on_hosts("1:for i in 1 2 3 4 5; do sleep 1; done", PLUMBLINE_FORKS="10")
        self.assertRegex(run.stderr, r"[1-9]\d* forks")
        self.assertNotIn("in its fork", run.stderr)


main("on_hosts", "cases")
