"""An operator's slip loses no write unnoticed: slips_test.py PROGRAMS CLOCK_AHEAD_LIBRARY."""

import shutil
import signal
import unittest

from support import STORES, CheckedCluster, Cluster, given, insist, main, until

HALTED = 1  # exit status of plumbd


def replace_by_copy(node):
    shutil.copytree(node.data, node.data.with_name("copy"))
    node.data.rename(node.data.with_name("former"))
    node.data.with_name("copy").rename(node.data)


def remove_files(node):
    """All folders stay."""
    for path in list(node.data.rglob("*")):
        if path.is_file():
            path.unlink()


def while_paused(node, slip):
    """The node would otherwise create and remove files during the slip."""
    node.process.send_signal(signal.SIGSTOP)
    slip(node)
    node.process.send_signal(signal.SIGCONT)


class Directories(unittest.TestCase):
    def each_store(self):
        for kind in STORES:
            with Cluster(kind, members=[1]) as store:
                store[1].start().insist("put", "color", "blue")
                yield store[1]

    def test_an_idle_node_halts_if_its_directory_is_removed_or_replaced(self):
        for slip in (lambda node: shutil.rmtree(node.data), replace_by_copy):
            for node in self.each_store():
                with self.subTest(node.place.kind, slip=slip):
                    while_paused(node, slip)
                    self.assertRegex(node.await_exit(HALTED), "halts: .*(removed|No such file)")

    def test_no_write_to_a_removed_file_is_acknowledged(self):
        for node in self.each_store():
            with self.subTest(node.place.kind):
                while_paused(node, remove_files)
                self.assertNotEqual(node.ctl("put", "color", "red").returncode, 0)
                self.assertRegex(node.await_exit(HALTED), "halts: .*(removed|No such file)")


class Clocks(unittest.TestCase):
    def restore(self, node, variables):
        node.insist("backup", "saved")
        *_, seen = (self.write(node, f"lost{number}") for number in range(10))
        node.place.empty(1)
        plumbd, *words = node.command("--no-bootstrap", "--restore=saved")
        done = node.place.run("env", *variables, plumbd, "init", *words)
        self.assertEqual(done.returncode, 0, done.stderr)
        node.start("--no-bootstrap")
        return seen

    def write(self, node, value):
        """Returns the revision. A ring has none."""
        return until(lambda: (answer := node.place.json("put", "color", value))[0] == 0
                     and answer)[1].get("revision")

    def test_a_store_restored_with_a_fast_clock_accepts_its_later_backups(self):
        for kind in STORES:
            with self.subTest(kind), Cluster(kind, members=[1]) as store:
                node = store[1].start()
                self.write(node, "green")
                self.restore(node, [f"LD_PRELOAD={given.clock_ahead}"])
                self.write(node, "blue")
                seen = self.restore(node, [])
                self.assertEqual(node.insist("get", "color"), b"blue")
                revision = self.write(node, "red")
                self.assertEqual(node.insist("get", "color"), b"red")
                if kind != "ring":
                    self.assertGreater(revision, seen)


class Consent(unittest.TestCase):
    def check_needs_consent(self, store, *words):
        refusal = insist(store.ctl, *words, codes=(0, 1))
        self.assertEqual(refusal.returncode, 1, refusal)
        self.assertIn(b"add --accept-loss", refusal.stderr)

    def test_a_replica_that_lags_is_promoted_only_with_consent(self):
        with CheckedCluster("partition", members=range(1, 6)) as store:
            store.start()
            store.fill("early")
            insist(store.ctl, "partition", "move", 1, "--nodes=1,2,3")
            store.kill(1)
            store.fill("late")
            store.kill(2, 3)
            store.start(1)
            self.check_needs_consent(store, "partition", "promote", 1, "--node=1")
            store.start(2)
            self.assertEqual(store.lost(), [])

    def test_the_only_replica_of_a_silent_node_is_given_up_only_with_consent(self):
        with CheckedCluster("partition") as store:
            store.start()
            store.fill("early")
            insist(store.ctl, "partition", "move", 1, "--nodes=3")
            store.kill(3)
            self.check_needs_consent(store, "members", "replace", 3)
            store.start(3)
            self.assertEqual(store.lost(), [])
            store.kill(3)
            insist(store.ctl, "members", "replace", 3, "--accept-loss")


if __name__ == "__main__":
    main("programs", "clock_ahead")
