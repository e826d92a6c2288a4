"""What `sim --server` needs of a machine, and of CI: machines_test.py PLUMBLINE."""

import os
import pathlib
import re
import subprocess
import tarfile
import tempfile
import unittest

from support import given, main
from support.containers import forbidding, other_machine, require_hosts

SIM = "sim --server server.sh -w set --nodes 1 --clients 1 --time 1 --faults none --seeds 2"
SECCOMP = "start the container with --security-opt seccomp=unconfined"


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def call(self, *words, code=0, **variables):
        done = subprocess.run(words, cwd=self.folder, text=True, capture_output=True, check=False,
                              env={"PATH": "/usr/bin:/bin", **variables})
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def plumbline(self, line, code=0, under=()):
        return self.call(*under, given.plumbline, *line.split(), code=code)


class Probe(Case):
    def test_a_machine_without_restrictions_boots_a_host(self):
        """Otherwise a bug in the boot would only make all tests of hosts skip."""
        trial = subprocess.run("unshare -Urnmi mount -t tmpfs own /dev".split(), check=False)
        status = pathlib.Path("/proc/self/status").read_text("utf-8")
        if trial.returncode != 0 or "Seccomp:\t0" not in status or os.uname().machine != "x86_64":
            self.skipTest("this machine has restrictions")
        self.assertIn("ok   sim --server has a host that boots", self.plumbline("doctor --server"))


class Restrictions(Case):
    def setUp(self):
        super().setUp()
        require_hosts(given.plumbline)
        self.plumbline("new --server .")

    def advice(self, under):
        doctor = self.plumbline("doctor --server", code=3, under=under)
        (advice,) = re.findall("note sim --server lacks a host that boots: (.*)", doctor)
        self.assertIn(advice, self.plumbline(SIM, code=2, under=under))
        return advice

    def test_doctor_and_sim_have_the_same_advice_for_each_forbidden_call(self):
        for call in ("mount", "unshare", "setns", "ptrace"):
            with self.subTest(call):
                self.assertRegex(self.advice(forbidding(call)), f"^cannot [^;]*; {SECCOMP}")

    def test_all_missing_settings_are_named(self):
        # The limits belong to the new namespace of `unshare`.
        limits = "cd /proc/sys/user; echo 0 | tee max_user_namespaces max_net_namespaces"
        if subprocess.call(["unshare", "-Ur", "sh", "-c", limits], stdout=subprocess.DEVNULL) != 0:
            self.skipTest("/proc/sys is read-only")
        under = ["unshare", "-Ur", "sh", "-c", f'({limits}); exec "$@"', "-", *forbidding("mount")]
        self.assertRegex(self.advice(under), f"{SECCOMP}.*max_user_namespaces=.*max_net_")

    def test_the_tests_skip_where_mount_is_forbidden(self):
        with self.assertRaisesRegex(unittest.SkipTest, SECCOMP):
            require_hosts(*forbidding("mount"), given.plumbline)

    def test_a_processor_below_the_fixed_one_is_named_once_and_stops_nothing(self):
        under = other_machine(self.folder, without="avx2")
        for line in ("doctor --server", SIM):
            told = self.plumbline(line, under=under)
            self.assertEqual(told.count("lacks a processor with avx2"), 1)
            self.assertNotIn("do not repeat here", told)


class Workflows(Case):
    def workflow(self, folder="."):
        return (self.folder / folder / ".github/workflows/plumbline.yml").read_text("utf-8")

    def test_each_workflow_has_the_url_because_a_fork_gets_no_variables(self):
        for number, kind in enumerate(("", "--server", "--language go")):
            self.plumbline(f"new {number} {kind} --archive https://example.org/a.tar.gz?b=1&c")
        workflows = list(self.folder.glob("*/.github/workflows/*"))
        self.assertEqual(len(workflows), 4)
        for path in workflows:
            self.assertIn("|| 'https://example.org/a.tar.gz?b=1&c' }}", path.read_text("utf-8"))

    def test_a_url_that_would_break_the_workflow_is_refused(self):
        for url in ("a.tar.gz", "https://example.org/it's", "https://example.org/}}"):
            self.assertIn("needs a URL", self.plumbline(f"new a --archive {url}", code=2))

    def test_the_steps_for_a_server_lift_the_restriction_and_run_seeds(self):
        require_hosts(given.plumbline)
        self.assertIn("put the URL", self.plumbline("new --server ."))
        self.assertNotIn("container:", self.workflow())
        with tarfile.open(self.folder / "archive.tar.gz", "w:gz") as archive:
            archive.add(self.folder / "server.sh", "plumbline/bin/file")
        # `sudo` only prints its command, so this machine stays as it is.
        prelude = (f'sudo() {{ echo "$@"; tar -tz; }}; plumbline() {{ "{given.plumbline}" "$@"; }};'
                   "exec <archive.tar.gz; ")
        steps = re.findall("- run: (.*)", self.workflow())
        script = "\n".join([prelude, *steps]).replace("--seeds", "--nodes 1 --time 3 --seeds")
        told = self.call("bash", "-ec", script, WORKLOAD="set", SEEDS="1", GITHUB_SHA="5f" * 20,
                         PLUMBLINE_ARCHIVE=f"file://{self.folder}/archive.tar.gz")
        self.assertRegex(told, "(?s)sysctl kernel.apparmor_restrict_unprivileged_userns=0"
                               ".*tar -xz[^\n]*\nplumbline/bin/file.*has a host that boots")
        self.assertTrue((self.folder / "out/suite.html").exists())


main("plumbline")
