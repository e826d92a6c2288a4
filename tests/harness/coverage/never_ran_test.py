"""A campaign lists the functions that never ran, and that changes no run:
never_ran_test.py PROGRAMS COVERED TINY_STORE TINY_RACES."""

import json
import pathlib
import re
import shutil
import unittest

from support import ROOT, Place, given, main
from support.containers import require_hosts
from support.images import entry, saved, tar

UNUSED = ["unused_in_library", "unused_large", "unused_small"]
GO = """package main

import "strings"

type log struct{ text string }

//go:noinline
func (l *log) compact() { l.text = strings.ToUpper(l.text) }

//go:noinline
func (l *log) add() { l.text += "a" }

var last log

func main() {
    if last.add(); len(last.text) > 1 {
        last.compact()
    }
}
"""


def setUpModule():
    require_hosts(given.programs / "plumbline")


class NeverRan(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def plumbline(self, *words):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.assertIn(ran.returncode, (0, 4), ran.stdout + ran.stderr)
        return ran.stdout

    def sim(self, *words, out="out"):
        return self.plumbline("sim", *words, f"--out={out}", "--jobs=1", "--explain=0",
                              "--check-determinism=0")

    def text(self, path):
        return (self.place.path / path).read_text("utf-8")

    def listed(self, out="out"):
        return re.findall(r"(?m)^ +[\d,]+  (.*)$", self.text(f"{out}/never-ran.txt"))

    def test_the_functions_of_a_test_and_its_library_are_listed(self):
        printed = self.sim(f"--run=true && sleep 1 && {given.covered}", "--seeds=12")
        self.assertEqual(sorted(self.listed()), UNUSED)
        self.assertRegex(printed, r"3 of \d+ functions were never called in 12 seeds; .*\n"
                                  r"  largest: unused_large, .* out/never-ran.txt\n")
        self.assertRegex(self.text("out/never-ran.txt"),
                         r"program.cc: 2 of \d+ functions\n.*unused_large\n.*unused_small\n")
        self.assertRegex(self.text("out/suite.html"), r"(?s)What never ran.*unused_small")

    def test_breakpoints_change_no_run(self):
        script = ROOT / "tests/harness/tiny_stores/server.sh"
        self.place.environment.update(TINY_STORE=str(given.tiny_store), ENGINE="log", BUG="")
        short = "--nodes=1", "--time=2", "--seeds=2"
        for kind, *words in (
                (f"--run={given.covered}", "--seeds=12"),
                (f"--bin={given.tiny_races} node race_of_threads right", "--workload=unique-ids",
                 "--faults=preempt", *short),
                (f"--server={script}", "--workload=set", "--keys=1", "--faults=preempt,kill",
                 *short)):
            with self.subTest(kind):
                hashes = []
                for out, flags in (("with", ()), ("without", ("--no-coverage",))):
                    shutil.rmtree(self.place.path / out, ignore_errors=True)
                    printed = self.sim(kind, *words, *flags, out=out)
                    self.assertEqual("never called" in printed, not flags, printed)
                    lines = map(json.loads, self.text(f"{out}/results.jsonl").splitlines())
                    hashes.append([(one["verdict"], one["trace_hash"]) for one in lines])
                self.assertEqual(*hashes)

    def test_shards_and_continued_campaigns_add_up(self):
        words = f"--run={given.covered}", "--seeds=12"
        printed = self.sim(*words, "--shard=1/2", out="a")
        self.assertIn("in 6 seeds, without the other shards", printed)
        self.sim(*words, "--shard=2/2", out="b")
        self.assertIn("never called in 12 seeds;", self.plumbline("merge", "a", "b", "--out=out"))
        self.assertEqual(sorted(self.listed()), UNUSED)
        self.assertIn("never called in 13 seeds;", self.sim(words[0], "--seeds=13"))
        self.assertEqual(sorted(self.listed()), UNUSED)
        (self.place.path / "b/functions.jsonl").write_text('{"seeds": [1], "functi', "utf-8")
        self.assertIn("in 6 of the 12 seeds;", self.plumbline("merge", "a", "b", "--out=half"))

    def test_a_stripped_program_has_a_count_and_replaces_its_earlier_build(self):
        shutil.copy(given.covered, self.place.path / "test")
        self.sim("--run=./test", "--seeds=1")
        self.place.run("strip", "test")
        self.assertRegex(self.sim("--run=./test", "--seeds=1"), r"\d+ of them without a symbol")
        self.assertEqual(self.listed(), ["unused_in_library"])

    def test_the_tools_of_the_machine_are_no_program(self):
        self.assertNotIn("never called", self.sim("--run=ls | sort", "--seeds=1"))
        self.assertFalse((self.place.path / "out/never-ran.txt").exists())

    def test_of_the_executables_of_an_image_only_a_server_counts(self):
        """Each copy of busybox is another program, since its name decides what it does."""
        busybox = pathlib.Path("/bin/busybox").read_bytes()
        layer = tar(*(entry(f"bin/{name}", busybox + name.encode(), mode=0o755)
                      for name in ("sh", "uname", "httpd")))
        (self.place.path / "images").mkdir()
        (self.place.path / "images/box.tar").write_bytes(saved([layer], ["box:latest"]))
        service = {"image": "box", "command": ["sh", "-c", "/bin/uname; exec /bin/httpd -f -p 80"]}
        (self.place.path / "compose.json").write_text(json.dumps({"services": {"web": service}}))
        self.place.environment["XDG_CACHE_HOME"] = str(self.place.path / "cache")
        self.assertIn("never called", self.sim("compose.json", "--seeds=1", "--faults=none"))
        functions = json.loads(self.text("out/functions.jsonl"))["functions"]
        self.assertEqual({one["name"].partition("+")[0] for one in functions}, {"httpd"})

    def test_a_stripped_program_in_go_has_names_and_no_standard_library(self):
        (self.place.path / "main.go").write_text(GO, "utf-8")
        built = self.place.run("go", "build", "-ldflags=-s -w", "main.go", text=True, timeout=None)
        self.assertEqual(built.returncode, 0, built.stderr)
        self.assertIn("1 of 3 functions was never called", self.sim("--run=./main", "--seeds=1"))
        self.assertEqual(self.listed(), ["main.log.compact"])


if __name__ == "__main__":
    main("programs", "covered", "tiny_store", "tiny_races")
