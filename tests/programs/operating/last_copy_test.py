"""No loss without consent, and no partial result: last_copy_test.py PROGRAMS."""

import shutil
import unittest

from support import PATIENT_CTL, Cluster, ask_http, insist, main, until
from support.growing_store import to_lines
from support.slipping_store import PAIRS, SlippingStore


class Ring(unittest.TestCase):
    def test_keys_are_refused_until_the_volumes_return(self):
        store = self.enterContext(SlippingStore("ring")).begin()
        store.unmount(1, 2, 3)
        for n in (1, 2, 3):
            store.launch(n, f"--node={n}", f"--discovery={store.address(9)}")
        self.assertEqual(store.await_status("check the mount of node 3").returncode, 3)
        self.assertEqual(store.ctl("get", "a0", "--timeout=1").returncode, 3)
        for n in (1, 2, 3):
            store.mount(n).await_line("has run with another data directory")
        self.assertEqual(store.pairs(), PAIRS)

    def test_two_fixed_members_wait_for_their_volumes_or_for_consent(self):
        ring = self.enterContext(Cluster("ring"))
        ring.start()
        until(lambda: ring.ctl("status").stdout.count(b" yes ") == 3)
        insist(ring.ctl, "put", "old", "1")
        until(lambda: ring.json("status")[1]["servers"][0]["status"]["pairs"] == 1)
        ring.kill(1)
        insist(ring.ctl, "put", "new", "2")
        ring.kill(2, 3)
        for n in (2, 3):
            ring[n].data.rename(ring.path / f"volume{n}")
        ring.start()[2].await_line("refuses keys")
        for n in (2, 3):
            ring[n].replace_data(f"volume{n}")
            ring[n].start().await_line("has run with another data directory")
        self.assertEqual(insist(ring.ctl, "get", "new").stdout, b"2")
        ring.empty(2, 3)
        for node in ring.start(2, 3):
            node.await_line("refuses keys")
        self.assertIn(b"--accept-loss", ring.ctl("members", "refill").stderr)
        insist(ring.ctl, "members", "refill", "--accept-loss")
        self.assertEqual(insist(ring.ctl, "get", "old").stdout, b"1")

    def test_one_command_takes_an_old_copy_back(self):
        ring = self.enterContext(Cluster("ring"))
        for n in ring.members:
            ring[n].start("--tombstone-ttl-ms=1000")
        until(lambda: ring.ctl("status").stdout.count(b" yes ") == 3)

        def await_copy(exists):
            until(lambda: (b'"old"' in ask_http(ring[1].address, "GET", "/copies")[1]) == exists)

        def take_back():
            ring.kill(1)
            return ring.plumbd("recover", ring[1].data, "--from-aside", "--accept-loss").returncode

        insist(ring.ctl, "put", "old", "1")
        await_copy(True)
        self.assertEqual(take_back(), 2)
        shutil.copytree(ring[1].data, ring.path / "copy")
        ring[1].start("--tombstone-ttl-ms=1000").await_ready()
        await_copy(True)
        insist(ring.ctl, "delete", "old", codes=(0, 1))
        await_copy(False)
        ring[1].replace_data("copy")
        ring[1].start("--tombstone-ttl-ms=1000").await_line("copies-1 in its folder store may be")
        self.assertEqual(ring.json("status")[1]["servers"][0]["status"]["aside"], "copies-1")
        ring.empty(2, 3)
        self.assertEqual(take_back(), 0)
        ring.start()[2].await_line("refuses keys")
        until(lambda: ring.ctl("members", "refill", "--accept-loss")
              and ring.ctl("get", "old").stdout == b"1")

    def test_a_restore_on_one_of_five_members_is_not_healthy(self):
        ring = self.enterContext(Cluster("ring", members=(1, 2, 3, 4, 5)))
        ring.start()
        insist(ring.ctl, "import", "-", input=to_lines(PAIRS), text=True)
        insist(ring.ctl, "backup", "file")
        ring.empty(*ring.members)
        ring[1].start("--restore=file")
        ring.start(2, 3, 4, 5)[0].await_line("start each with --restore")
        self.assertEqual(ring.ctl("status").returncode, 3)
        self.assertNotEqual(ring.ctl("export", "--timeout=1").returncode, 0)


class Partitions(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(SlippingStore("partition"))

    def ctl(self, *words, **options):
        return insist(self.store.ctl, *words, PATIENT_CTL, text=True, **options)

    def check_volumes_return(self, nodes, owners, emptied):
        store = self.store.begin("--split-at=m", nodes=nodes)
        self.ctl("partition", "move", 2, "--nodes", owners)
        store.unmount(*emptied)
        for n in emptied:
            store.again(n)
        store.await_status("check the mount of node", 1)
        until(lambda: any("still waits to return" in store.nodes[n].log() for n in emptied))
        for n in emptied:
            store.mount(n)
        self.assertEqual(store.pairs(), PAIRS)

    def test_the_only_replica_returns_with_its_volume(self):
        self.check_volumes_return(3, "3", [3])

    def test_two_of_three_replicas_return_with_their_volumes(self):
        self.check_volumes_return(5, "3,4,5", [4, 5])

    def test_one_command_takes_an_old_copy_back(self):
        store = self.store.begin()
        self.ctl("partition", "move", 1, "--nodes", 3)
        store.nodes[3].stop()
        shutil.copytree(store.path / "n3", store.path / "volume3")
        store.again(3)
        store.do("put", "later", "1")
        store.await_members(3).mount(3)
        self.assertIn("store/aside", store.await_status("--from-aside").stdout)
        store.kill(1, 2, 3)
        self.assertEqual(
            store.plumbd("recover", "n3", "--from-aside", "--accept-loss").returncode, 0)
        store.again(3)
        self.assertEqual(store.pairs(store.at(3)), PAIRS)

    def test_a_restore_follows_splits_and_merges_or_is_refused(self):
        store = self.store.found("--stage=binlog")
        store.load(PAIRS)
        self.ctl("partition", "snapshot", 1, "saved")
        folder = store.path / "n1/store/exports/saved"
        until(folder.exists)
        self.ctl("partition", "split", 1, "m")
        store.load({"a0": "split", "z0": "split"})
        self.ctl("partition", "merge", 1)
        self.ctl("delete", "z1")
        wanted = store.pairs()
        (store.path / "one").write_text(self.ctl("binlog", 1).stdout)
        (store.path / "all").write_text(self.ctl("binlog").stdout)
        store.unmount(1)
        store.found()
        refused = self.ctl("partition", "restore", "volume1/store/exports/saved", "--binlog=one",
                           codes=(0, 2))
        self.assertIn("was split", refused.stderr)
        self.assertEqual(store.pairs(), {})
        self.ctl("partition", "restore", "volume1/store/exports/saved", "--binlog=all")
        self.assertEqual(store.pairs(), wanted)

    def test_no_reader_resumes_in_a_recovered_store(self):
        store = self.store.begin("--stage=binlog")
        (store.path / "read").write_text(self.ctl("binlog").stdout)
        self.ctl("partition", "pause")
        store.await_status("the planner is paused")
        store.kill(1, 2, 3)
        self.assertEqual(store.plumbd("recover", "n1", "--accept-loss").returncode, 0)
        store.again(1)
        store.do("put", "later", "1")
        resumed = self.ctl("binlog", "--resume=read", codes=(0, 1))
        self.assertEqual(resumed.returncode, 1)
        self.assertIn("begin again with a snapshot", resumed.stderr)
        self.assertNotIn("start node", self.ctl("status").stdout)

    def test_lag_covers_the_partitions(self):
        store = self.store.begin()
        self.ctl("partition", "pause")
        store.kill(3)
        for n in range(40):
            store.do("put", "k", n)
        self.assertGreaterEqual(store.json("status")[1]["members"][2]["lag"], 40)


if __name__ == "__main__":
    main("programs")
