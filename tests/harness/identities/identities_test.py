"""Different failures have different identities: identities_test.py PROGRAMS [CLASS]."""

import json
import os
import pathlib
import shutil
import sqlite3
import subprocess
import tempfile
import unittest

from support import ROOT, Place, given, main
from support.containers import require_hosts

HERE = pathlib.Path(__file__).resolve().parent
BUILT = pathlib.Path(tempfile.mkdtemp())
STUCK = BUILT / "stuck"
HANG = "command/crash/hang/node"
DEADLOCK = "lock_both,deposit+lock_both,withdraw"
TEST = "command/violation/test/"
SERVER = """DEFAULT_NODES=1 START_WITHIN=2 RECOVER_WITHIN=2 FAILOVER_WITHIN=0 TEST_COMMANDS=t
ready() { :; }
"""
GTEST = """#include <gtest/gtest.h>
TEST(Sum, Adds) { EXPECT_EQ(1 + 1, 3); }
TEST(Name, Equal) {
  EXPECT_TRUE(false);
}
TEST(Name, Fine) {}
"""
TAP = r"printf '1..2\nnot ok 1 - adds\n# at t/sum.t line 7.\nnot ok 2 - divides\n'; exit 1"


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def write(self, name, text):
        path = self.place.path / name
        path.parent.mkdir(exist_ok=True)
        path.write_text(text, "utf-8")
        path.chmod(0o755)

    def read(self, name):
        return (self.place.path / name).read_text("utf-8")

    def tool(self, *words, code=1):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.output = ran.stdout + ran.stderr
        self.assertEqual(ran.returncode, code, self.output)
        return self.output

    def campaign(self, *words, code=1):
        """Returns the failures of the report, by their identities."""
        shutil.rmtree(self.place.path / "out", ignore_errors=True)
        self.tool(*words, "--jobs=1", "--out=out", "--progress=none", code=code)
        suite = json.loads(self.read("out/suite.json"))
        return {one["identity"]: one for one in suite.get("failures", [])}

    def sim(self, *words, code=1):
        return self.campaign("sim", "--faults=none", "--seed=1", "--explain=0", *words, code=code)

    def run_line(self, line, *words, code=1):
        return self.sim(f"--run={line}", "--time=5", *words, code=code)

    def run_commands(self, *words, start="sleep 1000", code=1, **commands):
        self.write("s.sh", SERVER + f"start() {{ exec {start}; }}\n")
        for name, text in commands.items():
            self.write(f"t/{name}", f"#!/bin/sh\n{text}\n")
        return self.sim("--server=s.sh", "--time=2", *words, code=code)

    def accept(self, *identities):
        self.write("accepted", "".join(f"{one} 2999-01-01\n" for one in identities))
        return "--accept=accepted"

    def assert_only(self, failures, identity):
        self.assertEqual(list(failures), [identity], self.output)

    def assert_each_counts(self, line, first, second):
        self.assertEqual(set(self.run_line(line, self.accept(TEST + first))),
                         {TEST + first, TEST + second})

    def assert_reported(self, *texts):
        for report in self.output, *map(self.read, ("out/junit.xml", "out/suite.html")):
            for text in texts:
                self.assertIn(text, report)


class Hangs(Case):
    def test_a_deadlock_has_the_functions_of_its_cycle_in_any_order(self):
        for bug in "deadlock", "reversed", "crowded":
            self.assert_only(self.run_line(f"{STUCK} {bug}"), f"{HANG}/with:{DEADLOCK}")

    def test_a_server_that_keeps_a_command_waiting_has_its_stuck_threads(self):
        for bug, detail in ("crowded", DEADLOCK), ("flush", "await_flush"):
            failures = self.run_commands(start=f"{STUCK} {bug} serves",
                                         singleton_driver_a="exec sleep 1000")
            self.assert_only(failures,
                             f"server/liveness/endless-command/singleton_driver_a/with:{detail}")


class Runners(Case):
    def test_googletest_needs_no_option_also_in_a_test_command(self):
        self.write("sum_test.cc", GTEST)
        self.place.run("c++", "sum_test.cc", "-o", "tests", "-lgtest", "-lgtest_main", timeout=None)
        self.assert_each_counts("./tests", "Sum.Adds", "Name.Equal")
        self.assert_reported("Sum.Adds fails at sum_test.cc:2: Expected equality",
                             "Name.Equal fails at sum_test.cc:4: Value of: false")
        (further,) = (self.place.path / "out/runs").glob("run-0x1-*")
        self.assertRegex(self.tool("replay", further), r"(?m)^(?!note).*Name.Equal fails at")
        self.run_line("./tests", self.accept(TEST + "Sum.Adds", TEST + "Name.Equal"), code=0)
        failures = self.run_commands(singleton_driver_a=f"exec {self.place.path}/tests")
        self.assertEqual({one.partition("/with:")[2] for one in failures},
                         {"Sum.Adds", "Name.Equal"})

    def test_a_failed_test_counts_although_a_pipe_loses_the_status(self):
        line = "(echo 1..1; echo %s 1 - adds; exit 1) | cat"
        self.assert_only(self.run_line(line % "not ok"), TEST + "adds")
        (identity,) = self.run_commands(singleton_driver_a=line % "not ok")
        self.assertRegex(identity, "/with:adds$")
        self.run_line(line % "ok", code=0)
        self.run_commands(singleton_driver_a=line % "ok", code=0)

    def test_a_secret_in_a_report_is_masked(self):
        self.place.environment["TOKEN"] = "k7Qx2mVz9pLw"
        self.run_line('echo "<testsuite><testcase name=\'logs in with $TOKEN\'><failure>$TOKEN is '
                      'refused</failure></testcase></testsuite>" >r.xml; exit 1')
        self.assert_reported("logs in with ${TOKEN} fails: ${TOKEN} is refused")
        self.assertNotIn("k7Qx2mVz9pLw", self.read("out/results.jsonl"))


class Commands(Case):
    REASON = "server/violation/assertion/anytime_check-exits-with-status-0/with:"
    CHECK = ('if [ -e /tmp/seen ]; then echo "the balance of $$ is wrong in $(mktemp)"; '
             'else touch /tmp/seen; echo "the server is unreachable"; fi; exit 1')

    def test_each_reason_of_a_test_command_is_a_failure(self):
        first = self.REASON + "the-server-is-unreachable"
        second = self.REASON + "the-balance-of-is-wrong-in"
        failures = self.run_commands(self.accept(first), anytime_check=self.CHECK)
        self.assertEqual(set(failures), {first, second})
        self.assert_reported("the server is unreachable", "is wrong in /")
        self.assertIn("is wrong in", self.read("out/suite.md"))
        (further,) = (self.place.path / "out/runs").glob("*-0x1-*")
        self.assertRegex(self.tool("replay", further), r"(?m)^(?!note).*is wrong in")
        self.run_commands(self.accept(first, second), code=0)


class WithLedger(Case):
    """The program has the deadlock that the file `bug` names."""

    LINE = f"{STUCK} $(cat bug)"

    def night(self, bug, *words, code):
        self.write("bug", bug)
        return self.run_line(self.LINE, *words, code=code)

    def put_hang_into_released_ledger(self, archive):
        """Its only entry becomes one that 0.6.0 would have made for the deadlock."""
        shutil.unpack_archive(ROOT / "tests/released/testdata" / archive, self.place.path)
        self.night("deadlock", code=1)
        run = {**json.loads(self.read("out/runs/run-0x1/run.json")), "identity": HANG}
        with sqlite3.connect(self.place.path / "ledger.db") as ledger:
            ledger.execute("UPDATE failures SET identity = ?, signature = 'crash/hang', verdict = "
                           """'crash', scenarios = '["run"]', saved_run = ?""",
                           (HANG, json.dumps(run)))
            ledger.execute("UPDATE results SET identity = ?", (HANG,))
            ledger.execute("UPDATE campaigns SET date = '2020-01-01'")
            if ledger.execute("PRAGMA user_version").fetchone() == (2,):
                ledger.execute("UPDATE campaigns SET time = date")

    def assert_one_deadlock_inherits(self, archive):
        self.put_hang_into_released_ledger(archive)
        words = "--ledger=ledger.db", self.accept(HANG)
        (heir,) = self.night("deadlock", *words, code=0).values()
        self.assertEqual((heir["identity"], heir["status"], heir["first"]["date"]),
                         (f"{HANG}/with:{DEADLOCK}", "known", "2020-01-01"))
        self.assertIn(f"now counts only for {heir['identity']}", self.output)
        other = self.night("reply", *words, code=1)[f"{HANG}/with:await_reply+main"]
        self.assertEqual((other["status"], other["accepted_until"]), ("new", ""))


class Upgrades(WithLedger):
    def test_one_deadlock_inherits_the_entry_in_a_ledger_of_version_2(self):
        self.assert_one_deadlock_inherits("server-d93b3e23.tar.gz")

    def test_without_a_ledger_a_former_identity_accepts_only_a_single_failure(self):
        former = "command/crash/exit-not-ok---divides/node"
        self.run_line(TAP.replace("not ok 1", "ok 1"), self.accept(former), code=0)
        self.run_line(TAP, self.accept(former))
        self.assertIn(f"in its place: {TEST}adds {TEST}divides", self.output)


class Long(WithLedger):
    def test_one_deadlock_inherits_the_entry_in_a_ledger_of_version_1(self):
        self.assert_one_deadlock_inherits("bin-3476e84.tar.gz")

    def test_an_accepted_deadlock_hides_no_other_hang(self):
        accepted = self.accept(*self.run_line(f"{STUCK} deadlock"))
        self.campaign("sim", f"--run={STUCK} reversed", accepted, "--seeds=2", code=0)
        for bug, detail in ("audit", "lock_both,audit+lock_both,deposit"), (
                "reply", "await_reply+main"):
            self.assert_only(self.run_line(f"{STUCK} {bug}", accepted), f"{HANG}/with:{detail}")

    def test_two_assertions_of_one_function_differ(self):
        for bug, word in ("unsorted", "issorted"), ("duplicate", "isunique"):
            self.assert_only(self.run_line(f"{STUCK} {bug}"),
                             f"command/crash/SIGABRT-in-main/node/with:Assertion-{word}-failed")

    def test_a_check_that_hangs_or_crashes_at_a_crash_point_has_its_functions(self):
        for bug, detail in ("deadlock", f"hang-in-{DEADLOCK}"), ("index", "SIGSEGV-in-read_index"):
            failures = self.campaign("crash", "--run=echo a >$DATA/f", "--max-failures=1",
                                     f"--check=[ ! -e $DATA/f -o -s $DATA/f ] || {STUCK} {bug}")
            self.assertEqual({one.partition("/with:")[2] for one in failures}, {detail})

    def test_a_report_counts_in_any_folder_unless_it_is_older_than_the_command(self):
        for name in "old", "a", "b":
            self.write(f"{name}.xml", f'<testsuite><testcase name="{name}"><failure/></testcase>'
                                      "</testsuite>")
        self.assert_each_counts("cp a.xml new.xml; cp b.xml $DATA/report; exit 1", "a", "b")

    def test_accepted_tests_hide_no_crash_after_them(self):
        line = TAP.replace("exit 1", f"{STUCK} entry")
        self.assertIn("command/crash/SIGSEGV-in-read_entry/node",
                      self.run_line(line, self.accept(TEST + "adds", TEST + "divides")))

    def test_a_test_command_that_crashes_has_its_functions(self):
        failures = self.run_commands(singleton_driver_a=f"{STUCK} entry")
        self.assertEqual({one.partition("/with:")[2] for one in failures},
                         {"SIGSEGV-in-read_entry"})

    def test_the_whole_message_of_a_command_counts_without_its_values(self):
        def identities(message):
            return set(self.run_line(f"echo 'the check of the bank has failed; {message}'; exit 1"))

        lost = identities("17 rows of /tmp/a are lost")
        self.assertEqual(lost, identities("5 rows of /srv/b are lost"))
        self.assertNotEqual(lost, identities("17 rows of /tmp/a are doubled"))

    def test_tap_on_stdout_counts(self):
        self.assert_each_counts(TAP, "adds", "divides")
        self.assert_reported("adds fails at sum.t:7")

    def test_pytest_needs_no_option(self):
        self.write("test_sum.py", "def test_adds():\n    assert 1 + 1 == 3\n"
                                  "def test_name():\n    raise KeyError('a')\n")
        self.assert_each_counts("/usr/bin/python3 -m pytest", "test_sum.test_adds",
                                "test_sum.test_name")
        self.assert_reported("test_sum.test_adds fails at test_sum.py:2: assert")

    def test_the_runner_of_node_needs_no_option(self):
        self.write("sum.test.js", "const {describe, it} = require('node:test');\n"
                                  "it('adds', () => {\n  throw new Error('no sum'); });\n"
                                  "describe('name', () => it('is equal', () => { throw 1; }));\n")
        self.assert_each_counts("node --test", "sum.test.js/adds", "sum.test.js/name/is-equal")
        self.assert_reported("adds fails at sum.test.js:3")

    def test_a_deadlock_of_python_has_its_functions(self):
        self.write("stuck.py", "import threading\nlock = threading.Lock()\n"
                               "def refresh():\n    lock.acquire()\n    lock.acquire()\n"
                               "threading.Thread(target=refresh).start()\n")
        self.assert_only(self.run_line("/usr/bin/python3 stuck.py"), f"{HANG}/with:refresh")

    def test_a_deadlock_that_go_detects_has_its_goroutines(self):
        subprocess.run(["go", "build", "-o", BUILT / "go", HERE / "stuck.go"], check=True,
                       env={**os.environ, "GOCACHE": str(BUILT / "cache"), "CGO_ENABLED": "0"})
        for bug in "produce", "publish":
            self.assert_only(self.run_line(f"{BUILT}/go {bug}"),
                             f"command/crash/fatal-in-main.main/node/with:main.{bug}")

    def test_a_deadlock_of_java_has_its_methods(self):
        subprocess.run(["javac", "-d", self.place.path, HERE / "../stacks/Faulty.java"], check=True)
        (identity,) = self.run_line("java -Xint -cp . Faulty")
        self.assertRegex(identity, rf"^{HANG}/with:Faulty.lockBoth,[\w.,]+\+Faulty.lockBoth,")


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, BUILT)
    require_hosts(given.programs / "plumbline")
    subprocess.run(["cc", "-pthread", HERE / "stuck.c", "-o", STUCK], check=True)


if __name__ == "__main__":
    main("programs")
