"""A set-up that tests nothing, or hides a failure, never exits with 0. Its correct version does.

untested_test.py PLUMBLINE [CLASS]"""

import contextlib
import dataclasses
import json
import math
import os
import pathlib
import shutil
import signal
import string
import subprocess
import time
import xml.etree.ElementTree

import support
from harness.cores.inspected import (ALONE, ECHO, INDETERMINATE, NODE, ONE_SEED, PASSED, USAGE,
                                     VIOLATION)
from harness.services.services_test import STAYS, WithImage, sh


@dataclasses.dataclass
class Setup:
    """A file that begins with #! is executable."""
    words: tuple
    files: dict = dataclasses.field(default_factory=dict)


@dataclasses.dataclass
class Row:
    name: str
    wrong: Setup
    status: int
    told: str  # a pattern for its output
    correct: Setup
    is_long: bool = False


def record(**fields):
    line = json.dumps({"antithesis_assert": {"id": "a", "hit": True, "must_hit": True, **fields}})
    return f"echo '{line}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"


def sim(*words):
    """Its words replace those of ONE_SEED."""
    names = {word.split("=")[0] for word in words}
    return ("sim", *(one for one in ONE_SEED if one.split("=")[0] not in names), *words)


FALSE = record(assert_type="always", condition=False)
REPLACES = "cd $DATA; echo 1 >new; sync new; mv new state; sync .; echo 1"
DURABLE = '[ -z "$(cat)" ] || grep -q 1 $DATA/state'
ATOMIC = "[ ! -e $DATA/state ] || grep -q 1 $DATA/state"
NAMES = " ".join(a + b for a in string.ascii_lowercase for b in string.ascii_lowercase)


def crash(check, work=REPLACES, budget=0):
    return Setup(("crash", "--out=out", "--jobs=1", f"--time-budget={budget}", "--run", work,
                  "--check", check))


CRASH = [
    Row("a check that is always true", crash("true"), INDETERMINATE, "the check cannot fail",
        crash(DURABLE)),
    Row("a check whose status is dropped", crash(f"({ATOMIC}) | cat"), INDETERMINATE,
        "the check cannot fail", crash(ATOMIC)),
    Row("a check of the wrong file", crash("[ ! -e $DATA/State ] || [ -s $DATA/State ]"),
        INDETERMINATE, "the check cannot fail",
        crash("[ ! -e $DATA/state ] || [ -s $DATA/state ]")),
    Row("a check of the order of two files that ignores one",
        crash("[ ! -e $DATA/b ] || [ -e $DATA ]", "cd $DATA; touch a; sync .; touch b"),
        INDETERMINATE, "the check cannot fail",
        crash("[ ! -e $DATA/b ] || [ -e $DATA/a ]", "cd $DATA; touch a; sync .; touch b"),
        is_long=True),
    Row("a missing program of the check in a pipe", crash("no-such-tool $DATA | tee $TMPDIR/log"),
        USAGE, "(?s)one of its programs is missing.*no-such-tool", crash(DURABLE)),
    Row("a missing program of the work in a pipe", crash(ATOMIC, "no-such-tool | cat >$DATA/log"),
        USAGE, "(?s)one of its programs is missing.*no-such-tool", crash(ATOMIC)),
    Row("a false assertion of the check",
        crash(f"{DURABLE} || {FALSE}", "echo 1 >$DATA/state; echo 1"), VIOLATION,
        "failed assertion", crash(f"{DURABLE} || {FALSE}")),
    # No machine boots thousands of hosts in that time.
    Row("a budget that ends before each group has a checked point",
        crash(ATOMIC, f"{REPLACES}; for name in {NAMES}; do echo >$name; done", budget=2),
        INDETERMINATE, "no crash point is checked in", crash(ATOMIC)),
]


def run(line, *words):
    return Setup(sim("--run", line, *words))


THREADS = ("python3 -Sc 'import threading as t; "
           "[t.Thread(target=sum, args=[range(99999)]).start() for _ in range(3)]'")
RUN = [
    Row("a missing test program in a pipe", run("./tests | cat"), USAGE,
        "(?s)one of its programs is missing.*tests", run("true | cat")),
    Row("an assertion that is never true", run(record(assert_type="sometimes", condition=False)),
        INDETERMINATE, "no seed has met the assertion",
        run(record(assert_type="sometimes", condition=True))),
    Row("a false assertion whose details are no JSON",
        run(record(assert_type="always", condition=False, details=math.nan), "--seed=1"), VIOLATION,
        "is false", run(record(assert_type="always", condition=True, details=math.nan))),
    Row("named preemption of a single thread", run("exit 0", "--faults=preempt"), INDETERMINATE,
        "names preempt, which has struck in no seed", run(THREADS, "--faults=preempt")),
]


def echo(*words):
    return Setup(sim(*ECHO[:3], "--time-limit=1", *words),
                 {"node.py": NODE.format(start="", on_echo="pass")})


FORGETS = """
import json, sys
for offset, message in enumerate(map(json.loads, sys.stdin)):
    body = message["body"]
    body = dict(type=body["type"] + "_ok", in_reply_to=body["msg_id"], **{
        "send": {"offset": offset}, "poll": {"msgs": {}}, "list_committed_offsets": {"offsets": {}}
    }.get(body["type"], {}))
    print(json.dumps(dict(src=message["dest"], dest=message["src"], body=body)), flush=True)
"""


def kafka(node):
    return Setup(sim("--bin", f"python3 -S {node} kafka", "--workload=kafka", "--nodes=1",
                     "--time-limit=2", "--faults=none"), {"forgets.py": FORGETS})


BIN = [
    Row("a node that gets no request", echo("--nodes=1", "--faults=none", "--rate=0"),
        INDETERMINATE, "without any request", echo("--nodes=1", "--faults=none")),
    Row("a named fault of a disk that the node never uses",
        echo("--nodes=1", "--faults=disk-sync-error"), INDETERMINATE, "names disk-sync-error",
        echo("--nodes=1", "--faults=pause")),
    Row("a log that returns nothing", kafka("forgets.py"), INDETERMINATE, "unseen",
        kafka(support.ROOT / "tests/programs/bin/nodes.py"), is_long=True),
    Row("more named faults than the seeds draw", echo("--nodes=1", "--faults=pause,kill"),
        INDETERMINATE, "which has struck in no seed",
        echo("--nodes=1", "--faults=pause,kill", "--seeds=6"), is_long=True),
]

TOY = {path.name: path.read_text("utf-8")
       for path in (support.ROOT / "examples/servers/toy").glob("*.*")}
PARSES = "python3 -Sc 'import json, sys; list(map(json.loads, sys.stdin))'"
SEARCHES = """check() { ! grep -qF '"%s":[-' || echo '{"message": "a negative value"}'; }"""
LOGS = "start() { export DATA=%s; mkdir -p $DATA; cd $DATA; setup; " \
       'while sleep 0.2; do echo >>$OLDPWD/log; done & exec python3 "$HERE/toy_server.py"; }'


def toy(more, *words):
    script = f"{TOY['server.sh']}FAILOVER_WITHIN=0 RECOVER_WITHIN=6 START_WITHIN=6\n{more}\n"
    return Setup(sim(*ALONE, *(words or ["--faults=none"])), {**TOY, "server.sh": script})


def commands(files, *words, more="TEST_COMMANDS=t"):
    script = f"DEFAULT_NODES=1 START_WITHIN=2 RECOVER_WITHIN=4 FAILOVER_WITHIN=0\n{more}\n" \
             f"start() {{ {STAYS}; }}\nready() {{ :; }}\n"
    return Setup(sim("--server=s.sh", *(words or ["--faults=none", "--time=2"])),
                 {"s.sh": script, **{f"t/{name}": f"#!/bin/sh\n{text}\n"
                                     for name, text in files.items()}})


def scenario(name, *faults):
    return json.dumps({
        "name": name, "duration_ms": 7000, "quiet_ms": 4000, "cluster": {"nodes": 1},
        "options": {"rate": 4},
        "faults": [{"id": 1, "kind": kind, "at_us": 2_000_000, "duration_us": 500_000, "nodes": [1]}
                   for kind in faults],
        "workloads": [{"kind": "commands", "clients": 2, "operations": 20, "think_ms": 0}]})


def in_scenarios(files, *words, more="TEST_COMMANDS=t", **scenarios):
    setup = commands(files, "suite", *words, more=more)
    setup.files.update({f"suite/{name}.json": scenario(name, *faults)
                        for name, faults in scenarios.items()})
    return setup


DRIVER = {"parallel_driver_a": ""}
TEMPLATES = {"one/parallel_driver_a": "", "two/parallel_driver_b": ""}
ON_NODE = "TEST_COMMANDS_n1=t"
SERVER = [
    Row("a missing check in a pipe", toy('check() { python3 "$HERE/missing.py" | cat; }'), USAGE,
        r"(?s)check\(\) cannot start.*missing.py", toy(f"check() {{ {PARSES} | cat; }}")),
    Row("a missing check", toy('check() { python3 "$HERE/missing.py"; }'), USAGE,
        r"(?s)check\(\) cannot start.*missing.py", toy(f"check() {{ {PARSES}; }}"), is_long=True),
    Row("a check that ignores the history", toy("check() { cat >/dev/null; }"), INDETERMINATE,
        r"check\(\) cannot fail", toy(f"check() {{ {PARSES} | cat; }}")),
    Row("a search for a field that no line has", toy(SEARCHES % "result"), INDETERMINATE,
        r"check\(\) cannot fail", toy(SEARCHES % "results")),
    Row("data that no loss of power reaches",
        toy("BUG=loses-tail\n" + LOGS % "/run/toy", "--faults=power-loss"), INDETERMINATE,
        "files that no fault of a disk reaches", toy(LOGS % "$DATA", "--faults=power-loss"),
        is_long=True),
    Row("a check without a client", commands(DRIVER, more="TEST_COMMANDS=t\ncheck() { false; }"),
        USAGE, r"check\(\) would never run", commands(DRIVER)),
    Row("a misspelt command", commands({**DRIVER, "finaly_b": "exit 1"}), USAGE,
        "finaly_b never runs", commands({**DRIVER, "finally_b": ""})),
    Row("a command in a deeper folder", commands({**DRIVER, "checks/finally_b": "exit 1"}), USAGE,
        "t/checks never run", commands({**DRIVER, "helper_checks/finally_b": "exit 1"}),
        is_long=True),
    Row("fewer seeds than templates", commands(TEMPLATES), INDETERMINATE, "has run in no seed",
        commands(TEMPLATES, "--faults=none", "--time=2", "--seeds=2")),
    Row("fewer seeds than scenarios", in_scenarios(DRIVER, a=(), b=()), INDETERMINATE,
        "no seed has run the scenario s-a", in_scenarios(DRIVER, "--seeds=2", a=(), b=())),
    Row("a named fault, although each node is spared",
        commands(DRIVER, "--faults=pause", "--time=2", more=ON_NODE), INDETERMINATE,
        "names pause, which has struck in no seed",
        commands(DRIVER, "--faults=pause", "--time=2", more=ON_NODE + " SPARED_NODES=none")),
    Row("a last command that a killed driver prevents",
        in_scenarios({"singleton_driver_a": "sleep 99", "finally_b": "exit 1"}, more=ON_NODE,
                     a=["kill"]), INDETERMINATE, "finally_b has run in no seed",
        in_scenarios({"singleton_driver_a": "sleep 99", "eventually_b": ""}, more=ON_NODE,
                     a=["kill"])),
    Row("a driver that ends before the faults",
        in_scenarios({"singleton_driver_a": ""}, a=["pause"]), INDETERMINATE,
        "no command ran during or after a fault",
        in_scenarios({"singleton_driver_a": "sleep 3"}, a=["pause"])),
]


def compose(line=STAYS, tests=None, faults="none", **more):
    mounts = [{"type": "bind", "source": "FOLDER/tests", "target": "/opt/antithesis/test/v1"}]
    service = {"image": "box", "command": sh(line), "volumes": mounts if tests else [], **more}
    project = {"name": "own", "services": {"app": service}}
    return Setup(sim("compose.json", f"--faults={faults}", "--time=3"),
                 {"compose.json": json.dumps(project),
                  **{f"tests/{name}": text for name, text in (tests or {}).items()}})


FAILS, PASSES = "#!/bin/sh\nexit 1\n", "#!/bin/sh\n"
AUDITS = compose(tests={"main/finally_audit.sh": PASSES})
CONFIGURES = "mkdir -p /srv; [ -e /srv/conf ] || { echo v >/srv/conf; sync %s; }; [ -s /srv/conf ];"
COMPOSE = [
    Row("a template without a known prefix", compose(tests={"main/test_audit.sh": FAILS}), USAGE,
        "test_audit.sh on app never runs", AUDITS),
    Row("a command outside of a template", compose(tests={"finally_audit.sh": FAILS}), USAGE,
        "give them a folder", AUDITS),
    Row("a command that is no program", compose(tests={"main/finally_audit.sh": "exit 1\n"}), USAGE,
        "is not executable and has no #! line", AUDITS),
    Row("a template without a command", compose(tests={"main/audit.py": "exit(1)\n"}), USAGE,
        "has no executable test command", AUDITS),
    Row("a crash that the restart policy covers",
        compose("sleep 2; kill -SEGV $$", restart="unless-stopped"), VIOLATION, "CRASH",
        compose("sleep 2; exit 1", restart="unless-stopped")),
    Row("a loss of power for a service without files", compose(faults="power-loss"), INDETERMINATE,
        "its services wrote no file",
        compose("mkdir -p /srv; echo v >/srv/conf; " + STAYS, faults="power-loss")),
]
ROWS = CRASH + RUN + BIN + SERVER + COMPOSE


class Table(WithImage):
    def setUp(self):
        super().setUp()
        self.variables["START_WITHIN"] = "2"
        self.top, self.have_passed = self.folder, []

    def launch(self, setup, code):
        self.folder = self.top / "case"
        shutil.rmtree(self.folder, ignore_errors=True)
        shutil.copytree(self.top / "images", self.folder / "images", copy_function=os.link)
        for name, text in setup.files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            self.write(name, text.replace("FOLDER", str(self.folder)))
            (self.folder / name).chmod(0o755 if text.startswith("#!") else 0o644)
        return self.plumbline(*setup.words, code=code)

    def check_reports(self, code):
        """All of them name the same gaps, and lead to the same status."""
        texts = json.loads(self.read("out/suite.json"))["insufficient"]
        self.assertEqual(bool(texts), code == INDETERMINATE)
        junit = xml.etree.ElementTree.parse(self.folder / "out/junit.xml")
        self.assertEqual([one.get("message") for one in junit.iter("error")],
                         ["; ".join(texts)] if texts else [])
        self.assertEqual('"strip pass"' in self.read("out/suite.html"), code == PASSED)
        for words in (("report", "out"), ("merge", "out", "--out=merged")):
            told = self.plumbline(*words, "--explain=0", code=code)
            self.assertEqual([line.partition(": ")[2] for line in told.splitlines()
                              if line.startswith("too little was tested")], texts)

    def check(self, rows):
        for row in rows:
            with self.subTest(row.name):
                self.assertRegex(self.launch(row.wrong, row.status), row.told)
                if row.status != USAGE:
                    self.check_reports(row.status)
            if row.correct not in self.have_passed:
                with self.subTest(row.name + ", corrected"):
                    self.launch(row.correct, PASSED)
                    self.have_passed.append(row.correct)


class Short(Table):
    def test_only_the_correct_setups_pass(self):
        self.check(row for row in ROWS if not row.is_long)

    def test_a_loss_of_power_counts_for_what_a_service_wrote_at_its_start(self):
        setup = compose(CONFIGURES % "/srv" + STAYS, faults="power-loss")
        setup.words = tuple(one.replace("--seeds=1", "--seeds=5") for one in setup.words)
        told = self.launch(setup, VIOLATION)
        self.assertNotRegex(told, r"had an effect|INDETERMINATE|\$DATA")


class Interrupt(WithImage):
    def second_runs(self):
        for process in pathlib.Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cwd").samefile(self.folder) and \
                        (process / "cmdline").read_bytes().startswith(b"plumbline\0rerun\0"):
                    yield int(process.name)

    def stop_a_second_run(self):
        for process in self.second_runs():
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGSTOP)
                return True
        return False

    def test_a_seed_whose_second_run_is_interrupted_has_no_result(self):
        words = sim("--run", "sleep 1", "--seeds=100000", "--check-determinism=100")
        with subprocess.Popen([support.given.plumbline, *words], cwd=self.folder, text=True,
                              env=self.variables, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT) as campaign:
            while campaign.poll() is None and not self.stop_a_second_run():
                time.sleep(0.001)
            campaign.send_signal(signal.SIGINT)
            told = campaign.communicate()[0]
        self.assertEqual(campaign.returncode, 130, told)
        self.assertLessEqual({json.loads(line)["verdict"]
                              for line in self.read("out/results.jsonl").splitlines()}, {"pass"})
        self.assertEqual(list(self.folder.glob("out/runs/*/run.json")), [])


class Long(Table):
    def test_only_the_correct_setups_pass(self):
        self.check(row for row in ROWS if row.is_long)


if __name__ == "__main__":
    support.main("plumbline")
