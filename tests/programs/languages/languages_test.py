"""languages_test.py PLUMBLINE THREADED_NODE [Short|Long]: unchanged nodes repeat each seed.

Each message of the nodes has random numbers, times, ids and addresses, and the trace hash covers
the messages. Each seed runs once as the machine is, and once beside a busy loop.
"""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from support.program import given, main
from support.waiting import busy_loop

NODES = pathlib.Path(__file__).resolve().parent / "nodes"


class Short(unittest.TestCase):
    SEEDS = 2

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.node = self.folder / "program" / "node"
        self.node.parent.mkdir()

    def write_node(self, text):
        self.node.write_text(text)
        self.node.chmod(0o755)

    def simulate(self, out, seeds, repeated_percent=0, status=0):
        run = subprocess.run(
            [given.plumbline, "sim", "--bin", self.node, "--workload=g-set", "--nodes=3",
             "--rate=10", "--time-limit=3", "--jobs=1", f"--seeds={seeds}", f"--out={out}",
             f"--check-determinism={repeated_percent}"],
            cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(run.returncode, status, run.stdout + run.stderr)
        rows = map(json.loads, (self.folder / out / "results.jsonl").read_text().splitlines())
        return [row for row in rows if row["type"] == "seed"]

    def assert_repeats(self):
        first = {row["seed"]: row["trace_hash"] for row in self.simulate("first", self.SEEDS)}
        with busy_loop():
            again = self.simulate("again", self.SEEDS)
        self.assertEqual({row["seed"]: row["trace_hash"] for row in again}, first)
        self.assertEqual(len(set(first.values())), self.SEEDS)
        for row in again:
            self.assertEqual((row["verdict"], row["ok"]), ("pass", row["ops"]))

    def test_python_with_threads(self):
        shutil.copy(NODES / "threads.py", self.node)
        self.assert_repeats()

    def test_python_with_asyncio_under_a_start_script(self):
        shutil.copy(NODES / "tasks.py", self.node.parent)
        self.write_node(f'#!/bin/bash\n"{sys.executable}" "$(dirname "$0")/tasks.py" | cat\n')
        self.assert_repeats()

    def test_node(self):
        shutil.copy(NODES / "node.js", self.node)
        self.assert_repeats()

    def test_ruby(self):
        shutil.copy(NODES / "node.rb", self.node)
        self.assert_repeats()

    def test_go(self):
        subprocess.run(["go", "build", "-o", self.node, NODES / "node.go"], check=True,
                       env={**os.environ, "GOCACHE": str(self.folder / "cache")})
        self.assert_repeats()

    def test_cpp(self):
        shutil.copy(given.threaded_node, self.node)
        self.assert_repeats()

    def test_chance_that_the_seed_does_not_decide_is_caught(self):
        self.write_node((NODES / "threads.py").read_text().replace(
            "uuid.uuid4()", "open('/proc/sys/kernel/random/uuid').read()"))
        rows = self.simulate("out", 1, repeated_percent=100, status=5)
        self.assertEqual([row["verdict"] for row in rows], ["nondeterminism"])


class Long(Short):
    SEEDS = 50

    def test_java(self):
        subprocess.run(["javac", "-d", self.node.parent, NODES / "Node.java"], check=True)
        self.write_node('#!/bin/sh\nexec java -cp "$(dirname "$0")" Node\n')
        self.assert_repeats()

    def test_erlang(self):
        self.SEEDS = 10  # this runtime and the next take seconds to start
        shutil.copy(NODES / "node.escript", self.node)
        self.assert_repeats()

    def test_dotnet(self):
        self.SEEDS = 10
        dotnet = shutil.which("dotnet")
        if not dotnet:  # Debian has none
            subprocess.run(["micromamba", "create", "-qy", "-p", self.folder / "sdk", "-c",
                            "conda-forge", "dotnet=8"], check=True)
            dotnet = self.folder / "sdk/lib/dotnet/dotnet"
        for name in ("Node.cs", "node.csproj"):
            shutil.copy(NODES / name, self.node.parent)
        quiet = {"DOTNET_CLI_TELEMETRY_OPTOUT": "1", "DOTNET_SYSTEM_GLOBALIZATION_INVARIANT": "1",
                 "DOTNET_CLI_WORKLOAD_UPDATE_NOTIFY_DISABLE": "1", "HOME": str(self.folder)}
        subprocess.run([dotnet, "build", "--disable-build-servers", "--source", ".", "-o", "built"],
                       cwd=self.node.parent, env={**os.environ, **quiet}, check=True)
        self.write_node(f'#!/bin/sh\nexec "{dotnet}" "$(dirname "$0")/built/node.dll"\n')
        self.assert_repeats()


main("plumbline", "threaded_node")
