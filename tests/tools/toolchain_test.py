"""How ./dev chooses its toolchain and its build, on systems that small scripts imitate."""

import re
import shutil
import unittest

from dev_test import ROOT, InProject

BASICS = ("bash", "cat", "dirname", "env", "flock", "getconf", "grep", "ln", "mkdir", "nproc", "rm",
          "tail", "touch", "uname")
VERSIONS = {"g++": "g++ (Debian 16.1.0-3) 16.1.0", "cmake": "cmake version 4.10.0",
            "node": "v26.0.0"}
TOOLS = " ".join([shutil.which("cmake"), shutil.which("ninja"), "/usr/bin/python3"])
CONDA = f"""echo "${{0##*/}} $*" >>created
mkdir -p "$4/bin" && ln -s {TOOLS} "$4/bin"
"""


class BareSystem(InProject):
    """It has no package, and only the programs in BASICS and VERSIONS."""

    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / "cmake", self.path / "cmake")
        self.bin = self.path / "bin"
        self.bin.mkdir()
        for name in BASICS:
            (self.bin / name).symlink_to(shutil.which(name))
        for name, text in VERSIONS.items():
            self.give(name, f"echo '{text}'")

    def give(self, name, script):
        (self.bin / name).unlink(missing_ok=True)
        (self.bin / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.bin / name).chmod(0o755)

    def dev(self, *words, status=0):
        result = self.call("./dev", *words, PATH=str(self.bin))
        self.assertEqual(result.returncode, status, result.stderr)
        return result

    def test_other_systems_get_their_way_in_one_line(self):
        for system, way in (("Darwin", "dev container"), ("MINGW64_NT-10.0", "WSL2")):
            self.give("uname", f"echo {system}")
            (line,) = self.dev("sim", status=2).stderr.splitlines()
            self.assertIn(way, line)

    def test_without_apt_and_conda_one_line_says_what_to_get(self):
        (line,) = self.dev("sim", status=2).stderr.splitlines()
        self.assertRegex(line, "no apt-get.*how to install micromamba")

    def test_each_conda_installs_the_pinned_packages_once(self):
        for name in ("conda", "mamba", "micromamba"):
            self.give(name, CONDA)
            with open(self.path / "tools/toolchain.txt", "a") as pins:
                pins.write(f"for-{name}==1\n")
            self.dev("plumbctl")
            self.dev("plumbctl")
        created = self.lines_of("created")
        self.assertEqual([line.split()[0] for line in created], ["conda", "mamba", "micromamba"])
        self.assertRegex(created[0], "--override-channels --channel conda-forge gxx_.*for-con")
        self.assertRegex(self.lines_of("configured")[0], r"build/conda/toolchain/bin/\S+-g\+\+ ")

    def test_an_installation_that_has_failed_is_repeated(self):
        self.give("conda", 'mkdir -p "$4"; echo no network; exit 1')
        self.assertIn("no network", self.dev("plumbctl", status=2).stderr)
        self.give("conda", CONDA)
        self.dev("plumbctl")

    def test_conda_serves_if_apt_needs_root_or_lacks_a_package(self):
        for name, script in (("conda", CONDA), ("apt-get", ""), ("apt-cache", ""),
                             ("sudo", "exit 1")):
            self.give(name, script)
        for user, reason in ((1000, "needs root"), (0, "offers no binutils")):
            self.give("id", f"echo {user}")
            self.assertIn(reason, self.dev("toolchain").stderr)
            again = self.dev("toolchain")
            self.assertEqual((again.stdout, again.stderr), ("conda\n", ""))
            shutil.rmtree(self.path / "build")

    def test_an_older_tool_is_named(self):
        shutil.copy(self.path / "dpkg-query", self.bin)
        self.give("node", "echo v24.21.0")
        self.assertRegex(self.dev("plumbd", status=2).stderr, "needs Node.js 26.0.* has 24.21")
        for name, text, needed in (("cmake", "cmake version 4.3.4", "CMake 4.4.* has 4.3"),
                                   ("g++", "g++ (Debian 12.2.0-14) 12.2.0", "GCC 16.1.* has 12.2")):
            self.give(name, f"echo '{text}'")
            (line,) = self.dev("sim", status=2).stderr.splitlines()
            self.assertRegex(line, f"needs {needed};.*micromamba")
        self.give("conda", CONDA)
        self.assertEqual(self.dev("toolchain").stdout, "conda\n")

    def test_a_choice_is_remembered_unless_it_fails(self):
        shutil.copy(self.path / "dpkg-query", self.bin)
        self.dev("toolchain", "conda", status=2)
        self.assertEqual(self.dev("toolchain").stdout, "apt\n")
        self.give("conda", CONDA)
        for name in ("apt", "conda"):
            self.dev("toolchain", name)
            self.assertEqual(self.dev("toolchain").stdout, f"{name}\n")
        self.assertIn("./dev toolchain apt", self.dev("install", "more", status=2).stderr)


class Builds(InProject):
    def build_for(self, line):
        """The project's `plumbline` never compiles, and the error names the build."""
        return re.search(r"build/(\w+)\.log", self.call("./dev", *line.split()).stderr)[1]

    def test_the_quick_build_serves_until_there_is_a_release_build(self):
        self.assertEqual(self.build_for("sim --seeds 100"), "quick")
        self.call("./dev", "build", "release", "plumbctl")
        self.assertEqual(self.build_for("sim --seeds 100"), "release")

    def test_campaigns_never_get_the_quick_build(self):
        for line in ("sim --seeds 1000", "plumbline sim --seeds=1..5000", "sim --time-budget 60",
                     "sim --shard auto", "measure campaign"):
            self.assertEqual(self.build_for(line), "release", line)


class Files(unittest.TestCase):
    def test_each_package_is_pinned_by_name_and_version(self):
        for line in (ROOT / "tools/toolchain.txt").read_text().splitlines():
            self.assertRegex(line, r"^(#.*|[a-z][\w-]*(==[\d.]+|=[\d.]+=(\*\w+|\w+\*))|)$")


if __name__ == "__main__":
    unittest.main()
