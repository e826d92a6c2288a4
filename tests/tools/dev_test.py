"""./dev and its line of progress, in a small project that needs no compiler."""

import os
import pathlib
import pty
import re
import shutil
import subprocess
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(small NONE)
file(APPEND ${CMAKE_SOURCE_DIR}/configured "${CMAKE_CXX_COMPILER} ${CMAKE_UNITY_BUILD}\\n")
add_custom_command(OUTPUT bin/made COMMAND ln -sf /bin/cat bin/plumbctl COMMAND touch bin/made)
add_custom_target(plumbctl DEPENDS bin/made)
add_custom_target(plumbline COMMAND echo error: no such type COMMAND false)
"""
# Reports each package as installed, so that the test changes nothing on the machine.
DPKG_QUERY = "#!/bin/sh\nshift 2\nprintf 'installed %s\\n' \"$@\"\n"


class InProject(unittest.TestCase):
    def setUp(self):
        self.path = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        shutil.copytree(ROOT / "tools", self.path / "tools")
        for name in ("dev", "CMakePresets.json"):
            shutil.copy(ROOT / name, self.path)
        (self.path / "CMakeLists.txt").write_text(PROJECT)
        (self.path / "dpkg-query").write_text(DPKG_QUERY)
        (self.path / "dpkg-query").chmod(0o755)

    def call(self, *words, given="", stderr=subprocess.PIPE, **variables):
        return subprocess.run(words, cwd=self.path, input=given, stdout=subprocess.PIPE,
                              stderr=stderr, text=True, check=False,
                              env={"PATH": f"{self.path}:{os.environ['PATH']}", **variables})

    def lines_of(self, name):
        return (self.path / name).read_text().splitlines()


class Dev(InProject):
    def test_help_names_each_command(self):
        result = self.call("./dev", "help", "all")
        self.assertEqual((result.returncode, result.stderr), (0, ""))
        source = (ROOT / "dev").read_text()
        self.assertCountEqual(re.findall(r"^  ([\w-]+)", result.stdout, re.M),
                              re.findall(r"^  ([\w-]+)\)", source, re.M))
        choices = "".join(re.findall(r"^(?:run_tests|measure)\(\) {.*?^}", source, re.M | re.S))
        self.assertCountEqual(re.findall(r"^    (\w+)", result.stdout, re.M),
                              re.findall(r"^    (\w+)\)", choices, re.M))

    def test_the_short_help_has_the_daily_commands(self):
        self.assertEqual(" ".join(re.findall(r"^  (\w+)", self.call("./dev", "help").stdout, re.M)),
                         "sim cluster test build fmt bench measure packages plumbline plumbd "
                         "plumbctl")

    def test_an_unknown_argument_is_refused_before_any_build(self):
        for command in ("bench", "install", "measure", "test", "test release", "toolchain"):
            result = self.call("./dev", *command.split(), "fly")
            self.assertEqual(result.returncode, 2, command)
            self.assertIn("fly", result.stderr)
        self.assertFalse((self.path / "build").exists())

    def test_an_unknown_command_is_named(self):
        result = self.call("./dev", "fly")
        self.assertEqual(result.returncode, 2)
        self.assertIn("no command fly", result.stderr)

    def test_the_build_leaves_input_and_output_to_the_program(self):
        result = self.call("./dev", "plumbctl", given="blue")
        self.assertEqual(result.stdout, "blue")
        self.assertIn("building plumbctl (quick): 1 of 1 steps", result.stderr)

    def test_only_other_settings_configure_again(self):
        for compiler in ("", "one", "one", "", "other"):
            self.assertEqual(self.call("./dev", "plumbctl", CXX=compiler).returncode, 0)
        self.assertEqual(self.lines_of("configured"), ["g++ ON", "one ON", "other ON"])

    def test_a_failed_build_shows_the_error_and_the_log(self):
        result = self.call("./dev", "sim")
        self.assertEqual(result.returncode, 2)
        self.assertIn("error: no such type", result.stderr)
        self.assertIn("build/quick.log", result.stderr)


class Progress(InProject):
    def show(self, lines, **options):
        return self.call("tools/progress", "work", "log", given="\n".join(lines), **options).stderr

    def test_a_pipe_gets_each_tenth_and_the_log_gets_all(self):
        lines = [f"[{step}/100] a\\b" for step in range(1, 101)]
        shown = self.show(lines)
        for step in range(10, 101, 10):
            self.assertIn(f"work: {step} of 100 steps", shown)
        self.assertLess(len(shown.splitlines()), len(lines))
        self.assertNotIn("\x1b", shown)
        self.assertEqual(self.lines_of("log"), lines)

    def test_download_and_installation_are_a_half_each(self):
        shown = self.show(["dlstatus:3:40.0000:Retrieving", "pmstatus:g++:amd64:50.0000:Done", ""])
        self.assertRegex(shown, r"work: 20 %[\s\S]*work: 75 %")

    def test_a_terminal_gets_one_line_that_is_erased(self):
        reader, terminal = pty.openpty()
        with open(reader, "rb") as screen, open(terminal, "wb", buffering=0) as end:
            self.show(["[1/2] a", "[2/2] b", ""], stderr=terminal, TERM="xterm")
            end.write(b"$\n")
            self.assertRegex(screen.readline(), rb"1 of 2 steps.*2 of 2 steps.*\r\x1b\[K\$")


if __name__ == "__main__":
    unittest.main()
