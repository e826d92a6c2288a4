"""Crashes and hangs of a user's code are failures like others: deaths_test.py DYING_REGISTER."""

import html
import json
import os
import pathlib
import subprocess
import sys
import tempfile
import unittest

SOURCE = pathlib.Path(__file__).with_name("dying_register.cc").read_text(encoding="utf-8")
SECONDS_MAX = 600
PROGRAM = ""  # set by main


def place_of(code):
    line = SOURCE[:SOURCE.index(code)].count("\n") + 1
    return f"dying_register.cc:{line}"


class Deaths(unittest.TestCase):
    def choose(self, how, **variables):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.run_folder = self.folder / "out/runs/dying-0x1"
        limit = {"EVENT_MS": "300"} if how in ("loop", "block") else {}
        self.options = {"cwd": self.folder, "text": True,
                        "env": {**os.environ, "HOW": how, **limit, **variables}}

    def command(self, *words, code):
        result = subprocess.run([PROGRAM, *map(str, words)], capture_output=True, check=False,
                                timeout=SECONDS_MAX, **self.options)
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stdout

    def read(self, name):
        return (self.run_folder / name).read_text(encoding="utf-8", errors="replace")

    def results(self):
        return [json.loads(line) for line in
                (self.folder / "out/results.jsonl").read_text(encoding="utf-8").splitlines()]

    def expect_report(self, message, code, node="n1", has_begun=True):
        summary = self.command("sim", "--seeds", 1, "--time-budget", 60, code=1)
        self.assertIn(message.splitlines()[0], summary)
        verdict = json.loads(self.read("verdict.json"))
        self.assertEqual((verdict["verdict"], verdict["death"]["node"]), ("crash", node))
        self.assertEqual(verdict["at_ms"] > 0 and verdict["at_event"] > 0, has_begun)
        self.assertEqual(self.read("history.jsonl").count('"write"') >= 5, has_begun)
        page = html.unescape(self.read("report.html"))
        self.assertNotIn("cannot be read", page)
        replay = self.command("replay", self.run_folder, code=1)
        self.assertIn("identical to the recorded run", replay)
        self.assertRegex(replay, r"\n +\d+\.\d+ +[nc]\d", "the last events")
        for text in (page, replay):
            self.assertIn(message, text)
            if code:
                self.assertIn(place_of(code), text)

    def test_each_kind_of_death_is_named_with_its_line(self):
        for how, message, code in (
                ("null", "use of a null pointer", "*nowhere = 1"),
                ("call", "use of a null pointer", "no_function();"),
                ("recursion", "stack overflow", "descend(kib - 1)"),
                ("assert", 'assertion failed: how != "assert"', "assert(how"),
                ("check", "first line\nsecond line", "PLUMB_ASSERT"),
                ("throw", "std::runtime_error: no fifth write", "throw std"),
                ("exit", "exit(1) was called", "std::exit"),
                ("_exit", "exit(0) was called", "::_exit"),
                ("syscall", "exit(7) was called", None),
                ("heap", "corrupt heap", "malloc(60'000)"),
                ("memory", "exceeded the memory limit", "new int"),
                ("loop", "did not end within 0.300 s of CPU time", "for (;;)"),
                ("block", "blocked its thread", "::pause"),
                ("instant", "time stands still", "[&world]")):
            with self.subTest(how):
                self.choose(how)
                self.expect_report(message, code)

    def test_each_place_of_death_has_its_node(self):
        for where, node in (("receiver", "n2"), ("timer", "n1"), ("constructor", "n1"),
                            ("client", "c1"), ("invariant", "")):
            with self.subTest(where):
                self.choose("throw", WHERE=where)
                self.expect_report("no fifth write", "throw std", node, where != "constructor")

    def test_a_crash_after_the_last_event_is_reported(self):
        self.choose("null", WHERE="destructor")
        self.expect_report("use of a null pointer", "*nowhere = 1")

    def test_a_larger_stack_holds_the_recursion(self):
        self.choose("recursion", STACK_KIB="1001")
        self.command("sim", "--seeds", 1, code=0)

    def test_crashes_are_grouped_by_their_stack(self):
        for how, where, seeds, groups in (("null", "either", 8, 2), ("recursion", "task", 3, 1),
                                          ("block", "task", 2, 1)):
            with self.subTest(how):
                self.choose(how, WHERE=where)
                self.command("sim", "--seeds", seeds, code=1)
                self.assertEqual(len({line["signature"] for line in self.results()}), groups)

    def test_a_baseline_without_stacks_still_knows_an_assertion(self):
        self.choose("check")
        signature = ('crash/assertion failed: how != "check" at tests/programs/testbed/'
                     + place_of("PLUMB_ASSERT"))
        baseline = {"format": 1, "clusters": [{"signature": signature}]}
        (self.folder / "old.json").write_text(json.dumps(baseline), encoding="utf-8")
        suite = json.loads(self.command("sim", "--seeds", 1, "--baseline", "old.json",
                                        "--format", "json", code=1))
        self.assertEqual(suite["clusters"][0]["status"], "known")

    def test_a_crash_is_shrunk_traced_and_explained(self):
        self.choose("null")
        self.command("sim", "--seeds", 1, code=1)
        shrunk = json.loads(self.command("shrink", self.run_folder, "--format", "json", code=0))
        self.assertEqual(shrunk["after"]["operations"], 5)
        self.assertEqual(shrunk["property"], "SIGSEGV in misbehave")
        for trace in ("trace.bin", "shrunk/trace.bin"):
            self.assertIn("about to <misbehave>", self.read(trace), "the trace is complete")
        replay = json.loads(self.command("replay", shrunk["file"], "--format", "json", code=1))
        self.assertEqual(replay["trace_hash"], replay["recorded"]["trace_hash"])
        self.assertIn("misbehave", replay["death"]["stack"][0])
        self.assertTrue(json.loads(self.command("trace", shrunk["file"], code=0))["traceEvents"])
        self.command("why", shrunk["file"], "--futures", 4, code=0)
        self.assertIn("use of a null pointer", self.read("shrunk-why/report.html"))

    def test_a_hang_is_shrunk(self):
        self.choose("block", WHERE="constructor")
        self.command("sim", "--seeds", 1, code=1)
        shrunk = json.loads(self.command("shrink", self.run_folder, "--format", "json", code=0))
        self.assertEqual((shrunk["property"], shrunk["after"]["decisions"]), ("endless event", 0))

    def test_a_guided_search_reports_crashes(self):
        self.choose("null")
        self.command("sim", "--seeds", 2, "--search", "guided", code=1)
        self.assertIn(place_of("*nowhere = 1"), self.read("report.html"))

    def test_the_time_budget_ends_a_campaign_that_hangs(self):
        self.choose("block")
        summary = self.command("sim", "--seeds", 100_000, "--time-budget", 2, "--jobs", 1, code=1)
        self.assertIn("first 0x1", summary)

    def test_sigterm_ends_a_campaign_and_names_the_running_seed(self):
        self.choose("loop", EVENT_MS="1000000")
        with subprocess.Popen([PROGRAM, "sim", "--jobs", "1"], stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, **self.options) as process:
            self.assertEqual(process.stdout.readline(), "looping\n")
            process.terminate()
            errors = process.communicate(timeout=SECONDS_MAX)[1]
        self.assertEqual(process.returncode, 130)
        self.assertIn("dying-0x1 was still running", errors)

    def test_only_a_killed_process_is_blamed_on_the_machine(self):
        for how, verdict, code in (("killed", "infrastructure", 3),
                                   ("rerun killed", "infrastructure", 3),
                                   ("rerun dies", "nondeterminism", 5), ("", "pass", 0)):
            with self.subTest(how):
                self.choose(how)
                self.command("sim", "--seeds", 1, "--check-determinism", 100, code=code)
                self.assertEqual(self.results()[0]["verdict"], verdict)


if __name__ == "__main__":
    PROGRAM = str(pathlib.Path(sys.argv[1]).resolve())
    unittest.main(argv=sys.argv[:1] + sys.argv[2:])
