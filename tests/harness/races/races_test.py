"""`sim --run` finds a race of each kind in each language, and blames no correct twin:
races_test.py PROGRAMS RACY_TESTS [CLASS].

RACY_TESTS is races.cc without optimization. The other programs are built here."""

import dataclasses
import json
import pathlib
import re
import shutil
import sys
import unittest

from support import Place, given, main
from support.containers import require_hosts
from support.waiting import busy_loop

HERE = pathlib.Path(__file__).resolve().parent
KINDS = ("lost_update", "check_then_act", "opposite_orders", "atomics", "lost_wakeup", "early_exit")


@dataclasses.dataclass
class Program:
    source: str
    command: str = "./races"
    build: str = "true"
    kinds: tuple[str, ...] = KINDS
    has_lines: bool = True
    found_within: int = 2_000  # seeds
    twins_pass: int = 500


def stripped(source, build):
    return Program(source, build=build, has_lines=False, twins_pass=50)


GO = Program("races.go", build="go build -o races races.go")


class Races(unittest.TestCase):
    def prepare(self, program):
        self.program, self.place = program, self.enterContext(Place())
        self.place.environment.update(GOCACHE=str(self.place.path / "cache"), CGO_ENABLED="0")
        shutil.copy(HERE / program.source, self.place.path)
        built = self.place.run("sh", "-c", program.build, text=True, timeout=None)
        self.assertEqual(built.returncode, 0, built.stderr)

    def plumbline(self, *words, status):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def sim(self, kind, twin, seeds):
        """Returns the results up to the first failure."""
        check = " | grep -q saved" if kind == "early_exit" else ""
        out = self.place.path / f"{kind}-{twin}"
        self.plumbline("sim", f"--run={self.program.command} {kind} {twin}{check}",
                       f"--seeds={seeds}", "--jobs=1", "--max-failures=1", "--explain=0",
                       f"--out={out}", "--progress=none", status=int(twin == "wrong"))
        lines = map(json.loads, (out / "results.jsonl").read_text("utf-8").splitlines())
        return [one for one in lines if one["type"] == "seed"]

    def find(self, kind):
        """Returns the folder of the first failure."""
        results = self.sim(kind, "wrong", self.program.found_within)
        seconds = sum(one["cpu_us"] for one in results) / 1e6
        print(f"{self._testMethodName:32} {kind:16} seed {len(results):3} {seconds:5.1f} s",
              flush=True)
        run = self.place.path / f"{kind}-wrong" / results[-1]["run"]
        with busy_loop():
            self.assertIn(f"trace hash {results[-1]['trace_hash']}, identical",
                          self.plumbline("replay", run, status=1))
        return run

    def has_both_lines(self, kind, run):
        """Whether the report has a line of this kind for each thread. It may lack one, as when the
        failure needs only an order of system calls."""
        self.plumbline("why", run, "--jobs=1", status=0)
        source = (HERE / self.program.source).read_text("utf-8").splitlines()
        marked = {str(i) for i, line in enumerate(source, 1) if line.endswith(" " + kind)}
        race = run / "race.json"
        rows = json.loads(race.read_text("utf-8"))["rows"] if race.exists() else []
        return {0, 1} == {row["thread"] for row in rows if marked.intersection(
            re.findall(re.escape(self.program.source) + r":(\d+)", " ".join(row["frames"])))}

    def check_twin(self, kind, seeds):
        self.assertEqual([one["verdict"] for one in self.sim(kind, "right", seeds)],
                         ["pass"] * seeds)

    def check(self, program):
        self.prepare(program)
        runs = {}
        for kind in program.kinds:
            with self.subTest(kind):
                runs[kind] = self.find(kind)
                self.check_twin(kind, program.twins_pass)
        if program.has_lines:
            self.assertTrue(any(self.has_both_lines(kind, run) for kind, run in runs.items()))


class Short(Races):
    def test_cpp(self):
        self.check(Program("races.cc", str(given.racy_tests), kinds=KINDS[:2], twins_pass=3))

    def test_an_update_in_one_instruction_of_go(self):
        self.prepare(GO)
        self.find("lost_update")


class Long(Races):
    def test_cpp(self):
        self.check(Program("races.cc", str(given.racy_tests)))

    def test_cpp_optimized_and_stripped(self):
        self.check(stripped("races.cc", "g++ -std=c++23 -O2 -s -pthread races.cc -o races"))

    def test_go(self):
        self.check(GO)

    def test_go_stripped(self):
        self.check(stripped("races.go", "go build -ldflags='-s -w' -o races races.go"))

    def test_rust(self):
        self.check(Program("races.rs", build="rustc --edition=2021 -g races.rs"))

    def test_rust_optimized_and_stripped(self):
        self.check(stripped("races.rs", "rustc --edition=2021 -O -Cstrip=symbols races.rs"))

    def test_java(self):
        self.check(Program("Races.java", "java -cp . Races", "javac Races.java", twins_pass=100))

    def test_python(self):
        kinds = tuple(kind for kind in KINDS if kind != "atomics")
        self.check(Program("races.py", f"{sys.executable} races.py", kinds=kinds, twins_pass=100))


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs", "racy_tests")
