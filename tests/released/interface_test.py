"""The headers and targets since 0.2.0 still work: interface_test.py BUILD [CASE]."""

import configparser
import pathlib
import re
import shutil

from support import installed

HERE = pathlib.Path(__file__).resolve().parent
COMMITS = ("1ec4098", "ce5c361", "3476e84", "d93b3e23", "d2b3112e")
# These need a source file of their own, because checker/subject.h also defines checker::Subject.
APART = {"checker/explain/glossary.h", "checker/explain/glossary_entries.h"}

PROJECT = """cmake_minimum_required(VERSION 3.25)
project(consumer CXX)
find_package(plumkv 0.1 REQUIRED)
{}
add_executable(consumer main.cc apart.cc)
target_link_libraries(consumer PRIVATE plumkv::plumkv)
"""
COMPONENT = """find_package(plumbline 0.1 REQUIRED COMPONENTS {})
foreach(name {})
  get_target_property(must_exist plumbline::${{name}} TYPE)
  link_libraries(plumbline::${{name}})
endforeach()
"""
MAIN = """#include <plumkv/DistributedMemory.hpp>
int main(int argc, char** argv) {
  if (argc == 1) return static_cast<int>(plumbline::checker::check_history({}, {}).operations);
  // The rest is only linked.
  plum::kv::DistributedMemory::create(argv[1]);
  return plumbline::embed::Client({}).start() ? plumbline::testbed::run(argc, argv, {}) : 1;
}
"""


def rows(section):
    for commit in COMMITS:
        release = configparser.ConfigParser()
        release.read(HERE / f"testdata/interface-{commit}.ini")
        yield from release[section].items()


def headers(section):
    return [f"{folder}/{name}.h" for folder, names in rows(section) for name in names.split()]


def includes(paths):
    return "".join(f'#include "{path}"\n' for path in sorted(paths))


class Sources(installed.Case):
    def resolves(self, header):
        if (installed.ROOT / re.sub(r"\.pb\.h$", ".proto", header)).exists():
            return True
        forwarding = self.build / "generated" / header
        return forwarding.exists() and self.resolves(forwarding.read_text("utf-8").split('"')[1])

    def test_each_header_is_found_at_its_path(self):
        lost = [one for one in headers("installed") + headers("not installed")
                if not self.resolves(one)]
        self.assertFalse(lost, "enter these headers in cmake/moves.txt")


class Versions(installed.Case):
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


class Installed(installed.Case):
    def test_a_header_is_installed_only_if_a_released_or_documented_one_needs_it(self):
        self.install("libraries")
        folder = self.prefix / "include/plumbline"
        page = (installed.ROOT / "docs/stores/public-interface.md").read_text("utf-8")
        needed = {*headers("installed"), *re.findall(r"`(\w+/[\w/]+\.h)`", page)}
        for file in folder.rglob("*.h"):
            needed.update(re.findall(r'^#include "(?!google/)(.+)"', file.read_text("utf-8"), re.M))
        self.assertEqual({str(file.relative_to(folder)) for file in folder.rglob("*.h")}, needed)

    def test_a_program_includes_each_header_and_links_each_target(self):
        self.install("libraries", "plumkv")
        # Otherwise the compiler could find a header in another installation.
        self.assertFalse([one for one in headers("installed")
                          if not (self.prefix / "include/plumbline" / one).exists()])
        together = set(headers("installed")) - APART
        (self.folder / "main.cc").write_text(includes(together) + MAIN, "utf-8")
        (self.folder / "apart.cc").write_text(includes(APART), "utf-8")
        components = "".join(COMPONENT.format(*row) for row in rows("targets"))
        (self.folder / "CMakeLists.txt").write_text(PROJECT.format(components), "utf-8")
        self.call("cmake", "-GNinja", "-B", "build")
        self.call("cmake", "--build", "build")
        self.call("build/consumer")


if __name__ == "__main__":
    installed.main()
