"""Which callers each store serves, and with which certificates: guards_test.py PROGRAMS."""

import base64
import hmac
import json
import re
import shutil
import socket
import ssl
import unittest

import grpc
from support import SECONDS_MAX, STORES, Cluster, Place, ask_http, certificates, insist, main, until

KINDS = (*STORES, "discovery")
SECRET = "0123456789abcdef"
READS = {"map": "/metrics", "mvcc": "/v0/cluster/status", "controller": "/v1/kv",
         "partition": "/metrics", "ring": "/copies", "discovery": "/node"}
# The flags that give a store its secret, and the variable in which plumbctl takes it.
SECRETS = {"controller": ("--admin-token-file=token", "PLUMBCTL_TOKEN"),
           "partition": ("--admin-token-file=token", "PLUMBCTL_TOKEN"),
           "discovery": (f"--api-key={SECRET}", "PLUMBCTL_API_KEY")}
OK, PERMISSION_DENIED, INTERNAL, UNAVAILABLE, UNAUTHENTICATED = 0, 7, 13, 14, 16
NO_PROXY = [("grpc.enable_http_proxy", 0)]
KEY_A = b"\n\x01a"  # a request whose first field is the key


def framed(message):
    return len(message).to_bytes(5, "big") + message


def call_grpc(place, url, body, *flags):
    """Returns the status of gRPC and the body. curl offers both protocols to a server with TLS."""
    def attempt():
        done = place.run("curl", "-sS", "--http2", "-D", "/dev/stderr", "-H", "te: trailers", "-H",
                         "content-type: application/grpc", "--data-binary", "@-", url, *flags,
                         input=body)
        status = re.search(rb"grpc-status: (\d+)", done.stderr)
        assert status, done.stderr
        return int(status[1]) != UNAVAILABLE and (int(status[1]), done.stdout)
    return until(attempt)


def code_of(channel, method, request=b"", metadata=()):
    call = channel.unary_unary("/" + method).future(request, SECONDS_MAX, metadata)
    return call.code().value[0]


def status_of(address, method, path, body=None, headers=None, tls=None):
    """Repeats the request while the store has no leader."""
    def attempt():
        status = ask_http(address, method, path, body, headers, tls)[0]
        return status not in (503, 504) and status
    return until(attempt)


def await_upgraded(node):
    """A new store begins with protocol 1, until its members have announced a later one."""
    until(lambda: re.search(rb'"protocol": ?2', node.insist("status", "--format=json")))


def enable_accounts(place, *flags):
    for words in ("user add root:secret", "user grant-role root root", "auth enable"):
        done = place[1].etcdctl(*flags, *words.split())
        assert done.returncode == 0, done.stderr


def loopback_hosts():
    try:
        socket.create_server(("::1", 0), family=socket.AF_INET6).close()
        return ("127.0.0.1", "::1")
    except OSError:
        return ("127.0.0.1",)


class Browsers(unittest.TestCase):
    def test_foreign_origins_and_hosts_are_refused(self):
        for kind in KINDS:
            with self.subTest(kind), Cluster(kind, members=[1]) as store:
                node = store[1].start(variables={"PLUMBLINE_ALLOW_ORIGIN": "https://proxy.example"})
                for headers, expected in (({}, 200), ({"Host": "LocalHost:1"}, 200),
                                          ({"Host": "proxy.example"}, 200),
                                          ({"Host": "other.example"}, 403),
                                          ({"Host": "127.0.0.1.example"}, 403),
                                          ({"Origin": "https://other.example"}, 403),
                                          ({"Origin": "null"}, 403)):
                    self.assertEqual(status_of(node.address, "GET", READS[kind], None, headers),
                                     expected, headers)


class Secrets(unittest.TestCase):
    def test_the_secret_of_a_store_protects_its_members(self):
        for kind, (flag, variable) in SECRETS.items():
            with self.subTest(kind), Cluster(kind, flag, members=[1]) as store:
                (store.path / "token").write_text(SECRET, encoding="ascii")
                await_upgraded(store[1].start())
                add = ("members", "add", store[2].member)
                for secret in (SECRET[::-1], SECRET):
                    self.assertIn(variable.encode(), insist(store.ctl, *add, codes=(0, 1)).stderr)
                    store.environment[variable] = secret
                self.assertIn(b"is a member now", store[1].insist(*add))

    def test_only_members_call_the_methods_of_the_discovery(self):
        with Cluster("discovery", f"--api-key={SECRET}") as store:
            for node in store.start():
                await_upgraded(node)
                url = f"http://{node.address}/"
                # This member has the new protocol at the latest after it has applied a write.
                process = {"Hostname": node.name, "ServiceName": node.name,
                           "HealthEndpoint": url + "livez", "UpdEndpoint": url + "livez"}
                until(lambda node=node, process=process: 200 == status_of(
                    node.address, "POST", "/node", process, {"X-Api-Key": SECRET}))
                for method, expected in (("plumbline.Member/Execute", UNAUTHENTICATED),
                                         ("plumbline.Member/Change", UNAUTHENTICATED),
                                         ("etcdserverpb.Cluster/MemberRemove", PERMISSION_DENIED),
                                         ("etcdserverpb.Cluster/MemberList", OK)):
                    with grpc.insecure_channel(node.address, NO_PROXY) as channel:
                        self.assertEqual(code_of(channel, method), expected, method)

    def test_a_token_is_refused_before_its_time(self):
        def part(data):
            return base64.urlsafe_b64encode(data).rstrip(b"=")

        with Cluster("mvcc", "--bcrypt-cost=4", members=[1]) as store:
            (store.path / "key").write_text(SECRET * 2, encoding="ascii")
            node = store[1].start("--auth-token=jwt,priv-key=key,sign-method=HS256")
            enable_accounts(store)
            later = 10**10  # in the year 2286
            for begin, expected in ((later, 401), (60, 200), (60.5, 200), (later + 0.5, 401),
                                    (2**64 - 1, 401), ("soon", 401)):
                claims = {"username": "root", "revision": 99, "exp": 2 * later, "nbf": begin}
                text = part(b'{"alg":"HS256"}') + b"." + part(json.dumps(claims).encode())
                token = text + b"." + part(hmac.digest(SECRET.encode() * 2, text, "sha256"))
                for path in ("/v3/kv/put", "/v0/kv"):
                    self.assertEqual(status_of(node.address, "POST", path, {"key": "YQ=="},
                                               {"Authorization": token}), expected, (begin, path))


class Settings(unittest.TestCase):
    def test_a_flag_overrides_the_variable_of_its_other_name(self):
        with Cluster("mvcc as etcd", members=[1]) as store:
            node = store[1]
            variables = {"PLUMBLINE_DATA": "unused", "PLUMBLINE_HEARTBEAT_MS": "9999"}
            node.start("--heartbeat-interval=50", scheme="http", variables=variables)
            self.assertTrue(node.data.exists())
            words = [word for word in node.command(scheme="http") if "--data-dir" not in word]
            variables = {"PLUMBLINE_DATA": "unused", "ETCD_DATA_DIR": "second"}
            for folder, *flags in (("second",), ("third", "--data=third")):
                node.execute(*words, *flags, variables=variables).await_ready()
                self.assertTrue((store.path / folder).exists())
            self.assertFalse((store.path / "unused").exists())
            self.assertIn(b"excludes", store.run(*words, "--data=a", "--data-dir=b").stderr)


class Certificates(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(Place()).path
        cls.ca, cls.next_ca = (certificates.Authority(folder / name) for name in ("ca", "next"))
        cls.first, cls.second, cls.root = map(cls.ca.issue, ("first", "second", "root"))
        cls.newcomer = cls.next_ca.issue("newcomer")
        cls.flags = (f"--cert-file={cls.first.cert}", f"--key-file={cls.first.key}",
                     f"--trusted-ca-file={cls.ca.cert}", "--client-cert-auth")

    def showing(self, pair):
        return ("--cacert", self.ca.cert, "--cert", pair.cert, "--key", pair.key)

    def name_at(self, address, pair=None):
        """The common name of the server. With TLS 1.2, a refusal ends the handshake itself."""
        context = self.ca.client_context(pair or self.root)
        context.maximum_version = ssl.TLSVersion.TLSv1_2
        with socket.create_connection(address.rsplit(":", 1), SECONDS_MAX) as plain:
            with context.wrap_socket(plain, server_hostname="localhost") as connection:
                return connection.getpeercert()["subject"][0][0][1]

    @staticmethod
    def publish(store, pair, authority):
        """Points a link at a new folder, as Kubernetes does."""
        folder = store.path / authority.folder.name
        folder.mkdir()
        for source, name in zip((*pair, authority.cert), ("cert", "key", "trusted-ca")):
            shutil.copy(source, folder / name)
        (store.path / "link").symlink_to(folder)
        (store.path / "link").rename(store.path / "tls")

    def test_files_are_read_again_when_they_change(self):
        flags = [f"--{prefix}{name}-file=tls/{name}" for prefix in ("", "peer-")
                 for name in ("cert", "key", "trusted-ca")]
        cert, key = (path.read_bytes() for path in self.second)
        for kind in KINDS:
            with self.subTest(kind), Cluster(kind, *flags, members=[1]) as store:
                self.publish(store, self.first, self.ca)
                node = store[1].start()
                for name, content, expected in (("cert", cert[:200], "first"),
                                                ("cert", cert, "first"), ("key", b"", "first"),
                                                ("key", key, "second"),
                                                ("trusted-ca", cert + cert[:200], "second")):
                    (store.path / "tls" / name).write_bytes(content)
                    for address in (node.address, node.peer) * 2:
                        self.assertEqual(self.name_at(address), expected, name)
                self.assertEqual(len(node.await_line("--key-file tls/key is not the key of")), 1)
                self.publish(store, self.first, self.next_ca)
                for address in (node.address, node.peer):
                    self.assertEqual(self.name_at(address, self.newcomer), "first")
                    self.assertRaises(OSError, self.name_at, address)

    def test_a_wildcard_may_stand_before_a_single_label(self):
        wild = self.ca.issue("wild", hosts="DNS:*.etcd")
        with Cluster("map", *self.flags, members=[1]) as store:
            node = store[1].start("--client-cert-allowed-hostname=e1.etcd")
            self.assertEqual(self.name_at(node.address, wild), "first")
            self.assertRaises(OSError, self.name_at, node.address)

    def test_a_client_that_offers_both_protocols_calls_grpc(self):
        for kind in KINDS:
            with self.subTest(kind), Cluster(kind, *self.flags, members=[1]) as store:
                url = f"https://{store[1].start().address}/grpc.health.v1.Health/Check"
                status, body = call_grpc(store, url, framed(b""), *self.showing(self.root))
                self.assertEqual((status, body[:-1]), (OK, b"\0\0\0\0\x02\x08"))
                cut = call_grpc(store, url, framed(KEY_A)[:-1], *self.showing(self.root))
                self.assertEqual(cut[0], INTERNAL)

    def test_the_unspecified_address_serves_both_families(self):
        for kind in (*KINDS, "mvcc as etcd"):
            with self.subTest(kind), Cluster(kind, *self.flags, members=[1]) as store:
                port = store.base + 1
                listen = f"0.0.0.0:{port}"
                if kind == "mvcc as etcd":
                    listen += f",https://[::1]:{port}"
                store[1].start("--peer-auto-tls", listen=listen, scheme="https")
                for host in loopback_hosts():
                    self.assertEqual(self.name_at(f"{host}:{port}"), "first")

    def test_the_user_of_a_certificate_counts_on_every_path(self):
        claim = ("plumbline-certified-bin", "cm9vdA==")  # a client cannot name itself root
        with Cluster("mvcc", *self.flags, "--bcrypt-cost=4", members=[1]) as store:
            node = store[1].start()
            enable_accounts(store, *self.showing(self.root))
            node.insist("put", "a", "b", *self.showing(self.root))
            listed = insist(node.ctl, "list", *self.showing(self.root), codes=(0, 1))
            self.assertEqual(listed.stdout, b"a\n", listed.stderr)
            for pair, statuses, code in ((self.root, [200], OK),
                                         (self.second, [401, 403], PERMISSION_DENIED)):
                for request in (("POST", "/v3/kv/range", {"key": "YQ=="}),
                                ("POST", "/v3/lock/lock", {"name": "bA=="}),
                                ("POST", "/v0/kv", {"key": "YQ=="}),
                                ("GET", "/v0/kv/key/YQ==", None),
                                ("POST", "/plumbctl/v1/list", {})):
                    headers = {"grpc-metadata-" + claim[0]: claim[1]}
                    tls = self.ca.client_context(pair)
                    status = status_of(node.address, *request, headers, tls)
                    self.assertIn(status, statuses, request)
                files = (path.read_bytes() for path in (self.ca.cert, pair.key, pair.cert))
                channel = self.enterContext(grpc.secure_channel(
                    node.address, grpc.ssl_channel_credentials(*files), NO_PROXY))
                for method in ("etcdserverpb.KV/Range", "dkv.v0.KVStore/Get"):
                    self.assertEqual(code_of(channel, method, KEY_A, [(claim[0], b"root")]), code)
                    answer = call_grpc(store, f"https://{node.address}/{method}", framed(KEY_A),
                                       *self.showing(pair), "-H", ": ".join(claim))
                    self.assertEqual(answer[0], code, method)


if __name__ == "__main__":
    main("programs")
