"""The settings and the API of etcd 3.5 to 3.7: settings_test.py PROGRAMS."""

import json
import re
import ssl
import unittest

from support import PATIENT_CTL, ROOT, Cluster, ask_http, certificates, etcd, insist, main, until
from support.etcd_json import Gateway

CONFIG = """\
# Für den Test.
name: 'from-file'
data-dir: "café"
wal-dir:
listen-client-urls: http://{address}
listen-peer-urls: &peer http://{peer}
initial-advertise-peer-urls: *peer
initial-cluster: >
  from-file=http://{peer},
Max-Txn-Ops: 1
proxy: 'off'
strict-reconfig-check: no
log-outputs: [stderr]
experimental-watch-progress-notify-interval: 5000000000
socket-options: {{reuse-address: true}}
client-transport-security:
  cert-file: ""
  client-cert-auth: false
peer-transport-security:
"""


class OneMember(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(etcd.Etcd(members=[1]))
        self.node = self.place[1]
        self.store = Gateway(self.node.address)

    def assert_refused(self, node, reason):
        line, = node.await_exit(2).splitlines()
        self.assertIn(reason, line)


class Flags(OneMember):
    def test_the_manual_and_the_program_know_each_flag_of_etcd(self):
        program = self.node.command(kind="etcd")[1]
        theirs = re.findall(r"(?m)^  (--[\w-]+)", self.place.run(program, "-h", text=True).stdout)
        page = (ROOT / "docs/operating/etcd.md").read_text("utf-8")
        table = page[page.index("## Settings that work"):]
        listed = {*re.findall(r"`(--[\w-]+)`", table),
                  *(f"--experimental-{name}" for name in re.findall(r"`--([\w-]+)`¹", table))}
        ours = re.findall(r"--[\w-]+", self.place.plumbd("replica", "--help", text=True).stdout)
        self.assertGreater(len(theirs), 70)
        self.assertEqual((set(theirs) - listed, listed - set(ours)), (set(), set()))

    def test_settings_without_effect_are_named(self):
        self.node.start("--feature-gates=InitialCorruptCheck=true,LeaseCheckpoint=True",
                        "--watch-progress-notify-interval=5s", "--proxy=off", "--discovery=",
                        "--experimental-peer-skip-client-san-verification",
                        "--log-format=console", variables={"ETCD_MEMORY_MLOCK": "true"})
        self.node.await_line("without effect", "--memory-mlock", "LeaseCheckpoint")
        self.node.await_line("all members have the same state")

    def test_what_cannot_be_followed_stops_the_start(self):
        for name, value, reason in (
                ("discovery-srv", "test.invalid", "--initial-cluster"), ("proxy", "on", "no proxy"),
                ("host-whitelist", "a", "web pages"), ("peer-client-cert-file", "c", "one certif"),
                ("tls-min-version", "1.3", "TLS1.3"), ("config-file", "absent", "cannot be read"),
                ("config-file", ".", "cannot be read"), ("corrupt-check-time", "5", "no time"),
                ("peer-skip-client-san-verification", "false", "--peer-cert-allowed-hostname"),
                ("experimental-corrupt-check-time", "5", "no time"),
                ("feature-gates", "InitialCorruptChek=true", "did you mean"),
                ("feature-gates", "InitialCorruptCheck", "NAME=true")):
            variable = "ETCD_" + name.upper().replace("-", "_")
            self.assert_refused(self.node.launch(f"--{name}={value}"), reason)
            self.assert_refused(self.node.launch(variables={variable: value}), reason)

    def test_further_addresses_serve_clients_and_a_socket_outlives_a_kill(self):
        other = self.place.address(5)
        for urls in (f"unix://etcd.sock:0,http://{self.node.address}", "unix://etcd.sock:0"):
            self.node.start(f"--listen-client-urls={urls}", "--advertise-client-urls=")
            insist(self.place.run, "etcdctl", "--endpoints=unix://etcd.sock:0", "put", "k", "v")
        second = self.place[2].launch("--listen-client-urls=unix://etcd.sock:0",
                                      "--initial-cluster=")
        self.assertIn("etcd.sock", second.await_exit(3))
        self.node.start(f"--listen-client-http-urls=http://{other}")
        self.assertEqual(Gateway(other).call("kv/range", key=b"k")["count"], "1")
        self.assertNotIn(other, str(self.store.call("cluster/member/list")))

    def test_a_member_at_its_quota_stays_ready(self):
        self.node.start()
        self.store.call("maintenance/alarm", action="ACTIVATE", alarm="NOSPACE", memberID=1)
        until(lambda: ask_http(self.node.address, "GET", "/readyz")[0] == 200)
        for path in ("/readyz/quota", "/health"):
            self.assertEqual(ask_http(self.node.address, "GET", path)[0], 503)

    def test_a_socket_replaces_no_other_file(self):
        file = self.place.path / "notes"
        file.write_text("kept")
        self.node.launch(f"--listen-client-urls=unix://{file}").await_exit(3)
        self.assertEqual(file.read_text(), "kept")

    def test_the_gateway_can_be_off_and_learners_can_be_two(self):
        self.node.start("--enable-grpc-gateway=false", "--max-learners=2")
        self.assertEqual(ask_http(self.node.address, "POST", "/v3/kv/range", {})[0], 404)
        results = [self.node.etcdctl("member", "add", "x", "--learner",
                                     f"--peer-urls=http://{self.place.peer(n)}") for n in (2, 3, 4)]
        self.assertEqual([b"too many learner" in one.stderr for one in results], [0, 0, 1])

    def test_versions_of_tls_are_enforced(self):
        authority = certificates.Authority(self.place.path / "authority")
        pair = authority.issue("member")
        flags = (f"--listen-client-urls=https://{self.node.address}", f"--cert-file={pair.cert}",
                 f"--key-file={pair.key}")
        old, new = authority.client_context(), authority.client_context()
        old.maximum_version, new.minimum_version = ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3
        limits = {"--tls-min-version=TLS1.3": (new, old), "--tls-max-version=TLS1.2": (old, new)}
        for limit, (served, refused) in limits.items():
            request = (self.node.start(*flags, limit).address, "GET", "/version", None, None)
            self.assertEqual(ask_http(*request, served)[0], 200)
            self.assertRaises(OSError, ask_http, *request, refused)
        self.assert_refused(self.node.launch(*flags, *limits), "no version of TLS")


class ConfigFile(OneMember):
    def setUp(self):
        super().setUp()
        self.text = CONFIG.format(address=self.node.address, peer=self.node.peer)

    def launch(self, text, *flags, encoding="utf-8", **variables):
        (self.place.path / "etcd.yml").write_bytes(text.encode(encoding))
        return self.node.execute(self.place.programs / "plumbd", "replica", "--config-file",
                                 "etcd.yml", *flags, variables=variables)

    def test_each_way_to_save_it_starts_the_same_member(self):
        forms = (("utf-8", "\n"), ("utf-8-sig", "\r\n"), ("utf-16", "\r\n"), ("utf-8", "\r"))
        for revision, (encoding, end) in enumerate(forms, 2):
            self.launch(self.text.replace("\n", end), encoding=encoding).await_ready()
            self.store.call("kv/put", key=b"k")
            self.assertEqual(self.store.revision(), revision)
            long = self.store.attempt("kv/txn", compare=2 * [{"key": b"k"}])
            self.assertIn("too many operations", long["message"])
        self.assert_refused(self.launch(self.text, encoding="latin-1"), "line 3: data-dir is not")

    def test_it_overrides_flags_and_variables_and_names_them(self):
        self.launch(self.text, "--name", "flag", ETCD_DATA_DIR="stale").await_ready()
        for words in ("Name:from-file", "ignores --name", "ignores ETCD_DATA_DIR"):
            self.node.await_line(words)
        self.assertFalse((self.place.path / "stale").exists())
        self.assert_refused(self.launch(self.text, ETCD_FORCE_NEW_CLUSTER="true"), "would ignore")
        self.assert_refused(self.launch(self.text, "--trusted-ca-file=ca"), "would ignore")

    def test_its_sections_set_up_tls(self):
        authority = certificates.Authority(self.place.path / "authority")
        pair = authority.issue("member")
        files = {"cert-file": pair.cert, "key-file": pair.key, "trusted-ca-file": authority.cert}
        for hosts, status in ((["a.invalid", "127.0.0.1"], b"200"), (["a.invalid"], b"000")):
            config = {"listen-client-urls": f"https://{self.node.address}",
                      "listen-peer-urls": f"https://{self.node.peer}",
                      "client-transport-security": files | {"allowed-hostname": hosts},
                      "peer-transport-security": files | {"allowed-cn": ["member"]}}
            self.launch(json.dumps(config, default=str)).await_ready()
            answer = self.place.run("curl", "-sw%{http_code}", "--cacert", authority.cert, "--cert",
                                    pair.cert, "--key", pair.key,
                                    f"https://{self.node.address}/version")
            self.assertEqual(answer.stdout[-3:], status)

    def test_numbers_and_merges_of_templates(self):
        for quota in ("8.589934592e+09", "8_589_934_592"):
            self.launch(self.text + f"""\
  <<: [{{cert-file: absent}}, {{auto-tls: false}}]
  cert-file: ""
<<: {{quota-backend-bytes: {quota}, name: merged}}
snapshot-count: 1e+06
max-concurrent-streams: 0
auth-token-ttl: 0
bcrypt-cost: 0
""").await_ready()
            self.assertEqual(self.store.call("maintenance/status")["dbSizeQuota"], str(8 << 30))
            self.node.await_line("Name:from-file")

    def test_an_empty_key_of_a_template_takes_no_setting_back(self):
        self.launch("quota-backend-bytes: 5000000\n" + self.text + "quota-backend-bytes:\n")
        self.node.await_ready()
        self.assertEqual(self.store.call("maintenance/status")["dbSizeQuota"], "5000000")

    def test_mistakes_are_refused_with_their_line(self):
        for added, reason in (("datadir: x", "line 20: there is no setting datadir, did you mean"),
                              ("\tauto-tls: true", "tab"), ("name: {a: b}", "line 20"),
                              ("name: [a", "no valid YAML"), ("name: " + 9000 * "[", "no valid"),
                              ("discovery-config: {discovery-token: t}", "no discovery service"),
                              ("client-transport-security: {max-txn-ops: 1}", "its indentation"),
                              ("  ca-file: a", "write trusted-ca-file"),
                              ("<<: &a {<<: *a}", "merges"),
                              ("auth-token: jwt,sign-method=HS256,priv-key=/dev/zero", "1 MiB"),
                              ("snapshot-count: 1.5", "line 20: snapshot-count must be a whole"),
                              ("snapshot-count: 1e+12", "(line 20 of "),
                              ("snapshot-count: many", "line 20: snapshot-count")):
            self.assert_refused(self.launch(self.text + added), reason)
        self.assert_refused(self.launch("ETCD_NAME=a\nETCD_DATA_DIR=b\n"), "NAME: VALUE")
        self.assert_refused(self.launch(""), "no settings")


class Api(OneMember):
    def test_status_and_hash_have_the_fields_of_3_6(self):
        self.node.start("--quota-backend-bytes=5000000")
        status = self.store.call("maintenance/status")
        names = ("version", "storageVersion", "dbSizeQuota", "downgradeInfo")
        self.assertEqual([status[name] for name in names], ["3.6.0", "3.6.0", "5000000", {}])
        for _ in range(2):
            self.store.call("kv/put", key=b"k")
        self.store.call("kv/compaction", revision=2)
        for asked, hashed in ((0, "3"), (2, "2")):
            answer = self.store.call("maintenance/hashkv", revision=asked)
            self.assertEqual(answer["hash_revision"], hashed)
        self.assertIn("older etcd", self.store.attempt("maintenance/downgrade")["message"])

    def test_leases_are_listed_by_their_end(self):
        self.node.start()
        for lease, ttl in ((1, 9000), (2, 3000), (3, 6000)):
            self.store.call("lease/grant", ID=lease, TTL=ttl)
        self.assertEqual([one["ID"] for one in self.store.call("lease/leases")["leases"]], [*"231"])

    def test_the_gateway_takes_all_forms_of_numbers_and_bytes(self):
        self.node.start()
        for given, meant in ((1e16, 10**16), ("1.7983287196209e+15", 1798328719620900), (7.0, 7),
                             ("9.223372036854775807E18", 2**63 - 1), ("-800e-2", -8)):
            self.assertEqual(self.store.call("lease/grant", ID=given, TTL=60)["ID"], str(meant))
        for wrong in (1.5, 1e19, "1e", "e1", "1e999999999", "1.2.3", "-", "", "1e+-1"):
            self.assertIn("integer", self.store.attempt("lease/grant", ID=wrong)["message"])
        self.store.call("kv/put", key="-_8", value=None)
        self.assertEqual(self.store.call("kv/range", key="+/8=")["count"], "1")

    def test_a_watch_ends_although_its_keys_do_not_change(self):
        """R-etcd-15"""
        self.node.start()
        responses = self.store.watch(key=b"k", end_revision=4)
        self.assertTrue(next(responses)["created"])
        for key in (b"k", b"other"):
            self.store.call("kv/put", key=key)
        self.assertEqual(len(next(responses)["events"]), 1)
        self.assertIn("end revision", next(responses)["cancel_reason"])

    def test_plumbctl_watches_until_a_revision(self):
        for kind in ("mvcc", "controller"):
            cluster = self.enterContext(Cluster(kind, members=[1]))
            cluster.start()
            first, *_, last = (cluster.json("put", key, "v", PATIENT_CTL)[1]["revision"]
                               for key in "abcd")
            for until, keys in ((last, "bc"), (last + 1, "bcd"), (first, "")):
                done = cluster.ctl("watch", "--since", first, "--until", until, "--format=json")
                lines = map(json.loads, done.stdout.splitlines())
                self.assertEqual((done.returncode, "".join(one["key"] for one in lines)), (0, keys))


if __name__ == "__main__":
    main("programs")
