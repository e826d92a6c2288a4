"""A script gets the same verdict and cautions from sim and real: worlds_test.py PROGRAMS [CLASS].

Each case edits the toy server, and runs it in both worlds."""

import dataclasses
import json
import os
import re
import sys
import unittest
from concurrent import futures

from real_runs import QUIET_MS, TOY, fault, main_with_hosts, workload, write_scenario, write_toy
from support import Place, given
from support.containers import require_hosts

WORLDS = {"sim": ("--seeds=1", "--explain=0", "--check-determinism=0"), "real": ("--seed=1",)}
SHORT_MS = 20_000  # for a run that waits for its whole quiet time
SERVE = 'exec python3 "$HERE/toy_server.py"'
SLOW = "if the server is only slow to recover"


def paced(kind, nodes=(1,), at=1, **more):
    """The fault waits until the clients have written, however slow the machine is."""
    return fault(kind, at, nodes=nodes, await_recovery_ms=QUIET_MS, **more)


# A simulated loss of power may keep all unsynced bytes by chance.
LOSSES = [paced("power-loss", at=n / 3, lasts=0.1) for n in range(5)]


@dataclasses.dataclass
class Run:
    """`verdict` is a pattern for "verdict: sentence", and `cautions` has one for each caution."""
    verdict: str
    faults: list
    cautions: tuple = ()
    script: str = ""
    edits: dict = dataclasses.field(default_factory=dict)
    load: dict = dataclasses.field(default_factory=dict)
    nodes: int = 1
    seconds: int = 2
    quiet_ms: int = QUIET_MS
    flags: tuple = ()
    gaps: tuple = ()  # the kinds of those that a pass has

    def in_world(self, world):
        """Returns the line of results.jsonl, with the output and the reports as further fields."""
        with Place() as place:
            # A wrapper of Python, as pyenv has, would take most of the time.
            place.environment["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
            load = workload(**{"kind": "set", "clients": self.nodes, **self.load})
            scenario = write_scenario(place, self.seconds, self.faults, self.quiet_ms,
                                      workloads=[load], cluster={"nodes": self.nodes})
            ran = place.plumbline(world, write_toy(place, self.script, **self.edits), scenario,
                                  *WORLDS[world], *self.flags)
            out = place.path / "out"
            assert (out / "results.jsonl").exists(), ran.stdout + ran.stderr
            pages = [out / "suite.html", out / "suite.md", out / "junit.xml",
                     *out.glob("runs/*/verdict.json"), *out.glob("runs/*/report.html")]
            return {"notes": [], **json.loads((out / "results.jsonl").read_bytes()),
                    "status": ran.returncode, "output": ran.stdout,
                    "pages": {page.name: page.read_text("utf-8") for page in pages}}


class Worlds(unittest.TestCase):
    def check(self, *runs):
        """Returns the results of the last run, by world."""
        with futures.ThreadPoolExecutor(4) as pool:
            jobs = [{world: pool.submit(run.in_world, world) for world in WORLDS} for run in runs]
        for run, job in zip(runs, jobs):
            results = {world: one.result() for world, one in job.items()}
            for world, result in results.items():
                with self.subTest(run.script or run.verdict, world=world):
                    self.check_result(run, result)
            with self.subTest(run.script or run.verdict):
                self.assertEqual(*([one[name] for name in ("verdict", "property", "status")]
                                   for one in results.values()))
        return results

    def check_result(self, run, result):
        print(result["verdict"], result["property"], result["sentence"][:100], sep=" | ")
        self.assertRegex(f"{result['verdict']}: {result['sentence']}", "^" + run.verdict)
        if result["verdict"] == "pass":
            gaps = tuple(one["kind"] for one in result.get("gaps", ()))
            self.assertEqual((result["status"], gaps), (4 if run.gaps else 0, run.gaps),
                             result["output"])
        self.assertEqual(len(result["notes"]), len(run.cautions), result["notes"])
        for caution, pattern in zip(result["notes"], run.cautions):
            self.assertRegex(caution, pattern)
            self.assertIn(caution, result["output"])
            for name, page in result["pages"].items():
                self.assertTrue(re.search(pattern, page), f"{name} lacks {pattern}")


class Bugs(Worlds):
    def test_each_bug_of_the_toy_server(self):
        restart = [paced("power-loss-all", ())]
        stuck = {"verdict": "liveness: unavailable", "faults": restart, "cautions": (SLOW,),
                 "quiet_ms": SHORT_MS}
        runs = {
            "loses-tail": Run("violation: .* lost", LOSSES, load={"kind": "log"},
                              quiet_ms=SHORT_MS),
            "diverges": Run("violation: .*diverged", restart, nodes=3, quiet_ms=SHORT_MS),
            "read-only": Run(load={"kind": "counter"}, **stuck),
            "repeats": Run("violation: ", [], load={"kind": "set-full", "keys": 12}),
            "stale": Run("violation: ", [paced("client-pause", at=at) for at in (0, 0.6, 1.2)],
                         nodes=2, load={"kind": "list-append", "keys": 1, "think_ms": [0, 50]}),
            "hangs": Run(load={"kind": "register"}, **stuck),
            "forgets": Run("violation: .* lost", [paced("kill")], quiet_ms=SHORT_MS),
            "loses-shard": Run(**stuck),
            "fails-over": Run("violation: .* lost",
                              [paced("partition", await_failover_ms=120_000)], nodes=2,
                              load={"think_ms": [500, 1000]}, quiet_ms=SHORT_MS)}
        bugs = re.findall(r"(?m)^    ([a-z-]+)  ", (TOY / "toy_server.py").read_text("utf-8"))
        self.assertEqual(list(runs), bugs)
        self.check(*(dataclasses.replace(run, script=f"BUG={bug}") for bug, run in runs.items()))


class Cautions(Worlds):
    def test_writes_that_may_be_lost_are_counted(self):
        real = self.check(Run("pass", [paced("kill")], (r"\d+ of \d+ acknowledged adds w\w+ lost",),
                              "BUG=forgets", flags=("--may-lose-writes",),
                              quiet_ms=30_000))["real"]
        self.assertNotRegex(real["output"], "checked for *;|checked for durability")

    def test_no_node_took_over_and_a_replica_takes_no_write(self):
        self.check(Run("pass: .*no failover", [paced("pause", await_failover_ms=500)],
                       ("no node took over", "n2 took no write"), nodes=2,
                       edits={"toy_server": ('BUG == "read-only" and IS_RESTART', "NODE == 2")},
                       script="START_WITHIN=30"))


class Phases(Worlds):
    def test_a_kind_without_effect_comes_again_at_another_node(self):
        self.check(Run(r"pass: .* 2 restarts; faults: power-loss \(1\)", [paced("power-loss", [2])],
                       nodes=2))

    def test_idle_clients_test_nothing(self):
        self.check(Run("indeterminate: the clients were idle", [fault("kill", 3)], seconds=4,
                       load={"operations": 1, "think_ms": 0, "timeout_ms": 2000}))

    def test_a_server_that_ends_needs_a_cause(self):
        count = "            self.writes += 1\n"
        ends = {"toy_server": (count, f"{count}            if self.writes > 1 and not IS_RESTART:\n"
                               "                os._exit(print('out of luck', flush=True) or 1)\n")}
        self.check(Run("crash: n1 has ended .exit code 1.: out of luck", [], edits=ends),
                   Run("pass: .*0 restarts, 1 exit without a fault", [],
                       script="RESTART_ON_EXIT=yes", edits=ends))

    def test_a_custom_fault_that_fails_tests_nothing(self):
        self.check(Run(r"indeterminate: fault_idle\(\) has always failed",
                       [paced("own", at=0, lasts=5, only="idle")], seconds=6,
                       script="fault_idle() { false; }"))


def checks_seal(reaction):
    """A toy whose requests first meet `reaction` if its file `seal` is damaged or missing."""
    head = "    def answer(self, request: list) -> str:\n"
    # A simulated bit may flip anywhere in a sector, so the file fills one.
    return {"script": "FILES_TO_DAMAGE=seal\nsetup() { touch journal; printf %512s x >seal; }\n"
                      "is_whole() { printf %512s x | cmp -s - seal; }\n"
                      f"start() {{ ! is_whole || export SEAL=good; {SERVE}; }}\n",
            "edits": {"toy_server": (head, f"{head}        print(file=open('requests', 'a'))\n"
                                           "        if 'SEAL' not in os.environ:\n"
                                           f"            {reaction}\n")},
            "quiet_ms": 30_000}


REFUSES = "return json.dumps('replace this node')"
CUT = paced("truncate-file", [2], amount=2)
GONE = ("n2 was out of service",)


class Damage(Worlds):
    def test_a_damaged_node_may_refuse_its_clients(self):
        self.check(Run("pass: .*final reads at n1;", [CUT], GONE, nodes=2, **checks_seal(REFUSES)))


def keeps_data_in(folder, bug="loses-tail"):
    """Only a log of the requests goes to $DATA."""
    head = "        self.journal.write(json.dumps(request).encode() + b\"\\n\")\n"
    log = "        print(request, file=open(os.environ['DATA'] + '/requests', 'a'), flush=True)\n"
    return {"script": f"BUG={bug}\nstart() {{ mkdir -p {folder}; cd {folder}; setup; {SERVE}; }}",
            "edits": {"toy_server": (head, head + log)}}


class Folders(Worlds):
    def test_temporary_folders_lose_what_was_not_synced(self):
        self.check(*(Run("violation: .* lost", LOSSES, quiet_ms=SHORT_MS, **keeps_data_in(folder))
                     for folder in ("$TMPDIR", f"/tmp/plumbline-toy-{os.getpid()}")))

    def test_a_pass_names_data_that_no_loss_of_power_reaches(self):
        path = "/run/plumbline-hosts/shared"
        real = self.check(Run(f"pass: .*{path}/journal", LOSSES[:1],
                              (f"durability is not established: n1 .*{path}/journal",),
                              gaps=("data-outside-disk",), **keeps_data_in(path)))["real"]
        self.assertNotRegex(real["output"], "pass: .*durability")


class Long(Worlds):
    def test_a_damaged_node_may_refuse_in_any_way(self):
        passes = {"verdict": "pass: .*final reads at n1;", "cautions": GONE, "nodes": 2}
        never_ready = checks_seal(REFUSES)
        never_ready["script"] += ("start() { is_whole || exec sleep 9999\n"
                                  f"  export SEAL=good; {SERVE}; }}")
        self.check(Run(faults=[CUT], **passes, **checks_seal("threading.Event().wait()")),
                   Run(faults=[CUT], **passes, **checks_seal("os._exit(1)")),
                   Run(faults=[CUT, paced("kill", at=1.5)], **passes, **never_ready),
                   Run(faults=[paced("bit-rot", [2], lasts=0, amount=1)], **passes,
                       **checks_seal(REFUSES)),
                   Run(faults=[paced("missing-file", [2], amount=0)], **passes,
                       **checks_seal(REFUSES)))

    def test_a_damaged_node_may_not_give_wrong_data(self):
        forgets = "return json.dumps([[]] if is_read(request) else 'replace this node')"
        self.check(Run("violation: .*n2 lacks", [CUT], ("n2 refused",), nodes=2,
                       **checks_seal(forgets) | {"quiet_ms": SHORT_MS}))

    def test_the_only_node_may_refuse_but_durability_is_not_established(self):
        self.check(Run("pass: .*nothing was read in the end", [CUT | {"nodes": [1]}],
                       ("n1 was out of service", "durability is not established"),
                       gaps=("durability",), **checks_seal(REFUSES)))

    def test_a_node_without_damage_may_not_refuse(self):
        restarts = ('BUG == "read-only" and IS_RESTART', "NODE == 3 and IS_RESTART")
        sealed = checks_seal(REFUSES) | {"edits": {"toy_server": restarts}, "quiet_ms": SHORT_MS}
        self.check(Run("liveness: .* at n3", [CUT, paced("kill", [3], 1.5)], (SLOW,), nodes=3,
                       **sealed))

    def test_temporary_folders_keep_what_was_synced(self):
        name = f"plumbline-toy-{os.getpid()}"
        real = self.check(
            Run("violation: .* lost", LOSSES, quiet_ms=SHORT_MS,
                **keeps_data_in(f"/var/tmp/{name}")),
            *(Run("pass", LOSSES[:2], **keeps_data_in(folder, "none"))
              for folder in ("$TMPDIR", f"/tmp/{name}")))["real"]
        self.assertIn("checked for durability", real["output"])
        self.assertFalse(os.path.exists(f"/tmp/{name}") or os.path.exists(f"/var/tmp/{name}"))

    def test_only_writes_of_a_ready_server_outside_of_its_logs_are_named(self):
        shared = "/run/plumbline-hosts"
        maps = ("store = Store()", f"import mmap\nfile = open('{shared}/table', 'w+b')\n"
                "file.truncate(9)\ntable = mmap.mmap(file.fileno(), 9)\nstore = Store()")
        logs = ("        self.journal.write(", f"        print(file=open('{shared}/a.log', 'a'))\n"
                "        self.journal.write(")
        self.check(Run(f"pass: .*{shared}/table", [paced("power-loss")], ("not established",),
                       edits={"toy_server": maps}, gaps=("data-outside-disk",)),
                   Run("pass(?!.*may keep)", [paced("kill")], edits={"toy_server": logs}),
                   Run("pass(?!.*may keep)", [paced("power-loss")], edits={"toy_server": logs},
                       script=f"EXTRA_LOGS='{shared}/*.log'\n"
                              f"start() {{ echo $$ >{shared}/pid; {SERVE}; }}"))

    def test_a_fault_of_the_disk_tests_nothing_if_the_data_is_elsewhere(self):
        def start(folder):
            return f"start() {{ date >conf; mkdir -p {folder}; cd {folder}; setup; {SERVE}; }}"
        self.check(Run(r"indeterminate: .*wrote nothing to \$DATA.*/shared/journal",
                       [paced("power-loss")], script=start("/run/plumbline-hosts/shared")),
                   Run("indeterminate: no fault of kind missing-file",
                       [paced("missing-file", amount=0)],
                       script="FILES_TO_DAMAGE=conf\n" + start("$TMPDIR")))

    def test_an_emptied_disk_has_no_temporary_files(self):
        self.check(Run("violation: .* lost", [paced("emptied")], quiet_ms=SHORT_MS,
                       **keeps_data_in(f"/tmp/plumbline-toy-{os.getpid()}", "none")))

    def test_temporary_folders_work_after_a_loss_of_power_on_a_full_disk(self):
        faults = [paced("disk-full", at=0, lasts=3, amount=0), fault("power-loss", 1)]
        self.check(Run("pass", faults, seconds=4, script=(
            f"start() {{ head -c 99999 /dev/zero >/tmp/plumbline-toy-$$; {SERVE}; }}")))

    def test_the_ends_of_clients_and_a_function_of_the_script_are_noted(self):
        throws = ("for line in sys.stdin:\n", "for n, line in enumerate(sys.stdin):\n"
                  "    assert n < 4\n")
        self.check(Run("pass", [], ("calls its function check", "clients have ended by themselves"),
                       "check() { true; }\nleader() { check; }", {"client": throws}))


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main_with_hosts("programs")
