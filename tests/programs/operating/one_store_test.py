"""A store stays one, and keeps its quorum: one_store_test.py PROGRAMS."""

import shutil
import signal
import subprocess
import time
import unittest

from support import ask_http, insist, main, until
from support.slipping_store import PAIRS, SlippingStore


class EachStore:
    def setUp(self):
        self.store = self.enterContext(SlippingStore(self.kind))

    def lose_first_disk(self):
        """A ring founds a second one only if its discovery has lost its data too."""
        self.store.unmount(1)
        self.store.empty_discovery()

    def test_a_second_store_refuses_clients_until_it_is_confirmed(self):
        store = self.store.begin()
        store.signal(signal.SIGSTOP, 2, 3)
        self.lose_first_disk()
        store.launch_alone()
        store.do("put", "second", "store")
        store.signal(signal.SIGCONT, 2, 3)
        store.await_status("plumbd confirm", 1)
        store.again(1).await_line("refuses clients")
        self.assertFalse(store.is_ready(1))
        self.assertNotEqual(store.ctl("get", "second", *store.space, "--timeout=1").returncode, 0)
        self.assertEqual(store.await_status("keep its present directory").returncode, 3)
        self.assertEqual(store.plumbd("confirm", "n1").returncode, 0)
        self.assertEqual(store.pairs(), {"second": "store"})
        self.assertEqual(store.pairs(store.at(2)), PAIRS)

    def test_plumbctl_stays_with_the_named_store(self):
        store = self.store.begin()
        self.lose_first_disk()
        # The members cannot call it at this port, but still name its address for clients.
        store.launch_alone(peer=7)
        store.do("put", "second", "store")
        store.do("put", "a0", "new", store.at(2))
        for n in (2, 3):
            self.assertEqual(store.pairs(store.at(n)), PAIRS | {"a0": "new"})
        self.assertEqual(store.await_status("node 1 has the data of another").returncode, 3)
        refused = store.ctl("backup", "file", store.at(1, 2), text=True)
        self.assertIn("have different stores", refused.stderr)
        self.assertEqual(list(store.path.glob("file*")), [])

    def test_a_request_for_another_store_is_refused(self):
        address = self.store.found().address(1)
        for named, status in (("0" * 16, 200), ("1" * 16, 503), ("nonsense", 503)):
            answer = ask_http(address, "GET", "/version", None, {"Plum-Store": named})
            self.assertEqual(answer[0], status)

    def test_a_removal_that_would_end_the_quorum_is_refused(self):
        store = self.store.begin()
        store.kill(3)
        store.do("put", "a0", "0")
        words = ("members", "remove")
        if self.kind == "partition":
            words = ("partition", "drain", "--accept-loss")
        refused = insist(store.ctl, *words, 2, codes=(0, 1, 4), text=True)
        self.assertRegex(refused.stderr, "no quorum.* does not answer")
        store.do("put", "a0", "0")

    def test_a_clone_takes_no_place_of_a_running_member(self):
        store = self.store.begin()
        store.kill(3)
        shutil.copytree(store.path / "n3", store.path / "n4")
        store.again(3).await_ready()
        clone = store.launch(4)
        self.assertIn(f"runs at {store.peer(3)}", clone.await_exit(2 if self.kind == "ring" else 1))
        store.kill(2)
        store.do("put", "a0", "0")

    def test_restore_acts_once(self):
        store = self.store.found()
        store.load(PAIRS)
        insist(store.ctl, "backup", "file")
        self.lose_first_disk()
        store.found("--restore=file").do("put", "later", "1")
        store.again(1).await_line("ignores --restore")
        self.assertEqual(store.pairs(), PAIRS | {"later": "1"})
        (store.path / "file").unlink()
        store.again(1).await_ready()
        self.assertEqual(store.pairs(), PAIRS | {"later": "1"})


class EachRaftStore(EachStore):
    def test_the_first_node_heals_with_its_first_command(self):
        store = self.store.begin()
        self.lose_first_disk()
        time.sleep(3)  # the members now pause for as long as they can between their calls
        store.again(1).await_line("it returns as replica")
        self.assertEqual(store.await_members(3).pairs(), PAIRS)

    def test_a_restore_forks_no_store_and_is_never_half_done(self):
        store = self.store.begin()
        insist(store.ctl, "backup", "file")
        store.unmount(1)
        self.assertIn("a split brain", store.launch_first("--restore=file").await_exit(2))
        # With one caller, the restore listens for longer than this test takes.
        store.kill(2)
        store.launch_first("--restore=file", "--election-timeout-ms=100000")
        until((store.path / "n1/store/origin").exists)
        self.assertIn("restore was interrupted", store.launch_first().await_exit(2))
        store.kill(3)
        self.assertEqual(store.found("--restore=file").pairs(), PAIRS)
        for n in (2, 3):
            store.again(n).await_line("stays in the cluster")
        self.assertEqual(store.await_status("decide which is to go on").returncode, 3)


class Map(EachRaftStore, unittest.TestCase):
    kind = "map"

    def test_a_recovered_node_starts_although_join_to_names_a_former_member(self):
        store = self.store.begin()
        until(lambda: store.pairs(store.at(2)) == PAIRS)
        store.kill(1, 2, 3)
        self.assertEqual(store.plumbd("recover", "n2", "--accept-loss").returncode, 0)
        store.again(1).await_ready()
        store.again(2).await_ready()
        store.do("put", "a0", "0", store.at(2))

    def test_join_to_helps_when_all_members_have_moved(self):
        store = self.store.begin()
        store.kill(1, 2, 3)
        store.launch(4, data="n1").await_ready()
        store.launch(5, data="n2").await_ready()
        store.await_status("--peer that has all present addresses", 4, 5)
        for n in (5, 6):
            store.launch(n, f"--join-to={store.address(4)}", data=f"n{n - 3}")
        until(lambda: all(map(store.is_ready, (4, 5, 6))))
        self.assertEqual(store.pairs(store.at(6)), PAIRS)

    def test_a_stopped_backup_leaves_no_file(self):
        store = self.store.found()
        store.load({str(n): "x" * 900_000 for n in range(40)})

        def is_stopped_midway():
            backup = store.spawn(store.programs / "plumbctl", "backup", "file")
            while backup.poll() is None and not list(store.path.glob("file.*")):
                pass
            backup.terminate()
            return backup.wait() == -signal.SIGTERM

        until(is_stopped_midway)
        self.assertEqual(list(store.path.glob("file.*")), [])


class Mvcc(EachRaftStore, unittest.TestCase):
    kind = "mvcc"

    def test_a_watch_does_not_go_on_in_another_store(self):
        store = self.store.found()
        with (store.path / "seen").open("w") as seen:
            watch = store.spawn(store.programs / "plumbctl", "watch", "k", stdout=seen,
                                stderr=subprocess.PIPE)
        until(lambda: store.ctl("put", "k", "first") and (store.path / "seen").read_text())
        self.lose_first_disk()
        store.found()
        until(lambda: store.ctl("put", "k", "second") and watch.poll() is not None)
        self.assertEqual(watch.returncode, 3, watch.stderr.read())
        self.assertNotIn("second", (store.path / "seen").read_text())

    def test_force_new_cluster_acts_once(self):
        store = self.store

        def launch(*flags):
            return store.nodes[1].execute(
                store.programs / "plumbd", "replica", "--name=one", "--data-dir=n1", *flags,
                f"--listen-client-urls=http://{store.address(1)}",
                f"--listen-peer-urls=http://{store.peer(1)}")

        launch()
        store.await_members(1).load(PAIRS)
        launch("--force-new-cluster", "--no-bootstrap").await_ready()
        store.grow(2, 3)
        store.again(1).await_line("ignores --force-new-cluster")
        store.await_members(3)
        launch().await_ready()
        self.assertIn("a split brain", launch("--force-new-cluster").await_exit(2))
        self.assertEqual(store.pairs(store.at(2)), PAIRS)


class Controller(EachRaftStore, unittest.TestCase):
    kind = "controller"

    def test_a_removed_member_says_so_after_a_restart(self):
        store = self.store.begin()
        insist(store.ctl, "members", "remove", 3)
        store.nodes[3].await_line("was removed")
        store.again(3).await_line("was removed")


class Partitions(EachRaftStore, unittest.TestCase):
    kind = "partition"

    def test_a_move_that_may_end_the_quorum_needs_force(self):
        store = self.store.begin()
        store.kill(3)
        store.do("put", "a0", "0")
        move = ("partition", "move", 1, "--nodes=1,3", "--timeout=3")
        until(lambda: b"or add --force" in store.ctl(*move).stderr)
        until(lambda: store.ctl(*move, "--force").returncode in (0, 4))
        store.again(3)
        until(lambda: b" 1,3 " in store.ctl("partition", "list").stdout)


class Ring(EachStore, unittest.TestCase):
    kind = "ring"

    def test_the_first_node_founds_nothing_at_an_empty_discovery(self):
        store = self.store.begin()
        self.lose_first_disk()
        store.again(1).await_line("a running one has this node as its member")
        self.assertFalse(store.is_ready(1))
        store.await_status("the discovery lacks the record", 2)

    def test_status_at_a_removed_node_advises_no_removal(self):
        store = self.store.begin()
        insist(store.ctl, "members", "remove", 3)
        store.nodes[3].await_line("has left the ring")
        store.again(3).await_ready()
        self.assertNotIn("members remove", store.await_status("is no member", 3).stdout)


if __name__ == "__main__":
    main("programs")
