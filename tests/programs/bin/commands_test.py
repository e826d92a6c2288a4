"""Maelstrom's commands, the rate, and the help for slow and failed seeds.

commands_test.py PLUMBLINE [Commands | Help | Long]
"""

import json
import re
import signal
import subprocess

import support
from bin_case import SINGLE, Case

NODES = f"python3 -S {support.ROOT}/tests/programs/bin/nodes.py"
TOTAL = "--availability total --nemesis partition"
BUSY = "--concurrency 2n --time-limit 20 --rate 1000"
WIDE = "broadcast --node-count 25 --time-limit 20 --rate 100"
# The forms of the commands in Maelstrom's tutorial and in the Gossip Glomers challenges.
PUBLISHED = [
    "echo --nodes n1 --time-limit 10 --log-stderr",
    "echo --node-count 1 --time-limit 10",
    f"unique-ids --time-limit 30 --rate 1000 --node-count 3 {TOTAL}",
    "broadcast --node-count 1 --time-limit 20 --rate 10",
    "broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition",
    "broadcast --time-limit 20 --nemesis partition --topology tree4",
    f"{WIDE} --latency 100 --nemesis partition",
    f"{WIDE} --topology line --latency 10",
    f"{WIDE} --topology grid --latency 100 --latency-dist exponential",
    "broadcast --time-limit 5 --log-stderr",
    "g-set",
    "g-set --time-limit 30 --rate 10 --nemesis partition",
    "g-counter --node-count 3 --rate 100 --time-limit 20 --nemesis partition",
    "pn-counter --time-limit 30 --rate 10 --nemesis partition",
    f"kafka --node-count 1 {BUSY}",
    f"txn-rw-register --node-count 1 {BUSY} --consistency-models read-uncommitted",
    f"txn-rw-register available --node-count 2 {BUSY} --consistency-models read-committed {TOTAL}",
    "txn-list-append --time-limit 30 --node-count 1 --concurrency 10n --rate 100",
    "txn-list-append --time-limit 10 --node-count 2 --rate 1",
    "txn-list-append --time-limit 10 --node-count 2 --rate 100 --consistency-models serializable",
    "lin-kv --time-limit 60 --node-count 3 --concurrency 2n --rate 1 --nemesis partition",
    "lin-kv --time-limit 60 --node-count 3 --concurrency 10n --rate 100 --nemesis partition "
    "--nemesis-interval 3 --test-count 5",
]


class Maelstrom(Case):
    def maelstrom(self, line, code=0, node=NODES):
        """The line begins with the workload, which is also the node's first argument."""
        workload, *words = line.split()
        return self.plumbline("maelstrom", "test", "--jobs=1", "--check-determinism=0", "--bin",
                              node, "--lockstep", "-w", workload, workload, *words, code=code)


class Commands(Maelstrom):
    def test_the_defaults_are_those_of_maelstrom(self):
        told = self.maelstrom("echo --log-net-recv")
        self.assertEqual(set(re.findall(r"(n\d)\.1 net.deliver .* from (c\d)", told)),
                         {(f"n{i}", f"c{i}") for i in range(1, 6)})
        (line,) = self.results("out/echo")
        self.assertEqual((line["requests"]["sent"], line["faults"]), (5 * 60, {}))
        self.assertIn("to test with some, pass --faults partition", told)

    def test_a_node_gets_only_the_faults_that_are_named(self):
        once = "broadcast wrong --node-count 3 --time-limit 20 --rate 10"
        self.maelstrom(once)
        told = self.maelstrom(f"{once} --nemesis partition --test-count 9", code=1)
        self.assertNotIn("did not name", told)
        told = self.sim(NODES, "--lockstep -w broadcast --max-failures 1 -- broadcast wrong", 1)
        self.assertRegex(told, "passes without faults that you did not name: .*--faults none")

    def test_faults_begin_and_end_in_turn(self):
        self.maelstrom("echo --rate 0 --nemesis partition,pause --nemesis-interval 1", code=4)
        run = json.loads((self.folder / "out/echo/runs/echo-0x1/run.json").read_bytes())
        faults = run["scenario"]["faults"]
        self.assertEqual({one["kind"] for one in faults},
                         {"partition", "partial-partition", "pause"})
        paused = sum(one["duration_us"] for one in faults if one["kind"] == "pause")
        self.assertAlmostEqual(paused / 60e6, 0.5, delta=0.15)
        self.maelstrom("echo --node-count 1 --nemesis kill,pause")

    def test_unusual_commands_are_accepted(self):
        (self.folder / "names").write_text("a\r\nb\r\n", "utf-8")
        for options, wanted in (
                ("--nodes n1 --log-net-send", "n1.1 net.send"),
                ("--nodes-file names -n x --log-net-send", "b.1 net.send"),
                ("--nodes n1,n2 --node-count 1 --log-net-send", "n0.1 net"),
                ("--node-count 1 --concurrency 50 --rate 9 --rate 1 --no-ssh", ""),
                ("--node-count 1 --consistency-models serializable –-nemesis", "two hyphens")):
            self.assertIn(wanted, self.maelstrom(f"echo {options}"))
        self.maelstrom("txn-rw-register --nodes n1 --consistency-models strong-serializable,PL-2")
        self.assertIn("without any request", self.maelstrom("lin-kv --nodes n1 --rate 0", code=4))
        self.single("echo", "assert name == 'a'", "--concurrency 50 --rate 1", 0, "sim --nodes a")

    def test_a_wrong_option_is_named(self):
        for options, advice in (("--nodes 3,4", "neither a number"), ("--nodes a,a", "twice"),
                                ("--nodes c1", "a client"), ("--nemesis loss", "sim --bin"),
                                ("--time-limt 3", "did you mean --time-limit"),
                                ("--node-count 1 --nemesis partition", "at least --nodes 2"),
                                ("--nemesis kill --nemesis-interval nan", "--fault-interval nan")):
            self.assertIn(advice, self.maelstrom(f"echo {options}", code=2))

    def test_free_clients_keep_the_rate_and_otherwise_a_caution_follows(self):
        told = self.single("unique-ids", "if src == 'c2': a = None")
        self.assertGreaterEqual(self.results()[0]["ops"], 200)
        self.assertNotIn("caution", told)
        told = self.single("unique-ids", "if n % 2: a = None")
        self.assertRegex(told, r"caution: 1 seed sent only 1\d of the 200 requests")


class Help(Case):
    def why(self, change):
        self.single("g-counter", change, "--rate 100 --time-limit 2", code=1)
        return self.plumbline("why", "out/runs/g-counter-0x1", "--jobs=1")

    def test_why_begins_at_the_first_wrong_read(self):
        told = self.why("if time > .66 and not memo: memo[0] = items.append(20)")
        self.assertRegex(told, r"0\.[67]\d* s  the run fails")
        self.assertNotRegex(told, r"(?m)^> +(?!0\.[67])\d")

    def test_why_marks_nothing_if_only_the_final_state_is_wrong(self):
        told = self.why("if time > .66 and not memo: memo[0] = items.clear()")
        self.assertNotIn("most likely", told)
        self.assertIn("No line is marked", told)

    def start_slow_seed(self, out, change):
        """The node n1 sleeps in real time, so that the seed would take hours."""
        slow = f"{change}; __import__('time').sleep(.2 * (name == 'n1'))"
        process = self.enterContext(subprocess.Popen(
            [support.given.plumbline, "sim", "--bin", SINGLE, "--lockstep", "-w", "echo", "--out",
             out, "--seeds=1", "--time-limit=3600", "--nemesis=none", "--", "echo", slow],
            cwd=self.folder, env={"PATH": "/usr/bin"}, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT))
        self.addCleanup(process.kill)
        return process

    def test_a_slow_seed_shows_its_progress_and_is_judged_at_an_interrupt(self):
        right = self.start_slow_seed("right", "pass")
        wrong = self.start_slow_seed("wrong", "a['echo'] = ''")
        for process in (right, wrong):
            shown = r"echo-0x1 is at [1-9][\d.]* s of simulated time; its busiest node is n1"
            self.assertTrue(any(re.match(shown, process.stdout.readline()) for _ in range(9)))
            # Two signals at once, as from timeout(1), are one interrupt.
            for number in (signal.SIGSTOP, signal.SIGINT, signal.SIGTERM, signal.SIGCONT):
                process.send_signal(number)
        self.assertIn("echo-0x1 was still running, and has no verdict", right.stdout.read())
        self.assertEqual(self.results("right"), [])
        self.assertRegex(wrong.stdout.read(), r"differs from its request.*was interrupted")
        self.assertEqual((right.wait(), wrong.wait()), (130, 1))
        run = self.folder / "right/runs/echo-0x1"
        self.assertRegex((run / "verdict.json").read_text("utf-8"),
                         r"interrupted at .* no wrong answer among [1-9]")
        self.assertIn("text 3", (run / "history.jsonl").read_text("utf-8"))
        self.assertFalse(json.loads((run / "run.json").read_bytes()).get("trace_hash"))


class Long(Maelstrom):
    def test_correct_nodes_pass_the_published_commands(self):
        for line in PUBLISHED:
            with self.subTest(line):
                told = self.maelstrom(line, node=SINGLE if "--node-count 1 " in line else NODES)
                self.assertNotIn("caution", told)


support.main("plumbline")
