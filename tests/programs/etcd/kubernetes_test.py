"""The API server of Kubernetes keeps its objects in three plumbd: kubernetes_test.py PROGRAMS.

kube-apiserver must be on the PATH. `./dev test kubernetes` installs it."""

import base64
import contextlib
import json
import random
import unittest

import yaml
from support import NODES, ROOT, Server, certificates, etcd, main, open_http, until
from support.place import CONTROL

TOKEN = "secret"
SPACE = "/api/v1/namespaces/default"
MAPS = f"{SPACE}/configmaps"
# Of kubeadm 1.34, and their names before etcd 3.6.
NEW_FLAGS = ("--feature-gates=InitialCorruptCheck=true", "--watch-progress-notify-interval=5s")
OLD_FLAGS = ("--experimental-initial-corrupt-check=true",
             "--experimental-watch-progress-notify-interval=5s")


def map_of(name, group):
    return {"metadata": {"name": f"{group}-{name}", "labels": {"group": group}}, "data": {"k": "v"}}


def names_of(objects):
    return [one["metadata"]["name"] for one in objects]


def version_of(one):
    return one["metadata"]["resourceVersion"]


class ApiServer(Server):
    """Compacts the store each 2 s, and keeps events for 2 s."""

    def __init__(self, members, **other_flags):
        super().__init__(members, "apiserver")
        self.port = members.base + 9
        authority = certificates.Authority(members.path / "kubernetes")
        pair = authority.issue("apiserver")
        self.tls = authority.client_context()
        tokens = members.path / "tokens.csv"
        tokens.write_text(f"{TOKEN},admin,1,system:masters\n", encoding="ascii")
        flags = {
            "etcd-servers": ",".join(map(members.url, members.servers)),
            "etcd-cafile": members.authority, "etcd-certfile": members.pair.cert,
            "etcd-keyfile": members.pair.key,
            "etcd-compaction-interval": "2s", "event-ttl": "2s",
            "bind-address": "127.0.0.1", "advertise-address": "127.0.0.1", "secure-port": self.port,
            "endpoint-reconciler-type": "none", "service-cluster-ip-range": "192.0.2.0/24",
            "tls-cert-file": pair.cert, "tls-private-key-file": pair.key, "token-auth-file": tokens,
            "service-account-issuer": "test", "service-account-key-file": pair.cert,
            "service-account-signing-key-file": pair.key, "authorization-mode": "RBAC"}
        flags |= other_flags
        self.flags = [f"--{name}={value}" for name, value in flags.items()]
        self.launch()

    def launch(self):
        return self.execute("kube-apiserver", *self.flags)

    def request(self, method, path, body=None):
        headers = {"Authorization": f"Bearer {TOKEN}", "Content-Type": "application/json"}
        return open_http(f"127.0.0.1:{self.port}", method, path, body, headers, self.tls)

    def status(self, method, path, body=None):
        with self.request(method, path, body) as response:
            return response.status

    def call(self, method, path, body=None):
        with self.request(method, path, body) as response:
            assert response.status < 300, response.read()
            return json.load(response)

    def is_ready(self):
        with contextlib.suppress(ConnectionError):
            return self.status("GET", "/readyz") == self.status("GET", SPACE) == 200
        return False


class Kubernetes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.members = cls.enterClassContext(etcd.Etcd(
            *NEW_FLAGS, "--watch-progress-notify-interval=1s", tls=True)).found()
        cls.api = ApiServer(cls.members).await_ready()

    def create(self, group, count):
        return [self.api.call("POST", MAPS, map_of(f"{n:03}", group)) for n in range(count)]

    def test_our_manifest_is_valid_under_the_strictest_pod_security(self):
        labels = {"pod-security.kubernetes.io/warn": "restricted"}
        self.api.call("POST", "/api/v1/namespaces",
                      {"metadata": {"name": "ours", "labels": labels}})
        for one in yaml.safe_load_all((ROOT / "packaging/kubernetes/plumbd.yaml").read_bytes()):
            group = "api/v1" if one["apiVersion"] == "v1" else f"apis/{one['apiVersion']}"
            plural = one["kind"].lower().replace("policy", "policie") + "s"
            path = f"/{group}/namespaces/ours/{plural}?fieldValidation=Strict"
            misspelt = one | {"spec": one["spec"] | {"replica": 3}}
            self.assertEqual(self.api.status("POST", path, misspelt), 400)
            with self.api.request("POST", path, one) as response:
                self.assertEqual((response.status, response.headers["Warning"]), (201, None),
                                 response.read())

    def test_an_update_of_an_old_version_is_refused(self):
        first, = self.create("update", 1)
        path = f"{MAPS}/update-000"
        second = self.api.call("PUT", path, first | {"data": {"k": "second"}})
        self.assertEqual(self.api.status("PUT", path, first | {"data": {"k": "late"}}), 409)
        self.assertEqual(self.api.call("GET", path), second)

    def test_a_list_has_each_write_before_it(self):
        for count in range(1, 21):
            self.api.call("POST", MAPS, map_of(count, "list"))
            # The cache of maps learns of this revision only by asking the store for progress.
            self.api.call("POST", f"{SPACE}/secrets", {"metadata": {"name": f"s{count}"}})
            listed = self.api.call("GET", f"{MAPS}?labelSelector=group=list")
            self.assertEqual(len(listed["items"]), count)

    def test_a_streamed_list_ends_with_a_bookmark(self):
        created = self.create("stream", 5)
        query = ("labelSelector=group=stream&watch=1&sendInitialEvents=true"
                 "&resourceVersionMatch=NotOlderThan&allowWatchBookmarks=true")
        with self.api.request("GET", f"{MAPS}?{query}") as lines:
            events = [json.loads(lines.readline()) for _ in range(6)]
        self.assertEqual([one["type"] for one in events], 5 * ["ADDED"] + ["BOOKMARK"])
        self.assertCountEqual(names_of(one["object"] for one in events[:5]), names_of(created))

    def test_a_page_expires_with_a_compaction(self):
        created = self.create("page", 4)
        pages = f"{MAPS}?labelSelector=group=page&limit=2"
        first = self.api.call("GET", pages)
        self.assertEqual(names_of(first["items"]), names_of(created[:2]))
        until(lambda: self.api.status(
            "GET", f"{pages}&continue={first['metadata']['continue']}") == 410)

    def test_an_event_ends_with_its_lease(self):
        self.api.call("POST", f"{SPACE}/events", {
            "metadata": {"name": "e"}, "involvedObject": {"namespace": "default"}})
        until(lambda: self.api.status("GET", f"{SPACE}/events/e") == 404)

    def test_a_watch_has_each_write_while_members_are_killed(self):
        chosen = f"{MAPS}?labelSelector=group=watch"
        start = version_of(self.api.call("GET", chosen))
        created = []
        with self.api.request("GET", f"{chosen}&watch=1&resourceVersion={start}") as lines:
            for node in NODES:
                self.members.kill(node)
                for number in range(20):
                    created.append(map_of(f"{node}-{number}", "watch"))
                    # 409: an attempt that seemed to fail has created it.
                    until(lambda: self.api.status("POST", MAPS, created[-1]) in (201, 409))
                self.members.start(node)
            events = [json.loads(lines.readline()) for _ in created]
        self.assertEqual({one["type"] for one in events}, {"ADDED"})
        self.assertEqual(names_of(one["object"] for one in events), names_of(created))


class SmallBudget(unittest.TestCase):
    def test_the_api_server_restarts_with_more_secrets_than_a_member_has_memory(self):
        members = self.enterContext(etcd.Etcd("--memory-mib-max=256", members=(1,), tls=True))
        # The API server begins again if a compaction overtakes its list, as on a slow machine.
        api = ApiServer(members.found(), **{"etcd-compaction-interval": "5m"}).await_ready()
        draw = random.Random(1)
        for number in range(800):
            secret = {"metadata": {"name": f"s{number}"},
                      "data": {"k": base64.b64encode(draw.randbytes(500_000)).decode()}}
            self.assertEqual(api.status("POST", f"{SPACE}/secrets", secret), 201)
        api.launch().await_ready()
        # This list is from the cache of the API server, which has read all secrets at once.
        last = f"{SPACE}/secrets?resourceVersion=0&fieldSelector=metadata.name=s799"
        self.assertEqual([one["data"] for one in api.call("GET", last)["items"]], [secret["data"]])
        self.assertLess(members[1].memory_mib("VmHWM"), 256)


class Move(unittest.TestCase):
    """Follows docs/stores/etcd-move.md, while the API server keeps running."""

    def setUp(self):
        self.members = members = self.enterContext(etcd.Etcd(kind="etcd", tls=True))
        members.flags += ("--client-cert-auth=true", f"--trusted-ca-file={members.authority}",
                          "--snapshot-count=10000")
        members.client_flags += [f"--cert={members.pair.cert}", f"--key={members.pair.key}"]
        self.choose("etcd")
        self.api = ApiServer(members.found(), **{"etcd-compaction-interval": "5m"}).await_ready()
        self.created = []

    def choose(self, kind):
        self.members.kind = kind
        for member in self.members:
            metrics = self.members.address(CONTROL + member.number)
            member.flags = (*(OLD_FLAGS if kind == "etcd" else NEW_FLAGS),
                            f"--listen-metrics-urls=http://{metrics}")

    def move_to(self, kind):
        """The API server writes all the time. It cannot reach the members at other ports."""
        members = self.members
        members.kill()
        for member in members:
            hidden = members.url(members.address(member.number + 4))
            member.launch(f"--listen-client-urls={hidden}")
        for member in members:
            member.await_ready()
        members.use_servers(5)
        members.etcdctl("get", "k")
        members.etcdctl("snapshot", "save", "moved.db")
        members.empty(*NODES)
        self.choose(kind)
        members.restore("moved.db", *([] if kind == "etcd" else ["--bump-revision=0"]))

    def write_and_list(self):
        for _ in range(5):
            self.created.append(map_of(f"{len(self.created):03}", "move"))
            until(lambda: self.api.status("POST", MAPS, self.created[-1]) in (201, 409))
        # The first list is from the cache of the API server, which follows a watch.
        chosen, names = f"{MAPS}?labelSelector=group=move", names_of(self.created)
        cached = f"{chosen}&resourceVersion=0"
        until(lambda: names_of(self.api.call("GET", cached)["items"]) == names)
        self.assertEqual(names_of(self.api.call("GET", chosen)["items"]), names)

    def test_lists_and_a_watch_stay_right(self):
        chosen = f"{MAPS}?labelSelector=group=move"
        start = version_of(self.api.call("GET", chosen))
        with self.api.request("GET", f"{chosen}&watch=1&resourceVersion={start}") as lines:
            self.write_and_list()
            for kind in ("mvcc as etcd", "etcd"):
                self.move_to(kind)
                self.write_and_list()
            events = [json.loads(lines.readline()) for _ in self.created]
        self.assertEqual(names_of(one["object"] for one in events), names_of(self.created))


if __name__ == "__main__":
    main("programs")
