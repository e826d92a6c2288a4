"""plumbd inspect and recover, and starts on incomplete directories: recovery_test.py PROGRAMS.

Where a message gives advice, the test follows it and then reads the data.
"""

import re
import shutil
import unittest

from support import Cluster, etcd, given, main, until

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
    def use(self, cluster):
        self.doCleanups()
        self.all = self.enterContext(cluster)
        self.first, self.data = cluster[1], cluster[1].data

    def begin(self, kind, nodes=(1,), flags=""):
        self.use(Cluster(kind, *flags.split(), members=nodes))
        self.all.launch()
        self.fill()

    def plumbd(self, words, code=0):
        """Only a recovery that succeeds may change a file."""
        folder = self.all.path / words.split()[1]
        before = files_of(folder)
        run = self.all.plumbd(*words.split(), text=True)
        self.assertEqual(run.returncode, code, run.stdout + run.stderr)
        if code != 0 or words.startswith("inspect"):
            self.assertEqual(files_of(folder), before)
        return run.stdout + run.stderr

    def inspect(self, folder="n1"):
        """The first value of each name."""
        return dict(reversed(re.findall(r"^(.+?): +(.*)$", self.plumbd(f"inspect {folder}"), re.M)))

    def ctl(self, words, node=1, codes=(0,)):
        return self.all[node].insist(*words.split(), codes=codes, text=True)

    def fill(self):
        for key in KEYS:
            self.ctl(f"put {key} value-of-{key}")

    def check(self, keys=KEYS, node=1):
        """It has exactly these keys, and takes writes."""
        self.ctl("put another value", node)
        self.assertEqual([key for key in KEYS
                          if self.ctl(f"get {key}", node, (0, 1)) == f"value-of-{key}"], keys)

    def start_as_printed(self, printed):
        command = re.search(r"^  plumbd (.*)$", printed, re.M)[1]
        for address in (self.all.peer(1), self.all.address(1), self.all.address(6)):
            command = command.replace("HOST:PORT", address, 1)
        self.first.execute(given.programs / "plumbd", *command.split())

    def segments(self):
        return sorted(self.data.glob("store/log/*.wal"))


class LostMajority(Nodes):
    """Most stores here have two members, so that each has all acknowledged writes."""

    def test_each_store_goes_on_alone_and_grows_again(self):
        for kind in ("map", "mvcc", "controller", "partition"):
            with self.subTest(kind):
                self.begin(kind, (1, 2), "--split-at m" if kind == "partition" else "")
                busy = self.all.plumbd("recover", "n1", "--accept-loss")
                self.assertEqual(busy.returncode, MACHINE, busy.stderr)
                self.all.kill()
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
                self.first.launch()
                self.all[2].launch()
                self.first.await_line("ignores node 2")
                self.all.empty(2)
                self.ctl(f"members add 2={self.all.peer(2)}")
                self.all[2].launch("--join", "--replica=3")
                until(lambda: self.ctl("members").count("voter") == 2)
                self.all[2].launch()  # the directory's replica counts, not that of the flags
                self.ctl("transfer 2")
                self.check(node=2)

    def test_partitions_without_a_replica_are_listed(self):
        self.begin("partition", (1, 2, 3), "--split-at m")
        self.ctl("partition move 2 --nodes 2,3")
        self.all.kill(3)
        self.ctl("put another value")  # node 1 now has all of the first partition
        self.ctl("transfer 1")  # and all of the registry
        self.all.kill()
        self.assertIn("all keys of partition 2", self.plumbd("recover n1 --accept-loss"))
        self.first.launch()
        self.ctl("partition move 1 --nodes 1")
        self.ctl("partition split 1 c")
        self.ctl("partition reset 2 --accept-loss")
        self.check(KEYS[:4])

    def test_a_member_with_the_flags_of_etcd(self):
        self.use(etcd.Etcd(members=(1, 2)))
        self.all.launch(flags=["--election-timeout=300", "--heartbeat-interval=50"])
        self.fill()
        self.first.stop()
        self.all.kill()
        flip(self.segments(), b"value-of-a")
        self.first.launch("--force-new-cluster")
        self.assertIn("run `plumbd recover`", self.first.await_exit(USAGE))
        printed = self.plumbd("recover n1 --accept-loss")
        self.first.launch()
        self.check()
        self.start_as_printed(printed)
        self.check()

    def test_a_discovery_keeps_its_ring(self):
        self.use(Cluster("ring"))
        self.all.launch(1, 2, kind="discovery", members=(1, 2))
        self.all[3].launch("--discovery", self.first.address, members=[3])
        self.ctl("put color blue", 3)
        self.all.kill()
        self.start_as_printed(self.plumbd("recover n1 --accept-loss"))
        self.all[4].launch("--discovery", self.first.address, members=[4])
        self.all[4].await_line("node 3")
        self.all[4].stop()
        self.assertIn("node 3", self.inspect("n4")["members"])

    def test_dkv(self):
        self.begin("dkv", (1, 2))
        self.all.kill()
        self.plumbd("recover n2 --accept-loss")
        self.all[2].launch()
        self.check(node=2)

    def test_a_node_that_has_healed_is_recovered_as_its_new_replica(self):
        self.begin("map", (1, 2, 3))
        self.ctl("transfer 1")
        self.all.empty(1)
        self.first.launch()
        until(lambda: re.search(r"^1 +4 +voter", self.ctl("members", 2), re.M))
        self.ctl("transfer 1")
        self.all.kill()
        self.assertEqual(self.inspect()["replica"], "4")
        self.start_as_printed(self.plumbd("recover n1 --accept-loss"))
        self.check()

    def test_an_old_copy_that_was_set_aside_can_be_recovered(self):
        self.begin("mvcc", (1, 2))
        self.first.stop()
        shutil.copytree(self.data, self.all.path / "copy")
        self.first.launch()
        self.check()
        self.first.stop()
        self.first.replace_data("copy")
        self.first.launch()
        self.first.await_line("plumbd recover")
        self.all.kill()
        self.assertIn("--from-aside", self.plumbd("recover n1", HALTED))
        self.assertIn("forgotten", self.plumbd("recover n1 --from-aside --accept-loss"))
        self.first.launch()
        self.check()


class SoleMember(Nodes):
    def test_it_goes_on_if_its_engine_has_the_damaged_entry(self):
        for kind in ("mvcc", "controller"):
            with self.subTest(kind):
                self.begin(kind)
                self.ctl("put long " + "x" * 5000 + "has-one-copy-in-the-log")
                self.first.stop()
                self.first.launch()
                self.ctl("put only-in-the-log yes")
                self.all.kill(1)
                flip(self.segments(), b"has-one-copy")
                self.first.launch()
                self.check()
                self.assertIn("goes on without loss", self.first.log())
                self.assertIn("has-one-copy", self.ctl("get long"))
                self.assertEqual(self.ctl("get only-in-the-log"), "yes")
                self.all.kill(1)
                self.assertEqual(self.inspect()["damage"], "none")

    def test_otherwise_it_halts_and_the_loss_must_be_accepted(self):
        self.begin("map")
        self.all.kill(1)
        flip(self.segments(), b"value-of-d")
        for _ in range(2):
            self.first.launch()
            self.assertIn("run `plumbd recover`", self.first.await_exit(HALTED))
        found = self.inspect()
        self.assertIn(".wal: record", found["damage"])
        self.assertIn(f"entries {int(found['readable index']) + 1} to {found['last index']}",
                      self.plumbd("recover n1", USAGE))
        self.plumbd("recover n1 --accept-loss")
        self.first.launch()
        self.check(KEYS[:3])

    def test_an_engine_without_a_readable_log_is_recovered(self):
        for kind, damage in (("mvcc", lambda: flip(self.segments(), b"PLUMBWAL")),
                             ("controller", lambda: shutil.rmtree(self.data / "store/log"))):
            with self.subTest(kind):
                self.begin(kind)
                self.first.stop()
                damage()
                self.first.launch()
                self.assertIn("`plumbd recover", self.first.await_exit(HALTED))
                self.assertIn("end of the log is unknown", self.plumbd("recover n1 --accept-loss"))
                self.first.launch()
                self.check()

    def test_a_damaged_engine_is_rebuilt_from_a_complete_log(self):
        for kind, files in (("mvcc", "mvcc/1/*.sst"), ("controller", "namespaces/1/state.db")):
            with self.subTest(kind):
                self.begin(kind)
                self.first.stop()
                flip(list(self.data.glob("store/" + files)), b"value-of")
                self.assertNotEqual(self.inspect()["damage"], "none")
                self.assertIn("loses nothing", self.plumbd("recover n1"))
                self.first.launch()
                self.check()

    def test_an_interrupted_recovery_is_repeated(self):
        self.begin("map")
        self.all.kill(1)
        self.plumbd("recover n1")
        (self.data / "store/log").rename(self.data / "store/log-recovered")
        self.first.launch()
        self.assertIn("run `plumbd recover` on it again", self.first.await_exit(USAGE))
        self.assertIn("interrupted", self.inspect()["damage"])
        self.plumbd("recover n1")
        self.first.launch()
        self.check()


class Directories(Nodes):
    def test_another_kind_of_store_is_refused_with_the_right_command(self):
        for kind in ("ring", "partition"):
            with self.subTest(kind):
                self.begin(kind)
                refusal = self.first.launch(kind="map").await_exit(USAGE)
                self.first.launch(kind=re.search("with `plumbd (.*)`", refusal)[1])
                self.check()

    def test_a_damaged_identity_is_named_with_advice(self):
        self.begin("ring")
        self.all.kill(1)
        flip([self.data / "IDENTITY"], b"node")
        self.first.launch()
        self.assertIn("n1/IDENTITY is damaged; remove this file", self.first.await_exit(USAGE))
        found = self.inspect()
        self.assertEqual((found["kind"], found["members"], found["copies"]),
                         ("ring", "node 1", str(len(KEYS))))
        self.assertIn("start the node with `plumbd ring`", self.plumbd("recover n1", USAGE))
        (self.data / "IDENTITY").unlink()
        self.first.launch()
        self.check()

    def test_data_without_an_identity_is_no_new_store(self):
        for kind, other, *flags in (("ring", "map"), ("map", "ring"), ("mvcc", "controller"),
                                    ("map", "map", "--cluster-id=7")):
            with self.subTest(kind):
                self.begin(kind)
                for names in (["IDENTITY"], ["IDENTITY", "IDENTITY.new", "LOCK"]):
                    self.all.kill(1)
                    for name in names:
                        (self.data / name).unlink()
                    self.first.launch(*flags, kind=other)
                    self.assertIn("data directory n1", self.first.await_exit(USAGE))
                    (self.data / "IDENTITY").touch()
                    self.assertEqual(self.inspect()["node"], "1")
                    self.first.launch()
                    self.check()
                    self.assertIn("IDENTITY was missing or empty", self.first.log())

    def test_the_file_of_members_is_written_again(self):
        self.use(etcd.Etcd("--election-timeout=300", "--heartbeat-interval=50", members=[1]))
        self.first.launch()
        self.fill()
        added = self.all.etcdctl("member", "add", "n2", f"--peer-urls=http://{self.all.peer(2)}")
        self.all[2].launch(added=added.decode())
        self.ctl("transfer 2")
        self.all[2].stop()
        self.first.stop()
        flip([self.data / "MEMBERS"], b"n1")
        self.first.launch()
        self.assertIn("MEMBERS is damaged; remove this file", self.first.await_exit(USAGE))
        (self.data / "MEMBERS").unlink()
        (self.all.path / "n2/MEMBERS").write_bytes(b"")
        self.first.launch("--initial-cluster-token=other")
        self.assertIn("the flags of its first start", self.first.await_exit(USAGE))
        self.first.launch()
        self.all[2].launch(added=added.decode())
        self.check(node=2)

    def test_a_folder_without_a_store_is_refused(self):
        self.use(Cluster("map"))
        for command in ("inspect", "recover"):
            self.assertIn("has no data of a store", self.plumbd(f"{command} .", USAGE))
            self.assertEqual(self.all.plumbd(command, "n1").returncode, USAGE)
        self.assertFalse(self.data.exists())


if __name__ == "__main__":
    main("programs")
