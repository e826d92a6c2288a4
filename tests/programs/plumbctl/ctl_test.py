"""What plumbctl prints and how it ends: ctl_test.py PROGRAMS, the folder of plumbd and plumbctl."""

import os
import pty
import socket
import subprocess
import unittest
from concurrent import futures

from support import PATIENT_CTL, Place, given, main, until
from support.proxy import LosesAnswers

ANY_BYTES = bytes(range(256))


def setUpModule():
    WithStore.store = unittest.enterModuleContext(Place())
    WithStore.store.dev_cluster()


def patiently(words, code):
    """The exit statuses 0 and 1 need an answer from the store."""
    return (words[0], PATIENT_CTL, *words[1:]) if code in (0, 1) else words


class WithStore(unittest.TestCase):
    store = None  # one for all tests

    def ctl(self, *words, code=0, **options):
        result = self.store.ctl_until_known(*patiently(words, code), **options)
        self.assertEqual(result.returncode, code, (words, result.stderr.decode()))
        return result

    def json(self, *words, code=0, **options):
        found, result = self.store.json(*patiently(words, code), **options)
        self.assertEqual(found, code, (words, result))
        return result


class Keys(WithStore):
    def test_a_value_is_written_byte_for_byte(self):
        for value in (b"", b"blue", b"\n", b"two\nlines\n", ANY_BYTES, b"\0", b"x" * (1 << 20)):
            self.ctl("put", "k", "-", input=value)
            self.assertEqual(self.ctl("get", "k").stdout, value)

    def test_arguments_are_taken_as_they_are(self):
        for value in ("", "-5", "[1,2]", '"x"', "a\\nb", "%s", "get", "größer"):
            self.ctl("put", value or "empty", value)
            self.assertEqual(self.ctl("get", value or "empty").stdout.decode(), value)
        self.ctl("put", "--", "--key", "-value")
        self.assertEqual(self.ctl("get", "--", "--key").stdout, b"-value")

    def test_keys_of_any_bytes_in_hexadecimal(self):
        key = ANY_BYTES.hex()
        self.ctl("put", "--hex", key, "00 FF\n0a")
        self.assertEqual(self.ctl("get", key, "--hex").stdout, b"00ff0a\n")
        self.assertEqual(self.json("get", key, "--hex")["value_hex"], "00ff0a")
        self.ctl("delete", key, "--hex")
        self.ctl("get", key, "--hex", code=1)

    def test_json_has_text_as_text_and_marks_other_bytes(self):
        self.ctl("put", "größe", "10 €\n")
        found = self.json("get", "größe")
        self.assertEqual([found[name] for name in ("outcome", "key", "value")],
                         ["done", "größe", "10 €\n"])
        self.assertGreater(found["revision"], 0)
        for value in (b"\xff", b"\xc0\x80", b"\xed\xa0\x80", b"\xf4\x90\x80\x80", b"a\xe2\x82"):
            self.ctl("put", "k", "-", input=value)
            found = self.json("get", "k")
            self.assertEqual(bytes.fromhex(found["value_hex"]), value)
            self.assertNotIn("value", found)

    def test_a_terminal_gets_control_characters_escaped(self):
        self.ctl("put", "k", "-", input=b"red \x1b[31m\tgr\xc3\xb6\xc3\x9fer\xff")
        reader, terminal = pty.openpty()
        words = [self.store.programs / "plumbctl", "get", "k", PATIENT_CTL]
        subprocess.run(words, stdout=terminal, env=self.store.environment, check=True)
        os.close(terminal)
        self.assertEqual(os.read(reader, 1000).decode(), "red \\x1b[31m\tgrößer\\xff\r\n")

    def test_a_value_that_looks_like_a_list_stays_as_it_is(self):
        for value in ("[[]]", "[[11]]", "[[1],[2]]", "[a,b]", "{}", "%%", '"quoted"'):
            self.ctl("put", "json", value)
            self.assertEqual(self.ctl("get", "json").stdout.decode(), value)
            self.ctl("cas", "json", "other", f"--old={value}")

    def test_compare_and_swap(self):
        self.ctl("cas", "new", "1", "--absent")
        self.ctl("cas", "new", "2", "--absent", code=1)
        self.ctl("cas", "new", "2", "--old", "1")
        refused = self.json("cas", "new", "3", "--old", "1", code=1)
        self.assertEqual((refused["outcome"], refused["value"]), ("refused", "2"))
        self.ctl("cas", "new", "3", code=2)
        self.ctl("cas", "new", "3", "--old", "2", "--absent", code=2)
        self.ctl("cas", "new", "", "--old", "2")
        self.ctl("cas", "new", "4", "--old", "")


class ExitCodes(WithStore):
    def test_absent_and_refused_end_with_1(self):
        result = self.ctl("get", "nothing", code=1)
        self.assertEqual((result.stdout, result.stderr), (b"", b"plumbctl: nothing has no value\n"))
        self.assertEqual(self.json("get", "nothing", code=1)["outcome"], "absent")
        self.assertIn("key is empty", self.json("put", "", "x", code=1)["message"])
        for size in ((1 << 20) + 1, 9 << 20):
            refused = self.json("put", "k", "-", code=1, input=b"x" * size)
            self.assertRegex(refused["message"], "too long|the limit is")

    def test_wrong_usage_ends_with_2_also_in_json(self):
        for words, message in (
                (["gut", "k"], "did you mean get?"),
                (["get"], "KEY is required"),
                (["get", "k", "--hexx"], "did you mean --hex?"),
                (["put", "k", "-abc"], "write -- before an argument that begins with -"),
                (["get", "k", "--timeout", "0"], "--timeout"),
                (["get", "xyz", "--hex"], "KEY is not hexadecimal"),
                (["get", "k", "--servers", "nowhere"], "\"nowhere\" is not HOST:PORT"),
                (["get", "k", "--servers", ","], "HOST:PORT")):
            refused = self.json(*words, code=2)
            self.assertEqual(refused["outcome"], "usage")
            self.assertIn(message, refused["message"])
            self.assertIn(message, self.ctl(*words, code=2).stderr.decode())

    def test_no_server_ends_with_3_and_names_each(self):
        with socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            address = f"127.0.0.1:{closed.getsockname()[1]}"
            for words in (["get", "k"], ["put", "k", "v"], ["status"], ["members"], ["transfer"]):
                result = self.json(*words, "--servers", address, code=3)
                self.assertEqual(result["outcome"], "unreachable")
                self.assertIn(f"{address}: Connection refused", result["message"])

    def test_a_silent_server_ends_with_3_in_time(self):
        with socket.create_server(("127.0.0.1", 0)) as silent:
            address = f"127.0.0.1:{silent.getsockname()[1]}"
            result = self.json("put", "k", "v", "--servers", address, "--timeout", "0.2", code=3)
            self.assertIn("no answer", result["message"])

    def test_a_lost_answer_ends_with_4(self):
        leader = self.json("status")["leader"]
        for words in (["put", "lost", "v"], ["delete", "lost"], ["cas", "lost", "w", "--absent"]):
            proxy = LosesAnswers(self.store.servers[leader - 1], carried=1)  # its status
            result = self.json(*words, "--servers", proxy.address, code=4)
            self.assertEqual(result["outcome"], "unknown")
            self.assertIn("may have taken effect", result["message"])
        self.assertEqual(self.ctl("get", "lost").stdout, b"w", "and here they all did")

    def test_output_that_cannot_be_written_is_an_error(self):
        self.ctl("put", "k", "v")
        with open("/dev/full", "wb") as full:
            words = [self.store.programs / "plumbctl", "get", "k", PATIENT_CTL]
            result = subprocess.run(words, stdout=full, stderr=subprocess.PIPE,
                                    env=self.store.environment, check=False)
        self.assertEqual(result.returncode, 2)
        self.assertIn(b"No space left", result.stderr)


class Programs(unittest.TestCase):
    def test_each_has_a_version(self):
        for name in ("plumbd", "plumbctl", "plumbline"):
            result = subprocess.run([given.programs / name, "--version"],
                                    capture_output=True, text=True, check=True)
            self.assertRegex(result.stdout, rf"^{name} \d+\.\d+\.\d+")

    def test_the_version_of_the_testbed_tells_builds_apart(self):
        text = subprocess.check_output([given.programs / "plumbline", "--version"], text=True)
        self.assertRegex(text, r" [0-9a-f]{12}$")


class Servers(WithStore):
    def test_one_reachable_server_of_the_list_is_enough(self):
        with socket.create_server(("127.0.0.1", 0)) as silent, socket.socket() as closed:
            closed.bind(("127.0.0.1", 0))
            dead = [f"127.0.0.1:{one.getsockname()[1]}" for one in (silent, closed)]

            def use(server):
                servers = ("--servers", ",".join([*dead, server]))
                self.ctl("put", server, "v", *servers)
                self.assertEqual(self.ctl("get", server, *servers).stdout, b"v")
                self.assertEqual(len(self.json("status", *servers)["members"]), 3)

            with futures.ThreadPoolExecutor() as together:  # each waits for the silent one
                list(together.map(use, self.store.servers))

    def test_keys_outlive_the_leader(self):
        self.ctl("put", "k", "v")
        leader = self.json("status")["leader"]
        self.store.kill_dev_node(leader)
        self.assertEqual(self.ctl("get", "k").stdout, b"v")
        self.ctl("put", "k", "w")
        members = {one["node"]: one for one in self.json("status")["members"]}
        self.assertEqual([one["reachable"] for one in members.values()].count(False), 1)
        self.assertFalse(members[leader]["reachable"])
        self.store.dev_cluster()
        self.assertEqual(self.ctl("get", "k", "--stale", "--servers",
                                  self.store.servers[leader - 1]).returncode, 0)

    def refusal(self, words):
        for seconds in ("1", "10", "50"):  # a busy server may not answer in one second
            message = self.json(*words, "--timeout", seconds, code=3)["message"]
            if "no server answered" not in message:
                break
        return message

    def test_without_a_majority_only_stale_reads_are_answered(self):
        self.ctl("put", "k", "v")
        leader = self.json("transfer")["leader"]
        self.ctl("get", "k", "--servers", self.store.servers[leader - 1])
        for node in {1, 2, 3} - {leader}:
            self.store.kill_dev_node(node)
        until(lambda: self.store.json("status")[1].get("leader") == 0)
        commands = (["get", "k"], ["put", "k", "w"], ["members", "remove", "1"], ["transfer"])
        with futures.ThreadPoolExecutor() as together:  # each waits until its time is over
            for message in together.map(self.refusal, commands):
                self.assertIn("there is no leader", message)
        self.assertEqual(self.ctl("get", "k", "--stale").stdout, b"v")
        self.store.dev_cluster()
        self.assertEqual(self.ctl("get", "k").stdout, b"v")


class Members(WithStore):
    def members(self):
        members = self.json("members")["members"]
        return [(one["node"], one["replica"], one["kind"]) for one in members]

    def test_changes_that_do_not_fit_are_refused(self):
        before = self.members()
        for words, message in (
                (["add", "3=127.0.0.1:9"], "node 3 is a member already"),
                (["remove", "7"], "node 7 is no member; members are on nodes 1, 2, 3"),
                (["remove", "3", "--replica", "9"], "node 3 with replica 9 is no member"),
                (["replace", "7"], "node 7 is no member"),
                (["promote", "3"], "do not allow")):
            self.assertIn(message, self.json("members", *words, code=1)["message"])
        for words in (["add", "4"], ["add", "4=nowhere"], ["add", "0=127.0.0.1:9"], ["add"],
                      ["remove", "one"], ["replace", "3", "x"]):
            self.json("members", *words, code=2)
        self.assertEqual(self.members(), before)

    def test_changes_at_the_same_time_are_made_one_after_the_other(self):
        nodes = range(11, 15)
        with futures.ThreadPoolExecutor(len(nodes)) as pool:
            for _ in range(5):
                added = pool.map(lambda node: self.json(
                    "members", "add", f"{node}=127.0.0.1:9", "--learner"), nodes)
                self.assertEqual(len({one["replica"] for one in added}), len(nodes))
                list(pool.map(lambda node: self.ctl("members", "remove", str(node)), nodes))
        self.assertEqual([node for node, _, _ in self.members()], [1, 2, 3])

    def test_a_learner_and_two_replicas_on_one_node(self):
        added = self.json("members", "add", "4=127.0.0.1:9", "--learner")
        self.assertEqual((added["node"], added["peers_line"]), (4, "4=127.0.0.1:9"))
        self.assertIn(f"--replica {added['replica']} ", added["command"])
        self.assertIn("lags", self.json("members", "promote", "4", code=1)["message"])
        self.ctl("members", "remove", "4")
        second = self.json("members", "replace", "3")["replica"]
        self.assertIn((3, second, "learner"), self.members())
        refused = self.json("members", "remove", "3", code=1)
        self.assertIn("name one with --replica", refused["message"])
        self.ctl("members", "remove", "3", "--replica", str(second))
        self.assertEqual(self.members(), [(node, node, "voter") for node in (1, 2, 3)])


if __name__ == "__main__":
    main("programs")
