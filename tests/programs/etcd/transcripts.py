"""Runs a script of etcdctl commands on etcd and on plumbd, and compares what they print."""

import json
import re
import shlex
import subprocess
import unittest
from concurrent import futures

from support import PATIENT_ETCDCTL, SECONDS_MAX, until

# What differs between two stores with the same contents.
VARYING = [
    (r'("(cluster_id|member_id|raft_term|ClusterID|MemberID|RaftTerm|Lease)" ?: ?)\d+', r"\1N"),
    (r"^Member +\w+ (\w+ \w+) cluster +\w+", r"Member ID \1 cluster ID"),
    (r"transferred from \w+ to \w+", "transferred from ID to ID"),
    (r'(?<=ETCD_INITIAL_CLUSTER=")[^"]*', lambda found: ",".join(sorted(found[0].split(",")))),
    (r"[0-9a-f]{13,16}", "ID"),
    (r"^\w+, (\w*started)", r"ID, \1"),
    (r"^(\S+), \w+, ([\d.]+), [^,]+, (\w+, \w+), \d+, \d+, \d+",
     r"\1, ID, \2, SIZE, \3, TERM, INDEX, INDEX"),
    (r"^(\S+), \d+$", r"\1, HASH"),
    (r"remaining\(\d+s\)", "remaining(TIME)"),
    (r"took = \S+", "took = TIME"),
]


class Session:
    """Sends commands to one server of a store, and writes down what etcdctl prints."""

    def __init__(self, members, node):
        self.members = members
        self.addresses = [(members.address(n), f"server{n}") for n in range(1, 7)]
        self.addresses += [(members.peer(n), f"peer{n}") for n in range(1, 7)]
        self.node = node
        self.lease = ""
        self.added = ""  # what the last `member add` has printed
        self.start = json.loads(self.run(["get", "x", "-w", "json"], b"")[1])["header"]["revision"]

    def command(self, words):
        # With accounts, only the leader of etcd 3.4 can promote a member.
        node = 1 if self.members.has_accounts and "promote" in words else self.node
        return ["etcdctl", "--endpoints", self.members.address(node), *PATIENT_ETCDCTL,
                *self.members.client_flags, *words]

    def run(self, words, given):
        """(exit code, output, error)"""
        with subprocess.Popen(self.command(words), stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, cwd=self.members.path) as process:
            if words[0] not in ("watch", "elect"):
                output, error = process.communicate(given, timeout=SECONDS_MAX)
                return process.returncode, output.decode(), error.decode()
            output = ""
            for line in process.stdout:
                output += line.decode()
                if output.endswith("\nend\n"):
                    process.kill()
                    return 0, output, ""
            return process.wait(), output, process.stderr.read().decode()

    def find_member(self, node):
        listed = json.loads(self.run(["member", "list", "-w", "json"], b"")[1])["members"]
        url = self.members.url(self.members.peer(node))
        return next(member for member in listed if url in member["peerURLs"])

    def act(self, action, node):
        """Does what an operator does between commands."""
        if action == "start":
            self.members[node].start(added=self.added)
            until(lambda: self.find_member(node).get("clientURLs"))
            return ""
        status = self.members[node].process.wait(SECONDS_MAX)
        self.members.empty(node)
        return f"exit code {status}"

    def transcript(self, line, given):
        if line.startswith("!"):
            return self.act(line.split()[1], int(line.split()[2]))
        line = re.sub(r"@(\d+)", lambda found: str(self.start + int(found[1])), line)
        command = line.replace("@lease", self.lease).replace("@all", ",".join(self.members.servers))
        command = command.replace("http://", self.members.url(""))
        command = re.sub(r"@peer(\d)", lambda found: self.members.peer(int(found[1])), command)
        command = re.sub(r"@n(\d)", lambda found: f"{self.find_member(int(found[1]))['ID']:x}",
                         command)
        words = shlex.split(command.removeprefix("?"))
        if line.startswith("?"):
            status, output, error = until(
                lambda: (result := self.run(words, b""))[0] == 0 and result)
        else:
            status, output, error = self.run(words, given.encode())
        if "ETCD_NAME" in output:
            self.added = output
        if granted := re.match(r"lease (\w+) granted with TTL\(\d+s\)$", output):
            self.lease = granted[1]
        # Its log is left out.
        error = "\n".join(part for part in error.splitlines() if not part.startswith("{"))
        for address, name in self.addresses:
            output, error = output.replace(address, name), error.replace(address, name)
        for varying, constant in VARYING:
            output = re.sub(varying, constant, output, flags=re.MULTILINE)
            error = re.sub(varying, constant, error, flags=re.MULTILINE)
        if words[0] in ("member", "endpoint"):  # in any order
            output, error = ("\n".join(sorted(text.splitlines())) for text in (output, error))
        return f"$ etcdctl {line}\n{output}{error}\nexit code {status}\n"


def parse(text):
    """[command, input]"""
    commands = []
    for line in text.splitlines():
        if line.startswith("|"):
            commands[-1][1] += line[2:] + "\n"
        elif line and not line.startswith("#"):
            commands.append([line, ""])
    return commands


class Comparison(unittest.TestCase):
    maxDiff = None

    def compare(self, stores, node, commands):
        sessions = [Session(members, node) for members in stores]
        with futures.ThreadPoolExecutor() as together:
            transcripts = together.map(
                lambda session: [session.transcript(*command) for command in commands], sessions)
        for (line, _), expected, printed in zip(commands, *transcripts, strict=True):
            with self.subTest(server=node, command=line):
                self.assertEqual(printed, expected)
