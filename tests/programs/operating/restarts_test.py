"""Rights, backups and stale reads after restarts and restores: restarts_test.py PROGRAMS."""

import json
import re
import shutil
import unittest
from concurrent import futures

from support import (CLIENT_SECONDS, PATIENT_CTL, PATIENT_ETCDCTL, Cluster, Controller, ask_http,
                     main, until)

ROOT = ("--user", "root:secret")


class Members(unittest.TestCase):
    """Three members of an MVCC store, of which none runs at first."""

    def setUp(self):
        self.place = self.enterContext(Cluster("mvcc"))
        self.first = self.place[1]

    def start(self, nodes, *flags, name="n"):
        for node in nodes:
            self.place[node].start(*flags, data=f"{name}{node}")

    def etcdctl(self, *words, node=1):
        return self.place[node].etcdctl(*words, patient=False)

    def succeed(self, *words, node=1):
        """Repeats the command, whose answer may be lost on a busy machine."""
        return until(lambda: ((run := self.etcdctl(*words, node=node)).returncode == 0
                              or b"already exists" in run.stderr) and run).stdout

    def stale(self, key, timeout=1):
        return self.first.ctl("get", key, "--stale", "--timeout", timeout)

    def enable_accounts(self):
        self.succeed("user", "add", "root:secret")
        self.succeed("user", "grant-role", "root", "root")
        self.succeed(*ROOT, "auth", "enable")


class Restarts(Members):
    def test_a_crash_does_not_open_a_store_with_accounts(self):
        self.start([1, 2, 3])
        self.succeed("put", "key", "value")
        self.first.stop()
        self.start([1])
        self.enable_accounts()
        self.place.kill()
        self.start([1])
        with futures.ThreadPoolExecutor() as pool:
            removal = pool.submit(self.etcdctl, *PATIENT_ETCDCTL, "member", "remove", "3")
            saved = self.etcdctl("--command-timeout", "2s", "snapshot", "save", "saved.db")
            read = self.stale("key")
            self.start([2, 3])
            self.assertNotIn(0, [one.returncode for one in (saved, read, removal.result())])
        self.assertIn(b"name a user", self.stale("key", CLIENT_SECONDS).stderr)
        self.assertEqual(self.succeed(*ROOT, "get", "key"), b"key\nvalue\n")
        self.assertEqual(len(self.succeed("member", "list").splitlines()), 3)

    def test_a_survivor_refuses_a_backup_and_its_advice_keeps_all_keys(self):
        self.start([1, 2, 3])
        for key in "abc":
            self.succeed("put", key, "value")
        keys = self.succeed("get", "", "--prefix")
        self.place.kill()
        self.start([1])
        refusal = self.etcdctl("snapshot", "save", "saved.db").stderr.decode()
        self.assertFalse((self.place.path / "saved.db").exists())
        self.assertRegex(refusal, "start a majority.*plumbd inspect DIR.*plumbd recover DIR")
        self.assertNotEqual(self.etcdctl("endpoint", "status").returncode, 0)
        status = self.place.ctl("status", "--format", "json").stdout.decode()
        self.assertRegex(status, r"which ends at entry \d+ of term \d+")
        self.assertNotIn('"revision"', status)
        self.first.kill()
        shutil.copytree(self.place.path / "n1", self.place.path / "survivor1")

        self.start([1, 2])
        self.succeed("snapshot", "save", "saved.db")
        self.place.kill()
        self.start([1, 2], "--restore", "saved.db", name="restored")
        self.assertEqual(self.succeed("get", "", "--prefix"), keys)
        self.place.kill()

        self.place.plumbd("inspect", "survivor1").check_returncode()
        self.assertIn(b"--accept-loss", self.place.plumbd("recover", "survivor1").stderr)
        self.place.plumbd("recover", "survivor1", "--accept-loss").check_returncode()
        self.start([1], name="survivor")
        self.assertEqual(self.succeed("get", "", "--prefix"), keys)

    def test_stale_reads_work_after_a_stop_and_never_go_back_after_a_crash(self):
        for kind in ("map", "mvcc"):
            self.place.kind = kind
            self.start([1, 2, 3], name=kind)
            self.put_until_first_shows(b"old")
            self.first.stop()
            self.place.kill()
            self.start([1], name=kind)
            self.assertEqual(self.stale("key", CLIENT_SECONDS).stdout, b"old")
            self.start([2, 3], name=kind)
            self.put_until_first_shows(b"new")
            self.place.kill()
            self.start([1], name=kind)
            read = self.stale("key")
            self.assertIn((read.returncode, read.stdout), [(0, b"new"), (3, b"")])
            self.place.kill()

    def put_until_first_shows(self, value):
        until(lambda: self.place.ctl("put", "key", "-", input=value).returncode == 0)
        until(lambda: self.stale("key").stdout == value)

    def test_a_sole_member_replays_without_an_election(self):
        self.place.members = [1]
        self.start([1])
        self.succeed("put", "key", "value")
        self.first.kill()
        self.start([1], "--election-timeout-ms", "600000")
        self.assertEqual(self.stale("key", CLIENT_SECONDS).stdout, b"value")


class ClientIds(Members):
    def post(self, path, body, headers):
        status, answer = ask_http(self.first.address, "POST", path, body, headers)
        return status, json.loads(answer)

    def test_another_user_cannot_spoil_an_id(self):
        self.place.members = [1]
        self.start([1])
        self.succeed("user", "add", "ann:secret")
        self.enable_accounts()
        root, ann = ({"Authorization": self.post(
            "/v3/auth/authenticate", {"name": name, "password": "secret"}, {})[1]["token"]}
            for name in ("root", "ann"))
        client = self.post("/v3/client/open", {}, root)[1]["client_id"]

        def put(user, number):
            return self.post("/v3/kv/put", {"key": "aw=="}, {
                **user, "grpc-metadata-client-id": client, "grpc-metadata-client-sequence": number,
                "grpc-metadata-client-first-unfinished": number})[0]

        self.assertEqual(put(root, 1), 200)
        self.first.stop()
        self.start([1])
        self.assertNotEqual(put(ann, 1000), 200)
        self.assertEqual(put(root, 2), 200)


class Restores(Members):
    def assert_third_is_ignored(self):
        until(lambda: "ignores node 3: its data belongs to another store" in self.place.logs())
        self.assertEqual(self.etcdctl("--command-timeout", "1s", "get", "key", node=3).stdout, b"")

    def save(self, *names):
        self.start([1, 2, 3])
        for name in names:
            self.succeed("put", "key", name)
            self.succeed("snapshot", "save", name)
        self.place.kill()

    def test_two_clusters_from_one_backup_are_strangers(self):
        self.save("saved")
        for name in "ab":
            self.start([1, 2], "--restore", "saved", name=name)
            self.succeed("put", "key", name)
            self.start([3], "--restore", "saved", name=name)
            self.assertEqual(self.succeed("get", "key", node=3).decode(), f"key\n{name}\n")
            self.place.kill()
        self.start([1, 2], name="a")
        self.start([3], name="b")
        self.assert_third_is_ignored()
        self.place[3].kill()
        self.start([3], name="a")
        self.assertEqual(self.succeed("get", "key", node=3), b"key\na\n")

    def test_members_from_different_backups_are_strangers(self):
        self.save("early", "late")
        self.start([3], "--restore", "late", name="a")
        self.start([1, 2], "--restore", "early", name="a")
        self.assert_third_is_ignored()
        self.assertEqual(self.succeed("get", "key"), b"key\nearly\n")

    def test_the_advice_to_three_controllers_makes_one_store(self):
        self.place = self.enterContext(Cluster("controller", node_type=Controller))
        self.start([1], "--members", "1", name="former")
        self.place[1].put("color", "blue")
        with self.place[1].open("GET", "/v1/backup") as backup:
            (self.place.path / "saved").write_bytes(backup.read())
        self.place.kill()
        advice = {self.place.run(*node.command("--restore", "saved")).stderr for node in self.place}
        self.assertEqual(len(advice), 1)
        self.assertIn(b"restore only on node 1, with --members 1", advice.pop())
        self.start([1], "--restore", "saved", "--members", "1")
        self.place[1].put("shape", "round")
        for node in (2, 3):
            added = self.place.ctl("members", "add", self.place[node].member, PATIENT_CTL)
            flags = re.search(r"--join --replica \d+", added.stdout.decode())[0]
            self.start([node], *flags.split())
            self.assertEqual(self.place[node].values(), {"color": "blue", "shape": "round"})
            until(lambda n=node: self.place.ctl("members").stdout.count(b"voter") == n)


if __name__ == "__main__":
    main("programs")
