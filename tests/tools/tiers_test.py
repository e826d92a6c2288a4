"""./dev test in a small project, and its choice of tests in this tree: tiers_test.py BUILD."""

import contextlib
import pathlib
import shutil
import unittest

from dev_test import InProject
from support import ROOT, given, main
from tools.tiers import catalog, release
from tools.tiers.runner import FAILED, PASSED, SKIPPED, Result, Runner

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(plumbline NONE)
enable_testing()
include(cmake/tests.cmake)
foreach(target generated_headers plumbline plumbd plumbctl)
  add_custom_target(${target})
endforeach()
add_subdirectory(tests)
"""


class SmallProject(InProject):
    def setUp(self):
        super().setUp()
        (self.path / "CMakeLists.txt").write_text(PROJECT)
        for folder in ("cmake", "tests/schedule"):
            shutil.copytree(ROOT / folder, self.path / folder)
        shutil.copy(ROOT / "tests/CMakeLists.txt", self.path / "tests")
        for script, status in (("tidy/style", 0), ("operating/day", 0), ("new/one", 1)):
            self.write(f"{script}_test.py", f"raise SystemExit({status})")

    def write(self, name, text):
        (self.path / "tests" / name).parent.mkdir(exist_ok=True)
        (self.path / "tests" / name).write_text(text)

    def expect(self, *words, status, counts):
        result = self.call("./dev", "test", *words)
        self.assertEqual((result.returncode, result.stdout.splitlines()[-1:]), (status, [counts]),
                         result.stdout + result.stderr)

    def test_a_failed_check_of_the_tree_ends_the_first_tier(self):
        self.expect(status=0, counts="2 passed, 0 failed, 0 skipped")
        self.write("tidy/style_test.py", "raise SystemExit(1)")
        self.expect(status=1, counts="0 passed, 1 failed, 0 skipped")

    def test_a_new_script_is_found_and_a_missing_program_fails(self):
        self.expect("./tests/new/", status=1, counts="0 passed, 1 failed, 0 skipped")
        self.write("new/two_test.py", "raise SystemExit(77)")
        self.write("new/CMakeLists.txt", "plumbline_test(absent . ./absent)")
        self.expect("tests/new", status=1, counts="0 passed, 2 failed, 1 skipped")

    def test_only_a_step_that_has_passed_with_the_same_files_is_left_out(self):
        def steps_that_run():
            runner = Runner()
            release.run_steps(runner, {
                name: lambda runner, name=name: runner.results.append(Result(name, name, 1))
                for name in (FAILED, PASSED, SKIPPED)})
            return [result.name for result in runner.results if result.seconds]

        self.call("git", "init")
        shutil.copy(ROOT / ".gitignore", self.path)
        with contextlib.chdir(self.path):
            self.assertEqual(steps_that_run(), [FAILED, PASSED, SKIPPED])
            self.assertEqual(steps_that_run(), [FAILED, SKIPPED])
            self.write("new/one_test.py", "")
            self.assertEqual(steps_that_run(), [FAILED, PASSED, SKIPPED])


class ThisTree(unittest.TestCase):
    def setUp(self):
        self.enterContext(contextlib.chdir(ROOT))
        self.tests = catalog.read_catalog(given.build)

    def names_for(self, path):
        return [test.name for test in catalog.tests_of_path(self.tests, pathlib.Path(path))]

    def test_a_path_selects_its_own_tests(self):
        for path, name in (("nodes/etcd/mvcc/store.h", "test_nodes_mvcc"),
                           ("nodes/fiber", "test_nodes_fiber"),
                           ("scenarios/suites/ring/ring.json", "suite_ring"),
                           ("tests/checker/check_test.cc", "test_checker"),
                           ("tests/programs/operating/day_test.py", "operating_day")):
            self.assertEqual(self.names_for(path), [name])
        self.assertEqual(self.names_for("LICENSE"), [])

    def test_each_module_has_tests(self):
        for top in ("checker", "network", "nodes", "real", "reports", "scenarios", "sim"):
            for file in pathlib.Path(top).rglob("CMakeLists.txt"):
                self.assertTrue(self.names_for(file.parent), file.parent)

    def test_the_first_tier_judges_each_scenario(self):
        judged = [test.path for test in catalog.labelled(self.tests, "first")]
        for file in pathlib.Path("scenarios").glob("*/**/*.json"):
            self.assertTrue(any(map(file.is_relative_to, judged)), file)


if __name__ == "__main__":
    main("build")
