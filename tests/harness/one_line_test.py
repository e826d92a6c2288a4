"""What `real --server` does without a scenario: one_line_test.py PROGRAMS [CLASS].

Each case edits the toy server. Long has those that wait for half a minute or more."""

import json
import os
import pathlib
import re
import signal
import subprocess

from real_runs import INDETERMINATE, PASSED, USAGE, VIOLATION, Case, main_with_hosts
from support import until

INTERRUPTED = 130
LOOP = "for line in sys.stdin:\n"
SERVE = 'exec python3 "$HERE/toy_server.py"'
ALONE = ("--nodes=1", "--workload=set", "--time=2")
CALM = (*ALONE, "--faults=none")
QUICK = "FAILOVER_WITHIN=0 RECOVER_WITHIN=20\n"  # for runs that must fail


class OneLine(Case):
    def events(self, kind):
        events = map(json.loads, self.read("history.jsonl").splitlines())
        return [one for one in events if one.get("type") == kind]

    def spawn(self, *words):
        return self.place.spawn(self.place.programs / "plumbline", "real", *words, "--out=out",
                                "--seed=1", stderr=subprocess.STDOUT, text=True)


class Faults(OneLine):
    def test_a_partition_lasts_until_another_node_leads(self):
        script = self.toy("FAILOVER_WITHIN=120 RECOVER_WITHIN=30", toy_server=("= 20", "= 8"))
        told = self.real(script, "--workload=set", "--faults=partition", "--time=2", "--nodes=2",
                         "--may-lose-writes", code=PASSED, BUG="fails-over")
        self.assertRegex(told, r"(?s)adds were lost.*pass: .* 1 failover, 0 restarts")

    def test_a_pass_says_that_no_node_took_over(self):
        told = self.real(self.toy(), "--workload=set", "--faults=pause", "--time=1", "--nodes=2",
                         code=PASSED)
        self.assertRegex(told, r"(?s)raise FAILOVER_WITHIN.*pass: .* no failover.*faults: pause")

    def test_a_damaged_file_is_read_after_a_restart(self):
        # A damaged node has a third of RECOVER_WITHIN for its start.
        script = self.toy("FAILOVER_WITHIN=0", toy_server=(
            "            apply(self.data, *json.loads(record))",
            "            with contextlib.suppress(Exception):\n"
            "                apply(self.data, *json.loads(record))"))
        self.assertIn("lost", self.real(script, *ALONE, "--faults=bit-rot", code=VIOLATION))

    def test_a_named_kind_needs_evidence(self):
        idle = "setup() { touch journal; date >unread; }\nFILES_TO_DAMAGE=unread"
        self.assertIn("set FILES_TO_DAMAGE", self.real(
            self.toy(idle), *ALONE, "--faults=bit-rot", code=INDETERMINATE))
        script = self.toy("FAILOVER_WITHIN=0", client=('os.environ["HOST"]', '"n1"'))
        self.assertIn("no packet met it", self.real(
            script, "--nodes=2", "--time=1", "--faults=partition", code=INDETERMINATE))

    def test_options_shape_the_load_and_the_faults(self):
        self.real(self.toy(), *ALONE, "--faults=pause", "--fault-length=0.3", "--clients=2",
                  "--fault-interval=0.2..0.4", "--keys=7", "--rate=5", code=PASSED)
        faults = json.loads(self.read("run.json"))["scenario"]["faults"]
        self.assertEqual({one["duration_us"] for one in faults}, {300_000})
        for first, second in zip(faults, faults[1:]):
            self.assertLessEqual(second["at_us"] - first["at_us"], 700_000)
        adds = [one for one in self.events("call") if one["function"] == "add"]
        self.assertEqual({one["process"] for one in adds}, {1, 2})
        self.assertEqual(len({one["key"] for one in adds}), 7)
        self.assertLess(len(adds), 20 + 7 * (adds[-1]["time"] - adds[0]["time"]) / 1e9)
        self.assertIn("such as 5 or", self.real(self.toy(), "--fault-length=9..2", code=USAGE))


class Ending(OneLine):
    def test_each_key_must_take_a_write(self):
        self.assertIn("no add of key w1k3 succeeds", self.real(
            self.toy(QUICK), *ALONE, "--faults=kill", code=VIOLATION, BUG="loses-shard"))

    def test_calls_to_a_dead_cluster_explain_no_loss(self):
        script = self.toy(QUICK, client=('outcome = "fail"', 'outcome = "unknown"'))
        self.place.environment["BUG"] = "forgets"
        told = self.place.plumbline("real", script, "--nodes=1", "--workload=queue", "--seed=1",
                                    "--faults=kill", "--time=10").stdout
        self.assertIn("no node was running", told)
        # The calls that meet a slow start of the server remain unknown.
        self.assertRegex(told, r"enqueues (were|was) lost|durability is not established.*\(\d{7}")
        self.assertNotRegex(told, "pass: .*durability")

    def test_a_read_counts_for_the_node_that_answered(self):
        script = self.toy('client() { HOST=n1 exec python3 "$HERE/client.py"; }',
                          client=('"ok", ', '"ok", "server": "192.0.2.1:7000", '))
        told = self.real(script, "--workload=log", "--faults=none", "--time=1", code=PASSED)
        self.assertIn("final reads at n1; the nodes were not compared", told)
        self.assertNotIn("convergence", told)


class Declarations(OneLine):
    def test_a_limit_names_its_variable(self):
        self.assertRegex(self.real(self.toy("START_WITHIN=1\nstart() { sleep 999; }"), code=USAGE),
                         "within 1 s.*set START_WITHIN")
        script = self.toy("START_WITHIN=9\nready() { true; }\nsetup_cluster() { sleep 999; }")
        self.assertIn("killed after 9 s, which START_WITHIN", self.real(script, *CALM, code=USAGE))

    def test_only_some_nodes_serve(self):
        refuses = ('BUG == "read-only" and IS_RESTART and not is_read(request)', "NODE != 1")
        for declared in ("READS_AT=any", "SERVING_NODES=1"):
            self.assertIn("final reads at n1;", self.real(
                self.toy(declared, toy_server=refuses), "--time=1", "--faults=none", code=PASSED))

    def test_a_broker_may_promise_at_least_once(self):
        script = self.toy("PROMISES=at-least-once", toy_server=(
            "self.writes % 10 == 0", 'request[1] in ("enqueue", "send")'))
        for kind in ("queue", "log"):
            self.assertIn("at-least-once", self.real(script, f"--workload={kind}", "--nodes=1",
                          "--time=1", "--faults=none", code=PASSED, BUG="repeats"))

    def test_a_slow_first_answer_is_no_missing_flush(self):
        slow = "import time\nfor n, line in enumerate(sys.stdin):\n    n or time.sleep(10.5)\n"
        self.real(self.toy(client=(LOOP, slow)), *CALM, code=PASSED)

    def test_wrong_values_are_refused(self):
        for line, hint in (("START_WITHIN=2m", "whole seconds"), ("READS_AT=primary", "or any"),
                           ("PROMISES=at-least-one", "'at-least-once'"),
                           ("FAIL_ON_LOG='('", "grep -E"), ("SERVING_NODES=4", "raise --nodes"),
                           ("HOST_FOLDERS=/no/such", "its parent")):
            self.assertIn(hint, self.real(self.toy(line), code=USAGE))


class Hosts(OneLine):
    def test_what_a_host_writes_is_its_own_and_meets_its_loss_of_power(self):
        memory = pathlib.Path("/dev/shm", self.place.path.name)
        self.addCleanup(memory.unlink, missing_ok=True)
        (self.place.path / "lib").mkdir()
        script = self.toy(f"""HOST_FOLDERS=$HERE/lib
start() {{ echo found $(cat {memory} "$HERE"/lib/* 2>/dev/null); echo memory >{memory}
  echo synced >"$HERE/lib/a"; sync "$HERE/lib/a"; {SERVE}; }}""")
        self.real(script, *ALONE, "--faults=power-loss", code=PASSED)
        self.assertEqual(re.findall("found.*", self.read("nodes/n1.log"))[:2],
                         ["found", "found synced"])
        self.assertFalse(memory.exists() or os.listdir(self.place.path / "lib"))

    def test_an_interrupt_ends_the_wait_for_the_start(self):
        run = self.spawn(self.toy("START_WITHIN=3000\nstart() { echo up; sleep 3000; }"), *CALM)
        until(lambda: self.read("nodes/n1.log"))
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(), INTERRUPTED)

    def test_no_latency_includes_the_start_of_a_client(self):
        script = self.toy('client() { sleep 3; exec python3 "$HERE/client.py"; }')
        self.real(script, *CALM, code=PASSED)
        clients_began = int(self.read("nodes/roles.tsv").split()[0])
        self.assertGreater(self.events("call")[0]["time"] - clients_began, 1e9)
        self.assertRegex(self.read("report.html"), "(?s)of the phase of faults.*final phase")

    def test_a_line_in_a_further_log_fails_the_run_and_the_cluster_stays_up(self):
        run = self.spawn(self.toy(f"""EXTRA_LOGS="$DATA/*.txt" FAIL_ON_LOG='pan(ic|ne)'
start() {{ printf 'fine\\npanic: <b>' >own.txt; {SERVE}; }}"""), *CALM, "--keep-running")
        told = ""
        while "nsenter" not in told and (line := run.stdout.readline()):
            told += line
        self.assertIn("(log-pattern): n1.own.txt.log matches FAIL_ON_LOG: panic", told)
        self.assertIn("panic: &lt;b&gt;", self.read("report.html"))
        entered = self.place.run(*re.search("nsenter.*", told)[0].split(),
                                 "bash", "-c", ": </dev/tcp/n1/7000")
        self.assertEqual(entered.returncode, 0, entered.stderr)
        run.send_signal(signal.SIGINT)
        self.assertEqual(run.wait(), VIOLATION)

    def test_servers_that_run_already_need_no_root(self):
        port = self.place.base + 1
        script = self.toy('unset -f start\nready() { bash -c ": </dev/tcp/$HOST/$PORT"; }',
                          toy_server=('("", 7000)', f'("127.0.0.1", {port})'),
                          client=("7000", 'int(os.environ["PORT"])'))
        self.place.spawn("sh", "-c", "touch journal; BUG=none NODE=1 exec python3 toy_server.py")
        command = ("unshare", "--user", self.place.programs / "plumbline", "real", script,
                   f"--target=127.0.0.1:{port}", "--time=1")
        twice = self.place.run(*command, "--seeds=2", text=True)
        self.assertEqual(twice.stdout.count("operations are linearizable"), 2, twice)
        self.assertIn("refused", self.place.run(*command, "--faults=kill", text=True).stderr)


class OwnWorkload(OneLine):
    IDS = """generate() { yes '{"function": "generate", "key": "seed'$SEED'"}'; }
check() { python3 -c 'import json, sys
first = {}
for one in map(json.loads, sys.stdin):
    pair = [first.setdefault(str(one["results"]), one["index"]), one["index"]]
    if one["type"] == "ok" and pair[0] != pair[1]:
        print(json.dumps({"message": "an <id> came twice", "operations": pair}))'; }
"""
    KILLS = ("--nodes=1", "--faults=kill", "--time=1")

    def test_its_findings_are_in_the_report(self):
        self.assertIn("checked for own-check",
                      self.real(self.toy(self.IDS), *self.KILLS, code=PASSED))
        told = self.real(self.toy(self.IDS), *self.KILLS, code=VIOLATION, BUG="forgets")
        self.assertIn("violation (own-check): an <id> came twice", told)
        self.assertEqual(len(json.loads(self.read("verdict.json"))["reports"][0]["witness"]), 2)
        self.assertRegex(self.read("report.html"), r"(?s)an &lt;id&gt; came twice.*generate\(seed1")
        again = self.place.run("sh", "-c", re.search("check again: (.*)", told)[1], text=True)
        self.assertIn("came twice", again.stdout)

    def test_its_mistakes_are_not_the_servers(self):
        for line, code, reason in (
                ("unset -f check", USAGE, "must define generate() and check()"),
                ("generate() { echo hello; }", USAGE, "generate() has printed hello"),
                ("generate() { exit 3; }", USAGE, "generate() has ended with exit code 3"),
                ("generate() { true; }", INDETERMINATE, "idle"),
                ("check() { echo oops >&2; false; }", USAGE, "check() cannot start"),
                ("check() { cat >/dev/null; echo oops >&2; false; }", INDETERMINATE,
                 "ends with: oops"),
                ("""check() { echo '{"message": "", "operations": [-1]}'; }""", INDETERMINATE,
                 'must be the "index"')):
            self.assertIn(reason, self.real(self.toy(self.IDS + line + "\nRECOVER_WITHIN=15"),
                                            *self.KILLS, code=code))

    def test_a_check_adds_to_a_built_in_workload_unless_the_script_calls_it(self):
        objects = """check() { echo '{"message": "no"}'; }\n"""
        self.real(self.toy(objects), *CALM, code=VIOLATION)
        self.assertIn("calls its function check() itself",
                      self.real(self.toy(objects + "leader() { check; }"), *CALM, code=PASSED))


class Long(OneLine):
    def test_a_failover_that_takes_20_seconds_loses_writes(self):
        self.assertIn("were lost", self.real(self.toy(), "--workload=set", "--faults=partition",
                                             code=VIOLATION, BUG="fails-over"))

    def test_three_seeds_restart_each_node(self):
        self.assertIn("diverged", self.real(self.toy(QUICK), "--workload=set", "--faults=kill",
                      "--time=20", "--seeds=3", code=VIOLATION, BUG="diverges"))

    def test_a_start_may_take_more_than_a_minute(self):
        self.real(self.toy(f"START_WITHIN=300\nstart() {{ sleep 65; {SERVE}; }}"), *CALM,
                  code=PASSED)

    def test_each_sort_of_evidence_is_seen(self):
        kinds = "loss,delay,reset-connections,clock-step,disk-full,emptied,terminate"
        script = self.toy("FAILOVER_WITHIN=0", toy_server=(
            "        is_alone =", "        with open('ballast', 'ab', 0) as ballast:\n"
            "            ballast.write(bytes(8192))\n        is_alone ="))
        self.assertRegex(self.real(script, "--workload=set", "--may-lose-writes",
                                   f"--faults={kinds}", code=PASSED), r"faults: (.*\(\d\)){7}")


if __name__ == "__main__":
    main_with_hosts("programs")
