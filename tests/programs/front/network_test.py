"""Nodes in namespaces, as on other machines and in containers.

Usage: network_test.py PROGRAMS FAILING_ACCEPT
"""

import contextlib
import os
import pathlib
import signal
import socket
import subprocess
import unittest

from support import STORES, UNKNOWN, Cluster, enter_namespaces, given, insist, main

UNREACHABLE = 3  # exit code of plumbctl
MACHINE = 3  # exit code of plumbd
NAMES = {1: "one", 2: "two", 3: "three"}


def sh(line):
    subprocess.run(["/bin/sh", "-ec", line], check=True)


class Machines(unittest.TestCase):
    """Three machines, connected pairwise. Each has a name with two addresses, of which the first
    one never answers. The first connections fail as they are accepted."""

    @classmethod
    def setUpClass(cls):
        cls.place = cls.enterClassContext(Cluster("map", "--insecure"))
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
        hosts = cls.place.path / "hosts"
        hosts.write_text("".join(f"10.0.1.{node} {name}\n10.0.0.{node} {name}\n"
                                 for node, name in NAMES.items()), encoding="ascii")
        sh(f"mount --bind {hosts} /etc/hosts")

    def start(self, node):
        peers = ",".join(f"{n}={name}:7001" for n, name in NAMES.items())
        server, listen = self.place[node], f"{NAMES[node]}:8001"
        server.execute(*self.on(node, *server.command(peers=peers, listen=listen)),
                       variables={"LD_PRELOAD": given.failing_accept}).await_ready()
        self.assertIn(f"ready: node {node} serves clients on {listen}", server.log())

    @staticmethod
    def on(node, *words):
        return ["nsenter", f"--net=/run/netns/n{node}", *words]

    def ctl(self, node, *words):
        """Repeats a command that was lost with its connection, or came before the first leader."""
        servers = ",".join(f"{name}:8001" for name in NAMES.values())
        command = self.on(node, given.programs / "plumbctl", *words, "--servers", servers)

        def attempt():
            done = self.place.run(*command, text=True)
            self.assertIn(done.returncode, (0, UNREACHABLE, UNKNOWN), done.stderr)
            return done
        return insist(attempt).stdout

    def test_names_whose_first_address_is_silent(self):
        found = socket.getaddrinfo("two", 7001, type=socket.SOCK_STREAM)
        self.assertEqual([address[0] for *_, address in found], ["10.0.1.2", "10.0.0.2"])
        for node in NAMES:
            self.start(node)
        for node in NAMES:
            self.assertIn("stored", self.ctl(node, "put", f"key{node}", "value"))
            self.assertEqual(self.ctl(node, "get", f"key{node}"), "value")


class Container(unittest.TestCase):
    """The first process of a container ignores signals that have no handler."""

    def test_the_limit_on_stopping_works(self):
        node = self.enterContext(Cluster("controller with defaults"))[1]
        node.execute("unshare", "--pid", "--fork", "--kill-child",
                     *node.command(listen="127.0.0.1:0")).await_ready()
        children = pathlib.Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children")
        os.kill(int(children.read_text(encoding="ascii")), signal.SIGALRM)
        node.await_exit(1)


class PassingCauses(unittest.TestCase):
    """Each kind of node names a cause that may pass, and ends with exit code 3."""

    @contextlib.contextmanager
    def read_only(self, folder):
        sh(f"mount --bind -o ro '{folder}' '{folder}'")
        try:
            yield
        finally:
            sh(f"umount '{folder}'")

    def assert_refused(self, node, cause):
        done = node.place.run(*node.command(data=node.data), text=True)
        self.assertEqual(done.returncode, MACHINE, done.stderr)
        self.assertIn(cause, done.stderr)
        self.assertNotIn("input/output", done.stderr.lower())

    def test_a_read_only_disk_and_a_locked_directory(self):
        for kind in STORES:
            with self.subTest(kind), Cluster(kind, members=[1]) as nodes:
                for _ in ("without data", "with data"):
                    with self.read_only(nodes.path):
                        self.assert_refused(nodes[1], "Read-only file system")
                    self.assert_refused(nodes[1].start(), "is in use by process")
                    nodes[1].stop(check=False)

    def test_a_port_in_use(self):
        for kind in STORES:
            for name in ("peer", "address"):
                with self.subTest(kind, port=name), Cluster(kind, members=[1]) as nodes:
                    host, port = getattr(nodes[1], name).split(":")
                    with socket.create_server((host, int(port))):
                        self.assert_refused(nodes[1], f"{host}:{port}")


if __name__ == "__main__":
    enter_namespaces("--net --mount", "mount -t tmpfs none /run && hash nsenter ip")
    sh("ip link set lo up")
    main("programs", "failing_accept")
