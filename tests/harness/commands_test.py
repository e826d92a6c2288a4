"""A folder of plain commands as the workload of sim --server: commands_test.py PROGRAMS [CLASS]."""

import json

from real_runs import INDETERMINATE, PASSED, USAGE, VIOLATION, fault, write_scenario
from simulated_test import Simulated, setUpModule  # noqa: F401
from support import main

RUN = "out/runs/s-commands-0x1"
SCRIPT = """DEFAULT_NODES=1 START_WITHIN=4 RECOVER_WITHIN=6 FAILOVER_WITHIN=0
start() { exec sleep 100000; }
ready() { :; }
"""
CALM = ("--faults=none", "--time=3")
REPORT_SETUP = """echo '{"antithesis_setup": {"status": "complete"}}' \
>>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""


class Commands(Simulated):
    def script(self, more="TEST_COMMANDS=t"):
        (self.place.path / "s.sh").write_text(SCRIPT + more + "\n", "utf-8")
        return "--server=s.sh"

    def write(self, folder="t", **commands):
        (self.place.path / folder).mkdir(parents=True, exist_ok=True)
        for name, text in commands.items():
            (self.place.path / folder / name).write_text(f"#!/bin/sh\n{text}\n", "utf-8")
            (self.place.path / folder / name).chmod(0o755)

    def scenario(self, *faults, nodes=1, seconds=3):
        return write_scenario(self.place, seconds, faults, quiet_ms=6000, cluster={"nodes": nodes},
                              options={"rate": 4}, workloads=[
                                  {"kind": "commands", "clients": 4, "operations": 50,
                                   "think_ms": 0}])

    def history(self, folder=RUN):
        """Each command with its name, its times in milliseconds, and its answer."""
        lines = (self.place.path / folder / "history.jsonl").read_text("utf-8").splitlines()
        commands = {}
        for one in map(json.loads, lines[1:-1]):
            edge = "start" if one["type"] == "call" else "end"
            commands.setdefault(one["index"], {}).update(one, **{edge: one["time"] // 1_000_000})
        return list(commands.values())

    def verdict(self, folder=RUN):
        return json.loads((self.place.path / folder / "verdict.json").read_text("utf-8"))


class Schedule(Commands):
    """A last command that fails makes a run keep its history."""

    def test_commands_keep_their_order_their_hosts_and_the_budget(self):
        self.write(first_a="sleep 1", parallel_driver_b="sleep 0.5", helper_c="exit 1",
                   finally_d="exit 1")
        self.write("on", anytime_e='[ "$PWD $NODE" = "$DATA 2" ]')
        self.sim(self.script("TEST_COMMANDS=t TEST_COMMANDS_n2=$HERE/on"), "--nodes=2",
                 "--faults=kill", "--time=2", "--rate=6", "--clients=4", "--fault-length=30",
                 code=VIOLATION)
        first, *between, last = self.history()
        self.assertEqual((first["name"], last["name"]), ("first_a", "finally_d"))
        self.assertEqual({(one["name"], one.get("server"), one["type"]) for one in between},
                         {("parallel_driver_b", None, "ok"), ("anytime_e", "n2", "ok")})
        self.assertLessEqual(first["end"], min(one["start"] for one in between))
        self.assertLessEqual(max(one["end"] for one in between), last["start"])
        self.assertLessEqual(len(between), 2 * 6 * 2)
        self.assertGreater(between[-1]["start"] - first["end"], 4000)
        faults = self.verdict()["faults"]
        self.assertEqual({tuple(one["nodes"]) for one in faults}, {("n1",)})
        self.assertLessEqual(first["end"], faults[0]["start_ms"])
        self.assertLessEqual(faults[-1]["end_ms"], last["start"])

    def test_drivers_may_wait_for_each_other_and_eventually_kills_them(self):
        self.write(first_a="mkdir /run/met; while sleep 1; do touch /run/daemon; done &",
                   parallel_driver_b="mktemp -p /run/met; while sleep 1; do touch /run/alive; done",
                   eventually_c="rm /run/alive /run/daemon; sleep 2; cd /run\n"
                                "[ $(ls met | wc -l) = 3 -a ! -e alive -a -e daemon ]")
        self.sim(self.script(), *CALM, "--clients=3", "--rate=20", code=PASSED)
        self.assertIn("5 commands, 3 of them killed, in the end eventually_c",
                      self.results()[0]["sentence"])

    def test_consecutive_seeds_take_all_templates(self):
        self.write("t/one", singleton_driver_a="")
        self.write("t/two", serial_driver_b="")
        self.write("t/helper_three", serial_driver_c="exit 1")
        self.sim(self.script(), *CALM, "--rate=5", seeds=2, code=PASSED)
        self.assertEqual(sorted(list(one["functions"]) for one in self.results()),
                         [["serial_driver_b"], ["singleton_driver_a"]])

    def test_a_command_that_a_fault_kills_does_not_fail(self):
        self.write(singleton_driver_a="sleep 1000", finally_b="exit 1")
        self.assertIn("finally_b has run in no seed",
                      self.sim(self.script("TEST_COMMANDS_n1=t"),
                               self.scenario(fault("kill", 2)), code=INDETERMINATE))
        self.assertEqual(self.results()[0]["verdict"], "pass")

    def test_python_keeps_its_compiled_modules(self):
        self.write(first_a="echo 1 >m.py; python3 -Sc 'import m'; ls __pycache__/m.*")
        self.sim(self.script("TEST_COMMANDS_n1=t"), *CALM, code=PASSED)

    def test_faults_stop_a_host_with_commands_only_if_the_script_allows_it(self):
        self.write(parallel_driver_a="")
        words = ("--time=2", "--faults=kill")
        self.assertIn("SPARED_NODES=none",
                      self.sim(self.script("TEST_COMMANDS_n1=t"), *words, code=INDETERMINATE))
        self.assertIn("no faults", self.results()[0]["sentence"])
        self.sim(self.script("TEST_COMMANDS_n1=t SPARED_NODES=none"), *words, code=PASSED)
        self.assertIn("faults: kill", self.results()[0]["sentence"])

    def test_without_commands_the_pass_says_so_and_an_exit_fails(self):
        self.sim(self.script(""), "--time=3", "--faults=kill", code=PASSED)
        self.assertRegex(self.results()[0]["sentence"], "no client and no test command.*kill")
        self.assertIn("n1 has ended", self.sim(
            self.script("start() { [ $NODE_RESTARTS = 0 ]; exec sleep 1000; }"), "--time=3",
            "--faults=kill", code=VIOLATION))


class Requests(Commands):
    def test_the_report_of_the_setup_holds_back_commands_and_faults(self):
        self.write(parallel_driver_a="", finally_b="exit 1")
        self.sim(self.script(f"TEST_COMMANDS=t START_WITHIN=20\n"
                             f"start() {{ sleep 7; {REPORT_SETUP}; exec sleep 1000; }}"),
                 "--time=2", "--faults=pause", code=VIOLATION)
        self.assertIn(self.history()[0]["start"], range(7000, 7200))
        self.assertGreater(self.verdict()["faults"][0]["start_ms"], 7000)

    def test_a_seed_does_not_wait_for_a_report_that_never_comes(self):
        self.write(first_a="", finally_b="exit 1")
        self.sim(self.script("TEST_COMMANDS=t START_WITHIN=20"), *CALM, code=VIOLATION)
        self.assertLess(self.history()[0]["start"], 1000)

    def test_requests_to_stop_faults_heal_postpone_and_merge(self):
        self.write(first_a="(sleep 1; for s in 2 3 1; do $ANTITHESIS_STOP_FAULTS $s; done) &",
                   finally_b="exit 1")
        self.sim(self.script(), self.scenario(fault("kill", 0.5, 1.4), fault("pause", 2)),
                 code=VIOLATION)
        kill, pause = self.verdict("out/runs/s-s-0x1")["faults"]
        self.assertAlmostEqual(kill["end_ms"] - kill["start_ms"], 500, delta=100)
        self.assertAlmostEqual(pause["start_ms"] - kill["end_ms"], 3000 + 1000, delta=100)

    def test_a_request_also_ends_a_fault_that_waits_for_a_failover(self):
        self.write(first_a="(sleep 4; $ANTITHESIS_STOP_FAULTS 1) &", finally_b="exit 1")
        self.sim(self.script("TEST_COMMANDS=t FAILOVER_WITHIN=30"), "--nodes=3", "--time=2",
                 "--faults=kill", code=VIOLATION)
        self.assertAlmostEqual(self.verdict()["faults"][0]["end_ms"], 4100, delta=100)

    def test_requests_without_an_end_do_not_keep_a_run_from_ending(self):
        self.write(first_a="$ANTITHESIS_STOP_FAULTS 100000")
        self.assertIn("stopped the faults for too long",
                      self.sim(self.script(), "--time=2", "--faults=kill", code=INDETERMINATE))


class Failures(Commands):
    def test_each_command_fails_by_itself_and_a_failure_shrinks_to_its_commands(self):
        self.write(parallel_driver_a="echo the reason; exit 3", parallel_driver_b="kill -9 $$",
                   parallel_driver_c="")
        said = self.sim(self.script(), "--faults=none", "--time=2", "--rate=15", code=VIOLATION)
        self.assertRegex(said, "parallel_driver_a.*exit code 3.*the reason")
        self.assertRegex(said, "parallel_driver_b.*signal 9")
        self.assertIn("identical", self.tool("replay", RUN, code=VIOLATION))
        self.tool("shrink", RUN, code=PASSED)
        said = self.tool("replay", f"{RUN}/shrunk.json", "--out=small", code=VIOLATION)
        self.assertIn("identical", said)
        self.assertEqual([one["type"] for one in self.history("small")], ["fail"])
        self.write(anytime_d="")
        self.assertIn("the list of test commands has changed",
                      self.tool("replay", RUN, code=VIOLATION))

    def test_a_command_that_never_ends_is_named(self):
        for name, code, text in [
                ("singleton_driver_a", VIOLATION, "a test command still runs 6 s after"),
                ("finally_a", VIOLATION, "a test command still runs 6 s after"),
                ("first_a", USAGE, "has not ended within 4 s")]:
            with self.subTest(name):
                self.write(name, **{name: "echo waiting; sleep 1000"})
                said = self.sim(self.script(f"TEST_COMMANDS={name}"), *CALM, code=code)
                self.assertRegex(said, f"(?s){name}.*waiting")
                self.assertIn(text, said)

    def test_a_driver_that_a_fault_leaves_stuck_fails_only_if_a_new_start_is_stuck_too(self):
        scenario = self.scenario(fault("pause", 0, 2))
        self.write(parallel_driver_a="mkdir /run/once || exit 0; sleep 1000")
        self.assertIn("parallel_driver_a was stuck after a fault",
                      self.sim(self.script(), scenario, code=PASSED))
        self.assertIn("parallel_driver_a has not ended",
                      self.sim(self.script(), *CALM, code=VIOLATION))
        self.write(parallel_driver_a="sleep 1000")
        self.assertIn("parallel_driver_a has not ended",
                      self.sim(self.script(), scenario, code=VIOLATION))

    def test_mistakes_are_named_before_any_seed(self):
        self.write(first_a="echo no table; exit 1")
        (self.place.path / "t/README").touch()
        self.write("other", helper_b="")
        for folder, content, mode in [("mode", "#!/bin/sh\n", 0o644), ("bare", "true\n", 0o755),
                                      ("crlf", "#!/bin/sh\r\n", 0o755)]:
            self.write(folder)
            (self.place.path / folder / "anytime_a").write_bytes(content.encode())
            (self.place.path / folder / "anytime_a").chmod(mode)
        for line, words, text in [
                ("TEST_COMMANDS=t", (), "(?s)first_a has failed with exit code 1.*no table"),
                ("TEST_COMMANDS=mode", (), "anytime_a is not executable"),
                ("TEST_COMMANDS=bare", (), "anytime_a does not begin with #!"),
                ("TEST_COMMANDS=crlf", (), "anytime_a has the line ends of Windows"),
                ("TEST_COMMANDS=other", (), "has no executable test command.*parallel_driver_"),
                ("TEST_COMMANDS=absent", (), "absent is no folder"),
                ("TEST_COMMANDS_db=t", (), "has no node db"),
                ("TEST_COMMANDS_n2=t", (), "no node for TEST_COMMANDS_n2"),
                ("", ("--workload=set",), r"must define client\(\)"),
                ("", ("--level=linearizable",), "leave out --level")]:
            with self.subTest(line):
                self.assertRegex(self.sim(self.script(line), *CALM, *words, code=USAGE), text)

    def test_a_misspelt_prefix_is_refused(self):
        self.write(anytime_a="", paralel_driver_b="exit 1")
        self.assertIn("paralel_driver_b never runs", self.sim(self.script(), *CALM, code=USAGE))


class Questions(Commands):
    """When ready() and leader() are called. `between A B` holds between those simulated seconds."""

    def run_with(self, ready, leader, *faults, seconds, code=PASSED):
        self.write(anytime_a="sleep 2")
        script = self.script(f"""TEST_COMMANDS=t
between() {{ t=$(($(date +%s) % 3600)); [ $t -ge $1 ] && [ $t -lt $2 ]; }}
ready() {{ /bin/true ready; {ready}; }}
leader() {{ /bin/true leader; {leader}; }}""")
        self.sim(script, self.scenario(*faults, nodes=3, seconds=seconds), code=code)
        return self.results()[-1]

    def count_calls(self, scenario):
        (self.place.path / "counted.json").write_text(json.dumps(scenario), "utf-8")
        calls = self.tool("replay", "--seed=1", "--scenario=counted.json", "--strace=script",
                          "--from=0s", "--grep=execve", code=PASSED)
        return [calls.count(f'"/bin/true", "{name}"') for name in ("ready", "leader")]

    def test_failovers_without_a_fault_are_counted(self):
        result = self.run_with(":", "if between 7 14; then [ $NODE = 2 ]; else [ $NODE = 1 ]; fi",
                               seconds=24)
        self.assertIn("2 failovers", result["sentence"])

    def test_a_scenario_without_an_interval_has_more_calls(self):
        self.run_with(":", "[ $NODE = 1 ]", fault("pause", 1, nodes=[2]), seconds=16)
        scenario = json.loads((self.place.path / "out/s-s.json").read_text("utf-8"))
        ready, leader = self.count_calls(scenario)
        del scenario["program"]["server"]["poll_interval_ms"]
        polled_ready, polled_leader = self.count_calls(scenario)
        self.assertLess(ready, polled_ready * 2 / 3)
        self.assertLess(leader, polled_leader * 3 / 4)

    def test_a_successor_counts_although_a_paused_leader_does_not_know_of_it(self):
        result = self.run_with(":", "[ $NODE = 1 ] || { [ $NODE = 2 ] && between 2 9; }",
                               fault("pause", 1, 9), seconds=11)
        self.assertRegex(result["sentence"], "[12] failover")

    def test_a_node_that_stops_being_ready_without_a_fault_fails_the_run(self):
        result = self.run_with("[ $NODE != 2 ] || between 0 2", "[ $NODE = 1 ]", seconds=8,
                               code=VIOLATION)
        self.assertIn("n2 is not ready", result["sentence"])

    def test_a_long_wait_for_a_node_does_not_slow_down_the_later_ones(self):
        pauses = [fault("pause", at, 0.1, await_recovery_ms=30_000) for at in range(1, 8)]
        result = self.run_with("[ $NODE != 2 ] || ! between 1 15", "[ $NODE = 1 ]", *pauses,
                               seconds=8)
        self.assertLess(result["virtual_ms"], 32_000)


if __name__ == "__main__":
    main("programs")
