"""Members that are started by the flags of etcd, on free ports and in a folder of their own: those
of Debian's etcd-server, or of plumbd."""

import json
import re
import shutil
from concurrent import futures

from . import NODES, PATIENT_ETCDCTL, Cluster, Node, Place, certificates

USER, PASSWORD = "root", "secret"
# For comparisons with Debian's etcd.
SAME_VERSION = {"PLUMBLINE_EMULATED_ETCD_VERSION": "3.4.23"}
UTILITY = shutil.which("etcdutl") or "etcdctl"  # for files of snapshots


class Member(Node):
    def command(self, *flags, added="", **fields):
        """`added` is what `etcdctl member add` has printed; otherwise it is a first member."""
        variables = map("=".join, re.findall(r'^(ETCD_\w+)="(.*)"$', added, flags=re.MULTILINE))
        if not added:
            flags = (*self.first_flags(), *flags)
        return ["env", *variables, *super().command(*flags, scheme=self.place.scheme, **fields)]

    def first_flags(self):
        url = self.place.url
        first = ",".join(f"{one.name}={url(one.peer)}" for one in self.place)
        return (f"--name={self.name}", f"--initial-advertise-peer-urls={url(self.peer)}",
                f"--initial-cluster={first}")

    def is_ready(self):
        """Scripts wait for this word."""
        return "published" in self.log()


class Etcd(Cluster):
    """With `tls`, all connections are encrypted, peers verify each other, and clients must trust
    the file `authority`."""

    def __init__(self, *flags, kind="mvcc as etcd", members=NODES, tls=False, **place):
        super().__init__(kind, *flags, members=members, node_type=Member, **place)
        self.scheme = "https" if tls else "http"
        self.authority = self.pair = None
        self.has_accounts = False
        self.client_flags = []  # of etcdctl
        if tls:
            self.issue_certificates()

    def issue_certificates(self):
        authority = certificates.Authority(self.path / "authority")
        self.authority = authority.cert
        self.pair = pair = authority.issue("member")
        for kind in ("", "peer-"):
            self.flags += (f"--{kind}cert-file={pair.cert}", f"--{kind}key-file={pair.key}")
        self.flags += (f"--peer-trusted-ca-file={authority.cert}", "--peer-client-cert-auth")
        self.client_flags.append(f"--cacert={authority.cert}")

    def enable_accounts(self):
        """Clients then need USER and PASSWORD."""
        self.etcdctl("user", "add", f"{USER}:{PASSWORD}")
        self.etcdctl("auth", "enable")
        self.has_accounts = True
        self.client_flags.append(f"--user={USER}:{PASSWORD}")

    def url(self, address):
        return f"{self.scheme}://{address}"

    def etcdctl(self, *words):
        done = self.run("etcdctl", "--endpoints", ",".join(self.servers), *PATIENT_ETCDCTL,
                        *self.client_flags, *words)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def restore(self, file, *flags):
        """Starts all members from a snapshot."""
        if self.kind != "etcd":
            self.start(flags=(f"--restore={file}", *flags))
            return
        self.restore_directories(file, *flags)
        self.start()

    def restore_directories(self, file, *flags):
        for member in self:
            done = self.run(UTILITY, "snapshot", "restore", file, f"--data-dir={member.data}",
                            *member.first_flags(), *flags)
            assert done.returncode == 0, done.stderr

    def found(self):
        """Starts all members, and makes the first one lead."""
        self.start()
        return self.lead_first()

    def lead_first(self):
        first = json.loads(self.etcdctl("endpoint", "status", "-w", "json"))[0]["Status"]
        if first.get("leader") != first["header"]["member_id"]:
            self.etcdctl("move-leader", f"{first['header']['member_id']:x}")
        return self


def both_by_flags(test, flags=(), tls=False, accounts=False):
    """Three members of etcd-server and of plumbd with the same flags, until the test ends."""
    def start(kind):
        members = test.enterContext(Etcd(*flags, "--bcrypt-cost=4", kind=kind, tls=tls))
        members.environment |= SAME_VERSION
        members.found()
        if accounts:
            members.enable_accounts()
        return members

    with futures.ThreadPoolExecutor() as together:
        return tuple(together.map(start, ("etcd", "mvcc as etcd")))


def both_stores(test):
    """Three members of etcd-server and of plumbd, until the test ends."""
    theirs, ours = test.enterContext(Etcd(kind="etcd")), test.enterContext(Place())
    ours.environment |= SAME_VERSION
    with futures.ThreadPoolExecutor() as together:
        starting = together.submit(ours.dev_cluster, "--store", "mvcc")
        theirs.found()
        starting.result()
    return theirs, ours
