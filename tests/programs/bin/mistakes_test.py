"""What `sim --bin` says about a careless node or command: mistakes_test.py PLUMBLINE."""

import json
import re
import shutil

import support
from bin_case import Case

NODE = """#!/usr/bin/python3 -S
import json, os, sys
flush, end = True, "\\n"
for text in sys.stdin:
    line = json.loads(text)
    body, dest = line["body"], line["src"]
    seed = line["seed"] if "seed" in line else globals().get("seed")
    answer = dict(type=body["type"] + "_ok", in_reply_to=body["msg_id"], echo=body.get("echo"))
    if body["type"] {when} "init":
        {mistake}
    print(json.dumps(dict(src=line["dest"], dest=dest, body=answer)), flush=flush, end=end)
    if "now_ns" in line:
        print('{{"done": true}}', flush=flush)
"""
RUN = "out/runs/echo-0x1"


class OneNode(Case):
    def write(self, mistake="pass", when="!="):
        self.node = self.folder / "node.py"
        self.node.write_text(NODE.format(mistake=mistake, when=when), "utf-8")
        self.node.chmod(0o755)

    def run_node(self, options="", code=1, seeds=1, workload="echo", node="node.py"):
        return self.sim(node, f"-w {workload} --nodes 1 --time-limit 2 --seeds {seeds} {options}",
                        code)


class Start(OneNode):
    def test_a_file_that_cannot_run_gets_advice(self):
        self.assertIn("is no file", self.run_node(code=2, node="./node.py"))
        for options in ("", "--lockstep"):
            self.assertIn("node.py: No such file", self.run_node(options, code=2))
        self.write()
        text = self.node.read_bytes()
        for content, advice in ((text.replace(b"\n", b"\r\n"), "CRLF"), (b"", "no interpreter"),
                                (text.partition(b"\n")[2], "no interpreter"),
                                (b"#!/no/python\n", "needs /no/python"), (text + b"(", "Syntax")):
            self.node.write_bytes(content)
            self.assertIn(advice, self.run_node(code=2))
        self.node.chmod(0o644)
        self.assertIn("chmod +x ./node.py", self.run_node(code=2))

    def test_a_mistake_at_init_is_reported_once(self):
        for mistake, options, advice in (
                ("flush = False", "", "does not answer init; flush stdout"),
                ("flush = False", "--lockstep", "waits without ending its step"),
                ("while True: pass", "--lockstep", "endless loop"),
                ("open('x' * 80, 'w')", "", "not simulated; files are read-only, so log to stderr"),
                ("end = ''", "", "lacks a newline"),
                ("line['now_ns'] = 0", "", "add --lockstep"),
                ("print('starting')", "", "no JSON object (starting)")):
            with self.subTest(mistake):
                self.write(mistake, "==")
                self.assertIn(advice, self.run_node(options, code=2))

    def test_a_wrong_option_is_named(self):
        self.write()
        for options, advice in (("--nemesis kil", "kill"), ("--nemesis partition", "--nodes 2"),
                                ("--concurrency 2x", "2n"), ("--availability nan", "0 to 1"),
                                ("--consistency-models serializable", "no transactions"),
                                ("--rate nan", "--rate"), ("--nemesis add-member", "add-member")):
            self.assertIn(advice, self.run_node(options, code=2))
        self.assertIn("lin-kv", self.run_node(workload="linkv", code=2))
        self.assertIn("serializable", self.run_node("--consistency-models serialisable", code=2,
                                                    workload="txn-rw-register"))
        self.run_node(code=0)
        self.assertIn("only sim", self.plumbline("real", "out/echo.json", code=2))


class Seeds(OneNode):
    def test_a_later_mistake_fails_the_seed(self):
        for mistake, workload, advice in (
                ("flush = False", "echo", "n0 has not answered any client; flush stdout"),
                ("del answer['in_reply_to']", "echo", "as in_reply_to"),
                ("answer['type'] = 'ok'", "echo", "the type echo_ok"),
                ("answer['type'] = 'ok'", "broadcast", "the type topology_ok"),
                ("answer['value'] = '7'", "g-counter", "an integer as value"),
                ("answer.update(type='error', code=11)", "g-set", "no read succeeds at n0"),
                ("dest = 'n1'", "echo", "unknown name (n1)")):
            with self.subTest(mistake):
                self.write(mistake)
                self.assertIn(advice, self.run_node(workload=workload))

    def test_messages_that_multiply_are_a_hang(self):
        self.write("for _ in range(50): print(json.dumps(dict(src='c1', dest='n0', body=body)))")
        self.assertIn("messages that multiply", self.run_node("--lockstep"))

    def test_a_call_without_a_model_is_wrong_usage(self):
        self.write("import fcntl; fcntl.fcntl(0, fcntl.F_SETSIG, 9)")
        self.assertRegex(self.run_node(code=2), "n0 cannot run: .*fcntl with F_SETSIG")

    def test_a_crash_shows_and_is_grouped_by_its_output(self):
        self.write("raise ValueError(f'<img>\\x1b[2J {os.urandom(1)[0]}')")
        told = self.run_node(seeds=2) + self.plumbline("replay", RUN, code=1)
        self.assertIn("CRASH  ValueError in module  2 seeds", told)
        self.assertRegex(told, r"(?s)its last output:\n  Traceback.*identical to the recorded")
        self.assertNotIn("\x1b", told)
        page = (self.folder / RUN / "report.html").read_text("utf-8")
        self.assertIn("ValueError: &lt;img&gt;", page)
        self.assertNotIn("<img>", page)

    def test_chance_from_outside_is_nondeterminism(self):
        for field, options in (("extra", ""), ("echo", "--check-determinism 0")):
            self.write(f"answer['{field}'] = os.urandom(8).hex()")
            self.assertRegex(self.run_node(f"--lockstep {options}", code=5),
                             r"once n0 sends echo_ok\(.*, and once n0 sends")

    def test_a_future_sends_a_new_seed(self):
        self.write("answer['echo'] = answer['echo'] if seed % 2 else ''")
        self.run_node("--lockstep --max-failures 1", seeds=30)
        run = f"out/{self.results()[-1]['run']}"
        why = json.loads(self.plumbline("why", run, "--futures=4", "--jobs=1", "--format=json"))
        self.assertLess(why["planned_faults"][0]["failed"], 4)
        self.assertEqual(why["planned_faults"][-1]["failed"], 4)

    def test_the_futures_of_a_guided_search_repeat(self):
        self.write("answer['extra'] = os.urandom(8).hex()")
        self.run_node("--search guided --nemesis kill --check-determinism 100", code=0, seeds=6)
        self.assertTrue(any("future" in line for line in self.results()))


class Habits(OneNode):
    """What nodes and commands for Maelstrom often do is no mistake."""

    def test_only_a_loss_of_power_restarts_the_machine(self):
        self.write("""print("boot", open("/proc/sys/kernel/random/boot_id").read().strip(),
              open("/proc/stat").read().split()[-1], file=sys.stderr)""", when="==")
        for fault, has_one_boot in (("kill", True), ("power-loss", False)):
            self.run_node(f"--nemesis {fault} --nemesis-interval 0.2", code=0)
            shown = self.plumbline("replay", "--scenario=out/echo.json", "--seed=1", "--grep=boot")
            boots = re.findall(r"boot (\S{36}) (\d+)", shown)
            self.assertGreater(len(boots), 1)
            for values in zip(*boots):
                self.assertEqual(len(set(values)), 1 if has_one_boot else len(boots), boots)

    def test_a_poll_of_the_whole_log_may_time_out(self):
        self.write("""log = globals().setdefault("log", [])
        log += [[len(log), body["msg"]]] if "msg" in body else []
        msgs = {key: log[first:] for key, first in body.get("offsets", {}).items()}
        answer.update(offset=len(log) - 1, msgs=msgs, offsets={})
        if any(len(records) > 10 for records in msgs.values()): continue""")
        self.run_node("--key-count 1 --rate 50", code=0, workload="kafka")

    def test_a_slow_init_does_not_count_for_the_timeout_of_a_request(self):
        self.write("import time; time.sleep(7)", "==")
        self.run_node(code=0)

    def test_a_log_file_is_stderr(self):
        self.write("log = open('a.log', 'a'); print(6 * 7, file=log, flush=True); os.fsync(log)",
                   "==")
        self.assertRegex(self.run_node(code=2), r"(?s)\n  42\n.*OSError.*a.log go to stderr")
        self.assertFalse((self.folder / "a.log").exists())

    def test_the_options_of_maelstroms_guide_are_accepted(self):
        self.write()
        for shape, longest in (("uniform", 199_900), ("exponential", 400_000)):
            self.sim("node.py", f"-w echo --nodes 1 --time-limit 1 --test-count 2 --out {shape} "
                     f"--latency 100 --latency-dist {shape}")
            self.assertEqual(len(self.results(shape)), 2)
            self.assertIn(str(longest), (self.folder / shape / "echo.json").read_text("utf-8"))


class Builds(OneNode):
    def test_an_edit_behind_a_start_script_runs_the_seeds_again(self):
        self.write("import helper; answer['echo'] += helper.SUFFIX")
        script = self.folder / "scripts/start"
        script.parent.mkdir()
        script.write_text("#!/bin/sh\n./node.py\n", "utf-8")
        script.chmod(0o755)
        for suffix, code in (("x", 1), ("", 0)):
            (self.folder / "helper.py").write_text(f"SUFFIX = '{suffix}'", "utf-8")
            self.run_node(node="scripts/start", code=code)

    def test_a_run_finds_its_program_from_elsewhere_and_in_a_copy(self):
        self.write("answer['echo'] = 1")
        self.run_node()
        first = self.folder
        self.setUp()
        self.assertIn("identical to the recorded", self.plumbline("replay", first / RUN, code=1))
        self.write()
        self.assertIn("./node.py has changed", self.plumbline("replay", first / RUN))
        shutil.copy(first / RUN / "run.json", self.folder)
        self.assertIn("by another build", self.plumbline("replay", "run.json"))


support.main("plumbline")
