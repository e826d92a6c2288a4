"""./dev builds the right program after an upgrade of packages, whose files have old dates."""

import os
import shutil
import unittest

from dev_test import InProject
from support import ROOT

COMPILER = "clang++-22"  # which uses precompiled headers
# The settings of ccache and the function for precompiled headers are those of the real build.
REAL = (ROOT / "CMakeLists.txt").read_text("utf-8").partition("include(cmake/rooms.cmake)")[0]
REAL += (ROOT / "cmake/compile_time.cmake").read_text("utf-8").partition("\nif(")[0]
PROJECT = """
add_library(plumbline_flags INTERFACE)
target_include_directories(plumbline_flags SYSTEM INTERFACE system)
add_library(nlohmann_json::nlohmann_json ALIAS plumbline_flags)
add_library(protobuf::libprotobuf-lite ALIAS plumbline_flags)
file(GLOB library system/*.a)
add_executable(plumbctl main.cc)
target_link_libraries(plumbctl plumbline_flags ${library})
set_target_properties(plumbctl PROPERTIES RUNTIME_OUTPUT_DIRECTORY bin)
use_precompiled_header(plumbctl)
"""
MAIN = """#include <stdio.h>
int library();
int main() { printf("%d %d %d", kHeader, library(), COMPILER); }
"""


class Upgrade(InProject):
    def setUp(self):
        super().setUp()
        self.day = 0
        shutil.copytree(ROOT / "cmake", self.path / "cmake")
        self.install("CMakeLists.txt", REAL + PROJECT)
        self.install("main.cc", MAIN)
        self.install("cmake/precompiled.hpp", "#include <packaged.h>\n")
        self.install("system/packaged.h", "const int kHeader = 1;\n")
        self.install_compiler(1)
        self.install_library("libpackaged-1.a", 1)
        self.expect("1 1 1")

    def backdate(self, name):
        self.day += 1
        os.utime(self.path / name, (self.day * 86_400,) * 2)

    def install(self, name, text):
        (self.path / name).parent.mkdir(exist_ok=True)
        (self.path / name).write_text(text)
        self.backdate(name)

    def install_compiler(self, version):
        self.install("system/c++", f'#!/bin/sh\nexec {COMPILER} -DCOMPILER={version} "$@"\n')
        (self.path / "system/c++").chmod(0o755)

    def install_library(self, name, version):
        self.call("g++", "-c", "-xc++", "-ol.o", "-", given=f"int library() {{return {version};}}")
        self.call("ar", "rc", f"system/{name}", "l.o").check_returncode()
        self.backdate(f"system/{name}")

    def expect(self, output):
        result = self.call("./dev", "plumbctl", CXX=self.path / "system/c++", HOME=self.path)
        self.assertEqual(result.stdout, output, result.stderr)

    def test_a_header_that_the_precompiled_one_includes(self):
        self.expect("1 1 1")
        self.assertIn("ninja: no work to do.", self.lines_of("build/quick.log"))
        self.install("system/packaged.h", "const int kHeader = 2;\n")
        self.expect("2 1 1")
        # clang refuses the former precompiled header for a source that has changed too.
        self.install("system/packaged.h", "const int kHeader = 30;\n")
        (self.path / "main.cc").write_text(MAIN.replace("kHeader", "kHeader + 1"))
        self.expect("31 1 1")

    def test_a_library_with_the_same_name_and_with_another(self):
        self.install_library("libpackaged-1.a", 2)
        self.expect("1 2 1")
        (self.path / "system/libpackaged-1.a").unlink()
        self.install_library("libpackaged-3.a", 3)
        self.expect("1 3 1")

    def test_the_compiler(self):
        self.install_compiler(2)
        self.expect("1 1 2")


if __name__ == "__main__":
    unittest.main()
