"""Runs `plumbline check` on histories as users have them: without times, invocations or a start.

Usage: user_histories_test.py PLUMBLINE
"""

import json
import random
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PLUMBLINE = sys.argv.pop(1)
VALID, INVALID, REFUSED, UNWRITTEN, UNKNOWN = 0, 1, 2, 3, 4
EXCERPT = ("--params", "excerpt")
LINEARIZABLE = ("--level", "linearizable")


def entry(process, value, f="txn", kind="ok", **more):
    return json.dumps({"type": kind, "process": process, "f": f, "value": value, **more}) + "\n"


class Check(unittest.TestCase):
    def expect(self, status, history, *flags, says=""):
        done = subprocess.run(
            [PLUMBLINE, "check", "-", *flags], input=history, capture_output=True, text=True
        )
        text = " ".join((done.stdout + done.stderr).split())
        self.assertEqual(done.returncode, status, history[:300] + "\n" + text)
        self.assertIn(says, text)
        return text

    def test_serial_transactions_with_blind_writes_are_valid(self):
        dice, store, lines = random.Random(1), {}, []
        for _ in range(800):
            steps = []
            for key in dice.sample(range(1000), 15):
                what = dice.choice("rw")
                if what == "w":
                    store[key] = dice.getrandbits(60)
                steps.append([what, key, store.get(key)])
            client = dice.randrange(25)
            pair = [entry(client, steps, kind=kind, time=0) for kind in ("invoke", "ok")]
            lines.append((client, "".join(pair)))
        lines.sort(key=lambda line: line[0])
        self.expect(VALID, "".join(text for _, text in lines), "--level", "serializable")

    def test_completions_are_judged_in_each_notation(self):
        first, second = "[[:r 1 nil] [:w 2 1]]", "[[:r 2 nil] [:w 1 1]]"
        for history in (
            f"{{:type :ok :value {first}}}\n{{:type :ok :value {second}}}",
            f"0 :ok :txn {first}\n1 :ok :txn {second}\n",
            entry(0, [["r", 1, None], ["w", 2, 1]]) + entry(1, [["r", 2, None], ["w", 1, 1]]),
        ):
            self.expect(INVALID, history, says="G2-item")
            self.expect(VALID, history, "--level", "snapshot-isolation")

    def test_completions_have_no_real_time(self):
        stale = entry(0, [["w", 1, 1]], time=5) + entry(1, [["r", 1, None]], time=9)
        self.expect(VALID, stale, says="valid strong-session-serializable")
        self.expect(UNKNOWN, stale, "--level", "strict-serializable", says="only completions")
        register = entry(0, [7, 1], "write") + entry(1, [7, None], "read")
        self.expect(VALID, register, says="read-your-writes")
        self.expect(UNKNOWN, register, *LINEARIZABLE, says="--level session")
        self.expect(INVALID, register + entry(0, [7, None], "read"))

    def test_index_orders_the_completions_of_a_client(self):
        write = entry(0, [["w", 1, 1]], index=5)
        self.expect(VALID, write + entry(0, [["r", 1, None]], index=2))
        self.expect(INVALID, write + entry(0, [["r", 1, None]], index=8))

    def test_excerpt_shows_its_cycle(self):
        history = "c1 rx12 ay3 [0..9]; c2 ry12 ax3 [0..9]"
        self.expect(INVALID, history, says="--params excerpt")
        text = self.expect(INVALID, history, *EXCERPT, says="#0 comes before #1")
        self.assertNotIn("garbage-read", text)
        self.expect(VALID, history, *EXCERPT, "--level", "snapshot-isolation", says="4 in all")
        self.expect(INVALID, "c1 rx[1 2]; c1 rx[1]", *EXCERPT, says="U2")

    def test_excerpt_allows_earlier_writes_and_nothing_else(self):
        for model, good, bad in (
            ("rw-register", "c1 rx7 wx1", "c2 rx7"),
            ("multi-register", "c1 rx7 wx1", "c2 rx7"),
            ("list-append", "c1 ax2; c1 rx123; c1 ax4 fail", "c2 rx1234"),
            ("register", "c1 r(x)->7; c1 w(x 1)", "c2 r(x)->7"),
            ("register", "c1 r(x)->1; c1 w(x 1); c1 w(x 2)", "c2 r(x)->1"),
            ("cas-register", "c1 cas(x nil 1)->false", "c2 r(x)->nil"),
            ("kv-append", "c1 append(x 3); c1 get(x)->[1 2 3]", "c2 get(x)->[1 2]"),
            ("key-value", 'c1 append(x "b"); c1 get(x)->"abb"', 'c2 get(x)->"ab"'),
            ("queue", "c1 enq(q 1); c1 deq(q)->7; c1 deq(q)->1", "c2 deq(q)->7"),
            ("set", "c1 add(s 1); c1 r(s)->[1 7]", "c2 r(s)->[7]"),
            ("owned-mutex", "c1 rel(m); c2 acq(m)", "c3 acq(m)"),
        ):
            with self.subTest(good):
                self.expect(INVALID, good, "--model", model)
                self.expect(VALID, good, "--model", model, *EXCERPT)
                self.expect(INVALID, f"{good}; {bad}", "--model", model, *EXCERPT)
        self.expect(REFUSED, "c1 add(n 1); c1 r(n)->7", *EXCERPT, says="first value as init")

    def test_excerpt_may_begin_within_an_operation(self):
        history = "0 :ok :write 1\n1 :invoke :read nil\n1 :ok :read 1\n"
        self.expect(REFUSED, history, says="--params excerpt")
        self.expect(VALID, history, *EXCERPT)

        # The first read ran before an append that ended before the excerpt.
        history = '0 :ok :get "a"\n' + "".join(
            f"1 :invoke {call}\n1 :ok {call}\n" for call in (':append "c"', ':get "abc"')
        )
        self.expect(VALID, history, *EXCERPT)

    def test_completion_of_unknown_outcome_needs_its_value(self):
        history = "0 :info :write :timed-out\n1 :ok :read 1\n"
        self.expect(REFUSED, history, says="has no value")
        self.expect(VALID, history, *EXCERPT)

    def test_cas_may_have_its_key_in_the_same_list(self):
        for old, status in ((1, VALID), (3, INVALID)):
            calls = (("write", [5, 1]), ("write", [6, 3]), ("cas", [5, old, 2]))
            lines = [entry(0, value, f, kind) for f, value in calls for kind in ("invoke", "ok")]
            self.expect(status, "".join(lines), says="on 2 keys")

    def test_value_without_a_writer_needs_no_search(self):
        found = 'kv(["range" "x" nil])->["range" [["x" 999 2 41 40 0]] 1 false]'
        for model, write, read in (
            ("register", "w(x {})", "r(x)->999"),
            ("kv-append", "append(x {})", "get(x)->[999]"),
            ("key-value", 'append(x "{}")', 'get(x)->"29"'),
            ("multi-register", "wx{}", "rx999"),
            ("queue", "enq(q {})", "deq(q)->999"),
            ("set", "add(s {})", "r(s)->[999]"),
            ("counter", "add(n {})", "r(n)->7"),
            ("mvcc", 'kv(["put" "x" {}]) unknown', found),
            ("mvcc", 'kv(["put" "x" {}]) unknown', found + " @41"),
            ("rw-register", "wx{}", "rx999"),
        ):
            with self.subTest(model):
                writes = [f"c{i} {write.format(2 * (i % 4))} [0..9]" for i in range(40)]
                level = () if model == "rw-register" else LINEARIZABLE
                history = "; ".join([*writes, f"c40 {read} [1..20]"])
                self.expect(INVALID, history, "--model", model, *level, "--budget", "1")


class ExportEdn(unittest.TestCase):
    expect = Check.expect

    def setUp(self):
        self.file = Path(self.enterContext(tempfile.TemporaryDirectory())) / "h.edn"
        self.export = ("--export-edn", self.file)

    def test_exported_history_has_the_same_verdict(self):
        for status, history in ((VALID, "c1 ax1; c2 rx1"), (INVALID, "c1 ax1 fail; c2 rx1")):
            self.expect(status, history, *self.export)
            self.assertIn(':f :txn, :value [[:append "x" 1]]', self.file.read_text())
            self.expect(status, self.file.read_text())

    def test_unwritable_file_is_named_and_hides_no_violation(self):
        path = self.file / "below"
        for status, history in ((UNWRITTEN, "c1 ax1; c2 rx1"), (INVALID, "c1 ax1 fail; c2 rx1")):
            self.expect(status, history, "--export-edn", path, says=f"{path}: cannot be created")

    def test_history_without_invocations_is_refused(self):
        self.expect(REFUSED, entry(1, [["w", 1, 1]]), *self.export, says="record the invocations")
        self.assertFalse(self.file.exists())

    def test_own_function_is_refused(self):
        history = (
            '{"plumbline_history":1}\n'
            '{"type":"call","index":0,"process":1,"time":0,"function":"own","key":"",'
            '"name":"sell"}\n'
            '{"plumbline_history_end":1,"operations":1,"checksum":"07ea98127e8fbc76"}\n'
        )
        self.expect(REFUSED, history, *self.export, says='lacks the function "sell"')
        self.assertFalse(self.file.exists())

    def test_two_histories_and_standard_output_are_refused(self):
        self.expect(REFUSED, "", "other", *self.export, says="exactly one HISTORY, not 2")
        self.expect(REFUSED, "c1 ax1", "--export-edn=-", says="name a file")

    def test_history_is_not_overwritten(self):
        self.file.write_text("c1 ax1")
        done = subprocess.run([PLUMBLINE, "check", self.file, *self.export], capture_output=True)
        self.assertEqual((done.returncode, self.file.read_text()), (REFUSED, "c1 ax1"))
        self.assertIn(b"would overwrite the history", done.stderr)


if __name__ == "__main__":
    unittest.main()
