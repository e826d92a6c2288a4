"""strace_test.py PLUMBLINE [CLASS]: `replay --strace` prints system calls, and changes no run."""

import json
import re

import support
from bin_case import Case
from support.containers import require_hosts

TOY = support.ROOT / "examples/servers/toy/server.sh"
ONE_SEED = ("--seeds=1", "--jobs=1", "--check-determinism=0", "--nodes=1")
NODE = r"""
import ctypes, json, os, signal, sys, threading, time

def attempt(call, *arguments):
    try:
        call(*arguments)
    except OSError:
        pass

attempt(os.open, "/no\nwhere", os.O_RDONLY)
attempt(os.lseek, 77, 5, 0)
ctypes.CDLL(None).write(2, 16, 3)
reader, writer = os.pipe()
threading.Timer(0.25, os.writev, [writer, [b"\xff\0", b"x" * 100]]).start()
os.read(reader, 4)
signal.signal(signal.SIGALRM, lambda *_: None)
signal.setitimer(signal.ITIMER_REAL, 0.01)
signal.pause()
if os.fork() == 0:
    os.execv("/bin/sh", ["sh", "-c", "exit 3"])
os.wait()
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    if body["type"] == "echo" and sys.argv[1:]:
        os.chroot("/")
    body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": body}), flush=True)
"""


class Straced(Case):
    def replay(self, *words, code=0):
        (scenario,) = (path for path in self.folder.glob("out/*.json") if path.stem != "suite")
        return self.plumbline("replay", "--seed=1", f"--scenario={scenario}", *words, code=code)

    def lines(self, *words, code=0):
        # The notes on stderr follow, such as one on what this machine lacks.
        replayed = json.loads(self.replay("--format=json", *words, code=code).split("\n")[0])
        if "trace_hash" in replayed:
            self.assertEqual(replayed["trace_hash"], self.results()[0]["trace_hash"])
        return replayed["last_events"]

    def assert_in_order(self, lines, *patterns):
        rest = iter(lines)
        for pattern in patterns:
            self.assertTrue(any(re.search(pattern, line) for line in rest), pattern)


class Nodes(Straced):
    def run_node(self, *words, code=0):
        (self.folder / "node.py").write_text(NODE, "utf-8")
        self.plumbline("sim", "--bin", "python3 -S node.py", "-w", "echo", "--time-limit=1",
                       *ONE_SEED, *words, code=code)

    def test_calls_have_their_arguments_and_results(self):
        self.run_node()
        lines = self.lines("--strace=n0")
        self.assertRegex(lines[0], r'^0\.\d{9} n0\.1 strace \d+ \+\+\+ started as \["python3", ')
        self.assert_in_order(
            lines,
            r' openat\(AT_FDCWD, "/no\\nwhere", O_RDONLY\|O_CLOEXEC\) = -1 ENOENT$',
            r" lseek\(77, 5, 0\) = -1 EBADF$",  # the filter lets this call pass
            r" write\(2<pipe>, 0x10, 3\) = -1 EFAULT$",
            r" pipe2\(\[3, 4\], 0x80000\) = 0$",
            r" read\(3<pipe>, 0x\w+, 4\) <unfinished \.\.\.>$",
            r' read\(3<pipe>, "\\xff\\x00xx", 4\) = 4 <0\.2\d{5}>$',
            r" pause\(\) = -1 EINTR <0\.0\d{5}>$",
            r" --- SIGALRM ---$",
            r' execve\("/bin/sh", \["sh", "-c", "exit 3"\], 0x\w+\) = 0$',
            r" exit_group\(3\) = \?$",
            r" \+\+\+ exited with 3 \+\+\+$",
            r' write\(1<pipe>, "\{\\"src\\": \\"n0\\"')
        (writev,) = (line for line in lines if " writev(" in line)
        self.assertRegex(writev, r'\[\{"\\xff\\x00", 2\}, \{"x{64}"\.\.\., 100\}\], 2\) = 102$')
        self.assertNotEqual(writev.split()[3], lines[0].split()[3], "another thread")
        self.assertEqual(self.lines("--strace=n0"), lines)

        self.assertEqual(self.lines("--strace=n0", "--grep= writev"), [writev])
        later = [line for line in lines if 0.2 <= float(line.split()[0]) <= 0.5]
        self.assertEqual(self.lines("--strace=n0", "--from=0.2s", "--to=0.5s"), later)
        early = self.lines("--strace=n0", "--until=0.2s")
        self.assertEqual(early, [line for line in lines if float(line.split()[0]) <= 0.2])
        mixed = self.lines("--strace=n0", "--node=n0")
        self.assertCountEqual(mixed, lines + self.lines("--node=n0"))
        self.assertEqual(mixed, sorted(mixed, key=lambda line: float(line.split()[0])))

    def test_the_last_line_is_the_call_that_has_ended_the_run(self):
        self.run_node("--", "chroot", code=2)
        self.assertRegex(self.lines("--strace=n0", code=2)[-1], r'chroot\("/"\) <unfinished')

    def test_a_node_without_a_program_is_refused(self):
        self.run_node()
        self.assertRegex(self.replay("--strace=n7", code=2), "--strace n7: this run has only n0, ")
        self.assertIn("c1: this node has started no program", self.replay("--strace=c1", code=2))
        self.single("echo")
        self.assertIn("without --lockstep", self.replay("--strace=n0", code=2))
        self.assertIn("--strace needs a run of `sim --server`", self.plumbline(
            "replay", "--seed=1", "--strace=n1", "--scenario",
            support.ROOT / "scenarios/suites/default", code=2))


class Servers(Straced):
    def test_calls_of_a_server_and_its_client_are_printed_across_restarts(self):
        require_hosts(support.given.plumbline)
        self.plumbline("sim", "--server", TOY, "-w", "set", "--clients=1", "--keys=1", "--time=2",
                       "--faults=kill", *ONE_SEED)
        lines = self.lines("--strace=n1,c1")
        self.assert_in_order(
            lines,
            r" n1\.1 strace \d+ bind\(\d+<socket>, [\d.]+:7000, 16\) = 0$",
            r" c1\.1 strace \d+ connect\(\d+<socket>, 192\.0\.2\.1:7000, 16\) = ",
            r' n1\.1 strace \d+ write\(\d+</.*/n1/data/journal>, ".*add',
            r" n1\.1 strace \d+ f(data)?sync\(\d+</.*/n1/data/journal>\) = 0 <0\.\d{6}>$",
            r" n1\.\d strace \d+ bind\(")
        self.assertEqual({line.split()[1][:2] for line in lines}, {"n1", "c1"})


support.main("plumbline")
