"""The report of a race has the lines of both threads, and a hang has the stacks of the program's
language: races_test.py PROGRAMS [CLASS]."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

from support import Place, given, main
from support.containers import require_hosts

HERE = pathlib.Path(__file__).resolve().parent
STUCK_PYTHON = """
import queue, threading
def take(lock):
    lock.acquire()
    lock.acquire()
threading.Thread(target=queue.Queue().get).start()
take(threading.Lock())
"""
STUCK_NODE = """
function await_peer() { Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0); }
await_peer();
"""
ENDLESS = {
    "Count.java": ("java Count.java", "class Count {\n  public static void main(String[] w) {\n"
                   "    for (long n = 0; n >= 0;) n++; } }", r"Count.main \(Count.java:3\)"),
    "count.js": ("node count.js", "function count() {\n  for (let n = 0; n >= 0;) n++; }\ncount();",
                 r"count \(count.js:2"),
    "count.py": (f"{sys.executable} count.py", "n = 0\nwhile n >= 0: n += 1",
                 r"<module> \(count.py:2\)")}


def line(source, mark):
    lines = (HERE / source).read_text("utf-8").splitlines()
    return f"{source}:{1 + next(i for i, one in enumerate(lines) if one.endswith(mark))}"


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())

    def tool(self, *words, code=1):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout

    def fail_once(self, command, *words):
        """Returns the output, and the directory of the failed run."""
        output = self.tool("sim", f"--run={command}", "--seeds=2000", "--max-failures=1",
                           "--jobs=1", "--explain=0", "--out=out", "--progress=none", *words)
        return output, next((self.place.path / "out/runs").iterdir())

    def hang(self, command, *words):
        return self.tool("sim", f"--run={command}", "--seed=1", "--explain=0", "--out=out", *words)

    def compile_c(self):
        subprocess.run(["cc", "-g", "-pthread", HERE / "racy.c", "-o", self.place.path / "racy"],
                       check=True)

    def rows_of_why(self, command):
        """Each has its thread, its text and its frames."""
        _, run = self.fail_once(command)
        self.tool("why", run, "--jobs=1", code=0)
        rows = json.loads((run / "race.json").read_text("utf-8"))["rows"]
        return [(row["thread"], row["text"], " ".join(row["frames"])) for row in rows]


class Short(Case):
    def test_each_command_shows_both_threads_of_a_check_and_an_act(self):
        self.compile_c()
        _, run = self.fail_once("./racy threads")
        act = re.escape(f"withdraw ({line('racy.c', 'the act')})")
        figure = (rf"(?s)is preempted at +\|\n +withdraw .*\| writes `balance` at\n +\| +{act}\n"
                  rf".*goes on, and uses the same at +\|\n +{act}")
        self.assertRegex(self.tool("shrink", run, "--jobs=1", code=0), figure)
        for replayed in run, run / "shrunk.json":
            self.assertRegex(self.tool("replay", replayed), figure + ".*identical")
        page = (run / "shrunk/report.html").read_text("utf-8")
        self.assertRegex(page, rf"(?s)The race.*writes `balance`.*{act}")
        self.assertIn(f"main ({line('racy.c', 'the caller')})", page)
        why = self.tool("why", run, "--jobs=1", code=0)
        self.assertRegex(why, figure)
        self.assertRegex(why, r"(?m)^> .* is preempted at withdraw \(racy.c:\d+\)")
        self.assertNotRegex(why, r"(?m)^>.*logs")

    def test_the_other_thread_may_be_in_another_process(self):
        self.compile_c()
        rows = self.rows_of_why("./racy processes")
        self.assertEqual([thread for thread, _, _ in rows], [0, 1, 0])
        for _, _, frames in rows[1:]:
            self.assertIn(line("racy.c", "the update"), frames)

    def test_stacks_keep_no_removed_program_on_the_disk(self):
        """Otherwise a second run, which names its preemptions, would differ from the first."""
        self.compile_c()
        _, run = self.fail_once("cd $TMPDIR; stat -f -c %f .; cp $OLDPWD/racy .; ./racy threads; "
                                "status=$?; rm racy; stat -f -c %f .; exit $status")
        before, *_, after = (run / "nodes/n1.log").read_text("utf-8").split()
        self.assertEqual(before, after)

    def test_a_failure_that_needs_no_preemption_has_no_race(self):
        self.compile_c()
        _, run = self.fail_once('./racy threads; test "$(od -An -N1 -tu1 /dev/urandom)" -lt 128')
        self.assertNotIn("the race", self.tool("why", run, "--jobs=1", code=0))

    def test_a_hang_of_python_shows_all_threads_without_faulthandler(self):
        (self.place.path / "stuck.py").write_text(STUCK_PYTHON, "utf-8")
        output = self.hang(f"env -u PYTHONFAULTHANDLER {sys.executable} stuck.py")
        self.assertIn("take (stuck.py:5)", output)
        self.assertIn("get (queue.py:", output)

    def test_a_hang_of_node_shows_its_function(self):
        (self.place.path / "stuck.js").write_text(STUCK_NODE, "utf-8")
        output = self.hang("node stuck.js", "--time=5", "--faults=none")
        self.assertIn("await_peer (stuck.js:2:", output)


class Long(Case):
    def test_a_race_in_python_has_its_lines(self):
        shutil.copy(HERE / "racy.py", self.place.path)
        frames = " ".join(one for _, _, one in self.rows_of_why(f"{sys.executable} racy.py"))
        for mark in "the deposit", "the donation":
            self.assertIn(line("racy.py", mark), frames)

    def test_a_race_in_java_has_its_lines(self):
        subprocess.run(["javac", "-d", self.place.path, HERE / "Racy.java"], check=True)
        for _, _, frames in self.rows_of_why("java -Xint Racy")[1:]:
            self.assertIn(f"Racy.add ({line('Racy.java', 'the update')})", frames)

    def test_an_endless_loop_shows_its_line(self):
        for name, (command, source, frame) in ENDLESS.items():
            with self.subTest(name):
                self.setUp()
                (self.place.path / name).write_text(source, "utf-8")
                self.assertRegex(self.hang(command, "--faults=none"), frame)


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
