"""Projects outside this tree use its libraries: consumers_test.py BUILD [CASE].

`FromSource` takes the last commit of this checkout.
"""

import shutil
import time

from support import installed
import support

WARNINGS = "-DCMAKE_CXX_FLAGS=-Wall -Wextra -Wconversion -Werror"
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(consumer CXX)
{}
add_executable(consumer main.cc)
target_link_libraries(consumer PRIVATE plumbline::{})
"""
FETCH = f"""include(FetchContent)
FetchContent_Declare(plumbline GIT_REPOSITORY "file://{installed.ROOT}" GIT_TAG {{}})
FetchContent_MakeAvailable(plumbline)
foreach(name sim checker reports generated_headers)
  add_custom_target(${{{{name}}}})
endforeach()
if(CMAKE_BUILD_TYPE OR TARGET test_sim OR NOT TARGET plumbline::checker)
  message(FATAL_ERROR "plumbline has changed this project")
endif()"""
CHECKER = """#include "checker/check.h"
int main() { return static_cast<int>(plumbline::checker::check_history({}, {}).operations); }
"""


class Consumer(installed.Case):
    def configure(self, finding, library, source, *flags, code=0):
        (self.folder / "CMakeLists.txt").write_text(PROJECT.format(finding, library), "utf-8")
        (self.folder / "main.cc").write_text(source, encoding="utf-8")
        shutil.rmtree(self.folder / "build", ignore_errors=True)
        return self.call("cmake", "-GNinja", "-B", "build", WARNINGS,
                         "-DCMAKE_EXPORT_COMPILE_COMMANDS=ON", *flags, code=code)

    def find_the_bug(self, finding, *flags):
        source = (installed.ROOT / "examples/lock-service/main.cc").read_text(encoding="utf-8")
        self.configure(finding, "testbed", source, *flags)
        self.call("cmake", "--build", "build", "-j2")
        self.assertIn("VIOLATION  one holder",
                      self.call("build/consumer", "sim", "--seeds", 10, code=1).stdout)
        commands = (self.folder / "build/compile_commands.json").read_text(encoding="utf-8")
        own = next(line for line in commands.splitlines() if "consumer.dir" in line)
        self.assertEqual([word for word in own.split() if word.lower().startswith(("-w", "-g"))],
                         WARNINGS.partition("=")[2].split())


class Installed(Consumer):
    def setUp(self):
        super().setUp()
        self.install("libraries")

    def test_where_it_was_installed(self):
        self.find_the_bug("find_package(plumbline 0.1 REQUIRED)")

    def test_moved_elsewhere(self):
        moved = self.prefix.rename(self.folder / "moved here")
        self.find_the_bug("find_package(plumbline REQUIRED)", f"-DCMAKE_PREFIX_PATH={moved}")
        for file in moved.rglob("*.cmake"):
            self.assertNotIn(str(installed.ROOT), file.read_text(encoding="utf-8"), file)

    def test_the_checker_needs_only_json(self):
        self.configure("find_package(plumbline REQUIRED COMPONENTS checker)", "checker", CHECKER,
                       *(f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
                         for name in ("Boost", "fmt", "Protobuf")))
        self.call("cmake", "--build", "build")
        self.call("build/consumer")

    def test_the_example_of_partitions_runs(self):
        shutil.copytree(installed.ROOT / "examples/partition", self.folder / "example")
        self.call("cmake", "-GNinja", "-S", "example", "-B", "build", WARNINGS)
        self.call("cmake", "--build", "build")
        port = self.enterContext(support.Place(self.folder)).base + 1
        for score, code, printed in [(70, 0, "000070"), (9, 0, "000070"), (100, 0, "000100"),
                                     ("many", 1, "a score has up to six digits")]:
            run = self.call("build/partition", "data", port, "ada", score, code=code)
            self.assertIn(printed, run.stdout)

    def test_later_versions_and_unknown_components_are_refused(self):
        for words, line in [("0.99 REQUIRED", 'requested version "0.99"'),
                            ("1.0 REQUIRED", 'requested version "1.0"'),
                            ("REQUIRED COMPONENTS sim", "plumbline has no component sim")]:
            told = self.configure(f"find_package(plumbline {words})", "checker", CHECKER, code=1)
            self.assertIn(line, " ".join(told.stderr.split()))

    def test_both_packages_accept_requests_for_earlier_versions_but_not_for_later_ones(self):
        for name, folder in [("plumbline", "packaging"), ("plumkv", "real/sdk")]:
            # The version file alone decides, so no compiler or library is needed.
            shutil.copy(self.build / folder / f"{name}ConfigVersion.cmake", self.folder)
            (self.folder / f"{name}Config.cmake").touch()
            for version, code in [("0.1", 0), ("0.2", 0), ("0.3", 0), ("0.4", 0), ("0.5", 0),
                                  ("0.6", 0), ("0.7", 0), ("0.99", 1), ("1.0", 1)]:
                (self.folder / "find.cmake").write_text(
                    f'find_package({name} {version} REQUIRED PATHS "{self.folder}" '
                    "NO_DEFAULT_PATH)", "utf-8")
                with self.subTest(name=name, version=version):
                    self.call("cmake", "-P", "find.cmake", code=code)


class FromSource(Consumer):
    def test_fetch_content(self):
        commit = self.call("git", "rev-parse", "HEAD", cwd=installed.ROOT).stdout.strip()
        began = time.monotonic()
        self.find_the_bug(FETCH.format(commit))
        print(f"FetchContent, from an empty folder to the bug: {time.monotonic() - began:.0f} s")
        self.assertNotIn("ccache", (self.folder / "build/build.ninja").read_text(encoding="utf-8"))


if __name__ == "__main__":
    installed.main()
