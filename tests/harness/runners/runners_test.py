"""`sim --run` with test runners, and with commands that never pass: runners_test.py PROGRAMS."""

import json
import os
import pathlib
import re
import shutil
import unittest

from support import Place, given, main
from support.containers import require_hosts

TEST = "command/violation/test/"
# The seed decides this number, from 0 to 255.
DRAW = "$(od -An -N1 -tu1 /dev/urandom)"
GO = """package sum
import "testing"
func TestAdds(t *testing.T) { t.Error("no sum") }
func TestName(t *testing.T) { t.Run("is equal", func(t *testing.T) { t.Fatal("differs") }) }
func TestCounts(t *testing.T) {}
"""
RUST = """#[test] fn adds() { assert_eq!(1 + 1, 3); }
#[test] fn name() { panic!("no name"); }
"""
JAVA = """import org.junit.jupiter.api.*;
class SumTest {
  @Test void adds() { Assertions.assertEquals(3, 1 + 1); }
  @Test void name() { throw new IllegalStateException("no name"); }
}
"""
JARS = ("junit-jupiter-api junit-jupiter-engine junit-platform-commons junit-platform-console "
        "junit-platform-engine junit-platform-launcher junit-platform-reporting opentest4j picocli "
        "opentest4j-reporting-events opentest4j-reporting-schema apiguardian-api")
USES_FREED = """#include <stdlib.h>
int read_entry(int* entry) { return *entry; }
int main(int count, char** words) {
  int* entry = calloc(1, 4);
  if (count > 1) free(entry);
  return read_entry(entry);
}
"""


def tap(**tests):
    """A line whose tests each pass under their condition of the shell."""
    lines = (f"[ {test} ] || printf 'not '; echo ok - {name}" for name, test in tests.items())
    return f"n={DRAW}; echo 1..{len(tests)}; " + "; ".join(lines)


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def write(self, name, text):
        (self.place.path / name).parent.mkdir(parents=True, exist_ok=True)
        (self.place.path / name).write_text(text, "utf-8")

    def run_here(self, *words, code=0):
        ran = self.place.run(*words, text=True, timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def tool(self, *words, code):
        return self.run_here(self.place.programs / "plumbline", *words, code=code)

    def sim(self, line, *words, code, is_fresh=True):
        if is_fresh:
            shutil.rmtree(self.place.path / "out", ignore_errors=True)
        return self.tool("sim", f"--run={line}", "--explain=0", "--check-determinism=0", *words,
                         code=code)

    def results(self):
        lines = (self.place.path / "out/results.jsonl").read_text("utf-8").splitlines()
        return [json.loads(line) for line in lines]

    def assert_failures(self, line, *sentences):
        told = self.sim(line, "--seed=1", "--faults=none", code=1)
        self.assertCountEqual(re.findall(r"(?m)^  (.* fails at \S+):", told), sentences)


class Constant(Case):
    def test_a_command_that_never_passes_is_no_finding(self):
        line = "echo the cache is missing; exit 1"
        told = self.sim(line, code=2)
        self.assertRegex(told, r"(?s)fails in each of \d+ schedules.*output:\n  the cache is miss")
        self.assertEqual(self.results(), [])
        self.assertIn("identical", self.tool("replay", "out/runs/run-0x1", code=1))
        self.sim(line, "--seed=1", code=1, is_fresh=False)

    def test_a_failure_in_most_schedules_is_a_finding_also_if_no_seed_of_the_campaign_passes(self):
        self.sim(f"[ {DRAW} -lt 26 ]", "--seeds=2", "--faults=none", code=1)
        self.assertEqual([one["verdict"] for one in self.results()], ["crash", "crash"])

    def test_tests_that_fail_in_turn_are_findings(self):
        self.sim(tap(low="$n -lt 128", high="$n -ge 128"), "--faults=none", code=1)

    def test_an_accepted_test_that_always_fails_neither_hides_another_nor_ends_the_campaign(self):
        self.write("accepted", f"{TEST}broken 2999-01-01\n")
        told = self.sim(tap(broken="$n -lt 0", racy="$n -ge 64"), "--faults=none",
                        "--accept=accepted", code=1)
        self.assertIn(f"identity: {TEST}racy", told)
        self.sim(tap(broken="$n -lt 0", other="$n -lt 0"), "--accept=accepted", code=1)


class Budget(Case):
    def test_the_default_ends_at_the_first_failure(self):
        told = self.sim(f"[ {DRAW} -ge 64 ]", "--faults=none", "--jobs=1", code=1)
        *passes, last = (one["verdict"] for one in self.results())
        self.assertEqual((passes, last), (["pass"] * len(passes), "crash"))
        self.assertIn(f"ran {len(passes) + 1} schedule", told)

    def test_a_budget_takes_the_place_of_a_number_of_seeds(self):
        self.sim(f"[ {DRAW} -ge 128 ]", "--faults=none", "--time-budget=9999", "--jobs=1",
                 "--max-failures=15", code=1)
        self.assertGreater(len(self.results()), 20)


class Tools(Case):
    def test_a_build_with_address_sanitizer_passes_or_names_its_error(self):
        self.write("entry.c", USES_FREED)
        self.run_here("cc", "-g", "-fsanitize=address", "entry.c")
        self.sim("./a.out && ASAN_OPTIONS=verbosity=0 ./a.out", "--seed=1", "--faults=none", code=0)
        told = self.sim("./a.out frees", "--seed=1", "--faults=none", code=1)
        self.assertIn("heap_use_after_free in read_entry (entry.c:2", told)
        self.assertIn("command/crash/heap_use_after_free-in-read_entry,main/node", told)

    def test_the_first_preflight_does_not_find_the_folder_of_the_results(self):
        self.sim("cat */*.json", "--seed=1", "--faults=none", code=1)
        inputs = (self.place.path / "out/runs/run-0x1/inputs.tsv").read_text("utf-8")
        self.assertNotIn("./out", inputs)

    def test_ctest_names_its_tests(self):
        self.write("CTestTestfile.cmake", 'add_test(adds sh -c "echo sum.c:3: no; exit 1")\n'
                                          "add_test(counts true)\n")
        self.assert_failures("ctest", "adds fails at sum.c:3")


class Long(Case):
    def test_a_hang_in_every_schedule_has_its_stacks(self):
        self.assertRegex(self.sim("sleep 100", "--time=5", code=2), '(?s)hangs.*thread "sleep"')

    def test_neither_jobs_nor_seeds_change_whether_a_command_can_pass(self):
        line = f"[ {DRAW} -lt 0 ]"
        self.assertEqual(self.sim(line, "--jobs=1", "--seeds=1", "--progress=none", code=2),
                         self.sim(line, "--jobs=30", "--seeds=500", "--progress=none", code=2))
        for jobs in 1, 30:
            self.sim(f"[ {DRAW} -lt 13 ]", f"--jobs={jobs}", "--faults=none", code=1)

    def test_the_default_has_at_least_20_seeds_and_little_progress(self):
        told = self.sim("true", "--faults=none", code=0)
        self.assertGreaterEqual(len(self.results()), 20)
        self.assertNotIn("%", told.partition("scenario")[0])

    def test_go_uses_the_cache_of_its_builds_but_not_of_its_results(self):
        self.write("go.mod", "module sum\ngo 1.19\n")
        self.write("sum_test.go", GO)
        cache = pathlib.Path(self.enterContext(Place()).path)
        self.place.environment.update(GOCACHE=str(cache), GOFLAGS="")
        self.run_here("go", "test", "-run=Counts", "./...")
        before = sorted(cache.rglob("*"))
        self.assert_failures("go test ./...", "sum.TestAdds fails at sum_test.go:3",
                             "sum.TestName/is_equal fails at sum_test.go:4")
        self.sim("go test -x -run=Counts ./... >log 2>&1 && ! grep 'cached\\|/compile ' log",
                 "--seed=1", "--faults=none", code=0)
        self.assertIn("add -count=1", self.sim("GOFLAGS= go test -run=Counts ./...", "--seed=1",
                                               "--faults=none", code=4))
        self.assertEqual(sorted(cache.rglob("*")), before)

    def test_cargo_builds_what_has_changed_in_a_member_of_a_workspace(self):
        self.write("Cargo.toml", '[workspace]\nmembers = ["sum"]\n')
        self.write("sum/Cargo.toml", '[package]\nname = "sum"\nversion = "0.1.0"\n')
        self.write("sum/src/lib.rs", "")
        self.place.environment["HOME"] = os.environ["HOME"]  # which may have the toolchain
        self.run_here("cargo", "test", "--no-run", "--offline")
        self.write("sum/src/lib.rs", RUST)
        told = self.run_here("env", "-C", "sum", self.place.programs / "plumbline", "sim",
                             "--run=cargo test", "--seed=1", "--faults=none", "--explain=0", code=1)
        self.assertRegex(told, "(?s)adds fails at lib.rs:1: assertion.*name fails at lib.rs:2")

    def test_the_console_launcher_of_junit_names_its_tests(self):
        self.write("SumTest.java", JAVA)
        path = ":".join(f"/usr/share/java/{jar}.jar" for jar in JARS.split())
        self.run_here("javac", "-cp", path, "SumTest.java")
        self.assert_failures(
            f"java -cp {path}:. org.junit.platform.console.ConsoleLauncher -c SumTest",
            "SumTest.adds fails at SumTest.java:3", "SumTest.name fails at SumTest.java:4")


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
