"""timing_test.py PLUMBLINE [Short|Long]: time and chance inside a node, and the machine below."""

import json
import os
import pathlib
import signal
import subprocess
import sys
import tempfile
import unittest

from support.containers import forbidding, other_machine
from support.program import given, main
from support.waiting import SECONDS_MAX, until

NODES = pathlib.Path(__file__).resolve().parent / "nodes"
NODE = """import json, os, select, sys, time
{start}
for count, line in enumerate(map(json.loads, sys.stdin)):
    body, mine = line["body"], count
    {work}
    answer = dict(type=body["type"] + "_ok", in_reply_to=body["msg_id"], id=mine)
    print(json.dumps(dict(src=line["dest"], dest=line["src"], body=answer)), flush=True)
"""
PYTHON = f"{sys.executable} -S"
ARCH_SET_CPUID = 0x1012


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.runs = 0

    def node(self, start="", work="pass"):
        (self.folder / "node.py").write_text(NODE.format(start=start, work=work))
        return f"{PYTHON} node.py"

    def begin(self, node, options="", seeds=1, nodes=1, under=()):
        self.runs += 1
        return self.enterContext(subprocess.Popen(
            [*under, given.plumbline, "sim", "--bin", node, "-w", "unique-ids", f"--nodes={nodes}",
             "--time-limit=1", "--jobs=1", "--explain=0", f"--seeds={seeds}",
             f"--out=out{self.runs}", *options.split()],
            cwd=self.folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True))

    def end(self, process, status, seconds=None):
        told = process.communicate(timeout=seconds)[0]
        self.assertEqual(process.returncode, status, told)
        return told

    def sim(self, *words, status=0, **options):
        return self.end(self.begin(*words, **options), status)

    def results(self):
        lines = (self.folder / f"out{self.runs}/results.jsonl").read_text().splitlines()
        return [row for row in map(json.loads, lines) if row["type"] == "seed"]


class Short(Case):
    LOCKED_SEEDS = 1
    LOGGED_SEEDS = 4

    def assert_race_is_found(self, node):
        load = "--concurrency 10 --rate 1000 --max-failures 1 --check-determinism 0"
        self.assertIn("VIOLATION", self.sim(f"{node} racy", load, seeds=3, status=1))
        self.sim(f"{node} locked", load, seeds=self.LOCKED_SEEDS)

    def test_handlers_overlap_in_python(self):
        self.assert_race_is_found(f"{PYTHON} {NODES}/race.py")

    def test_handlers_overlap_in_go(self):
        subprocess.run(["go", "build", NODES / "race.go"], cwd=self.folder, check=True,
                       env={**os.environ, "GOCACHE": str(self.folder / "cache")})
        self.assert_race_is_found("./race")

    def test_clocks_are_equal_only_as_a_named_fault(self):
        node = self.node("start = time.time_ns()", "mine = [start, count]")
        self.sim(node, "--nemesis none", nodes=3, seeds=3)
        self.sim(node, "--nemesis equal-clocks", nodes=3, status=1)

    def test_a_log_takes_no_time_even_with_a_poll_before_each_byte(self):
        self.sim(self.node(work="""before = time.time_ns()
    for _ in range(200): select.select([], [2], [], 0); os.write(2, b".")
    assert time.time_ns() - before < 1000"""))

    def test_a_log_line_changes_no_run(self):
        runs = []
        for start, work in (("", ""), ("print('up', file=sys.stderr); import logging; ",
                                       "logging.warning(body); ")):
            node = self.node(f"{start}import random", f"{work}mine = random.randrange(2000)")
            self.sim(node, "--rate 70 --max-failures 99", seeds=self.LOGGED_SEEDS, status=1)
            runs.append([(row["verdict"], row["trace_hash"]) for row in self.results()])
        self.assertEqual(*runs)
        self.assertGreaterEqual([verdict for verdict, _ in runs[0]].count("violation"),
                                self.LOGGED_SEEDS * 2 // 5)


class Long(Short):
    LOCKED_SEEDS = 30
    LOGGED_SEEDS = 50


class Machine(Case):
    def test_random_addresses_are_the_fault_of_the_container(self):
        told = self.sim(self.node(work="mine = [count, id(object())]"), status=5,
                        under=forbidding("personality"))
        self.assertRegex(told, "(?m)^note: .*lacks fixed addresses.*seccomp=unconfined")
        self.assertRegex(self.results()[0]["sentence"], "may be right.*seccomp=unconfined")

    def test_a_replay_on_another_machine_is_identical_or_names_the_difference(self):
        node = self.node(work='mine = [os.uname().release, "aes" in open("/proc/cpuinfo").read()]')
        self.assertNotIn("do not repeat", self.sim(node, status=1))
        (run,) = self.folder.glob("out1/runs/*")

        def replay(under):
            return subprocess.run([*under, given.plumbline, "replay", run], cwd=self.folder,
                                  text=True, capture_output=True, check=False).stdout
        without_trap = forbidding("arch_prctl", ARCH_SET_CPUID)
        self.assertIn("identical to the", replay([*other_machine(self.folder), *without_trap]))
        self.assertIn("support for x86-64-v3, AES and XSAVEC has changed",
                      replay(other_machine(self.folder, without="aes")))

    def test_forbidden_tracing_has_a_remedy_in_sim_and_in_doctor(self):
        advice = "lacks ptrace and seccomp.*--cap-add SYS_PTRACE"
        self.assertRegex(self.sim(self.node(), status=2, under=forbidding("ptrace")), advice)
        doctor = subprocess.run([*forbidding("ptrace"), given.plumbline, "doctor"], text=True,
                                capture_output=True, check=False)
        self.assertRegex(doctor.stdout, advice)
        self.assertRegex(doctor.stdout, "sim --server lacks a host that boots")

    def test_the_supervisors_words_are_no_cause_of_an_exit(self):
        node = self.node("open('a.log', 'w')", "if count: sys.exit(1)")
        self.sim(node, status=1, under=forbidding("personality"))
        self.assertIn("printed nothing", self.results()[0]["sentence"])

    def test_a_kill_from_outside_is_a_fault_of_the_machine(self):
        # At its first request, the node takes the name `busy`, and works until it gets a signal.
        node = self.node("import signal; signal.signal(signal.SIGCONT, lambda *_: go.append(1))",
                         """if count == 1:
        go = []
        os.write(os.open("/proc/self/comm", os.O_WRONLY), b"busy")
        while not go: sum(range(10**5)); time.sleep(1e-6)""")
        for numbers in ([signal.SIGKILL], [signal.SIGTERM], [signal.SIGCONT, signal.SIGKILL]):
            process, seen = self.begin(node), set()
            self.addCleanup(process.kill)
            for number in numbers:
                (victim,) = until(lambda: self.busy_nodes() - seen)
                seen.add(victim)
                os.kill(victim, number)
            self.assertIn("from outside", self.end(process, 3, SECONDS_MAX))

    def busy_nodes(self):
        found = set()
        for path in pathlib.Path("/proc").glob("[0-9]*"):
            try:
                if (path / "comm").read_bytes() == b"busy\n" and self.folder.samefile(path / "cwd"):
                    found.add(int(path.name))
            except OSError:
                continue
        return found

    def test_a_new_node_has_a_pipeline_with_the_setting(self):
        subprocess.run([given.plumbline, "new", "--language=go", self.folder], check=True,
                       capture_output=True)
        self.assertRegex((self.folder / ".github/workflows/plumbline.yml").read_text(),
                         '(?s)"golang-go".*"go build node.go".*"./node".*seccomp=unconfined')


main("plumbline")
