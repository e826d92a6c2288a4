"""A test case that plays the simulator for small programs under the supervisor."""

import json
import pathlib
import subprocess
import tempfile
import unittest

from support.program import given
from support.waiting import SECONDS_MAX

SECOND = 10**9
WALL = 1_700_000_000 * SECOND
EXITED = "the program exited with status 0"


class Node:
    def __init__(self, process, log):
        self.process, self.log_file = process, log
        self.now, self.lines, self.last = 0, [], {}
        self.preemptions = []

    def step(self, **members):
        line = json.dumps({"now_ns": self.now, "wall_ns": WALL + self.now, **members})
        print(line, file=self.process.stdin, flush=True)
        for line in self.process.stdout:
            if line.startswith(('{"done"', '{"stopped"')):
                self.last = json.loads(line)
                self.preemptions += self.last.get("preempted", [])
                return
            self.lines.append(line[:-1])
        raise AssertionError(f"the supervisor ended without a last line: {self.log()}")

    def run(self, seconds=1000, members=dict):
        """`members` returns further members for each step."""
        while self.last.get("wake_ns", float("inf")) <= seconds * SECOND:
            assert self.last["wake_ns"] > self.now
            self.now = self.last["wake_ns"]
            self.step(**members())

    def log(self):
        return self.log_file.read_text()


class Supervised(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, command, init=(), seconds=1000, hang_ms=SECONDS_MAX * 1000, under=(),
              **options):
        log = self.enterContext(tempfile.NamedTemporaryFile())
        process = self.enterContext(subprocess.Popen(
            [*under, given.supervise, str(hang_ms), *command], cwd=self.folder, text=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, **options))
        node = Node(process, pathlib.Path(log.name))
        node.step(**{"dest": "n0", "body": 0, "lockstep": 1, "seed": 1, "start": 0, **dict(init)})
        node.run(seconds)
        return node

    def output(self, command, **options):
        node = self.start(command, **options)
        self.assertEqual(node.last.get("text"), EXITED, node.log())
        return node.lines

    def assert_stops(self, command, kind, text, **options):
        node = self.start(command, **options)
        self.assertEqual(node.last.get("stopped"), kind, (node.last, node.log()))
        self.assertRegex(node.last["text"], text)
        self.assertEqual(node.process.wait(), 1)
