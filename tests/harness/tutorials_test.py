"""Follows the pages that run programs on simulated hosts: tutorials_test.py PROGRAMS [CLASS].

Each tutorial begins in an empty folder. A block marked `LANGUAGE file PATH` is saved there, and
one marked `diff file PATH` changes that file. The commands of a block marked `sh test host` run in
a shell, and must end and print as the page shows. Only the class Long also runs the blocks that are
marked `sh test host long`.
"""

import os
import shutil
import subprocess
import unittest

from support import ROOT, Place, given, main
from support.containers import require_hosts
from support.pages import FENCE, FILE_MARK, Command, blocks, commands_in, missing_line, patched

SERVER, PROGRAM, COMPOSE, FLAKY = (f"docs/start/test-a-{name}.md"
                                   for name in ("server", "program", "compose-file", "flaky-test"))
SERVER_REFERENCE = "docs/testing/any-server.md"  # goes on with the files of the tutorial
QUICK = ("sh test host",)
ALL = (*QUICK, "sh test host long")


def setUpModule():
    require_hosts(given.programs / "plumbline")


class Reader(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())
        cache = self.enterContext(Place()).path
        # A wrapper of Python, as pyenv has, would take most of the time.
        self.place.environment.update(PATH=f"{given.programs}:/usr/bin:/bin",
                                      XDG_CACHE_HOME=str(cache))

    def follow(self, page, marks=QUICK):
        self.follow_text((ROOT / page).read_text("utf-8"), marks)

    def follow_text(self, text, marks=QUICK):
        for fence in FENCE.finditer(text):
            mark, body = fence.groups()
            if file := FILE_MARK.fullmatch(mark):
                path = self.place.path / file[2]
                path.write_text(patched(path.read_text("utf-8"), body) if file[1] == "diff"
                                else body, "utf-8")
            elif mark in marks:
                ((_, commands),) = blocks(fence[0])
                for command in commands:
                    self.run_command(command)

    def run_command(self, command):
        line = command.line.replace("./dev plumbline ", "plumbline ")
        ran = self.place.run("sh", "-c", f"exec 2>&1; {line}", stdin=subprocess.DEVNULL, text=True,
                             timeout=None)
        self.assertEqual(ran.returncode, command.exit, f"{line}\n{ran.stdout}")
        self.assertIsNone(missing_line(command.shown, ran.stdout), f"{line}\n{ran.stdout}")


class Short(Reader):
    def test_the_readme(self):
        self.follow("README.md")

    def test_the_remedy_of_the_readme(self):
        [command] = [one for one in commands_in("README.md") if "'gzip " in one.line]
        self.run_command(Command(command.line.replace("'gzip ", "'gzip --synchronous ")))

    def test_a_server(self):
        self.follow(SERVER)
        self.follow(SERVER_REFERENCE)

    def test_a_program(self):
        self.follow(PROGRAM)

    def test_a_flaky_test(self):
        self.follow(FLAKY)

    def test_no_other_page_has_such_blocks(self):
        pages = {str(path.relative_to(ROOT)) for path in ROOT.glob("docs/**/*.md")
                 if "```sh test host" in path.read_text("utf-8")}
        self.assertEqual(pages, {SERVER, SERVER_REFERENCE, PROGRAM, COMPOSE, FLAKY})

    def test_a_page_that_is_wrong_fails(self):
        page = "```text file a\none\ntwo\n```\n```diff file a\n one\n-two\n+three\n```\n"
        self.follow_text(page + "```sh test host\n$ cat a\none\nthree\n```\n")
        for wrong in ("$ cat a\ntwo", "$ cat a # exit 1", "$ cat b"):
            with self.subTest(wrong), self.assertRaises(AssertionError):
                self.follow_text(f"{page}```sh test host\n{wrong}\n```\n")
        self.assertRaises(ValueError, self.follow_text, page + "```diff file a\n-two\n```\n")


class Long(Reader):
    def test_the_readme(self):
        (self.place.path / "examples").symlink_to(ROOT / "examples")
        self.follow("README.md", ALL)

    def test_a_server(self):
        self.follow(SERVER, ALL)
        self.follow(SERVER_REFERENCE, ALL)

    def test_a_compose_file(self):
        installed = ROOT / "build/conda/docker-compose/bin"  # by `./dev install release`
        compose = shutil.which("docker-compose", path=f"{installed}:{os.environ['PATH']}")
        self.assertTrue(compose, "docker-compose is missing; run ./dev install release")
        self.place.environment["PATH"] += f":{os.path.dirname(compose)}"
        self.follow(COMPOSE, ALL)


if __name__ == "__main__":
    main("programs")
