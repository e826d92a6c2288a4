"""Members that are started by the flags of etcd, on free ports and in a folder of their own: those
of Debian's etcd-server, or of plumbd."""

import json
import os
import pathlib
import re
import subprocess
import tempfile
import time
from concurrent import futures

import certificates
import store

NODES = (1, 2, 3)
USER, PASSWORD = "root", "secret"


def until(condition):
    """Returns the first result of `condition` that is true."""
    end = time.monotonic() + store.SECONDS_MAX
    while not (result := condition()):
        assert time.monotonic() < end, "the condition has not come true"
        time.sleep(0.02)
    return result


class Etcd:
    """Has the ports of a store.Store, and member 1 leads. With `programs`, the folder of plumbd,
    the members are ours. `flags` are added to those of each member. With `tls`, all connections are
    encrypted, peers verify each other, and clients must trust the file `authority`."""

    def __init__(self, programs=None, nodes=NODES, flags=(), tls=False):
        self.command = ([pathlib.Path(programs).resolve() / "plumbd", "replica"] if programs
                        else ["/usr/bin/etcd"])
        self.flags = list(flags)
        self.nodes = nodes
        self.base = store.free_base()
        self.servers = [self.server(n) for n in nodes]
        self.peers = [self.peer(n) for n in nodes]
        self.folder = tempfile.TemporaryDirectory()
        self.path = pathlib.Path(self.folder.name)
        self.processes = {}
        self.scheme = "https" if tls else "http"
        self.authority = None
        self.has_accounts = False
        self.client_flags = []  # of etcdctl
        try:
            if tls:
                self.issue_certificates()
            for node in nodes:
                self.start(node)
            if nodes:
                self.make_first_member_lead()
        except BaseException:
            self.close()
            raise

    def issue_certificates(self):
        authority = certificates.Authority(self.path / "authority")
        self.authority = authority.cert
        pair = authority.issue("member")
        for kind in ("", "peer-"):
            self.flags += [f"--{kind}cert-file={pair.cert}", f"--{kind}key-file={pair.key}"]
        self.flags += [f"--peer-trusted-ca-file={authority.cert}", "--peer-client-cert-auth"]
        self.client_flags.append(f"--cacert={authority.cert}")

    def enable_accounts(self):
        """Clients then need USER and PASSWORD."""
        self.etcdctl("user", "add", f"{USER}:{PASSWORD}")
        self.etcdctl("auth", "enable")
        self.has_accounts = True
        self.client_flags.append(f"--user={USER}:{PASSWORD}")

    def url(self, address):
        return f"{self.scheme}://{address}"

    def server(self, node):
        return f"127.0.0.1:{self.base + node}"

    def peer(self, node):
        return f"127.0.0.1:{self.base - 1000 + node}"

    def start(self, node, *flags, added=""):
        """`added` is what `etcdctl member add` has printed; otherwise it is a first member."""
        client, peer = self.url(self.server(node)), self.url(self.peer(node))
        options = {
            "data-dir": self.path / f"n{node}",
            "listen-client-urls": client,
            "advertise-client-urls": client,
            "listen-peer-urls": peer}
        if not added:
            options |= {
                "name": f"n{node}",
                "initial-advertise-peer-urls": peer,
                "initial-cluster": ",".join(f"n{n}={self.url(self.peer(n))}" for n in self.nodes)}
        variables = dict(re.findall(r'^(ETCD_\w+)="(.*)"$', added, flags=re.MULTILINE))
        words = [f"--{name}={value}" for name, value in options.items()] + self.flags + list(flags)
        return self.run(node, words, variables)

    def run(self, node, words, variables):
        self.kill(node)
        with open(self.path / f"n{node}.log", "wb") as log:
            self.processes[node] = subprocess.Popen(
                self.command + words, cwd=self.path, env=os.environ | variables,
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        return self.processes[node]

    def kill(self, node):
        if process := self.processes.pop(node, None):
            process.kill()
            process.wait()

    def log(self, node):
        """Of its last process."""
        return (self.path / f"n{node}.log").read_text(encoding="utf-8")

    def await_start(self, node):
        """As scripts do."""
        until(lambda: "published" in self.log(node) or self.processes[node].poll() is not None)
        assert self.processes[node].poll() is None, self.log(node)

    def etcdctl(self, *words):
        return subprocess.run(
            ["etcdctl", "--endpoints", ",".join(self.servers), "--dial-timeout", "30s",
             "--command-timeout", "30s", *self.client_flags, *words],
            capture_output=True, check=True, timeout=store.SECONDS_MAX).stdout

    def make_first_member_lead(self):
        for node in self.nodes:
            self.await_start(node)
        first = json.loads(self.etcdctl("endpoint", "status", "-w", "json"))[0]["Status"]
        if first.get("leader") != first["header"]["member_id"]:
            self.etcdctl("move-leader", f"{first['header']['member_id']:x}")

    def close(self):
        for node in list(self.processes):
            self.kill(node)
        self.folder.cleanup()


def both_by_flags(test, programs, flags=(), tls=False, accounts=False):
    """Three members of etcd-server and of plumbd with the same flags, until the test ends."""
    def start(whose):
        members = Etcd(whose, flags=[*flags, "--bcrypt-cost=4"], tls=tls)
        test.addCleanup(members.close)
        if accounts:
            members.enable_accounts()
        return members

    with futures.ThreadPoolExecutor() as together:
        return tuple(together.map(start, (None, programs)))


def both_stores(test, programs):
    """Three members of etcd-server and of plumbd, until the test ends."""
    ours = store.Store(programs)
    test.addCleanup(ours.close)
    with futures.ThreadPoolExecutor() as together:
        starting = together.submit(ours.cluster, "--store", "mvcc")
        theirs = Etcd()
        test.addCleanup(theirs.close)
        started = starting.result()
    test.assertEqual(started.returncode, 0, started.stderr.decode())
    return theirs, ours
