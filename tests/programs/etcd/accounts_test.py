"""Accounts of the MVCC store on real processes: accounts_test.py PROGRAMS."""

import base64
import json
import pathlib
import subprocess
import unittest
from concurrent import futures

from support import PATIENT_CTL, Cluster, ask_http, etcd, main
from support.proxy import LosesAnswers
from transcripts import Comparison, parse

SCRIPT = pathlib.Path(__file__).with_name("accounts.txt")
RSA = ["-algorithm", "RSA", "-pkeyopt", "rsa_keygen_bits:2048"]
KEYS = {"RS256": RSA, "PS384": RSA, "HS256": ["-algorithm", "ED25519"],
        "ES512": ["-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-521"],
        "EdDSA": ["-algorithm", "ED25519"]}


class AgainstEtcd(Comparison):
    def test_etcdctl_prints_the_same(self):
        for tls in (False, True):
            stores = etcd.both_by_flags(self, ["--election-timeout=1000"], tls=tls)
            self.compare(stores, 2, parse(SCRIPT.read_text(encoding="ascii")))
            self.doCleanups()


class LosesOneAnswer(LosesAnswers):
    def answer(self, server, client):
        super().answer(server, client)
        if self.left == 0:
            self.left = -1


class OneMember(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Cluster("mvcc", members=[1]))
        self.node = self.place[1]

    def post(self, path, body, token=None, headers=None):
        """(status, object)"""
        headers = {"authorization": f"Bearer {token}"} if token else headers or {}
        status, answer = ask_http(self.node.address, "POST", path, body, headers)
        return status, json.loads(answer) if status == 200 else answer

    def enable(self):
        for words in ("user add root:secret", "user grant-role root root", "user add ann:pass",
                      "role add team", "user grant-role ann team",
                      "role grant-permission team readwrite team/ --prefix", "auth enable"):
            done = self.node.etcdctl(*words.split())
            self.assertEqual(done.returncode, 0, done.stderr)

    def ctl(self, words, code=0):
        done = self.place.ctl(*words.split(), PATIENT_CTL, stdin=subprocess.DEVNULL)
        self.assertEqual(done.returncode, code, done.stderr)
        return (done.stdout + done.stderr).decode()

    def test_plumbctl_and_the_console_need_a_user(self):
        self.node.start("--bcrypt-cost=4")
        self.ctl("put private 1 --user ann:pass")  # no accounts yet
        self.enable()
        self.assertIn("--user", self.ctl("get private", code=1))
        self.assertIn("--user", self.ctl("put private 2", code=1))
        self.assertIn("--user", self.ctl("list", code=1))
        self.assertIn("PLUMBCTL_PASSWORD", self.ctl("get private --user ann", code=2))
        self.assertIn("authentication failed", self.ctl("get private --user ann:wrong", code=1))
        self.ctl("put team/a 1 --user ann:pass")
        self.assertIn("permission denied", self.ctl("get private --user ann:pass", code=1))
        add = f"members add {self.place[2].member} --user ann:pass"
        self.assertIn("permission denied", self.ctl(add, code=1))
        self.assertIn("read all keys", self.ctl("list --user ann:pass", code=1))
        self.ctl("put private 2 --ttl 500 --user root:secret")
        self.assertEqual(self.ctl("list --user root:secret").split(), ["private", "team/a"])
        ann = self.ctl("token --user ann:pass").strip()
        self.assertEqual(self.ctl("list team/ --user ann:pass").split(), ["team/a"])
        self.assertEqual(self.post("/plumbctl/v1/history", {"key": "eA=="}, ann)[0], 403)
        self.assertEqual(self.post("/v0/kv", {"key": "eA==", "value": "eA=="})[0], 400)
        for path in self.node.data.rglob("*"):
            self.assertFalse(path.is_file() and b"secret" in path.read_bytes(), path)

    def test_plumbctl_repeats_a_write_that_takes_effect_once(self):
        """R-etcd-23"""
        self.node.start()
        self.ctl("put other 1")
        proxy = LosesOneAnswer(self.node.address, carried=2)  # the status, and the session
        self.assertIn("revision 3", self.ctl(f"cas k v --absent --servers {proxy.address}"))
        self.assertLess(proxy.left, 0)

    def test_the_gateway_takes_numbered_writes(self):
        """R-etcd-23"""
        self.node.start()
        number = {"grpc-metadata-client-id": self.post("/v3/client/open", {})[1]["client_id"],
                  "grpc-metadata-client-sequence": "1"}
        answers = [self.post("/v3/kv/put", {"key": "eA=="}, headers=number) for _ in range(2)]
        self.assertEqual([answer["header"]["revision"] for _, answer in answers], ["2", "2"])

    def test_others_are_served_while_many_logins_fail(self):
        self.node.start("--bcrypt-cost=7")
        self.enable()
        root = self.ctl("token --user root:secret").strip()
        with futures.ThreadPoolExecutor(100) as together:
            logins = [together.submit(self.post, "/v3/auth/authenticate",
                                      {"name": "root", "password": "wrong"}) for _ in range(100)]
            self.assertEqual(self.post("/v3/kv/put", {"key": "eA=="}, root)[0], 200)
        self.assertEqual({login.result()[0] for login in logins}, {400})

    def test_a_key_of_the_operator_signs_tokens(self):
        earlier = None
        for method, options in KEYS.items():
            with self.subTest(method):
                self.place.run("openssl", "genpkey", *options, "-out", "key")
                self.place.run("openssl", "pkey", "-in", "key", "-pubout", "-out", "pub")
                jwt = f"jwt,priv-key=key,pub-key=pub,sign-method={method},ttl=1h"
                self.node.start("--bcrypt-cost=4", f"--auth-token={jwt}")
                if earlier is None:
                    self.enable()
                token = self.ctl("token --user root:secret").strip()
                head = json.loads(base64.urlsafe_b64decode(token.split(".")[0] + "=="))
                self.assertEqual(head["alg"], method)
                self.assertEqual(self.post("/v3/kv/range", {"key": "eA=="}, token)[0], 200)
                self.assertEqual(self.post("/v3/kv/range", {"key": "eA=="}, earlier or "x")[0], 401)
                earlier = token
                self.node.stop(check=False)

        self.node.start("--auth-token=jwt,pub-key=pub,sign-method=EdDSA")
        self.assertEqual(self.post("/v3/kv/range", {"key": "eA=="}, earlier)[0], 200)
        self.assertIn("priv-key", self.ctl("token --user root:secret", code=1))
        for token, cause in (("jwt,priv-key=key,sign-method=ES256", "no private key for this"),
                             ("jwt,priv-key=absent,sign-method=RS256", "cannot read absent"),
                             ("jwt,priv-key=key,sign-method=none", "unknown sign-method"),
                             ("jwt,sign-method=RS256", "add priv-key"),
                             ("jwt,key=k", "unknown option")):
            refused = self.place.run(*self.node.command(f"--auth-token={token}"))
            self.assertEqual(refused.returncode, 2)
            self.assertIn(cause, refused.stderr.decode())


if __name__ == "__main__":
    main("programs")
