"""Runs what the README and the pages in docs show of a store: pages_test.py PROGRAMS.

A fenced block marked `sh test cluster` holds commands (`$ ...`, with `\\` at the end when the next
line goes on) and lines of their output. The blocks of a page run in one folder, in their order, as
they are written, but on free ports; `sh test cluster new` begins in a new folder. Each shown line
must appear in the output, in this order; `...` stands for anything, such as a number that varies.
`status` and `members` are repeated until they show it, because a member needs a moment to start or
to catch up.

Each page is one case: `-k first_cluster` runs docs/start/first-cluster.md.
"""

import re
import subprocess
import time
import unittest

from support import ROOT, SECONDS_MAX, Place, main
from support.pages import missing_line

BLOCK = re.compile(r"^```sh test cluster( new)?\n(.*?)^```$", re.M | re.S)
LOOKS = re.compile(r"plumbctl (?:status|members)$")
COMMANDS_MIN = 100
DEV = """#!/bin/sh
program=$1
shift
case $program in
  cluster) exec {root}/real/plumbctl/cluster {programs} "$@" ;;
  *) exec {programs}/$program "$@" ;;
esac
"""


def folders_of(text):
    """For each folder, (command, lines that it shows) of all blocks."""
    folders = [[]]
    for new, body in BLOCK.findall(text):
        if new:
            folders.append([])
        for line in body.replace("\\\n", " ").splitlines():
            if line.startswith("$ "):
                folders[-1].append((line[2:], []))
            elif line.strip():
                folders[-1][-1][1].append(line)
    return folders


class Page(Place):
    """A folder in which the commands of a page run."""

    def __init__(self):
        super().__init__()
        dev = self.path / "dev"
        dev.write_text(DEV.format(root=ROOT, programs=self.programs), encoding="utf-8")
        dev.chmod(0o755)
        # A page may leave a cluster and controllers running.
        self.callback(self.run, dev, "cluster", "stop")
        self.callback(self.output_of, "for lock in $(ls */LOCK); do"
                      " flock -n $lock true || kill $(cat $lock); flock $lock true; done")

    def on_free_ports(self, command):
        """7001 and 8001 are those of `./dev cluster`, and 8080 is the default of the controller."""
        command = command.replace("plumbd controller", "plumbd controller --listen 127.0.0.1:8080")
        if "--listen" not in command:
            command = command.replace("plumbd replica", "plumbd replica --listen 127.0.0.1:8001")
        return self.with_own_ports(command)

    def with_own_ports(self, text):
        clients = self.base
        text = text.replace(":8080", ":8001")
        return re.sub(r"\b([78])00(\d)\b",
                      lambda port: str(clients - 1000 * (port[1] == "7") + int(port[2])), text)

    def output_of(self, command):
        """(exit code, output)."""
        result = subprocess.run(["bash", "-c", command], cwd=self.path, check=False,
                                env=self.environment, stdout=subprocess.PIPE, text=True,
                                stderr=subprocess.STDOUT, timeout=SECONDS_MAX)
        return result.returncode, result.stdout

    def start(self, command, shown):
        """A program in the background is read until it has shown all lines, or has ended."""
        text = ""
        with self.spawn("bash", "-c", command, text=True, stderr=subprocess.STDOUT) as shell:
            while missing_line(shown, text) is not None and (line := shell.stdout.readline()):
                text += line
        return shell.returncode, text

    def follow(self, command, shown):
        """What is wrong with it; "" for nothing."""
        on_ports = self.on_free_ports(command)
        shown = [self.with_own_ports(line) for line in shown]
        until = time.monotonic() + SECONDS_MAX
        while True:
            code, text = (self.start(on_ports, shown) if command.endswith("&") else
                          self.output_of(on_ports))
            missing = missing_line(shown, text)
            if code == 0 and missing is None:
                return ""
            if not LOOKS.search(command) or time.monotonic() > until:
                return f"{command}: exit code {code}, no such line: {missing}\n{text}"


def find_pages():
    """Path -> folders, for each page that has commands to run."""
    paths = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]
    return {path.relative_to(ROOT): folders for path in paths
            if (folders := list(filter(None, folders_of(path.read_text(encoding="utf-8")))))}


class Pages(unittest.TestCase):
    @classmethod
    def add_cases(cls):
        for path, folders in find_pages().items():
            name = re.sub(r"\W", "_", str(path.with_suffix(""))).lower()
            setattr(cls, f"test_{name}", lambda self, folders=folders: self.check(folders))

    def check(self, folders):
        for commands in folders:
            with Page() as page:
                for command, shown in commands:
                    self.assertEqual(page.follow(command, shown), "")

    def test_enough_commands_are_found(self):
        found = sum(len(commands) for folders in find_pages().values() for commands in folders)
        self.assertGreaterEqual(found, COMMANDS_MIN)


Pages.add_cases()


class BadSamples(unittest.TestCase):
    def test_commands(self):
        text = "```sh test cluster\n$ a \\\n  b\nshown\n```\n```sh\n$ c\n```\n"
        self.assertEqual(folders_of(text), [[("a    b", ["shown"])]])
        self.assertEqual(folders_of(text + "```sh test cluster new\n$ d\n```\n"),
                         [[("a    b", ["shown"])], [("d", [])]])

    def test_a_wrong_exit_code_and_a_missing_line_are_found(self):
        page = self.enterContext(Page())
        self.assertIn("exit code 1", page.follow("false", []))
        self.assertIn("no such line: two", page.follow("echo one", ["two"]))
        self.assertIn("no such line: two", page.follow("echo one &", ["two"]))
        self.assertEqual(page.follow("echo one &", ["one"]), "")


if __name__ == "__main__":
    main("programs")
