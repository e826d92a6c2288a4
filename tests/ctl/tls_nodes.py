"""Processes of plumbd with TLS, and their clients, for tls_test.py and tls_limits_test.py."""

import http.client
import signal
import socket
import subprocess
import time
import unittest

import certificates
import store


def until(holds):
    """The first true result."""
    end = time.monotonic() + store.SECONDS_MAX
    while not (result := holds()):
        assert time.monotonic() < end, "it has not happened in time"
        time.sleep(0.02)
    return result


def serving(pair, prefix="--"):
    return [f"{prefix}cert-file", pair.cert, f"{prefix}key-file", pair.key]


def requiring(authority, prefix="--"):
    return [f"{prefix}trusted-ca-file", authority.cert, f"{prefix}client-cert-auth"]


def showing(pair):
    """For curl, etcdctl and plumbctl."""
    return ["--cert", pair.cert, "--key", pair.key] if pair else []


def is_closed(connection):
    """Waits until the other side ends the connection."""
    try:
        while connection.recv(1 << 16):
            pass
    except TimeoutError:
        return False
    except OSError:
        pass
    return True


class Nodes(unittest.TestCase):
    """Each test has its own folder, ports and authority."""

    programs = ""  # set by main

    def setUp(self):
        self.store = store.Store(self.programs)
        self.addCleanup(self.store.folder.cleanup)
        self.store.environment["no_proxy"] = self.store.environment["NO_PROXY"] = "*"
        self.ca = certificates.Authority(self.store.path / "ca")
        # No node can use its own certificate to be a client.
        self.server = self.ca.issue("server", usage="serverAuth")
        self.client = self.ca.issue("client", usage="clientAuth", hosts="DNS:client.example")
        self.client_tls = serving(self.server) + requiring(self.ca)
        self.running = {}

    def port(self, node):
        return self.store.base + node

    def address(self, node):
        return f"127.0.0.1:{self.port(node)}"

    def peer_port(self, node):
        return self.store.base - 1000 + node

    def command(self, kind, node, members, *flags, host="127.0.0.1"):
        """`kind` is a program of plumbd, or the store map or mvcc."""
        words = ["replica", "--store", kind] if kind in ("map", "mvcc") else [kind]
        peers = ",".join(f"{one}=127.0.0.1:{self.peer_port(one)}" for one in members)
        return [self.store.programs / "plumbd", *words, "--node", node, "--data", f"n{node}",
                "--listen", f"{host}:{self.port(node)}", "--peer", peers, *flags]

    def spawn(self, node, command, **options):
        options.setdefault("env", self.store.environment)
        with open(self.store.path / f"{node}.log", "ab") as log:
            process = subprocess.Popen(map(str, command), cwd=self.store.path,
                                       stdout=subprocess.PIPE, stderr=log, **options)
        self.addCleanup(process.stdout.close)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        self.running[node] = process

    def wait_until_ready(self, *nodes):
        for node in nodes:
            self.assertIn(b"ready", self.running[node].stdout.readline(), self.log(node))

    def start(self, kind, *flags, host="127.0.0.1", **options):
        """A store of node 1 alone."""
        self.spawn(1, self.command(kind, 1, [1], *flags, host=host), **options)
        self.wait_until_ready(1)

    def start_three(self, kind, flags_of):
        for node in (1, 2, 3):
            self.spawn(node, self.command(kind, node, (1, 2, 3), *flags_of(node)))
        self.wait_until_ready(1, 2, 3)

    def stop(self, node):
        self.running[node].terminate()
        self.assertEqual(self.running[node].wait(store.SECONDS_MAX), 0, self.log(node))

    def log(self, node=1):
        return (self.store.path / f"{node}.log").read_text(encoding="utf-8")

    def wait_for_line(self, text, node=1):
        until(lambda: text in self.log(node))

    def hang_up(self, text, node=1):
        """Sends SIGHUP, and waits for another line with this text."""
        before = self.log(node).count(text)
        self.running[node].send_signal(signal.SIGHUP)
        until(lambda: self.log(node).count(text) > before)

    def insist(self, *words):
        """The output of the first run that succeeds: at first there may be no leader."""
        end = time.monotonic() + store.SECONDS_MAX
        while (done := self.store.run(*words, text=True)).returncode != 0:
            self.assertLess(time.monotonic(), end, done.stderr + self.log())
            time.sleep(0.05)
        return done.stdout

    def trust(self):
        """The flags of a client that is served."""
        return ["--cacert", self.ca.cert, *showing(self.client)]

    def plumbctl(self, node, *words):
        return [self.store.programs / "plumbctl", "--servers", self.address(node), *words]

    def etcdctl(self, node, *words, scheme="https"):
        return ["etcdctl", "--endpoints", f"{scheme}://{self.address(node)}", *words]

    def curl(self, node, path, *words):
        return ["curl", "-fsS", f"https://{self.address(node)}{path}", *words]

    def connect(self, port=None):
        """Without TLS."""
        connection = socket.create_connection(("127.0.0.1", port or self.port(1)),
                                              store.SECONDS_MAX)
        self.addCleanup(connection.close)
        return connection

    def connect_with_tls(self, context=None, port=None, **options):
        context = context or self.ca.client_context(self.client)
        connection = context.wrap_socket(self.connect(port), server_hostname="localhost", **options)
        self.addCleanup(connection.close)
        return connection

    def https(self, pair=None):
        connection = http.client.HTTPSConnection(
            self.address(1), timeout=store.SECONDS_MAX,
            context=self.ca.client_context(pair or self.client))
        self.addCleanup(connection.close)
        return connection
