"""Nodes in namespaces, as on other machines and in containers.

Usage: network_test.py PROGRAMS FAILING_ACCEPT
"""

import contextlib
import os
import pathlib
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import unittest

import store

PROGRAMS = pathlib.Path()  # set by main
FAILING_ACCEPT = pathlib.Path()
SKIPPED = 77  # exit code for ctest
UNREACHABLE = 3  # exit code of plumbctl
MACHINE = 3  # exit code of plumbd
NAMES = {1: "one", 2: "two", 3: "three"}
INSIDE = "NETWORK_TEST_INSIDE"


def unshare(*words):
    """A user who may not create namespaces gets an error."""
    return ["unshare", "--map-root-user", "--net", "--mount", *words]


def reason_to_skip():
    for program in ("unshare", "nsenter", "ip", "mount"):
        if shutil.which(program) is None:
            return f"there is no program {program}"
    tried = subprocess.run(unshare("mount", "-t", "tmpfs", "none", "/run"), capture_output=True,
                           check=False, text=True)
    return tried.stderr.strip() if tried.returncode else None


def sh(line):
    subprocess.run(["/bin/sh", "-ec", line], check=True)


class Machines(unittest.TestCase):
    """Three machines, connected pairwise. Each has a name with two addresses, of which the first
    one never answers. The first connections fail as they are accepted."""

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.folder = pathlib.Path(folder.name)
        sh("mount -t tmpfs none /run; mkdir /run/netns")
        for node in NAMES:
            sh(f"ip netns add n{node}; ip -n n{node} link set lo up;"
               f" ip -n n{node} address add 10.0.0.{node}/32 dev lo")
        for one, other in ((1, 2), (2, 3), (3, 1)):
            sh(f"ip link add to{other} netns n{one} type veth peer name to{one} netns n{other}")
            for here, there in ((one, other), (other, one)):
                sh(f"ip -n n{here} link set to{there} up;"
                   f" ip -n n{here} route add 10.0.0.{there} dev to{there} src 10.0.0.{here}")
            # What is sent there reaches a machine that has another hardware address.
            sh(f"ip -n n{one} route add 10.0.1.0/24 dev to{other} src 10.0.0.{one}")
            for node in NAMES:
                sh(f"ip -n n{one} neighbour add 10.0.1.{node} lladdr 02:00:00:00:00:99"
                   f" dev to{other}")
        hosts = cls.folder / "hosts"
        hosts.write_text("".join(f"10.0.1.{node} {name}\n10.0.0.{node} {name}\n"
                                 for node, name in NAMES.items()), encoding="ascii")
        sh(f"mount --bind {hosts} /etc/hosts")

    def start(self, node, environment):
        peers = ",".join(f"{n}={name}:7001" for n, name in NAMES.items())
        process = subprocess.Popen(
            self.on(node, PROGRAMS / "plumbd", "replica", "--node", str(node), "--peer", peers,
                    "--listen", f"{NAMES[node]}:8001", "--data", self.folder / f"n{node}",
                    "--insecure"), stdout=subprocess.PIPE, text=True, env=environment)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        self.assertIn(f"ready: node {node} serves clients on {NAMES[node]}:8001",
                      process.stdout.readline())

    @staticmethod
    def on(node, *words):
        return ["nsenter", f"--net=/run/netns/n{node}", *words]

    def ctl(self, node, *words):
        """Repeats a command that was lost with its connection, or came before the first leader."""
        servers = ",".join(f"{name}:8001" for name in NAMES.values())
        end = time.monotonic() + store.SECONDS_MAX
        while True:
            done = subprocess.run(
                self.on(node, PROGRAMS / "plumbctl", *words, "--servers", servers),
                capture_output=True, check=False, text=True, timeout=store.SECONDS_MAX)
            if done.returncode == 0:
                return done.stdout
            self.assertIn(done.returncode, (UNREACHABLE, store.UNKNOWN), done.stderr)
            self.assertLess(time.monotonic(), end, done.stderr)

    def test_names_whose_first_address_is_silent(self):
        found = socket.getaddrinfo("two", 7001, type=socket.SOCK_STREAM)
        self.assertEqual([address[0] for *_, address in found], ["10.0.1.2", "10.0.0.2"])
        environment = {**os.environ, "LD_PRELOAD": str(FAILING_ACCEPT)}
        for node in NAMES:
            self.start(node, environment)
        for node in NAMES:
            self.assertIn("stored", self.ctl(node, "put", f"key{node}", "value"))
            self.assertEqual(self.ctl(node, "get", f"key{node}"), "value")


class Container(unittest.TestCase):
    """The first process of a container ignores signals that have no handler."""

    def test_the_limit_on_stopping_works(self):
        with tempfile.TemporaryDirectory() as folder:
            process = subprocess.Popen(
                ["unshare", "--pid", "--fork", "--kill-child", PROGRAMS / "plumbd", "controller",
                 "--listen", "127.0.0.1:0", "--data", folder + "/data"], stdout=subprocess.PIPE)
            self.addCleanup(process.stdout.close)
            self.addCleanup(process.wait)
            self.addCleanup(process.terminate)
            self.assertIn(b"ready: ", process.stdout.readline())
            children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
            os.kill(int(children.read_text(encoding="ascii")), signal.SIGALRM)
            self.assertEqual(process.wait(timeout=store.SECONDS_MAX), 1)


class PassingCauses(unittest.TestCase):
    """Each kind of node names a cause that may pass, and ends with exit code 3."""

    KINDS = (["replica"], ["replica", "--store", "mvcc"], ["controller"], ["ring"], ["partition"])
    PEERS_PORT, CLIENTS_PORT = 7501, 8501

    def command(self, kind, data):
        return [PROGRAMS / "plumbd", *kind, "--node", "1", "--data", data, "--peer",
                f"1=127.0.0.1:{self.PEERS_PORT}", "--listen", f"127.0.0.1:{self.CLIENTS_PORT}"]

    @contextlib.contextmanager
    def running(self, command):
        with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as node:
            try:
                self.assertIn(b"ready: ", node.stdout.readline())
                yield
            finally:
                node.terminate()

    @contextlib.contextmanager
    def read_only(self, folder):
        sh(f"mount --bind -o ro '{folder}' '{folder}'")
        try:
            yield
        finally:
            sh(f"umount '{folder}'")

    def assert_refused(self, command, cause):
        done = subprocess.run(command, capture_output=True, check=False, text=True,
                              timeout=store.SECONDS_MAX)
        self.assertEqual(done.returncode, MACHINE, done.stderr)
        self.assertIn(cause, done.stderr)
        self.assertNotIn("input/output", done.stderr.lower())

    def test_a_read_only_disk_and_a_locked_directory(self):
        for kind in self.KINDS:
            with self.subTest(kind), tempfile.TemporaryDirectory() as folder:
                command = self.command(kind, folder + "/data")
                for _ in ("without data", "with data"):
                    with self.read_only(folder):
                        self.assert_refused(command, "Read-only file system")
                    with self.running(command):
                        self.assert_refused(command, "is in use by process")

    def test_a_port_in_use(self):
        for kind in self.KINDS:
            for port in (self.PEERS_PORT, self.CLIENTS_PORT):
                with self.subTest(kind, port=port), tempfile.TemporaryDirectory() as folder:
                    with socket.create_server(("127.0.0.1", port)):
                        self.assert_refused(self.command(kind, folder), f"127.0.0.1:{port}")


def main():
    if INSIDE not in os.environ:
        reason = reason_to_skip()
        if reason is None:
            os.execvpe("unshare", unshare(sys.executable, "-B", *sys.argv),
                       {**os.environ, INSIDE: "1"})
        print(f"skipped: no namespaces: {reason}")
        sys.exit(SKIPPED)
    global PROGRAMS, FAILING_ACCEPT
    PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
    FAILING_ACCEPT = pathlib.Path(sys.argv.pop(1)).resolve()
    sh("ip link set lo up")
    unittest.main()


if __name__ == "__main__":
    main()
