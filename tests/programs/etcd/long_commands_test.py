"""The commands of etcdctl that run for long, on plumbd and on etcd: long_commands_test.py PROGRAMS.

etcdctl_test.py and accounts_test.py compare all other commands.
"""

import pathlib
import re
import subprocess
import unittest
from concurrent import futures

import transcripts
from support import etcd, main, until

HERE = pathlib.Path(__file__).parent
CHECK_SECONDS_MAX = 600  # `check perf` writes for a minute
# They read the files of etcd, or call no server.
NOT_COMPARED = ("migrate", "snapshot status", "snapshot restore", "completion", "help")

# What depends on the speed and the memory of a server.
MEASURED = [
    # Another thread draws the progress bar, also between later messages and in their lines.
    (r"^ *\d+ / \d+ [^%\n]*%[^A-Z\n]*", ""),
    (r"^\n", ""),
    (r"^.*(Throughput|Slowest request|Stddev).*", r"\1"),
    (r"(memory used) : .*", r"\1"),
    (r"(revision) \d+", r"\1"),
    (r"^(PASS|FAIL)$", "VERDICT"),
]


def commands_of(script):
    return transcripts.parse((HERE / script).read_text(encoding="ascii"))


class Session(transcripts.Session):
    def run(self, words, given):
        if words[0] == "make-mirror":
            return self.mirror(words)
        return self.check(words) if words[0] == "check" else super().run(words, given)

    def mirror(self, words):
        trust = [f"--dest-cacert={self.members.authority}"] if self.members.authority else []
        with subprocess.Popen(self.command(words + trust + [self.members.address(3)]), text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE) as process:
            try:
                until(lambda: process.poll() is not None
                      or self.members.etcdctl("get", "to/end"))
            finally:
                process.kill()
            return process.wait(), "", process.stderr.read()

    def check(self, words):
        done = subprocess.run(self.command(words), text=True,
                              capture_output=True, check=False, timeout=CHECK_SECONDS_MAX)
        output = done.stdout
        for measured, constant in MEASURED:
            output = re.sub(measured, constant, output, flags=re.MULTILINE)
        return "by speed" if "VERDICT" in output else done.returncode, output.strip(), done.stderr


class AgainstEtcd(unittest.TestCase):
    maxDiff = None

    def test_etcdctl_prints_the_same(self):
        def transcript(members):
            session = Session(members, 2)
            return [session.transcript(*command) for command in commands_of("long_commands.txt")]

        # A change of the leader would fail requests, so a busy machine must not cause one.
        stores = [members for secured in (False, True) for members in etcd.both_by_flags(
            self, ["--election-timeout=5000"], tls=secured, accounts=secured)]
        with futures.ThreadPoolExecutor() as together:
            expected, printed, expected_secured, printed_secured = together.map(transcript, stores)
        self.assertEqual(printed, expected)
        self.assertEqual(printed_secured, expected_secured)
        for part in ("to/color\nblue", "memory used", "Throughput"):
            self.assertIn(part, "".join(printed))

    def test_the_scripts_have_every_command(self):
        usage = subprocess.run(["etcdctl", "--help"], capture_output=True, text=True, check=True)
        names = re.findall(r"^\t([a-z][a-z -]*)\t", usage.stdout, flags=re.MULTILINE)
        self.assertIn("member add", names)
        lines = [line for script in ("etcdctl.txt", "accounts.txt", "long_commands.txt")
                 for line, _ in commands_of(script)]
        missing = [name for name in names if not name.startswith(NOT_COMPARED)
                   and not any(re.match(rf"\??(--user \S+ )?{name}\b", line) for line in lines)]
        self.assertEqual(missing, [])


if __name__ == "__main__":
    main("programs")
