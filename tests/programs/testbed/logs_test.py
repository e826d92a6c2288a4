"""Logs, output and the words of records, as users see them: logs_test.py CHATTER PLUMBLINE."""

import json
import pathlib
import re
import subprocess
import sys
import tarfile
import tempfile
import unittest

RELEASED = pathlib.Path(__file__).resolve().parents[1] / "testbed/testdata"
CHATTER = PLUMBLINE = ""  # set by main
SILENT, TALKS, DIES, FLOODS = range(4)
SAID = ["stderr by stdio 2", "log between", "stderr by iostream", r"stderr raw \xff\x00\x1b[1m",
        "log <script>alert(1)</script>", "stderr still heard", "stderr by stdout, without an end"]


def fault(number, kind, at_ms, duration_ms, **more):
    return {"id": number, "kind": kind, "at_us": at_ms * 1000, "duration_us": duration_ms * 1000,
            "nodes": [2], **more}


LONG_DELAY = fault(4, "delay", 350, 400, amount=2_000_000)


def without_time_and_node(lines):
    return [line.split(" ", 2)[2] for line in lines]


class Case(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = pathlib.Path(folder.name)
        self.program = CHATTER
        self.write_scenario()

    def write_scenario(self, behaviour=TALKS, **more):
        scenario = {"name": "s", "system": "chatter", "duration_ms": 8000, "quiet_ms": 4000,
                    "options": {"behaviour": behaviour}, "cluster": {"nodes": 2},
                    "network": {"slow_ppm": 0},
                    "workloads": [{"kind": "chatter", "clients": 1, "operations": 30}], **more}
        (self.folder / "s.json").write_text(json.dumps(scenario), encoding="utf-8")

    def call(self, *arguments, code=0):
        result = subprocess.run([self.program, *arguments], cwd=self.folder, capture_output=True,
                                check=False, timeout=600, encoding="utf-8", errors="replace")
        self.assertEqual(result.returncode, code, result.stdout + result.stderr)
        return result.stderr if code == 2 else result.stdout

    def replay(self, *arguments, code=0):
        return self.call("replay", "--seed", "1", "--scenario", "s.json", *arguments, code=code)

    def lines(self, *arguments, code=0):
        return json.loads(self.replay("--format", "json", *arguments, code=code))["last_events"]


class Logs(Case):
    def said(self, code=0):
        return self.lines("--grep", r"n2\.1 (log|stderr) ", "--from", "0.1s", code=code)

    def test_logs_and_output_have_their_node_time_and_order(self):
        lines = self.lines("--node", "n2", "--from", "0.15s", "--to", "250ms")
        self.assertIn("n2.1 net.deliver receives count(number 2, even) from n1", lines[0])
        time = lines[0].split()[0]
        self.assertEqual(lines[1:], [f"{time} n2.1 {text}" for text in SAID])

    def test_constructors_and_clients_can_log(self):
        self.assertEqual(self.lines("--node", "n1", "--grep", " log "),
                         ["0.000000000 n1.1 log hello", "0.000000000 n1.1 log second line"])
        self.assertEqual(len(self.lines("--grep", "c1.1 log reads")), 30)

    def test_the_hash_does_not_depend_on_them(self):
        talking = json.loads(self.replay("--format", "json"))["trace_hash"]
        self.write_scenario(SILENT)
        self.assertEqual(json.loads(self.replay("--format", "json"))["trace_hash"], talking)

    def test_the_last_words_before_a_death_are_kept(self):
        self.write_scenario(DIES)
        self.assertEqual(without_time_and_node(self.said(code=1)), SAID)

    def test_a_flood_is_cut_and_later_output_is_kept(self):
        self.write_scenario(FLOODS)
        said = without_time_and_node(self.said())
        self.assertRegex(said[4], r"^stderr x{4096} \.\.\. \(\d+ bytes in all\)$")
        self.assertEqual(said[5:], ["stderr (output beyond 16 MiB at once is lost)", *SAID[4:]])

    def test_a_campaign_keeps_the_output_of_a_violation_out_of_its_own(self):
        self.write_scenario(faults=[LONG_DELAY])
        printed = self.call("sim", "s.json", "--seeds", "1", code=1)
        self.assertIn(b"by stdio 2", (self.folder / "out/runs/s-0x1/trace.bin").read_bytes())
        self.assertNotIn("by stdout", printed)

    def test_exports_have_them(self):
        self.replay("--out", "run")
        events = json.loads(self.call("trace", "run"))["traceEvents"]
        texts = [f"{event['name']} {event['args']['text']}" for event in events
                 if event["name"] in ("log", "stderr") and event["pid"] == 3]
        self.assertEqual(texts[2:], SAID)
        self.assertRegex(self.call("trace", "run", "--format", "shiviz"),
                         r"\nn2 {.*}\n0\.\d+ stderr: by stdio 2\n")

    def test_real_nodes_and_clients_write_log_files(self):
        self.write_scenario(mode="safety", duration_ms=3500, quiet_ms=0)
        # The verdict of so short a run depends on the speed of the machine.
        subprocess.run([CHATTER, "real", "s.json", "--seed", "1"], cwd=self.folder,
                       capture_output=True, check=False, timeout=600)
        for name, text in ("n1", "second line"), ("c1", "starts"):
            log = next(self.folder.glob(f"out/**/{name}.log")).read_text(encoding="utf-8")
            self.assertRegex(log, rf"\d\dT[\d:.]+Z {text}\n")


class Records(Case):
    def test_a_late_message_names_its_fault_after_that_has_ended(self):
        self.write_scenario(faults=[LONG_DELAY])
        self.assertRegex(self.replay(code=1),
                         r"\n  [12]\.\d+ n2.1 net.deliver receives count\(number \d, \w+\) "
                         r"from n1, 1 byte, sent at 0\.\d+ s; delayed by fault 4 \(delay\)\n")

    def test_faults_and_links_have_units(self):
        self.write_scenario(faults=[LONG_DELAY])
        printed = self.replay("--until", "0.4s")
        self.assertIn("link n1 to n2 delays messages by up to 2000.000 ms\n", printed)
        self.assertIn("fault 4 begins: delay on n2 for 400 ms (up to 2000 ms)\n", printed)
        self.call("sim", "s.json", "--seeds", "1", code=1)
        page = (self.folder / "out/runs/s-0x1/report.html").read_text(encoding="utf-8")
        self.assertIn(">up to 2000 ms<", page)

    def test_each_fault_marks_the_messages_that_it_touched_and_no_other(self):
        self.write_scenario(faults=[
            fault(1, "loss", 250, 100, amount=1_000_000),
            fault(2, "duplicate", 450, 100, amount=1_000_000), fault(3, "clog", 650, 100),
            fault(4, "pause", 850, 100), fault(5, "partition", 1050, 100),
            fault(6, "partition", 1120, 130), fault(7, "kill", 1350, 100),
            fault(8, "clog", 1550, 130), fault(9, "kill", 1620, 20)])
        marks = [re.search(r"number (\d+).*; (.*)", line).groups()
                 for line in self.lines("--grep", r"net\..* by ")]
        self.assertEqual(marks, [
            ("3", "caused by fault 1 (loss)"), ("5", "repeated by fault 2 (duplicate)"),
            ("7", "delayed by fault 3 (clog)"), ("9", "delayed by fault 4 (pause)"),
            ("11", "caused by fault 5 (partition)"), ("12", "caused by fault 6 (partition)"),
            ("14", "caused by fault 7 (kill)"), ("16", "caused by fault 9 (kill)")])

    def test_a_run_of_each_release_opens_and_replays(self):
        for old, label in (("campaign-1ec4098", ""), ("campaign-ce5c361", "(number 1, odd)")):
            with tarfile.open(RELEASED / f"{old}.tar.gz") as archive:
                archive.extractall(self.folder / old)
            self.call("report", old, code=1)
            run = self.folder / old / "runs/s-0x1"
            page = (run / "report.html").read_text("utf-8")
            self.assertIn(f"receives count{label} from n1", page)
            self.assertIn("identical to the recorded", self.call("replay", run, code=1))

    def test_the_status_changes_only_with_role_or_term(self):
        self.assertEqual(without_time_and_node(self.lines("--node", "2", "--grep", " status ")),
                         ["status follower, term 0", "status follower, term 1"])

    def test_a_store_shows_roles_notices_labels_and_late_chunks(self):
        self.program = PLUMBLINE
        self.write_scenario(system="map", options={}, cluster={"nodes": 3},
                            workloads=[{"kind": "register", "clients": 2, "operations": 99,
                                        "think_ms": 50}],
                            faults=[fault(1, "pause", 1000, 200, nodes=[1, 2, 3])])
        printed = self.replay("--from", "0", "--until", "1.3s")
        for pattern in (r"status leader, term \d", r"log leads",
                        r"sends append\(term \d, prev \d\)",
                        r"from the client c\d, sent at 1\.\d+ s; delayed by fault 1 \(pause\)"):
            self.assertRegex(printed, pattern)


class Options(Case):
    def test_nodes_can_be_listed_before_the_run(self):
        self.replay("--out", "run")
        printed = self.call("replay", "--node", "n1,c1", "--node", "world", "run")
        self.assertEqual(set(re.findall(r"^  [\d.]+ (\w+)", printed, re.M)), {"n1", "c1", "world"})

    def test_events_divide_the_run(self):
        early, late = self.lines("--to", "40"), self.lines("--from", "41")
        self.assertTrue(early and late)
        self.assertEqual(early + late, self.lines("--from", "0"))

    def test_bad_values_are_refused(self):
        for arguments, reason in ((["--node", "n7"], "has only n1, n2, c1, and world"),
                                  (["--from", "1.5"], "a time such as"),
                                  (["--to", "nans"], "a time such as"),
                                  (["--from", "2s", "--to", "1s"], "is before"),
                                  (["--grep", "count("], "regular expression")):
            self.assertIn(reason, self.replay(*arguments, code=2))


if __name__ == "__main__":
    CHATTER, PLUMBLINE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
