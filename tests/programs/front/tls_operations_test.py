"""Joins, backups and renewals with TLS, on all stores: tls_operations_test.py PROGRAMS."""

import json
import re
import shutil
import ssl
from concurrent import futures

from support import STORES, insist, main, tls_nodes, until
from support.certificates import Authority, Pair
from support.growing_store import Store
from support.tls_nodes import requiring, serving

KINDS = (*STORES, "discovery")
DAY = 86400


class Nodes(tls_nodes.Nodes):
    def setUp(self):
        super().setUp()
        self.peer_ca = Authority(self.store.path / "peer-ca")
        self.peer = self.peer_ca.issue("root", hosts="IP:127.0.0.1")
        self.peer_tls = serving(self.peer, "--peer-") + requiring(self.peer_ca, "--peer-")


class TlsStore(Store):
    """All nodes get `flags`, and plumbctl gets `trust`."""

    def __init__(self, kind, flags, trust):
        super().__init__(kind)
        self.flags, self.trust = [*flags, *(["--store=map"] if kind == "map" else [])], trust

    def ctl(self, *words, **options):
        return super().ctl(*words, *self.trust, **options)

    def join(self, *numbers):
        """The peer certificates are not for this host."""
        for n in numbers:
            self.launch(n, f"--join-to=localhost:{self.base + 1}", *self.flags).await_ready()
        self.await_members(max(numbers))

    def enable_accounts(self):
        for words in ("user add root:secret", "user grant-role root root", "auth enable"):
            insist(self.run, "etcdctl", f"--endpoints=https://{self.address(1)}", *self.trust,
                   *words.split())
        self.trust = [*self.trust, "--user=root:secret"]
        (self.path / "token").write_bytes(insist(self.ctl, "token").stdout)
        self.flags.append("--join-token-file=token")


class Joins(Nodes):
    def on_each(self, kinds, flags, trust, action=lambda store: store.join(2)):
        def run(kind):
            with TlsStore(kind, flags, trust) as store:
                action(store.found(*store.flags))

        with futures.ThreadPoolExecutor(3) as pool:
            for kind, running in [(kind, pool.submit(run, kind)) for kind in kinds]:
                with self.subTest(kind):
                    running.result()

    def test_the_certificates_of_the_manual_join_rebuild_and_restore(self):
        def live(store):
            store.join(2, 3)
            store.await_three_copies()
            store.nodes[3].kill()
            shutil.rmtree(store.path / "n3")
            store.join(3)
            insist(store.run, "curl", "-f", f"https://{store.address(3)}/readyz", *store.trust)
            if store.kind == "discovery":
                return  # it has no backups
            store.do("put", "color", "blue")
            insist(store.ctl, "backup", "saved")
            with TlsStore(store.kind, self.client_tls + self.peer_tls, store.trust) as restored:
                restored.found("--restore", store.path / "saved", *restored.flags)
                self.assertEqual(restored.do("get", "color"), "blue")

        self.on_each(KINDS, self.client_tls + self.peer_tls, self.trust(), live)

    def test_a_private_ca_without_client_certificates(self):
        def join(store):
            if store.kind == "mvcc":
                store.enable_accounts()
            store.join(2)

        for flags in ([*self.peer_tls, "--tls-max-version=TLS1.2"],
                      ["--server-ca-file", self.ca.cert]):
            self.on_each(("mvcc", "controller", "ring"), serving(self.server) + flags,
                         ["--cacert", self.ca.cert], join)

    def test_client_certificates_without_a_peer_ca(self):
        self.on_each(("map", "mvcc", "partition"),
                     self.client_tls + serving(self.client, "--client-"), self.trust())

    def test_automatic_certificates(self):
        for kind, flags in (("map", ["--peer-auto-tls"]), ("controller", self.peer_tls)):
            self.on_each([kind], ["--auto-tls", *flags], ["--insecure-skip-tls-verify"])

    def test_a_node_refuses_a_member_of_another_ca_and_says_why(self):
        self.start("map", "--auto-tls", *self.peer_tls)
        other_peers = serving(self.peer, "--peer-") + requiring(self.ca, "--peer-")
        for flags in (serving(self.server), ["--auto-tls", *other_peers]):
            with Store("map") as other:
                other.launch(2, f"--join-to={self.address(1)}", *flags).await_line(
                    "is not from a trusted authority", "--server-ca-file")

    def test_a_peer_certificate_names_no_user(self):
        def join_without_token(store):
            flags = list(store.flags)
            store.enable_accounts()
            node = store.launch(2, f"--join-to={store.address(1)}", *flags)
            self.assertFalse(node.comes_up())
            self.assertIn("--join-token-file", node.log())

        self.on_each(["mvcc"], self.client_tls + self.peer_tls, self.trust(), join_without_token)

    def serves_as_node(self, pair, version):
        context = self.ca.client_context(pair)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        context.maximum_version = version
        context.set_alpn_protocols(["plumbline-node", "http/1.1"])
        try:
            connection = self.connect_with_tls(context)
            connection.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
            return connection.recv(12) == b"HTTP/1.1 200"
        except OSError:
            return False

    def test_only_a_node_is_served_as_one(self):
        former_peer, former_client = self.peer_ca.issue("root"), self.ca.issue("former")
        shared = self.ca.issue("peer")
        for flags, served, refused in [
                ([*self.peer_tls, "--peer-cert-allowed-cn=root", "--peer-crl-file",
                  self.peer_ca.revoke(former_peer)], self.peer,
                 [self.ca.issue("root"), former_peer, self.peer_ca.issue("other"),
                  self.peer_ca.issue("root", expired=True)]),
                ([*serving(shared, "--peer-"), *requiring(self.ca, "--peer-"), "--client-crl-file",
                  self.ca.revoke(former_client)], shared, [former_client]),
                (serving(self.peer, "--peer-"), self.client, [self.peer])]:
            self.start("map", *self.client_tls, *flags)
            for version in (ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3):
                self.assertEqual([pair for pair in (None, *refused, served)
                                  if self.serves_as_node(pair, version)], [served])


class Renewals(Nodes):
    def install(self, name, pair):
        """Replaces both files at once."""
        link, folder = self.store.path / name, pair.cert.with_suffix("")
        folder.mkdir(exist_ok=True)
        for source, target in zip(pair, Pair._fields):
            shutil.copy(source, folder / target)
        link.with_suffix(".new").symlink_to(folder)
        link.with_suffix(".new").replace(link)
        return Pair(*(f"{name}/{target}" for target in Pair._fields))

    def start_with(self, kind, peer):
        self.start(kind, *serving(self.install("server", self.server)), *requiring(self.ca),
                   *serving(self.install("peer", peer), "--peer-"),
                   *requiring(self.peer_ca, "--peer-"), data=kind)

    def days_left(self):
        metrics = self.store.run(*self.curl(1, "/metrics", *self.trust()), text=True).stdout
        return {flag: round(int(left) / DAY) for flag, left in re.findall(
            r'plumbline_certificate_expiry_seconds\{flag="(.*)"\} (\d+)', metrics)}

    def test_a_bad_certificate_does_not_replace_a_working_one(self):
        cases = [("server", self.ca.issue("a", expired=True), "has expired"),
                 ("server", self.ca.issue("a", days=(1, 2)), "is not valid yet"),
                 ("server", self.client, "lacks the key usage serverAuth"),
                 ("server", self.ca.issue("a", hosts="DNS:a.example"), "is for none of the former"),
                 ("peer", self.peer_ca.issue("a", expired=True), "has expired"),
                 ("peer", self.peer_ca.issue("a", "serverAuth"), "lacks the key usage clientAuth"),
                 ("peer", self.ca.issue("a"), "is not from a trusted authority")]
        probe = self.curl(1, "/livez", *self.trust())
        for kind in KINDS:
            self.start_with(kind, self.peer)
            for name, bad, reason in cases if kind == "map" else cases[:1]:
                self.install(name, bad)
                self.assertEqual(self.store.run(*probe).returncode, 0, (kind, reason))
                self.hang_up(f"cert-file {name}/cert {reason}")
                self.assertEqual(self.store.run(*probe).returncode, 0, (kind, reason))
                self.install(name, getattr(self, name))

    def test_the_time_until_expiry_is_reported(self):
        status = self.plumbctl(1, *self.trust(), "status")
        old = self.peer_ca.issue("peer", days=(-1, 3.4))
        for kind in KINDS:
            self.start_with(kind, old)
            self.assertEqual(self.days_left(), {"--cert-file": 30, "--trusted-ca-file": 30,
                                                "--peer-cert-file": 3,
                                                "--peer-trusted-ca-file": 30})
            self.assertIn("a certificate of node 1 expires in 3 days", self.insist(*status), kind)
            member, = json.loads(self.insist(*status, "--format=json"))["members"]
            self.assertEqual(member["certificate_expiry_seconds"] // DAY, 3)
            self.store[1].await_line("warning", "--peer-cert-file peer/cert expires in 3 days")
        self.install("peer", self.peer)
        until(lambda: "the next certificate expires in 29 days" in self.insist(*status))

    def test_a_node_starts_with_an_expired_certificate_and_takes_a_new_one(self):
        self.start_with("map", self.peer_ca.issue("peer", expired=True))
        self.assertEqual(self.days_left().get("--peer-cert-file"), 0)
        self.install("peer", self.peer)
        until(lambda: self.days_left()["--peer-cert-file"] == 30)
        self.assertEqual(len(self.store[1].await_line("peer/cert has expired")), 1)


if __name__ == "__main__":
    main("programs")
