"""Rights, backups and stale reads after restarts and restores: restarts_test.py PROGRAMS."""

import http.client
import json
import re
import shutil
import sys
import unittest
from concurrent import futures
from contextlib import closing

import store
from controller import Controller
from mvcc_member import Member, wait_until

PROGRAMS = ""  # set by main
ROOT = ("--user", "root:secret")


class Cluster(unittest.TestCase):
    """Three members of an MVCC store, of which none runs at first."""

    def setUp(self):
        self.place = store.Store(PROGRAMS)
        self.addCleanup(self.place.close)
        self.members = [Member(self.place, node) for node in (1, 2, 3)]
        self.first = self.members[0]
        self.peers = ",".join(member.peer for member in self.members)
        self.addCleanup(self.kill_all)

    def start(self, nodes, *flags, name="n"):
        for node in nodes:
            self.members[node - 1].start("--peer", self.peers, "--data", f"{name}{node}", *flags)

    def kill_all(self):
        for member in self.members:
            member.kill()

    def stop_first(self):
        self.first.process.terminate()
        self.assertEqual(self.first.process.wait(), 0)

    def etcdctl(self, *words, node=1):
        return self.place.run("etcdctl", "--endpoints", self.members[node - 1].address, *words)

    def succeed(self, *words, node=1):
        """Repeats the command, whose answer may be lost on a busy machine."""
        results = []
        wait_until(lambda: results.append(self.etcdctl(*words, node=node))
                   or results[-1].returncode == 0 or b"already exists" in results[-1].stderr)
        return results[-1].stdout

    def stale(self, key, timeout=1):
        return self.place.ctl("get", key, "--stale", "--servers", self.first.address,
                              "--timeout", timeout)

    def enable_accounts(self):
        self.succeed("user", "add", "root:secret")
        self.succeed("user", "grant-role", "root", "root")
        self.succeed(*ROOT, "auth", "enable")


class Restarts(Cluster):
    def test_a_crash_does_not_open_a_store_with_accounts(self):
        self.start([1, 2, 3])
        self.succeed("put", "key", "value")
        self.stop_first()
        self.start([1])
        self.enable_accounts()
        self.kill_all()
        self.start([1])
        with futures.ThreadPoolExecutor() as pool:
            removal = pool.submit(self.etcdctl, "--command-timeout", "30s", "member", "remove", "3")
            saved = self.etcdctl("--command-timeout", "2s", "snapshot", "save", "saved.db")
            read = self.stale("key")
            self.start([2, 3])
            self.assertNotIn(0, [one.returncode for one in (saved, read, removal.result())])
        self.assertIn(b"name a user", self.stale("key", 30).stderr)
        self.assertEqual(self.succeed(*ROOT, "get", "key"), b"key\nvalue\n")
        self.assertEqual(len(self.succeed("member", "list").splitlines()), 3)

    def test_a_survivor_refuses_a_backup_and_its_advice_keeps_all_keys(self):
        self.start([1, 2, 3])
        for key in "abc":
            self.succeed("put", key, "value")
        keys = self.succeed("get", "", "--prefix")
        self.kill_all()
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
        self.kill_all()
        self.start([1, 2], "--restore", "saved.db", name="restored")
        self.assertEqual(self.succeed("get", "", "--prefix"), keys)
        self.kill_all()

        plumbd = self.place.programs / "plumbd"
        self.place.run(plumbd, "inspect", "survivor1").check_returncode()
        self.assertIn(b"--accept-loss", self.place.run(plumbd, "recover", "survivor1").stderr)
        self.place.run(plumbd, "recover", "survivor1", "--accept-loss").check_returncode()
        self.start([1], name="survivor")
        self.assertEqual(self.succeed("get", "", "--prefix"), keys)

    def test_stale_reads_work_after_a_stop_and_never_go_back_after_a_crash(self):
        for kind in ("map", "mvcc"):
            for member in self.members:
                member.command[3] = kind
            self.start([1, 2, 3], name=kind)
            self.put_until_first_shows(b"old")
            self.stop_first()
            self.kill_all()
            self.start([1], name=kind)
            self.assertEqual(self.stale("key", 30).stdout, b"old")
            self.start([2, 3], name=kind)
            self.put_until_first_shows(b"new")
            self.kill_all()
            self.start([1], name=kind)
            read = self.stale("key")
            self.assertIn((read.returncode, read.stdout), [(0, b"new"), (3, b"")])
            self.kill_all()

    def put_until_first_shows(self, value):
        wait_until(lambda: self.place.ctl("put", "key", "-", input=value).returncode == 0)
        wait_until(lambda: self.stale("key").stdout == value)

    def test_a_sole_member_replays_without_an_election(self):
        self.peers = self.first.peer
        self.start([1])
        self.succeed("put", "key", "value")
        self.first.kill()
        self.start([1], "--election-timeout-ms", "60000")
        self.assertEqual(self.stale("key", 30).stdout, b"value")


class ClientIds(Cluster):
    def post(self, path, body, headers):
        with closing(http.client.HTTPConnection(self.first.address, timeout=60)) as connection:
            connection.request("POST", path, json.dumps(body), headers)
            response = connection.getresponse()
            return response.status, json.load(response)

    def test_another_user_cannot_spoil_an_id(self):
        self.peers = self.first.peer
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
        self.stop_first()
        self.start([1])
        self.assertNotEqual(put(ann, 1000), 200)
        self.assertEqual(put(root, 2), 200)


class Restores(Cluster):
    def assert_third_is_ignored(self):
        wait_until(lambda: any("ignores node 3: its data belongs to another store"
                               in member.log.read_text() for member in self.members), 30)
        self.assertEqual(self.etcdctl("--command-timeout", "1s", "get", "key", node=3).stdout, b"")

    def save(self, *names):
        self.start([1, 2, 3])
        for name in names:
            self.succeed("put", "key", name)
            self.succeed("snapshot", "save", name)
        self.kill_all()

    def test_two_clusters_from_one_backup_are_strangers(self):
        self.save("saved")
        for name in "ab":
            self.start([1, 2], "--restore", "saved", name=name)
            self.succeed("put", "key", name)
            self.start([3], "--restore", "saved", name=name)
            self.assertEqual(self.succeed("get", "key", node=3).decode(), f"key\n{name}\n")
            self.kill_all()
        self.start([1, 2], name="a")
        self.start([3], name="b")
        self.assert_third_is_ignored()
        self.members[2].kill()
        self.start([3], name="a")
        self.assertEqual(self.succeed("get", "key", node=3), b"key\na\n")

    def test_members_from_different_backups_are_strangers(self):
        self.save("early", "late")
        self.start([3], "--restore", "late", name="a")
        self.start([1, 2], "--restore", "early", name="a")
        self.assert_third_is_ignored()
        self.assertEqual(self.succeed("get", "key"), b"key\nearly\n")

    def test_the_advice_to_three_controllers_makes_one_store(self):
        self.members = [Controller(self.place, node) for node in (1, 2, 3)]
        for node, member in enumerate(self.members, 1):
            member.command += ["--node", str(node)]
        self.start([1], "--members", "1", name="former")
        self.members[0].put("color", "blue")
        with self.members[0].open("GET", "/v1/backup") as backup:
            (self.place.path / "saved").write_bytes(backup.read())
        self.kill_all()
        advice = {self.place.run(*member.command, "--peer", self.peers, "--restore", "saved").stderr
                  for member in self.members}
        self.assertEqual(len(advice), 1)
        self.assertIn(b"restore only on node 1, with --members 1", advice.pop())
        self.start([1], "--restore", "saved", "--members", "1")
        self.members[0].put("shape", "round")
        for node, member in enumerate(self.members[1:], 2):
            added = self.place.ctl("members", "add", member.peer, "--timeout", 30)
            flags = re.search(r"--join --replica \d+", added.stdout.decode())[0]
            self.start([node], *flags.split())
            self.assertEqual(member.values(), {"color": "blue", "shape": "round"})
            wait_until(lambda n=node: self.place.ctl("members").stdout.count(b"voter") == n)


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    unittest.main()
