"""Processes of plumbd with TLS, and their clients, for tls_test.py and tls_limits_test.py."""

import http.client
import signal
import socket
import unittest

from . import SECONDS_MAX, Cluster, certificates, insist, until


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

    def setUp(self):
        self.store = self.enterContext(Cluster("map"))
        self.address = self.store.address
        self.ca = certificates.Authority(self.store.path / "ca")
        # No node can use its own certificate to be a client.
        self.server = self.ca.issue("server", usage="serverAuth")
        self.client = self.ca.issue("client", usage="clientAuth", hosts="DNS:client.example")
        self.client_tls = serving(self.server) + requiring(self.ca)

    def start(self, kind, *flags, host="127.0.0.1", **options):
        """A store of node 1 alone."""
        self.store[1].start(*flags, kind=kind, members=[1], listen=f"{host}:{self.store.base + 1}",
                            **options)

    def start_three(self, kind, flags_of):
        for node in self.store:
            node.launch(*flags_of(node.number), kind=kind)
        for node in self.store:
            node.await_ready()

    def log(self, node=1):
        return self.store[node].log(all_starts=True)

    def hang_up(self, text, node=1):
        """Sends SIGHUP, and waits for another line with this text."""
        before = self.log(node).count(text)
        self.store[node].process.send_signal(signal.SIGHUP)
        until(lambda: self.log(node).count(text) > before)

    def insist(self, *words, **options):
        return insist(self.store.run, *words, text=True, **options).stdout

    def trust(self):
        """The flags of a client that is served."""
        return ["--cacert", self.ca.cert, *showing(self.client)]

    def plumbctl(self, node, *words):
        return [self.store.programs / "plumbctl", "--servers", self.address(node), *words]

    def etcdctl(self, node, *words, scheme="https"):
        return ["etcdctl", "--endpoints", f"{scheme}://{self.address(node)}", *words]

    def curl(self, node, path, *words):
        return ["curl", "-fsS", f"https://{self.address(node)}{path}", *words]

    def connect(self, address=None):
        """Without TLS."""
        host, port = (address or self.address(1)).split(":")
        return self.enterContext(socket.create_connection((host, port), SECONDS_MAX))

    def connect_with_tls(self, context=None, **options):
        context = context or self.ca.client_context(self.client)
        return self.enterContext(
            context.wrap_socket(self.connect(), server_hostname="localhost", **options))

    def https(self, pair=None):
        connection = http.client.HTTPSConnection(
            self.address(1), timeout=SECONDS_MAX,
            context=self.ca.client_context(pair or self.client))
        self.addCleanup(connection.close)
        return connection
