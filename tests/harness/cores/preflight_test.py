"""preflight_test.py PLUMBLINE [CLASS]: a failed preflight is a saved run, and each failure names
the refused calls."""

import json
import os
import re
import shutil

import support
from inspected import ALONE, ECHO, PASSED, USAGE, VIOLATION, Case

SAVED = "out/runs/preflight-0x0"
REFUSED = "the program called io_uring_setup, which is not simulated"
# The cause comes first, and the last lines of the log are of no use.
CALL = "ctypes.CDLL(None).syscall(425, 0, 0)"
NOISE = "sys.stderr.write('the cause' + (chr(10) + 'noise') * 10000 + chr(10))"
FAILS = f'python3 -Sc "import ctypes, sys; {CALL}; {NOISE}; sys.exit(7)"'


class Preflight(Case):
    def assert_saved(self, told, node="n1"):
        self.assertRegex(told, f"note: .*{REFUSED}")
        self.assertIn(f"its whole logs are in {SAVED}/nodes", told)
        self.assertTrue(self.read(f"{SAVED}/nodes/{node}.log").startswith("the cause\nnoise\n"))
        self.assertIn(REFUSED, self.read(f"{SAVED}/refused.txt"))
        self.assertIn(REFUSED, self.read(f"{SAVED}/report.html"))
        self.assertFalse((self.folder / "out/results.jsonl").exists())
        replayed = self.plumbline(*told.split("replay: plumbline ")[1].split(), code=VIOLATION)
        self.assertRegex(replayed, f"(?s)note: .*{REFUSED}.*identical to the recorded run")

    def test_a_server_that_does_not_start_is_saved_and_passes_after_its_fix(self):
        self.toy(f"start() {{ {FAILS}; }}")
        self.assert_saved(self.sim(*ALONE, code=USAGE))
        self.assertIn("io_uring_setup(", self.plumbline("replay", SAVED, "--strace=n1",
                                                        "--grep=io_uring", code=VIOLATION))
        self.toy("")
        self.assertIn("server.sh has changed", self.plumbline("replay", SAVED, code=PASSED))

    def test_the_probe_of_go_for_multipath_tcp_is_not_named(self):
        for protocol, is_named in (262, False), (132, True):
            shutil.rmtree(self.folder / "out", ignore_errors=True)
            work = f'python3 -Sc "import socket; socket.socket(2, 1, {protocol})"'
            told = self.crash(f"--run={work}", "--check=true", code=USAGE)
            self.assertIn("Protocol not supported", told)
            self.assertEqual("which is not simulated" in told, is_named, told)

    def test_crash_saves_that_of_a_server(self):
        self.toy(f"start() {{ {FAILS}; }}")
        self.assert_saved(self.crash("--server=server.sh", code=USAGE))

    def test_crash_saves_a_run_that_fails_without_a_crash(self):
        self.toy('start() { python3 "$HERE/toy_server.py" & sleep 1; exit 3; }')
        told = self.crash(*ALONE, code=USAGE)
        self.assertRegex(told, f"(?s)no pass even without a crash.*{SAVED}")
        self.assertRegex(self.plumbline("replay", SAVED, code=VIOLATION),
                         "(?s)exit code 3.*identical")

    def test_a_server_under_the_clients_of_a_store_is_saved(self):
        self.assert_saved(self.sim(f"--launch={FAILS}", code=USAGE))

    def test_each_command_of_crash_is_saved(self):
        for failing in ("setup", "run", "check"):
            with self.subTest(failing):
                shutil.rmtree(self.folder / "out", ignore_errors=True)
                lines = {"setup": "true", "run": "echo 1 >$DATA/a", "check": "true", failing: FAILS}
                self.assert_saved(self.crash(
                    *(f"--{name}={line}" for name, line in lines.items()), code=USAGE))

    def test_a_test_program_that_does_not_start_is_saved(self):
        self.assert_saved(self.sim(f"--run={FAILS}; no-such-program", code=USAGE))

    def test_a_node_that_does_not_start_is_saved(self):
        self.node(start=f"{CALL}; {NOISE}; sys.exit(7)")
        self.assert_saved(self.sim(*ECHO, code=USAGE), node="n0")

    def test_a_mistake_that_is_no_run_saves_none(self):
        self.toy("if")
        self.sim(*ALONE, code=USAGE)
        self.sim("--bin=./missing", "--workload=echo", code=USAGE)
        self.assertFalse((self.folder / "out/runs").exists())


class Refusals(Case):
    def assert_named(self, told, node):
        self.assertIn(f"note: {node}: {REFUSED}", told)
        run = f"out/{self.result()['run']}"
        self.assertIn(REFUSED, "".join(json.loads(self.read(f"{run}/verdict.json"))["notes"]))
        for log in (self.folder / run).glob("nodes/*.log"):
            self.assertNotIn(REFUSED, log.read_text("utf-8"))
        self.assertRegex(self.plumbline("replay", run, "--grep=io_uring", code=VIOLATION),
                         f"\\d .*plumbline: {REFUSED}")

    def test_a_violation_of_a_server_names_them_and_a_pass_does_not(self):
        self.toy(f'start() {{ {FAILS} || exec python3 "$HERE/toy_server.py"; }}')
        self.assertNotIn(REFUSED, self.sim(*ALONE, "--faults=none", "--out=passed"))
        self.variables["BUG"] = "forgets"
        self.assert_named(self.sim(*ALONE, "--faults=kill", code=VIOLATION), "n1")

    def test_the_headline_names_a_refusal_that_programs_do_not_expect(self):
        refused = ("python3 -Sc 'import ctypes, socket; one = socket.socket(); "
                   f"ctypes.CDLL(None).setsockopt(one.fileno(), 1, 18, bytes(4), 4); {CALL}'")
        cause = "; likely cause: n1 called setsockopt with SO_RCVLOWAT, which is not simulated"
        for when, then, headline, code in (
                (0, "exit 3", "plumbline: n1 has ended", USAGE),
                (1, "exit 3", "CRASH  exit", VIOLATION),
                (1, "exec sleep 1000", "LIVENESS  a node is not ready", VIOLATION)):
            identities = set()
            for calls in refused, refused.replace("1, 18", "1, 2"):
                shutil.rmtree(self.folder / "out", ignore_errors=True)
                self.write("server.sh", f"""RECOVER_WITHIN=2\nready() {{ [ -e /run/up ]; }}
                    start() {{ if [ $NODE_RESTARTS -lt {when} ]; then : >/run/up; exec sleep 1000
                               else rm -f /run/up; {calls}; echo failed; {then}; fi; }}""")
                told = self.sim("--server=server.sh", "--nodes=1", "--time=2", "--faults=kill",
                                code=code)
                self.assertRegex(told, f"(?m)^{headline}.*{cause if calls == refused else ''}")
                self.assertEqual("likely cause" in told, calls == refused)
                identities.update(re.findall("identity: .*", told))
            self.assertEqual(len(identities), when)

    def test_a_wrong_answer_of_a_node_names_them(self):
        self.node(start=f"{CALL}; {NOISE}", on_echo="body['echo'] = 0")
        self.assert_named(self.sim(*ECHO, code=VIOLATION), "n0")

    def test_a_failed_test_program_names_them(self):
        self.assert_named(self.sim(f"--run={FAILS}", "--faults=none", code=VIOLATION), "the work")

    def test_a_failure_says_so_if_its_second_run_was_ended(self):
        # The lockstep node counts its starts: the preflight and the seed, and then both again.
        os.mkfifo(self.folder / "starts")
        self.enterContext(open(self.folder / "starts", "r+b", buffering=0)).write(b"..." + b"!" * 9)
        self.node(start="""
if os.read(os.open("starts", os.O_RDONLY), 1) == b"!":
    os.kill(os.getpid(), 9)
for line in sys.stdin:
    message = json.loads(line)
    if body := message.get("body"):
        body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"), echo=0)
        print(json.dumps(dict(src=message["dest"], dest=message["src"], body=body)))
    print('{"done":true}', flush=True)""")
        self.assertIn("note: this failure may not repeat: its second run ended early",
                      self.sim(*ECHO, "--lockstep", code=VIOLATION))


if __name__ == "__main__":
    support.main("plumbline")
