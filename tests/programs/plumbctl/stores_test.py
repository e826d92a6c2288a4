"""One script of plumbctl commands on each kind of store: stores_test.py PROGRAMS."""

import contextlib
import gzip
import json
import socket
import sqlite3
import unittest

from support import PATIENT_CTL, SECONDS_MAX, Cluster, main
from support.proxy import LosesAnswers

ANY_BYTES = bytes(range(256))
ANY_TEXT = ANY_BYTES[1:].decode("latin-1").encode()  # for stores whose keys are UTF-8
SECRET = "the-administrators-secret"


class LosesAnswersToWrites(LosesAnswers):
    """Carries all answers until a request contains `word`."""

    def __init__(self, target, word):
        self.word = word
        super().__init__(target, carried=-1)

    def carry(self, client, server):
        with contextlib.suppress(OSError), server:
            while chunk := client.recv(65536):
                if self.word in chunk:
                    self.left = 0
                server.sendall(chunk)


class EachStore:
    space = ()
    key = ANY_BYTES
    scheme = ""

    @classmethod
    def setUpClass(cls):
        cls.place = cls.enterClassContext(Cluster(cls.kind, members=[1]))
        cls.place.namespace = None  # the tests name it themselves
        cls.start()

    @classmethod
    def start(cls):
        cls.place.dev_cluster("--store", cls.kind)

    def ctl(self, command, *words, code=0, **options):
        result = self.place.ctl_until_known(command, *self.space, PATIENT_CTL, *words,
                                            **options)
        self.assertEqual(result.returncode, code, (command, words, result.stderr))
        return result.stderr.decode() if code else result.stdout

    def lines(self, *words, **options):
        output = self.ctl(*words, "--format", "json", **options)
        return [json.loads(line) for line in output.splitlines()]

    def test_any_bytes_are_stored_and_deleted(self):
        self.ctl("put", "--hex", self.key.hex(), ANY_BYTES.hex())
        self.assertEqual(self.ctl("get", "--hex", self.key.hex()).decode(), ANY_BYTES.hex() + "\n")
        self.ctl("delete", "--hex", self.key.hex())
        self.ctl("get", "--hex", self.key.hex(), code=1)

    def test_wrong_usage_ends_with_2_and_no_server_with_3(self):
        self.assertIn("VALUE is required", self.ctl("put", "k", code=2))
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"{self.scheme}127.0.0.1:{closed.getsockname()[1]}"
            self.ctl("put", "k", "v", "--servers", address, code=3)

    def test_status(self):
        self.assertEqual(self.place.json("status", PATIENT_CTL)[1]["outcome"], "done")


class WithoutHistory(EachStore):
    def test_other_commands_name_the_kind_of_store(self):
        for words in (["watch"], ["history", "k"], ["get", "k", "--revision", 1]):
            self.assertIn("of the kind " + self.kind, self.ctl(*words, code=1))


class Map(WithoutHistory, unittest.TestCase):
    kind = "map"


class Partitions(WithoutHistory, unittest.TestCase):
    kind = "partition"


class Ring(WithoutHistory, unittest.TestCase):
    kind, key, scheme = "ring", ANY_TEXT, "http://"


class WithHistory(EachStore):
    """One member, so that no election makes an outcome unknown."""

    @classmethod
    def start(cls):
        (cls.place.path / "secret").write_text(SECRET)
        cls.place.environment["PLUMBCTL_TOKEN"] = SECRET
        cls.server = cls.place[1].start(*cls.flags)

    def put(self, *words, **options):
        return self.lines("put", *words, **options)[0]["revision"]

    def test_conditions(self):
        first = self.put("c", "1", "--if-revision", 0, "--ttl", 50_000)
        self.ctl("put", "c", "2", "--if-revision", 0, code=1)
        self.put("c", "2", "--if-revision", first, "--keep-ttl")
        self.assertIn(self.lines("export", "c")[0]["ttl"], range(50_000 - SECONDS_MAX, 50_001))
        self.ctl("delete", "c", "--if-revision", first, code=1)
        self.ctl("cas", "c", "3", "--old", "1", code=1)
        self.ctl("cas", "c", "3", "--old", "2")
        self.assertEqual(self.ctl("get", "c"), b"3")

    def test_history_and_restore(self):
        first = self.put("h", "-", input=ANY_BYTES)
        self.put("h", "a\tb\n")
        self.ctl("delete", "h")
        self.assertEqual(self.ctl("history", "h", "--limit", 2).decode(),
                         f"{first + 2}\tdelete\n{first + 1}\tput\ta\\x09b\\x0a\n")
        self.assertEqual(self.ctl("get", "h", "--revision", first), ANY_BYTES)
        self.assertIn("had no value", self.ctl("restore", "h", first + 2, code=1))
        self.assertIn("does not have revision", self.ctl("restore", "h", first + 99, code=1))
        self.ctl("restore", "h", first)
        newest = self.lines("history", "h")[0]
        self.assertEqual((newest["revision"], newest["value_hex"]), (first + 3, ANY_BYTES.hex()))
        self.ctl("history", "never", code=1)

    def test_export_and_import_keep_all_bytes(self):
        text = "".join(f'{{"key": "e/{n:03}", "value": "{"v" * n}"}}\r\n' for n in range(400))
        self.ctl("import", "-", input=text.encode("utf-8-sig"))
        self.put("--hex", (b"e/" + self.key).hex(), ANY_BYTES.hex(), "--ttl", 500)
        exported = self.ctl("export", "e/")
        self.assertEqual(len(self.ctl("list", "e/").splitlines()), 401)
        self.assertEqual(self.lines("delete", "--prefix", "e/")[0]["deleted"], 401)
        self.put("e/001", "v")
        self.put("e/002", "other")
        self.assertEqual(self.ctl("import", "-", "--dry-run", input=exported),
                         b"would import: 399 new, 1 changed, 1 unchanged\n")
        self.assertEqual(self.ctl("list", "e/"), b"e/001\ne/002\n")
        self.ctl("import", "-", input=exported)
        self.assertEqual(self.ctl("export", "e/"), exported)
        listed = self.lines("list", "--values", "e/")
        for text in ("\n".join(json.dumps(one, indent=2) for one in listed), json.dumps(listed)):
            self.assertIn(b" 401 unchanged", self.ctl("import", "-", input=text.encode()))

    def test_a_wrong_line_imports_nothing(self):
        good = b'{"key": "bad/1", "value": ""}\n'
        for data, message in ((good + b"{", "line 2, column 2"), (good * 2, "the same key"),
                              (good.strip() + b"\0\0" + good, "line 1: it has zero bytes"),
                              (b'{"key":"a","value":"","key":"b"}', "key appears twice"),
                              (b"[\n" + good + b",\n]", "line 4, column 1"),
                              (b"[" + good + b", 7]", "element 2: expected a JSON object"),
                              (good + b'{"key": "caf\xe9"}', "not in UTF-8"),
                              (good + rb'{"key": "C:\Users"}', "after backslash"),
                              (good + b'{"ttl": 1e999}', "line 2: a number is too large"),
                              (gzip.compress(good), "gzip"),
                              (good + b'{"key": "k", "value": 1}', "value must be a JSON string"),
                              (good + b'{"key": "k", "vaule": ""}', "unexpected member vaule"),
                              (good.decode().encode("utf-32"), "save it as UTF-8")):
            self.assertIn(message, self.ctl("import", "-", input=data, code=2))
        for wrong in ({"value": "v" * 9_000_000}, {"value": "", "ttl": 10**17}):
            data = good + json.dumps({"key": "bad/2"} | wrong).encode()
            self.assertIn("line 2: ", self.ctl("import", "-", input=data, code=1))
        self.assertIn("No such file", self.ctl("import", "missing", code=2))
        self.assertEqual(self.ctl("list", "bad/"), b"")

    def test_watch_misses_nothing_across_a_restart(self):
        first = self.put("w/1", "-", input=ANY_BYTES)
        words = [self.place.programs / "plumbctl", "watch", *self.space, "w/", "--format=json",
                 f"--since={first - 1}", "--limit=3", PATIENT_CTL]
        with self.place.spawn(*words) as watch:
            self.assertEqual(json.loads(watch.stdout.readline())["value_hex"], ANY_BYTES.hex())
            self.server.kill()
            self.server.start(*self.flags)
            for words in (["put", "other", "x"], ["put", "w/2", "b"], ["delete", "w/1"]):
                self.ctl(*words)
            rest = [(one["key"], one.get("value")) for one in map(json.loads, watch.stdout)]
        self.assertEqual((watch.returncode, rest), (0, [("w/2", "b"), ("w/1", None)]))
        self.assertIn("history does not have", self.ctl("watch", "--since", first + 99, code=1))

    def test_a_lost_answer_ends_with_4(self):
        first = self.put("lost", "1")
        for words in (["put", "lost", "2", "--ttl", 500], ["restore", "lost", first]):
            proxy = LosesAnswersToWrites(self.server.address, b"/write")
            code, result = self.place.json(*words, *self.space, "--servers", proxy.address)
            self.assertEqual((code, result["outcome"]), (4, "unknown"))
        self.assertEqual([one["value"] for one in self.lines("history", "lost")], ["1", "2", "1"])


class Mvcc(WithHistory, unittest.TestCase):
    kind, flags = "mvcc", ["--console=off"]

    def test_what_only_a_controller_has_is_refused(self):
        self.assertIn("no namespaces", self.ctl("get", "-n", "app", "k", code=1))
        self.assertIn("only a controller", self.ctl("increment", "k", code=1))


class Namespaces(WithHistory, unittest.TestCase):
    kind, flags = "controller", ["--console=off", "--admin-token-file=secret"]
    space, key = ("-n", "my app"), ANY_TEXT

    def test_types_and_increment(self):
        self.assertIn("is no int", self.ctl("put", "n", "x", "--type", "int", code=1))
        self.put("n", "10", "--type", "int")
        self.ctl("cas", "n", "20", "--old", "10")
        self.assertEqual(self.ctl("increment", "n", -5), b"15\n")
        self.ctl("increment", "n", 1 << 63, code=2)
        lines = [{"key": f"t/{n}", "value": f"{n}", "type": "int"} for n in [*range(200), "x"]]
        data = "\n".join(map(json.dumps, lines)).encode()
        self.assertIn("line 201", self.ctl("import", "-", input=data, code=1))
        self.assertEqual(self.ctl("list", "t/"), b"")

    def test_namespace_and_token_are_needed(self):
        self.put("k", "v")
        self.assertIn("add -n", self.place.json("put", "k", "v")[1]["message"])
        self.assertEqual(self.place.json("list")[1]["namespace"], "my app")
        self.addCleanup(self.place.environment.update, PLUMBCTL_TOKEN=SECRET)
        del self.place.environment["PLUMBCTL_TOKEN"]
        self.assertIn("PLUMBCTL_TOKEN", self.ctl("get", "k", code=1))
        self.assertEqual(self.place.ctl("backup", "refused.db").returncode, 1)
        self.assertEqual(list(self.place.path.glob("refused*")), [])

    def test_backup(self):
        self.put("saved", "v")
        self.place.ctl("backup", "backup.db", PATIENT_CTL).check_returncode()
        with contextlib.closing(sqlite3.connect(self.place.path / "backup.db")) as backup:
            rows = backup.execute("SELECT value FROM entries WHERE key = 'saved'").fetchall()
        self.assertEqual(rows, [("v",)])


if __name__ == "__main__":
    main("programs")
