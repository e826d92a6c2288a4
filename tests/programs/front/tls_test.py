"""TLS of plumbd and plumbctl, as processes: tls_test.py PROGRAMS."""

import base64
import contextlib
import http.client
import json
import re
import shutil
import ssl
import stat

from support import certificates, main, tls_nodes, until
from support.tls_nodes import is_closed, requiring, serving, showing

STATUS = "/v0/cluster/status"
READ_AGAIN = "has read its certificates again"
SECRET = "0123456789abcdef"
USAGE, UNREACHABLE = 2, 3  # exit codes


def status_of(connection):
    connection.request("GET", STATUS)
    with connection.getresponse() as response:
        response.read()
        return response.status


def common_name_of(connection):
    return connection.getpeercert()["subject"][0][0][1]


class Members(tls_nodes.Nodes):
    def peer_tls(self):
        self.peer_ca = certificates.Authority(self.store.path / "peer-ca")
        self.peer = self.peer_ca.issue("peer")
        return serving(self.peer, "--peer-") + requiring(self.peer_ca, "--peer-")

    def write_through_each(self, flags, plain=()):
        """Two of the members must forward the commands, and the questions about leases."""
        for node in (1, 2, 3):
            def etcdctl(*words, node=node):
                if node in plain:
                    return self.insist(*self.etcdctl(node, *words, scheme="http"))
                return self.insist(*self.etcdctl(node, *flags, *words))
            lease = etcdctl("lease", "grant", "600").split()[1]
            self.assertEqual(etcdctl("put", f"k{node}", "v", "--lease", lease), "OK\n")
            self.assertIn("granted with TTL(600s)", etcdctl("lease", "timetolive", lease))
        self.assertEqual(etcdctl("get", "k", "--prefix", "--keys-only").split(), ["k1", "k2", "k3"])

    def test_all_clients_use_all_members(self):
        flags = self.client_tls + self.peer_tls() + ["--peer-cert-allowed-cn", "peer"]
        self.start_three("mvcc", lambda node: [
            *flags, "--listen-metrics-urls",
            f"http://{self.address(node + 3)},https://{self.address(node + 6)}"])
        self.write_through_each(self.trust())
        self.insist("curl", "-fsS", f"http://{self.address(4)}/health")
        self.insist(*self.curl(7, "/health", *self.trust()))
        ranged = self.insist(*self.curl(2, "/v3/kv/range", "-d", '{"key":"azE="}', *self.trust()))
        self.assertEqual(json.loads(ranged)["kvs"][0]["value"], "dg==")
        for node in (1, 2, 3):
            pair = {"key": "YQ==", "value": base64.b64encode(bytes([node]) * 300_000).decode()}
            (self.store.path / "body").write_text(json.dumps(pair), encoding="ascii")
            self.insist(*self.curl(node, "/v0/kv", "-d", "@body", *self.trust()))
            answer = self.insist(*self.curl(node % 3 + 1, "/v0/kv/key/YQ==", *self.trust()))
            self.assertEqual(json.loads(answer), pair)
        listed = self.insist(*self.etcdctl(1, *self.trust(), "member", "list"))
        self.assertEqual(listed.count("https://"), 6, listed)
        # Frames, and HTTP with the variables.
        self.assertEqual(self.insist(*self.plumbctl(2, *self.trust(), "get", "k1")), "v")
        self.store.environment.update(PLUMBCTL_CACERT=str(self.ca.cert),
                                      PLUMBCTL_CERT=str(self.client.cert),
                                      PLUMBCTL_KEY=str(self.client.key))
        self.assertEqual(self.insist(*self.plumbctl(3, "list", "k")).split(), ["k1", "k2", "k3"])
        # The console asks each other member for its status.
        page = self.curl(2, "/kv-store/api/cluster", "-d", "{}", *self.trust())
        until(lambda: self.insist(*page).count('"role"') == 3)
        for node in (1, 2, 3):
            self.store[node].stop()

    def start_with_plain_node_3(self):
        self.start_three("mvcc", lambda node: self.client_tls if node != 3 else [])

    def move_leader(self, to):
        """Asks each member in turn, because only the leader accepts. Node 3 has no TLS."""
        commands = [self.etcdctl(node, *self.trust()) for node in (1, 2)]
        commands.append(self.etcdctl(3, scheme="http"))
        until(lambda: any(self.store.run(*words, "move-leader", str(to)).returncode == 0
                          for words in commands))

    def test_members_forward_with_plain_peers_and_one_plain_member(self):
        self.start_with_plain_node_3()
        self.write_through_each(self.trust(), plain=[3])
        self.move_leader(to=2)
        self.insist(*self.etcdctl(3, "put", "a", "b", scheme="http"))
        self.move_leader(to=3)
        self.insist(*self.etcdctl(2, *self.trust(), "put", "a", "c"))

    def test_plumbctl_uses_a_follower_and_names_the_leader_that_it_cannot_reach(self):
        self.start_with_plain_node_3()

        def message_of(*words):
            self.move_leader(to=3)  # again, in case a busy machine has caused an election
            done = self.store.run(*self.plumbctl(1, *self.trust(), *words), text=True)
            if "the member lags too far" not in done.stderr:  # the advice is to try again
                self.assertIn(done.returncode, (0, UNREACHABLE), done.stderr)
            return done.stderr

        status = self.plumbctl(1, *self.trust(), "status")
        until(lambda: f"TLS with {self.address(3)}:" in self.insist(*status))
        until(lambda: message_of("transfer", "2") == "")
        until(lambda: message_of("put", "a", "b") == "")  # node 1 forwards it

    def test_members_forward_with_tls_only_between_them(self):
        flags = self.peer_tls()
        self.start_three("mvcc", lambda node: flags)
        self.write_through_each([], plain=[1, 2, 3])

    def test_automatic_certificates_work_and_are_kept(self):
        flags = ["--auto-tls", "--peer-auto-tls"]
        self.start_three("mvcc", lambda node: flags)
        self.write_through_each(["--insecure-skip-tls-verify", "--insecure-transport=false"])
        self.insist(*self.plumbctl(1, "--insecure-skip-tls-verify", "get", "k1"))
        own = self.store.path / "n1/fixtures/client"
        self.assertEqual(stat.S_IMODE((own / "key.pem").stat().st_mode), 0o600)
        shutil.copy(own / "cert.pem", self.store.path / "first.pem")
        self.store[1].stop()
        self.store[1].start(*flags, kind="mvcc")
        self.insist(*self.curl(1, STATUS, "--cacert", "first.pem"))
        self.insist(*self.etcdctl(1, "--cacert", "first.pem", "get", "k1"))

    def start_named(self, node, members, *flags):
        """With the flags of etcd. The second URL for clients is plain."""
        first = ",".join(f"n{one}=https://{self.store.peer(one)}" for one in members)
        self.store[node].execute(
            self.store.programs / "plumbd", "replica", "--name", f"n{node}",
            "--listen-client-urls", f"https://{self.address(node)},http://{self.address(node + 4)}",
            "--listen-peer-urls", f"https://{self.store.peer(node)}", "--initial-cluster", first,
            *self.client_tls, "--cipher-suites=", "--client-crl-file=", *flags).await_ready()

    def test_member_with_urls_joins(self):
        for flags in (self.peer_tls(), ["-peer-auto-tls"]):
            self.start_named(1, [1], *flags)
            self.insist(*self.etcdctl(1, *self.trust(), "put", "a", "b"))
            self.insist(*self.etcdctl(1, *self.trust(), "member", "add", "n2", "--peer-urls",
                                      f"https://{self.store.peer(2)}"))
            self.start_named(2, [1, 2], "--initial-cluster-state", "existing", *flags)
            self.insist(*self.etcdctl(2, *self.trust(), "put", "a", "c"))
            self.insist(*self.etcdctl(6, "put", "a", "d", scheme="http"))
            for node in (1, 2):
                self.store[node].stop()
                shutil.rmtree(self.store.path / f"n{node}.etcd")

    def test_a_client_certificate_of_the_same_authority_does_not_open_the_peer_port(self):
        flags = serving(self.ca.issue("peer"), "--peer-") + requiring(self.ca, "--peer-")
        self.store.start(1, 2, 3, flags=flags)
        with self.ca.client_context(self.client).wrap_socket(
                self.connect(self.store.peer(1)), server_hostname="localhost") as caller:
            self.assertRaisesRegex(ssl.SSLError, "ALERT", caller.recv, 1)
        self.store[1].await_line("refuses the node at", "lacks the key usage")
        self.insist(*self.plumbctl(1, "put", "a", "b"))

    def test_a_node_that_is_revoked_loses_its_connections(self):
        flags = self.peer_tls()
        crl = self.store.path / "peers.crl"
        shutil.copy(self.peer_ca.revoke(), crl)
        leaving = self.peer_ca.issue("leaving")
        self.store.launch(1, 2, flags=[*flags, "--peer-crl-file", crl])
        self.store[3].start(*serving(leaving, "--peer-"), *requiring(self.peer_ca, "--peer-"))
        self.insist(*self.plumbctl(1, "put", "a", "before"))
        for node in (1, 2):
            self.store[node].await_line("is connected to node 3")
            self.store[3].await_line(f"is connected to node {node}")
        shutil.copy(self.peer_ca.revoke(leaving), crl)
        for node in (1, 2):
            self.store[node].await_line("has lost its connection to node 3")
            self.store[3].await_line(f"has lost its connection to node {node}")
        self.insist(*self.plumbctl(1, "put", "a", "after"))

    def test_node_without_a_right_certificate_is_refused(self):
        flags = self.peer_tls()
        revoked = self.peer_ca.issue("peer")
        flags += ["--peer-cert-allowed-cn", "peer", "--peer-crl-file", self.peer_ca.revoke(revoked)]
        self.store.launch(1, 2, flags=flags)
        self.store.confirm(1)
        self.insist(*self.plumbctl(1, "put", "a", "b"))
        trusting = requiring(self.peer_ca, "--peer-")
        for own, reason in [
                (serving(self.ca.issue("peer"), "--peer-") + trusting,
                 "its certificate is not from a trusted authority"),
                (serving(self.peer_ca.issue("other"), "--peer-") + trusting,
                 "its certificate does not have the allowed name"),
                (serving(revoked, "--peer-") + trusting, "its certificate is revoked"),
                ([], "it does not use TLS")]:
            self.store[3].start(*own)
            until(lambda reason=reason: re.search(f"refuses the node at .*: {reason}", self.log()))
            self.insist(*self.plumbctl(1, "put", "a", reason))
            self.store[3].stop()
        self.assertNotIn("is connected to node 3", self.log(1) + self.log(2))
        self.assertNotIn("is connected to", self.log(3))


class Clients(tls_nodes.Nodes):
    def test_bad_certificates_are_refused_in_one_line_each(self):
        revoked = self.ca.issue("revoked")
        self.ca.openssl("crl", "-in", self.ca.revoke(revoked), "-outform", "DER", "-out", "der")
        self.start("mvcc", *self.client_tls, "--client-crl-file", self.ca.folder / "der")
        served = self.https()
        until(lambda: status_of(served) == 200)
        stranger = certificates.Authority(self.store.path / "other").issue("client")
        put = ("-d", '{"key":"YQ==","value":"YQ=="}', "--cacert", self.ca.cert)
        for pair, reason in [
                (None, "it has sent no certificate"),
                (stranger, "its certificate is not from a trusted authority"),
                (self.ca.issue("old", expired=True), "its certificate has expired"),
                (revoked, "its certificate is revoked"),
                (self.server, "its certificate lacks the key usage")]:
            for _ in range(3):
                refused = self.store.run(*self.curl(1, "/v0/kv", *put, *showing(pair)), text=True)
                self.assertIn("alert", refused.stderr)
            self.assertEqual(status_of(served), 200)
            lines = [line for line in self.log().splitlines() if reason in line]
            self.assertEqual(len(lines), 1, self.log())
            self.assertRegex(lines[0], r"warning .* refuses the client at 127\.0\.0\.1:\d+: .*"
                                       r" \(TLS failure 1 of this kind\)$")
        plain = self.store.run("curl", "-s", f"http://{self.address(1)}/v0/kv", *put[:2])
        self.assertNotEqual(plain.returncode, 0)
        self.store[1].await_line("it does not use TLS")
        self.assertEqual(self.insist(*self.etcdctl(1, *self.trust(), "get", "a")), "")

    def test_plumbctl_says_why_tls_has_failed(self):
        self.start("map", *self.client_tls)
        other = certificates.Authority(self.store.path / "other")
        self.insist(*self.plumbctl(1, *self.trust(), "put", "a", "b"))
        for flags, code, text in [
                (["--cacert", other.cert], 3, "its certificate is not from a trusted authority"),
                (["--cacert", self.ca.cert], 3, "alert certificate required"),
                (["--cacert", "absent"], USAGE, "--cacert absent cannot be read"),
                (["--cert", self.client.cert], USAGE, "needs --key")]:
            done = self.store.run(*self.plumbctl(1, "get", "a", *flags), text=True)
            self.assertEqual((done.returncode, done.stderr.count("\n")), (code, 1), done.stderr)
            self.assertIn(text, done.stderr)
        self.store[1].stop()
        self.start("map", *serving(self.ca.issue("127.0.0.1", hosts="DNS:elsewhere.example")))
        done = self.store.run(*self.plumbctl(1, "get", "a", *self.trust()), text=True)
        self.assertIn("its certificate is not for this host", done.stderr)

    def test_protocol_and_suite_are_negotiated(self):
        self.start("mvcc", *self.client_tls, "--cipher-suites",
                   "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305,TLS_RSA_WITH_3DES_EDE_CBC_SHA")
        context = self.ca.client_context(self.client)
        self.assertEqual(self.connect_with_tls(context).version(), "TLSv1.3")
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        for offered, chosen in [(["h2"], "h2"), (["h2", "http/1.1"], "http/1.1"), (["x"], None)]:
            context.set_alpn_protocols(offered)
            connection = self.connect_with_tls(context)
            self.assertEqual(connection.selected_alpn_protocol(), chosen)
            self.assertEqual(connection.cipher()[0], "ECDHE-ECDSA-CHACHA20-POLY1305")
        context.set_ciphers("ECDHE-ECDSA-AES128-GCM-SHA256")
        self.assertRaises(ssl.SSLError, self.connect_with_tls, context)
        self.store[1].await_line("no shared cipher")
        self.insist(*self.etcdctl(1, *self.trust(), "put", "a", "b"))

    def test_sighup_reads_the_files_again_and_keeps_connections(self):
        own = certificates.Pair(self.store.path / "own.pem", self.store.path / "own.key")
        crl = self.store.path / "own.crl"
        for source, target in [*zip(self.server, own), (self.ca.revoke(), crl)]:
            shutil.copy(source, target)
        self.start("mvcc", *serving(own), *requiring(self.ca), "--client-crl-file", crl)
        leaving = self.ca.issue("leaving")
        old = self.https()
        until(lambda: status_of(old) == 200)
        renewed = self.ca.issue("renewed")
        shutil.copy(self.ca.revoke(leaving), crl)
        shutil.copy(renewed.cert, own.cert)
        self.hang_up(f"keeps its certificates: --key-file {own.key} is not the key of")
        self.assertEqual(common_name_of(self.connect_with_tls()), "server")
        self.assertEqual(status_of(self.https(leaving)), 200)
        shutil.copy(renewed.key, own.key)
        self.hang_up(READ_AGAIN)
        self.assertEqual(common_name_of(self.connect_with_tls()), "renewed")
        self.assertRaises(OSError, status_of, self.https(leaving))
        self.assertEqual((status_of(old), common_name_of(old.sock)), (200, "server"))

    def test_a_revoked_certificate_loses_its_open_connections(self):
        crl = self.store.path / "own.crl"
        shutil.copy(self.ca.revoke(), crl)
        self.start("mvcc", *self.client_tls, "--client-crl-file", crl)
        leaving = self.ca.issue("leaving")
        watches = []
        for connection in (self.https(leaving), self.https()):
            until(lambda connection=connection: status_of(connection) == 200)
            connection.request("POST", "/v3/watch", '{"create_request": {"key": "YQ=="}}')
            watches.append(connection.getresponse())
            self.assertIn(b"created", watches[-1].readline())
        shutil.copy(self.ca.revoke(leaving), crl)
        self.store[1].await_line(READ_AGAIN)
        self.insist(*self.etcdctl(1, *self.trust(), "put", "a", "secret"))
        self.assertIn(b"events", watches[1].readline())
        with contextlib.suppress(OSError, http.client.IncompleteRead):
            self.assertEqual(watches[0].readline(), b"")
        self.store[1].await_line("its certificate is revoked")

    def test_common_name_is_the_user(self):
        self.start("mvcc", *self.client_tls)
        root = ["--cacert", self.ca.cert, *showing(self.ca.issue("root"))]
        for words in ("user add root:secret", "user grant-role root root", "auth enable",
                      "put a b"):
            self.insist(*self.etcdctl(1, *root, *words.split()))
        self.assertEqual(self.insist(*self.plumbctl(1, *root, "get", "a")), "b")
        refused = self.store.run(*self.etcdctl(1, *self.trust(), "get", "a"), text=True)
        self.assertIn("permission denied", refused.stderr)
        self.assertEqual(self.insist(*self.plumbctl(1, *self.trust(), "--user", "root:secret",
                                                    "get", "a")), "b")

    def test_variables_of_etcd_turn_tls_on_but_choose_no_store(self):
        variables = {"ETCD_CERT_FILE": self.server.cert, "ETCD_KEY_FILE": "overridden",
                     "PLUMBLINE_KEY_FILE": self.server.key, "ETCD_CLIENT_CERT_AUTH": "true",
                     "ETCD_TRUSTED_CA_FILE": self.ca.cert, "ETCD_PEER_AUTO_TLS": "false"}
        self.start("map", variables=variables)  # without --store
        self.insist(*self.plumbctl(1, *self.trust(), "put", "a", "b"))
        refused = self.store.run(*self.plumbctl(1, *self.trust(), "history", "a"), text=True)
        self.assertIn("kind map", refused.stderr)
        self.assertTrue(is_closed(self.connect_with_tls(self.ca.client_context())))


class Starts(tls_nodes.Nodes):
    def assert_refused(self, text, kind, *flags, host="127.0.0.1", **fields):
        words = self.store[1].command(*flags, kind=kind, members=[1],
                                      listen=f"{host}:{self.store.base + 1}", **fields)
        done = self.store.run(*words, text=True)
        self.assertEqual((done.returncode, done.stderr.count("\n")), (USAGE, 1), done.stderr)
        self.assertIn(text, done.stderr)
        self.assertFalse((self.store.path / "n1").exists())

    def test_bad_flags_and_files_are_refused(self):
        cert, key = self.server
        self.ca.openssl("pkey", "-in", key, "-aes128", "-passout", "pass:secret", "-out", "locked")
        for text, *flags in [
                ("needs --key-file", "--cert-file", cert),
                ("--key-file needs --cert-file", "--key-file", key),
                ("--cert-file absent cannot be read", "--cert-file", "absent", "--key-file", key),
                ("--cert-file . is no regular file", "--cert-file", ".", "--key-file", key),
                ("has no certificate in PEM", "--cert-file", key, "--key-file", key),
                ("without a password", "--cert-file", cert, "--key-file", "ca/locked"),
                ("is not the key of", "--cert-file", cert, "--key-file", self.client.key),
                ("--client-cert-auth needs --trusted-ca-file", "--auto-tls", "--client-cert-auth"),
                ("--trusted-ca-file needs --cert-file", *requiring(self.ca)),
                ("needs --peer-cert-file", "--peer-auto-tls", *requiring(self.ca, "--peer-")),
                ("has no certificates in PEM", "--auto-tls", "--trusted-ca-file", key),
                ("has no revocation list", *self.client_tls, "--client-crl-file", cert),
                ("of the kind ECDSA", "--auto-tls", "--tls-max-version=TLS1.2", "--cipher-suites",
                 "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"),
                ("there is no suite TLS_X", "--auto-tls", "--cipher-suites", "TLS_X")]:
            self.assert_refused(text, "map", *flags)
        self.assert_refused("--key-file needs --cert-file", "ring", "--key-file", key)

    def test_public_address_needs_certificates(self):
        public_peers = ["--listen-peers", self.store.peer(1).replace("127.0.0.1", "0.0.0.0")]
        peer_tls = serving(self.ca.issue("peer"), "--peer-")
        text = "is not a loopback address"
        for kind in ("map", "controller", "discovery", "ring"):
            self.assert_refused(text, kind, *serving(self.server), host="0.0.0.0")
            self.assert_refused(text, kind, "--peer-auto-tls", host="0.0.0.0")
            self.assert_refused(text, kind, *self.client_tls, *peer_tls, *public_peers)
        self.assert_refused(text, "partition", "--auto-tls", control="0.0.0.0:0")
        self.start("mvcc", *self.client_tls, *peer_tls, *requiring(self.ca, "--peer-"),
                   *public_peers, host="0.0.0.0")
        self.insist(*self.etcdctl(1, *self.trust(), "put", "a", "b"))

    def test_a_public_mvcc_store_keeps_its_accounts(self):
        self.start("mvcc", *serving(self.server), "--bcrypt-cost=4", host="0.0.0.0")
        trust = ("--cacert", self.ca.cert)
        for words in ("user add root:secret", "user grant-role root root", "auth enable"):
            self.insist(*self.etcdctl(1, *trust, *words.split()))
        refused = self.store.run(*self.etcdctl(1, *trust, "--user=root:secret", "auth", "disable"))
        self.assertIn(b"only the accounts protect", refused.stderr)

    def test_the_name_in_a_certificate_is_the_user(self):
        self.start("mvcc", *self.client_tls, "--bcrypt-cost=4")
        ann = self.ca.issue("ann")
        as_ann = ("--cacert", self.ca.cert, "--cert", ann.cert, "--key", ann.key)
        for words in ("user add root:secret", "user grant-role root root", "role add team",
                      "user add ann --no-password", "user grant-role ann team",
                      "role grant-permission team readwrite team/ --prefix", "auth enable"):
            self.insist(*self.etcdctl(1, *self.trust(), *words.split()))
        for client in (self.etcdctl, self.plumbctl):
            self.insist(*client(1, *as_ann, "put", "team/a", "1"))
            for caller, key in ((as_ann, "private"), (self.trust(), "team/a")):
                refused = self.store.run(*client(1, *caller, "get", key))
                self.assertIn(b"permission denied", refused.stderr)

    def test_urls_decide_where_tls_is_used(self):
        named = [self.store.programs / "plumbd", "replica", "--listen-peer-urls",
                 f"http://{self.store.peer(1)}", "--listen-client-urls"]
        for text, *flags in [
                ("has https, but there is no certificate", f"https://{self.address(1)}"),
                ("is not a loopback address",
                 f"https://{self.address(1)},http://0.0.0.0:{self.store.base + 2}",
                 *self.client_tls)]:
            done = self.store.run(*named, *flags, text=True)
            self.assertEqual(done.returncode, USAGE)
            self.assertIn(text, done.stderr)
        self.store[1].execute(*named, f"http://{self.address(1)}", "--auto-tls", "--peer-auto-tls")
        self.insist(*self.etcdctl(1, "put", "a", "b", scheme="http"))
        self.assertIn("accepts without effect: --auto-tls --peer-auto-tls", self.log())

    def test_public_controller_needs_its_token_for_members_too(self):
        (self.store.path / "token").write_text(SECRET, encoding="ascii")
        self.start("controller", "--auto-tls", "--admin-token-file", "token", host="0.0.0.0")
        add = self.plumbctl(1, "--insecure-skip-tls-verify", "members", "add",
                            f"2={self.store.peer(2)}")
        self.insist(*self.plumbctl(1, "--insecure-skip-tls-verify", "status"))
        self.assertIn("needs the administrator's token", self.store.run(*add, text=True).stderr)
        self.store.environment["PLUMBCTL_TOKEN"] = SECRET
        self.assertIn("is a member now", self.insist(*add))


class OtherStores(tls_nodes.Nodes):
    def test_controller(self):
        self.start_three("controller", lambda node: self.client_tls)
        for node in (1, 2, 3):
            self.insist(*self.curl(node, f"/v1/kv/app/k{node}", "-X", "PUT", "-d", '{"value":"v"}',
                                   *self.trust()))
        listed = self.insist(*self.plumbctl(1, *self.trust(), "list", "-n", "app"))
        self.assertEqual(listed.split(), ["k1", "k2", "k3"])

    def test_partitions(self):
        self.start_three("partition", lambda node: [*self.client_tls, "--peer-auto-tls"])
        self.insist(*self.plumbctl(2, *self.trust(), "put", "color", "blue"))
        self.insist(*self.plumbctl(2, *self.trust(), "partition", "split", "1", "c"))
        self.assertEqual(self.insist(*self.plumbctl(3, *self.trust(), "get", "color")), "blue")

    def test_ring_with_discovery(self):
        flags = [*self.client_tls, "--client-cert-file", self.client.cert,
                 "--client-key-file", self.client.key,
                 *serving(self.ca.issue("peer"), "--peer-"), *requiring(self.ca, "--peer-")]
        self.store[7].start(*flags, kind="discovery", members=[7])
        self.start_three("ring", lambda node: [*flags, "--discovery", f"https://{self.address(7)}"])
        ring = [self.store.programs / "plumbctl", *self.trust(), "--servers"]
        self.insist(*ring, f"https://{self.address(1)}", "put", "color", "blue")
        self.hang_up(READ_AGAIN, node=2)
        self.assertEqual(self.insist(*ring, f"https://{self.address(2)}", "get", "color"), "blue")
        # The discovery calls a node with TLS, which here fails in a way that it reports.
        nodes = until(lambda: json.loads(self.insist(*self.curl(7, "/node", *self.trust()))))
        self.assertRegex(json.dumps(nodes), r'"HealthEndpoint": "https://')
        self.store[4].start("--auto-tls", members=[4])
        url = f"https://{self.address(4)}/"
        for name in "ab":  # the second one is announced to the first
            self.insist(*self.curl(7, "/node", *self.trust(), "-d", json.dumps(
                {"Hostname": name, "ServiceName": "s", "HealthEndpoint": url, "UpdEndpoint": url})))
        self.store[7].await_line(f"has no connection to {self.address(4)}: its certificate is not")


if __name__ == "__main__":
    main("programs")
