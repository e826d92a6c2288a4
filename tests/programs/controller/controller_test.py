"""The controller with the commands of its users: controller_test.py PROGRAMS."""

import contextlib
import json
import random
import sqlite3
import unittest
from concurrent.futures import ThreadPoolExecutor

from support import PATIENT_CTL, ROOT, Cluster, Controller, main, until

# What the commands print, without times.
COUNTER = {"namespace": "test-ns", "key": "counter", "value": "100", "type": "int"}
SESSION = [
    ("""curl -X PUT http://localhost:8080/v1/kv/test-ns/counter \\
  -H "Content-Type: application/json" \\
  -d '{"value": "100", "type": "int"}'""", COUNTER),
    ("curl http://localhost:8080/v1/kv/test-ns/counter", COUNTER),
    ("curl http://localhost:8080/v1/kv/test-ns", [COUNTER]),
    ("curl http://localhost:8080/v1/kv/test-ns?prefix=task.", []),
    ("""curl -X POST http://localhost:8080/v1/kv/test-ns/batch \\
  -H "Content-Type: application/json" \\
  -d '{
    "items": [
      {"key": "k1", "value": "v1", "type": "string"},
      {"key": "k2", "value": "200", "type": "int"}
    ]
  }'""", {"namespace": "test-ns", "count": 2}),
    ("curl -X DELETE http://localhost:8080/v1/kv/test-ns/counter", None),
    ("curl http://localhost:8080/v1/kv/test-ns/keys",
     {"namespace": "test-ns", "keys": ["k1", "k2"]}),
    ("curl http://localhost:8080/v1/kv", {"namespaces": ["test-ns"]}),
]


def without_times(answer):
    for entry in answer if isinstance(answer, list) else [answer]:
        entry.pop("updatedAt", None)
    return answer


def query(path, sql):
    with contextlib.closing(sqlite3.connect(path)) as database:
        return database.execute(sql).fetchall()


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Cluster("controller with defaults", node_type=Controller))
        self.one, self.other = self.place[1], self.place[2]
        self.peers = f"{self.one.member},{self.other.member}"

    def curl(self, command, address):
        """As on a busy machine, curl repeats the request after 503 and 504."""
        body = self.place.path / "body"
        body.write_bytes(b"")
        command = command.replace("localhost:8080", address) + " --fail --retry 5 -o body"
        self.place.run("bash", "-c", command).check_returncode()
        return without_times(json.loads(body.read_bytes())) if body.read_bytes() else None

    def follow(self, *words):
        """The lines that a program prints."""
        process = self.place.spawn("timeout", 200, *words, text=True,
                                   cwd=ROOT / "tests/programs/controller")
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        return (line.rstrip("\n") for line in process.stdout)

    def assert_refused(self, flags, reason):
        done = self.place.run(*self.one.command(*flags), text=True)
        self.assertIn(reason, done.stderr)
        self.assertEqual(done.returncode, 2, done.stderr)


class Commands(Case):
    def test_one_process_is_killed_after_each(self):
        """R-plum-49, R-plum-50"""
        for command, printed in SESSION:
            self.one.start()
            self.assertEqual(self.curl(command, self.one.address), printed, command)
            self.one.kill()
        self.assertTrue((self.place.path / "plumbd-controller").is_dir())

    def test_the_leader_of_three_is_killed_before_each(self):
        """R-plum-49, R-plum-50"""
        for number, (command, printed) in enumerate(SESSION):
            self.place.dev_cluster("--store", "controller")  # makes node 1 lead
            self.place.kill_dev_node(1)
            server = self.place.servers[1 + number % 2]
            self.assertEqual(self.curl(command, server), printed, command)

    def test_readers_see_whole_batches_while_others_write(self):
        """R-plum-62, with real threads and many checkpoints"""
        def write_and_read(number):
            items = [{"key": key, "value": str(number) * 200} for key in "abcdefgh"]
            self.one.ask("POST", "/v1/kv/app/batch", {"items": items})
            return len(set(self.one.values().values()))
        self.one.start("--snapshot-log-entries", "10")
        with ThreadPoolExecutor(8) as pool:
            self.assertEqual(set(pool.map(write_and_read, range(200))), {1})

    def test_sqlite_reads_a_killed_store_without_harm(self):
        self.one.start()
        self.one.put("color", "blue")
        self.one.values()  # a put reaches the tables before the next read
        self.one.put("shape", "round")  # perhaps only the log has this one
        self.one.kill()
        path = next(self.place.path.rglob("state.db"))
        self.assertIn(("color", "blue"), query(path, "SELECT key, value FROM entries"))
        self.one.start()
        self.assertEqual(self.one.values(), {"color": "blue", "shape": "round"})


class Streams(Case):
    def test_curl_resumes_after_a_restart(self):
        """R-plum-21, R-plum-23"""
        self.one.start()
        seen = self.one.put("a", "1")
        self.one.put("b", "2")
        self.one.kill()
        self.one.start()
        lines = self.follow("curl", "-sN", "-H", f"Last-Event-ID: {seen}",
                            f"http://{self.one.address}/v1/stream?namespace=app")
        keys = (json.loads(line[5:])["key"] for line in lines if '"key"' in line)
        self.assertEqual(next(keys), "b")
        self.one.put("c", "3")
        self.assertEqual(next(keys), "c")

    def test_chromium_misses_nothing_in_a_restart(self):
        """R-plum-21, R-plum-60"""
        self.one.start()
        lines = self.follow("node", "event_source.mjs", self.one.address, "3")
        self.assertEqual(next(lines), "synced")
        self.one.put("k", "before")
        self.assertEqual(json.loads(next(lines))["value"], "before")
        self.one.kill()
        self.other.start()  # with the same data, where the browser cannot see it
        self.other.put("k", "two\nlines, \u4e2d")
        self.other.kill()
        self.one.start()
        self.assertEqual(json.loads(next(lines))["value"], "two\nlines, \u4e2d")
        self.one.put("k", "after")
        self.assertEqual([json.loads(line)["value"] for line in lines], ["after"])


class Backups(Case):
    """R-plum-54"""

    def setUp(self):
        super().setUp()
        self.file = self.place.path / "backup.db"
        self.one.start("--snapshot-log-entries", "3")
        self.one.put("color", "blue")

    def back_up(self):
        url = f"http://{self.one.address}/v1/backup"
        self.place.run("curl", "-fo", self.file, url).check_returncode()

    def test_a_slow_download_has_one_revision_while_writes_continue(self):
        for key in range(16):  # more than the buffers of a connection take
            self.one.put(key, random.Random(key).randbytes(500_000).hex())
        with self.one.open("GET", "/v1/backup") as response:
            for key in range(16):
                self.one.put(key, "later")
            self.file.write_bytes(response.read())
        self.assertEqual(query(self.file, "PRAGMA integrity_check"), [("ok",)])
        self.assertEqual(query(self.file, "SELECT count(*) FROM entries WHERE value != 'later'"),
                         [(17,)])
        self.other.start("--restore", self.file, "--data", "new")
        self.assertEqual(self.other.ask("GET", "/v1/kv/app/15")[0]["value"],
                         random.Random(15).randbytes(500_000).hex())

    def test_revisions_never_go_back_however_often_it_is_restored(self):
        self.back_up()
        for data in ("first", "second"):
            lost = self.one.put("color", "lost")
            self.one.kill()
            self.one.start("--restore", self.file, "--data", data)
            entry, revision = self.one.ask("GET", "/v1/kv/app/color")
            self.assertEqual(entry["value"], "blue")
            self.assertGreater(revision, lost)
            with self.one.open("GET", f"/v1/stream?since={lost}") as stream:
                self.assertIn(b"reset", next(line for line in stream if line.startswith(b"event")))

    def test_a_restored_store_restarts_and_gets_another_member(self):
        self.back_up()
        self.one.kill()
        flags = ["--peer", self.peers, "--members", "1"]
        self.one.start(*flags, "--data", "n1", "--restore", self.file)
        self.one.put("shape", "round")
        self.one.kill()
        self.one.start(*flags, "--data", "n1")
        self.place.ctl("members", "add", self.other.member, PATIENT_CTL).check_returncode()
        self.other.start(*flags, "--data", "n2", "--node", "2", "--join", "--replica", "2")
        self.assertEqual(self.other.values(), {"color": "blue", "shape": "round"})

    def test_a_refused_restore_changes_nothing(self):
        self.back_up()
        self.one.put("color", "red")
        self.one.kill()
        self.assert_refused(["--restore", self.file], "has a store already")
        flags = ["--data", "new", "--restore", self.file]
        self.assert_refused([*flags, "--peer", self.peers], "--members 1")
        good = self.file.read_bytes()
        self.file.unlink()
        self.assert_refused(flags, "cannot be read")
        query(self.file, "CREATE TABLE other(a)")
        for content, reason in [(self.file.read_bytes(), "no backup of a controller"),
                                (b"", "no SQLite database"),
                                (b"no leader\n" * 1000, "no SQLite database"),
                                (good[:-4096], "download it again"),
                                (good[:5000] + b"?" + good[5001:], "page 2 ")]:
            self.file.write_bytes(content)
            self.assert_refused(flags, reason)
        self.file.write_bytes(good)
        self.other.start(*flags)
        self.assertEqual(self.other.values(), {"color": "blue"})
        self.one.start()
        self.assertEqual(self.one.values(), {"color": "red"})


class Flags(Case):
    def status_of(self, path, **headers):
        with self.one.open("GET", path, headers=headers) as response:
            return response.status

    def test_a_token_file_as_notepad_saves_it(self):
        """R-plum-64"""
        secret = "0123456789abcdef"
        (self.place.path / "token").write_text(secret + "\r\n", encoding="utf-8-sig")
        self.one.start(variables={"PLUMBLINE_ADMIN_TOKEN_FILE": "token"})
        self.assertEqual(self.status_of("/v1/backup"), 401)
        self.assertEqual(self.status_of("/v1/backup", Authorization="Bearer " + secret), 200)

    def test_a_replica_takes_the_token_and_needs_it_for_members(self):
        """R-plum-64"""
        secret = "0123456789abcdef"
        (self.place.path / "token").write_text(secret, encoding="ascii")
        self.place.kind, self.place.members = "map", (1, 2)  # `plumbd replica`
        self.one.flags = ("--members", "1", "--admin-token-file", "token")
        self.assert_refused(["--store", "map"], "does not protect --store map")
        self.one.start("--store", "controller")
        self.assertEqual(self.status_of("/v1/kv"), 401)
        add = ["members", "add", self.other.member, "--learner", PATIENT_CTL]
        self.assertIn(b"administrator's token", self.place.ctl(*add).stderr)
        self.place.environment["PLUMBCTL_TOKEN"] = secret
        self.place.ctl(*add).check_returncode()

    def test_origins(self):
        self.one.start("--allow-origin", "https://One.example:443/,http://two.example:81")
        for origin, status in [("https://one.example", 200), ("http://two.example:81", 200),
                               ("http://two.example", 403)]:
            self.assertEqual(self.status_of("/v1/kv", Origin=origin), status, origin)

    def test_each_limit_of_the_history(self):
        """R-plum-63"""
        for flag in ("--history-seconds", "--history-mib"):
            self.one.start(flag, "0")
            path = f"/v1/kv/app/k?revision={self.one.put('k', 'old')}"
            until(lambda: self.one.put("k", "new") and self.status_of(path) == 410, lambda: flag)
            self.one.kill()

    def test_wrong_values_are_refused(self):
        (self.place.path / "empty").touch()
        (self.place.path / "wide").write_text("0123456789abcdef", encoding="utf-32")
        for name, reason in [("missing", "cannot be read"), ("", "cannot be read"),
                             ("empty", "16"), ("wide", "save it as UTF-8")]:
            self.assert_refused(["--admin-token-file", name], reason)
        for origin in ("*", "example.org", "https://example.org/page"):
            self.assert_refused(["--allow-origin", origin], "is no origin")
        self.assertFalse((self.place.path / "plumbd-controller").exists())


if __name__ == "__main__":
    main("programs")
