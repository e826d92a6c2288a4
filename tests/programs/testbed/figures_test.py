"""The wording and the figures of `plumbline check` and of runs: figures_test.py PLUMBLINE"""

import html
import json
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PLUMBLINE = str(Path(sys.argv.pop(1)).resolve())
SUITES = Path(__file__).resolve().parents[3] / "scenarios/suites"
STALE_READ = [("write", 1, 1), ("write", 2, 2), ("read", None, 1)]
MS = 1_000_000


def serial(operations, start=None):
    """Entries of one operation after another. With a start, each takes 1 ms."""
    entries = []
    for process, (function, asked, answer) in enumerate(operations):
        for kind, value in (("invoke", asked), ("ok", answer)):
            time = {} if start is None else {"time": start + len(entries) * MS}
            entries.append({"type": kind, "f": function, "value": value, "process": process} | time)
    return entries


def ring(keys):
    """Transactions of which each misses the append of the next."""
    steps = [[["r", key, None], ["append", keys[i - 1], 1]] for i, key in enumerate(keys)]
    return serial([("txn", step, step) for step in steps])


def figure(page, label):
    found = re.search(f'<svg [^>]*aria-label="{label}.*?</svg>', page, re.S)
    assert found, f"the page has no figure '{label}'"
    return found[0]


def texts(svg):
    return [html.unescape(text) for text in re.findall(r"<text[^>]*>([^<]*)", svg)]


class Figures(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def plumbline(self, *words, status=1):
        done = subprocess.run([PLUMBLINE, *words], cwd=self.folder, capture_output=True, text=True)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        return " ".join(done.stdout.split())

    def check(self, entries, *words, status=1, separator="\n"):
        (self.folder / "h.json").write_text(separator.join(map(json.dumps, entries)) + "\n")
        text = self.plumbline("check", "h.json", "--html", "h.html", *words, status=status)
        return text, (self.folder / "h.html").read_text()

    def test_operation_without_a_key_has_no_gap(self):
        for output in self.check(serial(STALE_READ)):
            self.assertIn("write(1)", output)
            self.assertNotIn("(, ", output)

    def test_one_operation_is_singular(self):
        self.assertIn("1 operation,", self.check(serial([("read", None, 5)]))[0])

    def test_keys_of_transactions_are_counted(self):
        self.assertIn("3 operations on 3 keys", self.check(ring([10, 11, 12]))[0])

    def test_number_of_a_key_is_called_a_key(self):
        text, _ = self.check(ring([10, 11]), "--level", "serializable")
        self.assertIn("#0 read key 10 without 1", text)

    def test_file_without_times_is_cited_by_line(self):
        for times in ({}, {"time": 0}):
            text, page = self.check([e | times for e in serial(STALE_READ)], separator="\n\n")
            self.assertIn("line 9 to line 11 read()", text)
            self.assertIn("<h3>line 1 .. line 11</h3>", page)
            self.assertNotRegex(text + page.split('id="words"')[0], r"\d\.\d+ s\b")
            self.assertNotIn("Latency and throughput", page)

    def test_entries_on_one_line_are_cited_by_number(self):
        self.assertIn("event 5 to event 6", self.check(serial(STALE_READ), separator=" ")[0])

    def test_time_since_1970_is_a_time_of_day(self):
        text, page = self.check(serial(STALE_READ, start=1_700_000_000_000 * MS))
        self.assertIn("called at 22:13:20.004 UTC", text)
        self.assertNotRegex(page, r"(1700000000|1699999999)\.")

    def test_cycle_has_a_labelled_arrow_for_each_dependency(self):
        for count in (2, 3, 6):
            _, page = self.check(ring([f"<b>{i}" for i in range(count)]), "--level", "serializable")
            svg = figure(page, f"A dependency cycle of {count} ")
            self.assertEqual(texts(svg).count("rw"), count)
            self.assertEqual(svg.count('class="anti tip"'), count)
            self.assertIn("#0 read <b>0 without 1, which #1 appended", " ".join(texts(svg)))

    def test_long_cycle_says_what_it_leaves_out(self):
        _, page = self.check(ring(list(range(30))), "--level", "serializable")
        self.assertIn("through 14 more transactions", texts(figure(page, "A dependency cycle")))

    def test_longest_order_ends_with_the_state_and_the_reason(self):
        text, page = self.check(serial(STALE_READ + [("write", 3, 3)]))
        self.assertIn("the longest valid order has 2 of 4 answered operations: #0 #1", text)
        self.assertIn("cannot follow: it returned 1, but the state is 2", page)
        self.assertEqual(texts(figure(page, "The end of the longest"))[-5:],
                         ["write(2)", "2", "#2 c2", "read() = 1", "✖ cannot follow"])

    def test_correct_read_of_a_repeated_value_is_not_blamed(self):
        entries = serial([("write", 3, 3), ("write", 2, 2)] * 3 + [("write", 3, 3)]
                         + [("read", None, 3), ("read", None, 2)])
        entries[13]["type"] = "info"
        text, page = self.check(entries)
        self.assertNotIn("expected nil", text)
        self.assertIn("✖ #8 read() = 2", texts(figure(page, "The witness")))

    def test_latency_and_throughput_are_those_of_the_history(self):
        entries = serial([("write", i, i) for i in range(100)], start=0)
        entries[-1]["time"] = 1_000 * MS
        _, page = self.check(entries, status=0)
        self.assertIn("100.0 per second. Latency: median 1 ms, p99 1 ms, maximum 802 ms", page)
        bars = re.search(r'd="([^"]*)" class="ok"', figure(page, "Latency and throughput"))[1]
        heights = [float(height) for height in re.findall(r"v([\d.]+)", bars)]
        self.assertEqual([round(100 * one / sum(heights)) for one in heights], [42, 41, 16, 1])

    def test_nemesis_entries_become_bands(self):
        names = ["start-partition", "kill", "start", "stop-partition"]
        nemesis = [{"type": "info", "process": "nemesis", "f": name, "time": (i + 1) * MS}
                   for i, name in enumerate(names)] * 2
        entries = sorted(serial(STALE_READ, start=0) + nemesis, key=lambda entry: entry["time"])
        svg = figure(self.check(entries)[1], "Latency and throughput")
        self.assertEqual(re.findall(r"<title>(\w+) ; (\S+) s .. (\S+) s", svg),
                         [("kill", "0.002", "0.003"), ("partition", "0.001", "0.004")])

    def test_page_of_a_run_has_the_order_and_the_faults(self):
        self.plumbline("sim", SUITES / "control/drifting-lease.json", "--seed", "1", "--out", "out")
        run = self.folder / "out/runs/drifting-lease-0x1"
        page = (run / "report.html").read_text()
        self.assertIn("✖ cannot follow", texts(figure(page, "The end of the longest")))
        faults = json.loads((run / "verdict.json").read_text())["faults"]
        self.assertIn(faults[0]["kind"], texts(figure(page, "Latency and throughput")))


if __name__ == "__main__":
    unittest.main()
