"""Unchanged servers in the simulator, as a user meets them: simulated_test.py PROGRAMS [CLASS].

Most cases edit the toy server."""

import json
import os
import re
import sys

from real_runs import (INDETERMINATE, PASSED, SERVERS, USAGE, VIOLATION, Case, fault, workload,
                       write_scenario)
from support import given, main
from support.containers import require_hosts

ALONE = ("--nodes=1", "--workload=set", "--clients=1", "--keys=1", "--time=2")
QUICK = "FAILOVER_WITHIN=0 RECOVER_WITHIN=6 START_WITHIN=6\n"
RUN = "out/runs/server-set-0x1"


class Simulated(Case):
    def setUp(self):
        super().setUp()
        # A wrapper of Python, as pyenv has, would take most of the time.
        self.place.environment["PATH"] = f"{os.path.dirname(sys.executable)}:/usr/bin:/bin"

    def tool(self, *words, code, **variables):
        ran = self.place.run("env", *(f"{name}={value}" for name, value in variables.items()),
                             self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr

    def sim(self, *words, code, seeds=1, **variables):
        return self.tool("sim", *words, f"--seeds={seeds}", "--explain=0", "--check-determinism=0",
                         "--progress=none", code=code, **variables)

    def results(self):
        lines = (self.place.path / "out/results.jsonl").read_text("utf-8").splitlines()
        return [one for one in map(json.loads, lines) if one["type"] == "seed"]

    def scenario(self, *faults, nodes=1, seconds=3):
        return write_scenario(self.place, seconds, faults, quiet_ms=6000, cluster={"nodes": nodes},
                              workloads=[workload("set", clients=nodes, keys=1)])


class Tools(Simulated):
    def test_a_failure_replays_shrinks_and_is_explained(self):
        self.assertIn("adds were lost", self.sim(self.toy(QUICK), *ALONE, "--faults=kill,pause",
                                                 code=VIOLATION, BUG="forgets"))
        self.assertIn("identical to the recorded run", self.tool("replay", RUN, code=VIOLATION))
        self.tool("shrink", RUN, code=PASSED)
        shrunk = json.loads(self.read("shrunk.json"))
        self.assertEqual([one["kind"] for one in shrunk["scenario"]["faults"]], ["kill"])
        self.assertIn("identical", self.tool("replay", f"{RUN}/shrunk.json", code=VIOLATION))
        self.assertIn("kill", self.tool("why", f"{RUN}/shrunk.json", code=PASSED))

        self.tool("replay", RUN, "--until=2s", "--out=files", code=PASSED)
        self.assertIn('"add"', (self.place.path / "files/nodes/n1/data/journal").read_text("utf-8"))
        self.toy(QUICK, toy_server=('BUG == "forgets"', "False"))
        self.assertIn("toy_server.py has changed", self.tool("replay", RUN, code=PASSED))

    def test_the_report_names_the_bytes_that_a_loss_of_power_took(self):
        losses = [fault("power-loss", at, 0.1, trigger={"probe": "unsynced-send"})
                  for at in (0.5, 1, 1.5, 2, 2.5)]
        self.sim(self.toy(), self.scenario(*losses), code=VIOLATION, BUG="loses-tail")
        self.assertRegex(self.read("report.html"),
                         r"(?s)losses of power took.*unsynced bytes of data/journal")

    def test_a_run_records_the_variables_that_the_script_names_but_no_secret(self):
        script = self.toy('setup() { touch journal; [ "$COLOR $MY_TOKEN" = "blue s"7x ]\n'
                          "  ! env | grep -i unnamed; }")
        self.sim(script, *ALONE, "--faults=none", code=PASSED, COLOR="blue", MY_TOKEN="s7x",
                 UNNAMED="1")
        scenario = json.loads((self.place.path / "out/server-set.json").read_text("utf-8"))
        self.assertEqual(scenario["program"]["server"]["variables"],
                         ["COLOR=blue", "MY_TOKEN=${MY_TOKEN}"])

    def test_mistakes_end_the_command_before_any_seed(self):
        for line, told in (("start() { no-such-server; }", "no-such-server: not found"),
                           ("start() { sleep 9 & }", "must stay in the foreground"),
                           ("ready() { echo not yet; false; }", "(?s)START_WITHIN.*not yet"),
                           ("client() { while read l; do echo yes; done; }", "has answered"),
                           ("if", "is no script of sh")):
            with self.subTest(line):
                self.assertRegex(self.sim(self.toy(QUICK + line), *ALONE, code=USAGE), told)
        self.assertIn("requires --bin, or --server", self.sim("--nodes=3", code=USAGE))
        self.assertIn("remove-member", self.sim(self.toy(), "--faults=remove-member", code=USAGE))
        self.assertFalse((self.place.path / "out/results.jsonl").exists())

    def test_no_file_of_the_machine_changes(self):
        self.sim(self.toy('touch "$HERE/touched" || true'), *ALONE, "--faults=none", code=PASSED)
        self.assertFalse((self.place.path / "touched").exists())


class Faults(Simulated):
    def test_a_correct_server_passes_and_repeats(self):
        kinds = ("partition,delay,reset-connections,kill,terminate,pause,power-loss-all,clock-step,"
                 "disk-slow,client-pause")
        # The toy itself reads no wall clock, keeps no connection open, and syncs seldom.
        meets = ("start() { python3 -c 'import os, socket, time\n"
                 "while not time.sleep(0.1):\n"
                 "    with open(\"busy\", \"a\") as busy: busy.write(\"x\"), os.fsync(busy)\n"
                 "    held = socket.socket()\n"
                 "    held.connect_ex((os.environ[\"HOSTS\"].split()[0], 7000)), time.time()' &\n"
                 '  exec python3 "$HERE/toy_server.py"; }')
        self.tool("sim", self.toy(QUICK + meets), "--nodes=2", "--clients=2", "--time=5",
                  "--seeds=1", f"--faults={kinds}", "--check-determinism=100", code=PASSED)
        [result] = self.results()
        for kind in kinds.split(","):
            self.assertIn(f" {kind} (", result["sentence"])

    def test_an_own_fault_is_cured_before_the_server_starts_again(self):
        script = self.toy("fault_hide() { mv journal hidden; kill $(cat $TMPDIR/pid); }\n"
                          "cure_hide() { mv hidden journal; }\n"
                          'start() { echo $$ >$TMPDIR/pid; exec python3 "$HERE/toy_server.py"; }')
        self.sim(script, self.scenario(fault("own", 1, only="hide")), code=PASSED)
        self.assertIn("1 restart; faults: own (1)", self.results()[0]["sentence"])

    def test_a_fault_needs_evidence(self):
        script = self.toy(QUICK, client=('os.environ["HOST"]', '"n1"'))
        self.assertIn("no packet met it", self.sim(
            script, self.scenario(fault("partition", 1), nodes=2), code=INDETERMINATE))

    def test_a_line_of_a_log_fails_the_run(self):
        script = self.toy("EXTRA_LOGS=journal FAIL_ON_LOG=1000005")
        self.assertIn("n1.journal.log matches", self.sim(script, self.scenario(), code=VIOLATION))


class Plumbd(Simulated):
    def test_each_store_passes_a_seed(self):
        self.sim(SERVERS / "plumbd", seeds=5, code=PASSED)
        self.assertEqual(len({one["scenario"] for one in self.results()}), 5)


class Long(Simulated):
    def test_the_commands_of_the_manual(self):
        page = (SERVERS / "../../docs/testing/any-server.md").read_text("utf-8")
        section = page.split("## From a script to a shrunk failure\n")[1].split("\n## ")[0]
        self.place.environment["PATH"] = f"{self.place.programs}:{self.place.environment['PATH']}"
        self.place.environment["PLUMBLINE_EXPLAIN"] = "0"
        ran = [self.place.run("sh", "-c", line, text=True, timeout=None)
               for line in re.findall(r"^\$ (.*)", section, re.M)]
        self.assertEqual([one.returncode for one in ran], [PASSED, VIOLATION, VIOLATION, PASSED])
        self.assertIn("unsynced bytes of data/journal", ran[2].stdout)

    def test_dqlite_writes_with_aio_and_has_stale_reads_unless_they_follow_a_write(self):
        dqlite = f"--server={SERVERS}/dqlite.sh", SERVERS / "failovers.json"
        told = self.sim(*dqlite, "--max-failures=1", "--out=stale", seeds=8, code=VIOLATION)
        self.assertIn("linearizability/stale-read", told)
        run = re.search(r"plumbline replay (\S+)", told)[1]
        self.assertIn("identical", self.tool("replay", run, code=VIOLATION))
        self.sim(*dqlite, seeds=2, code=PASSED, READS="after-write")

    def test_damage_reaches_the_server(self):
        cut = fault("truncate-file", 2, amount=200)
        self.assertIn("lost", self.sim(self.toy(), self.scenario(cut), code=VIOLATION))
        script = self.toy(toy_server=(
            "            apply(self.data, *json.loads(record))",
            "            with contextlib.suppress(Exception):\n"
            "                apply(self.data, *json.loads(record))"))
        self.sim(script, self.scenario(fault("bit-rot", 2, 0, amount=9)), code=VIOLATION)

    def test_a_fix_is_proved_and_stays_a_regression(self):
        words = self.toy(QUICK), *ALONE, "--faults=kill"
        for shard in (1, 2):
            self.tool("sim", *words, "--seeds=2", f"--shard={shard}/2", f"--out=part{shard}",
                      "--explain=0", code=VIOLATION, BUG="forgets")
        merged = self.tool("merge", "part1", "part2", "--out=out", "--ledger=ledger.db",
                           "--explain=0", code=VIOLATION)
        run = re.search(r"plumbline replay (\S+)", merged)[1]
        (self.place.path / "saved").mkdir()
        self.tool("shrink", run, "--out=saved/lost.json", code=PASSED)
        self.sim(*words, "--regressions=saved", "--out=before", code=VIOLATION)
        self.toy(QUICK, toy_server=('BUG == "forgets"', "False"))
        self.assertIn("fixed", self.tool("retest", *self.place.path.glob("saved/*"), code=PASSED))
        self.sim(*words, "--regressions=saved", "--out=after", code=PASSED)


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
