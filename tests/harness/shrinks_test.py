"""`shrink` and `why` with unchanged servers: shrinks_test.py PROGRAMS [CLASS].

The cases count runs, so none depends on the speed of the machine."""

import json
import os
import re
import subprocess

from real_runs import PASSED, VIOLATION, fault, workload, write_scenario
from simulated_test import QUICK, Simulated
from support import given, main
from support.containers import require_hosts

# The shell alone is much cheaper than the toy. Its server takes no requests.
# Plumbline also tries a check on other input.
NEEDS_JSON = "if head -c 1 | grep -qv {; then exit 1; fi"
SHELL = QUICK + """
start() { exec sleep 1000; }
ready() { true; }
generate() { for n in $(seq 400); do echo '{"function": "put", "arguments": ['$n']}'; done; }
client() { while read -r line; do echo '{"type": "ok", "results": []}'; done; }
"""
ONE_NODE = ("--nodes=1", "--clients=2", "--keys=1")


class Shrinks(Simulated):
    def open_pipe(self, name):
        """The function `check` cannot write a file, but it can write to a named pipe."""
        os.mkfifo(self.place.path / name)
        pipe = os.open(self.place.path / name, os.O_RDWR | os.O_NONBLOCK)
        return self.enterContext(open(pipe, "rb", buffering=0))

    def script(self, text):
        (self.place.path / "server.sh").write_text(text, "utf-8")
        return "--server=server.sh"

    def find(self, *words, **variables):
        """Returns the folder of the run. It gets counts of reseeded runs, which cost too much."""
        self.sim(*words, code=VIOLATION, **variables)
        [run] = self.place.path.glob("out/runs/*")
        saved = json.loads((run / "run.json").read_bytes())
        (run / "run.json").write_text(json.dumps(saved | {"neighbours": {"runs": 0}}), "utf-8")
        return run

    def shrink(self, run):
        """Returns the result, and for each step the runs so far, the operations and the faults."""
        told = self.tool("shrink", run, "--jobs=1", "--format=json", "--time-budget=86400",
                         code=PASSED)
        self.assertIn("identical", self.tool("replay", run / "shrunk.json", code=VIOLATION))
        steps = re.findall(r"after (\d+) runs: (\d+) operations?\b.*, (\d+) fault", told)
        return json.loads(told.splitlines()[0]), [tuple(map(int, step)) for step in steps]

    def calls(self, folder):
        lines = map(json.loads, (folder / "history.jsonl").read_text("utf-8").splitlines())
        return [one for one in lines if one.get("type") == "call"]


class Cuts(Shrinks):
    def test_the_end_goes_first_and_then_all_but_the_witness(self):
        faults = [fault("kill", at, 0.1, await_recovery_ms=6000) for at in (1, 3, 5, 7)]
        scenario = write_scenario(self.place, 9, faults, quiet_ms=6000, cluster={"nodes": 1},
                                  workloads=[workload("set", clients=1, keys=1)])
        run = self.find(self.toy(QUICK), scenario, BUG="forgets")
        result, steps = self.shrink(run)
        self.assertGreater(result["before"]["operations"], 60)
        self.assertEqual([faults for _, _, faults in steps[:2]], [2, 1])
        self.assertLessEqual(min(runs for runs, left, _ in steps if left <= 1), 5)

    def test_an_operation_keeps_its_time_and_its_call(self):
        script = self.script(SHELL + """
check() {
  python3 -c 'import json, sys
pair = [one for one in map(json.loads, sys.stdin) if one["arguments"][0] in (30, 50)]
if len(pair) == 2 and pair[1]["called_ns"] > pair[0]["called_ns"] + 6e8:
    print(json.dumps({"message": "far apart", "operations": [one["index"] for one in pair]}))'
}""")
        run = self.find(script, *ONE_NODE, "--faults=none", "--time=3", "--rate=20")
        result, _ = self.shrink(run)
        self.assertEqual(result["after"]["operations"], 2)
        whole, shrunk = ({one["arguments"][0]: one["time"] for one in self.calls(folder)}
                         for folder in (run, run / "shrunk"))
        self.assertAlmostEqual(shrunk[50] - shrunk[30], whole[50] - whole[30], delta=1e5)

    def test_a_lock_is_not_held_longer_because_its_release_is_left_out(self):
        script = self.toy(QUICK + "FAIL_ON_LOG=locked", toy_server=(
            "self.writes += 1", 'print("locked", flush=True)'))
        run = self.find(script, write_scenario(
            self.place, 2, [], quiet_ms=6000, cluster={"nodes": 1},
            workloads=[workload("lock", clients=1, keys=1)]))
        saved = json.loads((run / "run.json").read_bytes())
        saved["overrides"] = [{"key": "op.unlisted", "value": 0},
                              {"key": "op.at_ns/1/5", "value": 500_000_000}]
        (self.place.path / "one.json").write_text(json.dumps(saved), "utf-8")
        self.tool("replay", "one.json", "--out=one", code=VIOLATION)
        acquire, release = self.calls(self.place.path / "one")[2:4]
        self.assertEqual((acquire["function"], release["function"]), ("acquire", "release"))
        self.assertLess(release["time"] - acquire["time"], 300_000_000)

    def test_the_first_replay_stops_at_the_violation(self):
        scenario = write_scenario(self.place, 15, [], quiet_ms=6000, cluster={"nodes": 1},
                                  workloads=[workload("set-full", clients=1, keys=1)])
        script = self.toy(QUICK, toy_server=("self.writes % 10 == 0", "request[3][0] > 1000005"))
        run = self.find(script, scenario, BUG="repeats")
        result, _ = self.shrink(run)
        self.assertLess(result["before"]["operations"], len(self.calls(run)) / 3)

    def test_a_candidate_stops_if_it_has_not_failed_in_time(self):
        script = self.toy(QUICK + f'check() {{ {NEEDS_JSON}; echo >>"$HERE/finished"; }}',
                          toy_server=("self.writes += 1",
                                      "request[3] != [1000029] or os._exit(3)"))
        finished = self.open_pipe("finished")
        run = self.find(script, self.scenario(seconds=4))
        result, _ = self.shrink(run)
        self.assertEqual(result["after"]["operations"], 1)
        self.assertLess(len(finished.read()), result["runs"] / 4)


class Why(Shrinks):
    def test_the_chain_and_its_page_come_before_any_further_run(self):
        script = self.script(SHELL + "\ncheck() { " + NEEDS_JSON + """
  echo $(cat "$HERE/told" "$HERE/page/report.html" | grep -c "The chain of causes") >>"$HERE/seen"
  echo '{"message": "wrong", "operations": [5]}'
}""")
        seen = self.open_pipe("seen")
        run = self.find(script, *ONE_NODE, "--faults=kill", "--time=1", "--rate=10")
        seen.read()
        with open(self.place.path / "told", "wb") as told:
            subprocess.run([self.place.programs / "plumbline", "why", run, "--out=page"],
                           cwd=self.place.path, env=self.place.environment, stdout=told,
                           stderr=subprocess.STDOUT, check=True)
        first, *further = map(int, seen.read().split())
        self.assertEqual(first, 0)
        self.assertGreaterEqual(min(further), 2)

    def test_the_chain_has_what_was_lost_and_no_preparation(self):
        script = self.toy(QUICK)
        losses = [fault("power-loss", at, 0.1) for at in (0.5, 1.5, 2.5)]
        run = self.find(script, self.scenario(*losses), BUG="loses-tail")
        self.shrink(run)
        told = self.tool("why", run / "shrunk.json", code=PASSED)
        for chain in told.split("The chain of causes:")[1:]:
            self.assertRegex(chain, r"(?m)^> .* n1: loses \d+ unsynced bytes of data/journal")
        story = json.loads((run / "shrunk-why/why.json").read_bytes())["story"]
        self.assertNotRegex(json.dumps(story), "is replaced by|clock jumps")


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
