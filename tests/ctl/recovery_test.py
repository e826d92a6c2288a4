"""plumbd inspect and recover, and starts on incomplete directories: recovery_test.py PROGRAMS.

Where a message gives advice, the test follows it and then reads the data.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import unittest

import etcd
import store

PROGRAMS = pathlib.Path()  # set by main
COMMANDS = {"map": "replica", "mvcc": "replica --store mvcc", "controller": "controller",
            "partition": "partition", "discovery": "discovery", "ring": "ring"}
KEYS = [f"{letter}-key" for letter in "abcdwxyz"]
HALTED, USAGE, MACHINE = 1, 2, 3


def files_of(folder):
    return {path: (path.stat().st_mtime_ns, path.is_file() and path.stat().st_size)
            for path in [folder, *folder.rglob("*")]}


def flip(paths, text):
    """Changes one bit in each place where these files have the text."""
    damaged = [path for path in paths if text in path.read_bytes()]
    assert damaged, text
    for path in damaged:
        changed = bytes([text[0] ^ 1]) + text[1:]
        path.write_bytes(path.read_bytes().replace(text, changed))


class Nodes(unittest.TestCase):
    def begin(self, kind, nodes=(1,), flags=""):
        self.doCleanups()
        self.kind, self.nodes, self.flags = kind, nodes, flags
        self.all = etcd.Etcd(PROGRAMS, nodes=())
        self.all.command = [PROGRAMS / "plumbd"]
        self.addCleanup(self.all.close)
        self.data = self.all.path / "n1"
        for node in nodes:
            self.start(node)
        if nodes:
            self.fill()

    def start(self, node=1, more="", command=None):
        command = command or COMMANDS[self.kind]
        peers = ",".join(f"{n}={self.all.peer(n)}" for n in self.nodes)
        if command == "partition":
            more += f" --listen-control {self.all.server(node + 5)}"
        self.all.run(node, f"{command} --node {node} --data n{node} --peer {peers} --listen"
                           f" {self.all.server(node)} {self.flags} {more}".split(), {})

    def stop(self, node=1):
        self.all.processes[node].terminate()
        self.ending(0, node)

    def ending(self, code, node=1):
        self.assertEqual(self.all.processes[node].wait(store.SECONDS_MAX), code, self.all.log(node))
        return self.all.log(node)

    def run_program(self, name, words):
        return subprocess.run([PROGRAMS / name, *words.split()], cwd=self.all.path, text=True,
                              capture_output=True, check=False, timeout=store.SECONDS_MAX)

    def plumbd(self, words, code=0):
        """Only a recovery that succeeds may change a file."""
        folder = self.all.path / words.split()[1]
        before = files_of(folder)
        run = self.run_program("plumbd", words)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        if code != 0 or words.startswith("inspect"):
            self.assertEqual(files_of(folder), before)
        return run.stdout + run.stderr

    def inspect(self, folder="n1"):
        """The first value of each name."""
        return dict(reversed(re.findall(r"^(.+?): +(.*)$", self.plumbd(f"inspect {folder}"), re.M)))

    def ctl(self, words, node=1, codes=(0,)):
        server = ("http://" if self.kind == "ring" else "") + self.all.server(node)
        if self.kind == "controller" and words.startswith(("put", "get")):
            words += " -n app"

        def attempt():
            self.assertIsNone(self.all.processes[node].poll(), self.all.log(node))
            run = self.run_program("plumbctl", f"{words} --servers {server}")
            return run.returncode in codes and run
        return etcd.until(attempt).stdout

    def fill(self):
        for key in KEYS:
            self.ctl(f"put {key} value-of-{key}")

    def check(self, keys=KEYS, node=1):
        """It has exactly these keys, and takes writes."""
        self.ctl("put another value", node)
        self.assertEqual([key for key in KEYS
                          if self.ctl(f"get {key}", node, (0, 1)) == f"value-of-{key}"], keys)

    def kill_all(self):
        for node in list(self.all.processes):
            self.all.kill(node)

    def start_as_printed(self, printed):
        command = re.search(r"^  plumbd (.*)$", printed, re.M)[1]
        for address in (self.all.peer(1), self.all.server(1), self.all.server(6)):
            command = command.replace("HOST:PORT", address, 1)
        self.all.run(1, command.split(), {})

    def segments(self):
        return sorted(self.data.glob("store/log/*.wal"))


class LostMajority(Nodes):
    """Most stores here have two members, so that each has all acknowledged writes."""

    def test_each_store_goes_on_alone_and_grows_again(self):
        for kind in ("map", "mvcc", "controller", "partition"):
            with self.subTest(kind):
                self.begin(kind, (1, 2), "--split-at m" if kind == "partition" else "")
                busy = self.run_program("plumbd", "recover n1 --accept-loss")
                self.assertEqual(busy.returncode, MACHINE, busy.stderr)
                self.kill_all()
                before = self.inspect()
                self.assertEqual((before["kind"], before["damage"], before["members"]),
                                 (kind, "none", "replica 1 on node 1, replica 2 on node 2"))
                self.assertIn("any writes that only node 2 has", self.plumbd("recover n1", USAGE))
                log = [path.read_bytes() for path in self.segments()]
                printed = self.plumbd("recover n1 --accept-loss")
                kept = sorted(self.data.glob("store/aside/*-log/*.wal"))
                self.assertTrue([path.read_bytes() for path in kept] == log)
                self.assertNotEqual(self.inspect()["identity"], before["identity"])
                self.start_as_printed(printed)
                self.check()
                self.start(1)
                self.start(2)
                etcd.until(lambda: "ignores node 2" in self.all.log(1))
                self.all.kill(2)
                shutil.rmtree(self.all.path / "n2")
                self.ctl(f"members add 2={self.all.peer(2)}")
                self.start(2, "--join --replica 3")
                etcd.until(lambda: self.ctl("members").count("voter") == 2)
                self.start(2)  # the directory's replica counts, not that of the flags
                self.ctl("transfer 2")
                self.check(node=2)

    def test_partitions_without_a_replica_are_listed(self):
        self.begin("partition", (1, 2, 3), "--split-at m")
        self.ctl("partition move 2 --nodes 2,3")
        self.all.kill(3)
        self.ctl("put another value")  # node 1 now has all of the first partition
        self.ctl("transfer 1")  # and all of the registry
        self.kill_all()
        self.assertIn("all keys of partition 2", self.plumbd("recover n1 --accept-loss"))
        self.start()
        self.ctl("partition move 1 --nodes 1")
        self.ctl("partition split 1 c")
        self.ctl("partition reset 2 --accept-loss")
        self.check(KEYS[:4])

    def test_a_member_with_the_flags_of_etcd(self):
        self.begin("mvcc", ())
        self.all.command.append("replica")
        self.all.nodes = (1, 2)
        for node in (1, 2):
            self.all.start(node, "--election-timeout=300", "--heartbeat-interval=50")
        self.fill()
        self.stop()
        self.kill_all()
        flip(self.segments(), b"value-of-a")
        self.all.start(1, "--force-new-cluster")
        self.assertIn("run `plumbd recover`", self.ending(USAGE))
        printed = self.plumbd("recover n1 --accept-loss")
        self.all.start(1)
        self.check()
        self.all.command.pop()
        self.start_as_printed(printed)
        self.check()

    def test_a_discovery_keeps_its_ring(self):
        self.begin("discovery", ())
        self.nodes = (1, 2)
        for node in self.nodes:
            self.start(node)
        self.all.run(3, f"ring --node 3 --data n3 --listen {self.all.server(3)} --peer"
                        f" 3={self.all.peer(3)} --discovery {self.all.server(1)}".split(), {})
        self.kind = "ring"
        self.ctl("put color blue", 3)
        self.kill_all()
        self.start_as_printed(self.plumbd("recover n1 --accept-loss"))
        self.all.run(4, f"ring --node 4 --data n4 --listen {self.all.server(4)} --peer"
                        f" 4={self.all.peer(4)} --discovery {self.all.server(1)}".split(), {})
        etcd.until(lambda: "node 3" in self.all.log(4))
        self.stop(4)
        self.assertIn("node 3", self.inspect("n4")["members"])

    def test_dkv(self):
        self.begin("mvcc", ())
        while not store.are_free([self.all.base + 10_001, self.all.base + 10_002]):
            self.all.base = store.free_base()
        os.symlink(PROGRAMS / "plumbd", self.all.path / "dkv")
        self.all.command = [self.all.path / "dkv"]

        def start(node):
            self.all.run(node, [], {
                "DKV_NODE_ID": f"n{node}", "DKV_DB_PATH": f"n{node}",
                "DKV_RPC_PORT": str(self.all.base + node),
                "DKV_REST_PORT": str(self.all.base + node + 5),
                "DKV_CLUSTER": f"n1@{self.all.server(1)},n2@{self.all.server(2)}"})
        start(1)
        start(2)
        self.fill()
        self.kill_all()
        self.plumbd("recover n2 --accept-loss")
        start(2)
        self.check(node=2)

    def test_a_node_that_has_healed_is_recovered_as_its_new_replica(self):
        self.begin("map", (1, 2, 3))
        self.ctl("transfer 1")
        self.all.kill(1)
        shutil.rmtree(self.data)
        self.start()
        etcd.until(lambda: re.search(r"^1 +4 +voter", self.ctl("members", 2), re.M))
        self.ctl("transfer 1")
        self.kill_all()
        self.assertEqual(self.inspect()["replica"], "4")
        self.start_as_printed(self.plumbd("recover n1 --accept-loss"))
        self.check()

    def test_an_old_copy_that_was_set_aside_can_be_recovered(self):
        self.begin("mvcc", (1, 2))
        self.stop()
        shutil.copytree(self.data, self.all.path / "copy")
        self.start()
        self.check()
        self.stop()
        shutil.rmtree(self.data)
        shutil.move(self.all.path / "copy", self.data)
        self.start()
        etcd.until(lambda: "plumbd recover" in self.all.log(1))
        self.kill_all()
        self.assertIn("move each store/aside/NUMBER-NAME", self.plumbd("recover n1", HALTED))
        for path in self.data.glob("store/aside/*"):
            place = self.data / "store" / path.name.split("-", 1)[1]
            shutil.rmtree(place, ignore_errors=True)
            path.rename(place)
        self.assertIn("forgotten", self.plumbd("recover n1 --accept-loss"))
        self.start()
        self.check()


class SoleMember(Nodes):
    def test_it_goes_on_if_its_engine_has_the_damaged_entry(self):
        for kind in ("mvcc", "controller"):
            with self.subTest(kind):
                self.begin(kind)
                self.ctl("put long " + "x" * 5000 + "has-one-copy-in-the-log")
                self.stop()
                self.start()
                self.ctl("put only-in-the-log yes")
                self.all.kill(1)
                flip(self.segments(), b"has-one-copy")
                self.start()
                self.check()
                self.assertIn("goes on without loss", self.all.log(1))
                self.assertIn("has-one-copy", self.ctl("get long"))
                self.assertEqual(self.ctl("get only-in-the-log"), "yes")
                self.all.kill(1)
                self.assertEqual(self.inspect()["damage"], "none")

    def test_otherwise_it_halts_and_the_loss_must_be_accepted(self):
        self.begin("map")
        self.all.kill(1)
        flip(self.segments(), b"value-of-d")
        for _ in range(2):
            self.start()
            self.assertIn("run `plumbd recover`", self.ending(HALTED))
        found = self.inspect()
        self.assertIn(".wal: record", found["damage"])
        self.assertIn(f"entries {int(found['readable index']) + 1} to {found['last index']}",
                      self.plumbd("recover n1", USAGE))
        self.plumbd("recover n1 --accept-loss")
        self.start()
        self.check(KEYS[:3])

    def test_an_engine_without_a_readable_log_is_recovered(self):
        for kind, damage in (("mvcc", lambda: flip(self.segments(), b"PLUMBWAL")),
                             ("controller", lambda: shutil.rmtree(self.data / "store/log"))):
            with self.subTest(kind):
                self.begin(kind)
                self.stop()
                damage()
                self.start()
                self.assertIn("`plumbd recover", self.ending(HALTED))
                self.assertIn("end of the log is unknown", self.plumbd("recover n1 --accept-loss"))
                self.start()
                self.check()

    def test_a_damaged_engine_is_rebuilt_from_a_complete_log(self):
        for kind, files in (("mvcc", "mvcc/1/*.sst"), ("controller", "namespaces/1/state.db")):
            with self.subTest(kind):
                self.begin(kind)
                self.stop()
                flip(list(self.data.glob("store/" + files)), b"value-of")
                self.assertNotEqual(self.inspect()["damage"], "none")
                self.assertIn("loses nothing", self.plumbd("recover n1"))
                self.start()
                self.check()

    def test_an_interrupted_recovery_is_repeated(self):
        self.begin("map")
        self.all.kill(1)
        self.plumbd("recover n1")
        (self.data / "store/log").rename(self.data / "store/log-recovered")
        self.start()
        self.assertIn("run `plumbd recover` on it again", self.ending(USAGE))
        self.assertIn("interrupted", self.inspect()["damage"])
        self.plumbd("recover n1")
        self.start()
        self.check()


class Directories(Nodes):
    def test_another_kind_of_store_is_refused_with_the_right_command(self):
        for kind in ("ring", "partition"):
            with self.subTest(kind):
                self.begin(kind)
                self.start(command="replica")
                self.start(command=re.search("with `plumbd (.*)`", self.ending(USAGE))[1])
                self.check()

    def test_a_damaged_identity_is_named_with_advice(self):
        self.begin("ring")
        self.all.kill(1)
        flip([self.data / "IDENTITY"], b"node")
        self.start()
        self.assertIn("n1/IDENTITY is damaged; remove this file", self.ending(USAGE))
        found = self.inspect()
        self.assertEqual((found["kind"], found["members"], found["copies"]),
                         ("ring", "node 1", str(len(KEYS))))
        self.assertIn("start the node with `plumbd ring`", self.plumbd("recover n1", USAGE))
        (self.data / "IDENTITY").unlink()
        self.start()
        self.check()

    def test_data_without_an_identity_is_no_new_store(self):
        for kind, other in (("ring", "replica"), ("map", "ring"), ("mvcc", "controller"),
                            ("map", "replica --cluster-id 7")):
            with self.subTest(kind):
                self.begin(kind)
                for names in (["IDENTITY"], ["IDENTITY", "IDENTITY.new", "LOCK"]):
                    self.all.kill(1)
                    for name in names:
                        (self.data / name).unlink()
                    self.start(command=other)
                    self.assertIn("data directory n1", self.ending(USAGE))
                    (self.data / "IDENTITY").touch()
                    self.assertEqual(self.inspect()["node"], "1")
                    self.start()
                    self.check()
                    self.assertIn("IDENTITY was missing or empty", self.all.log(1))

    def test_the_file_of_members_is_written_again(self):
        self.begin("mvcc", ())
        self.all.command.append("replica")
        self.all.flags = ["--election-timeout=300", "--heartbeat-interval=50"]
        self.all.nodes, self.all.servers = (1,), [self.all.server(1)]
        self.all.start(1)
        self.fill()
        added = self.all.etcdctl("member", "add", "n2", f"--peer-urls=http://{self.all.peer(2)}")
        self.all.start(2, added=added.decode())
        self.ctl("transfer 2")
        self.stop(2)
        self.stop(1)
        flip([self.data / "MEMBERS"], b"n1")
        self.all.start(1)
        self.assertIn("MEMBERS is damaged; remove this file", self.ending(USAGE))
        (self.data / "MEMBERS").unlink()
        (self.all.path / "n2/MEMBERS").write_bytes(b"")
        self.all.start(1, "--initial-cluster-token=other")
        self.assertIn("the flags of its first start", self.ending(USAGE))
        self.all.start(1)
        self.all.start(2, added=added.decode())
        self.check(node=2)

    def test_a_folder_without_a_store_is_refused(self):
        self.begin("map", ())
        for command in ("inspect", "recover"):
            self.assertIn("has no data of a store", self.plumbd(f"{command} .", USAGE))
            self.assertEqual(self.run_program("plumbd", f"{command} n1").returncode, USAGE)
        self.assertFalse(self.data.exists())


if __name__ == "__main__":
    PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
    unittest.main()
