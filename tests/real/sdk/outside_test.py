"""A program outside this tree uses the client: outside_test.py PROGRAMS [TEST...].

`Installed` takes the library of that build. `FromSource` compiles the client again, which takes
minutes, so it belongs to `./dev test release`.
"""

import shutil

import members
from support import ROOT, main

PROJECT = """cmake_minimum_required(VERSION 4.4)
project(outside CXX)
{}
add_executable(outside outside.cc)
target_link_libraries(outside PRIVATE plumkv::plumkv)
"""
COMPILERS = ("g++", "clang++-22")


class Outside(members.Case):
    def setUp(self):
        super().setUp()
        shutil.copy(ROOT / "tests/real/sdk/outside.cc", self.place.path)
        self.start()

    def call(self, *words):
        done = self.place.run(*words, text=True, timeout=None)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        return done.stdout

    def build(self, finding, compiler, *flags):
        (self.place.path / "CMakeLists.txt").write_text(PROJECT.format(finding))
        self.call("cmake", "-GNinja", "-B", compiler, f"-DCMAKE_CXX_COMPILER={compiler}", *flags)
        self.call("cmake", "--build", compiler, "-j2")
        return f"{compiler}/outside"

    def assert_works(self, program, namespaces):
        self.assertEqual(self.call(program, program, str(namespaces)), f"{namespaces} complete\n")


class Installed(Outside):
    def setUp(self):
        super().setUp()
        self.prefix = self.place.path / "prefix"
        self.call("cmake", "--install", self.place.programs.parent, "--component", "plumkv",
                  "--prefix", self.prefix)
        self.library = next(self.prefix.rglob("libplumkv.so"))

    def test_find_package(self):
        for compiler in COMPILERS:
            self.assert_works(self.build("find_package(plumkv REQUIRED)", compiler,
                                         f"-DCMAKE_PREFIX_PATH={self.prefix}"), 2)

    def test_pkg_config(self):
        """R-plum-43"""
        self.environment.update(PKG_CONFIG_PATH=self.library.parent / "pkgconfig",
                                LD_LIBRARY_PATH=self.library.parent)
        flags = self.call("pkg-config", "--cflags", "--libs", "plumkv").split()
        for compiler in COMPILERS:
            self.call(compiler, "-std=c++17", "-Wall", "-Wextra", "-Wpedantic", "-Wshadow",
                      "-Werror", "outside.cc", *flags, "-o", f"by-{compiler}")
            self.assert_works(f"./by-{compiler}", 100)

    def test_only_public_symbols_are_exported(self):
        symbols = self.call("nm", "-DC", "--defined-only", self.library).splitlines()
        self.assertEqual([s for s in symbols if " plum::kv::" not in s or "plumbline" in s], [])


class FromSource(Outside):
    def run_with_thread_sanitizer(self, compiler):
        finding = f'set(PLUMBLINE_CLIENT_ONLY ON)\nadd_subdirectory("{ROOT}" plumbline)'
        self.assert_works(self.build(finding, compiler, "-DCMAKE_CXX_FLAGS=-fsanitize=thread",
                                     "-DCMAKE_BUILD_TYPE=Debug", "-DCMAKE_UNITY_BUILD=ON",
                                     "-DCMAKE_UNITY_BUILD_BATCH_SIZE=0"), 100)

    def test_gcc(self):
        self.run_with_thread_sanitizer(COMPILERS[0])

    def test_clang(self):
        self.run_with_thread_sanitizer(COMPILERS[1])


if __name__ == "__main__":
    main("programs")
