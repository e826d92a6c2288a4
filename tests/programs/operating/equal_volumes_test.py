"""Whatever a store has accepted can be rebuilt, restored and compacted on volumes of the same size:
equal_volumes_test.py PROGRAMS."""

import contextlib
import json
import re
import shutil
import unittest

from support import STORES, insist, main, until
from support.disk_node import value_of
from support.growing_store import DISCOVERY
from support.other_program import taking_space
from support.slipping_store import PAIRS
from support.small_store import NODES, VOLUME_MIB, SmallStore, enter_mount_namespace

LARGE_VALUE = 900_000
GIVES_UP = "it deletes its state, and is rebuilt as a new replica"


def await_whole(store):
    """Each of the three nodes has all data."""
    def is_whole():
        members = store.json("status")[1].get("members", [])
        return (len(members) == len(NODES) and all(map(store.is_ready, NODES))
                and all(one.get("whole", one.get("lag") == 0) for one in members))

    until(is_whole, lambda: str(store.ctl("status", text=True)))
    store.await_three_copies()


def bytes_of_state(store):
    """Of the files of node 1's storage engine. A compaction may remove one meanwhile."""
    total = 0
    for one in store.path.glob("n1/store/*/?/*"):
        with contextlib.suppress(FileNotFoundError):
            total += one.stat().st_size
    return total


def replace_disk(store, n, mib):
    store.mount_new_volume(n, mib)
    store.again(n).await_ready()
    if store.kind != "ring":
        until(lambda: "is whole again" in store.nodes[n].log(), store.nodes[n].log)
    await_whole(store)


def restore(store, mib):
    insist(store.ctl, "backup", "saved", "--timeout=120")
    for n in NODES:
        store.mount_new_volume(n, mib)
    if store.kind == "ring":
        store.kill(DISCOVERY)
        shutil.rmtree(store.path / "plumbd-discovery")
    store.launch_first("--restore=saved").await_ready()
    store.again(2)
    store.again(3)
    await_whole(store)


def delete(store, keys, *defragmented):
    for key in keys:
        insist(store.ctl, "delete", key, *store.space)
        store.keys.remove(key)
    if store.kind == "mvcc":
        store.defragment(*defragmented)


class OnVolumes(unittest.TestCase):
    def for_each(self, kinds, check, **options):
        for kind in kinds:
            with self.subTest(kind), SmallStore(kind, **options) as store:
                check(store)

    def expect_all_keys(self, store):
        expected = PAIRS | {key: value_of(key, store.size).decode() for key in store.keys}
        found = store.pairs()
        self.assertEqual([key for key in expected if found.get(key) != expected[key]], [])

    def check_life_of_full_store(self, store, mib=None):
        mib = mib or VOLUME_MIB[store.kind]
        store.begin_on_volumes(mib, mib, mib).fill()
        share = len(store.keys) * store.size / shutil.disk_usage(store.path / "n1").total
        print(f"{store.kind}: values take {share:.0%} of a volume of {mib} MiB")
        until(lambda: all(map(store.is_ready, NODES)))
        for n in NODES:
            replace_disk(store, n, mib)
        self.expect_all_keys(store)
        restore(store, mib)
        self.expect_all_keys(store)
        delete(store, store.keys[::2])
        until(store.put_next)
        self.expect_all_keys(store)

    def check_smaller_member(self, store, kept=0.55, notes=None):
        """The others go on until its volume cannot hold their data. After the deletes, the data
        takes the share `kept` of it, which does not fit beside its old state."""
        mib = VOLUME_MIB[store.kind]
        store.begin_on_volumes(4 * mib, 4 * mib, mib)
        while len(store.keys) * store.size < 1.2 * (mib << 20):
            until(store.put_next)
        store.await_status("node 3 ")
        self.assertTrue(store.is_full(3))
        self.assertNotIn(GIVES_UP, store.nodes[3].log())
        if notes:
            notes.touch()
        delete(store, store.keys[int(kept * (mib << 20) / store.size):], 1, 2)
        if notes:
            store.await_uptime(15)  # longer than a member waits before it gives up
            self.assertNotIn(GIVES_UP, store.nodes[3].log())
            notes.unlink()
        store.nodes[3].await_line(GIVES_UP)
        # The node holds on to the space of its state.
        with taking_space(store.path / "n3"):
            store.nodes[3].await_line("is whole again")
        await_whole(store)
        self.expect_all_keys(store)


class Short(OnVolumes):
    def test_a_full_store_is_rebuilt_restored_and_emptied(self):
        self.for_each(STORES, self.check_life_of_full_store)

    def test_a_node_that_cannot_hold_the_snapshot_says_so_and_writes_nothing(self):
        def check(store):
            store.begin_on_volumes(200, 200, 200)
            while len(store.keys) < 40:
                until(store.put_next)
            store.mount_new_volume(3, 24)
            store.again(3)
            status = store.await_status("node 3 cannot catch up: the leader's snapshot needs")
            self.assertRegex(status.stdout, r"(?m)^3 .* full ")
            self.assertIn("has no space for the leader's snapshot", store.nodes[3].log())
            with open(f"/proc/{store.nodes[3].process.pid}/io", encoding="ascii") as counts:
                self.assertLess(int(re.search(r"wchar: (\d+)", counts.read())[1]), 8 << 20)
            delete(store, store.keys[2:], 1, 2)
            await_whole(store)

        self.for_each(("map", "mvcc"), check, size=LARGE_VALUE)

    def test_a_restore_that_cannot_fit_says_so_before_it_writes(self):
        def check(store):
            store.found()
            while len(store.keys) < 24:
                until(store.put_next)
            insist(store.ctl, "backup", "saved")
            store.kill(1)
            shutil.rmtree(store.path / "n1")
            store.mount_new_volume(1, 8)
            self.assertIn("the restored data needs",
                          store.launch_first("--restore=saved").await_exit(3))

        self.for_each(("map", "controller"), check, size=LARGE_VALUE)

    def test_one_full_member_costs_the_others_no_history(self):
        def check(store):
            store.begin_on_volumes()
            leader = until(lambda: store.json("status")[1].get("leader"))
            stored = json.loads(store.do("put", "a1", "first", "--format=json"))["revision"]
            store.do("put", "a1", "second")
            store.fill_by_other_program(leader % 3 + 1)
            for key in ("z1", "z2", "z3"):
                store.do("delete", key)
                until(store.is_at_rest)
            store.do("restore", "a1", str(stored))
            self.assertEqual(store.do("get", "a1").strip(), "first")

        self.for_each(("controller",), check)

    def test_a_member_that_cannot_free_space_gives_up_its_state(self):
        self.for_each(("mvcc",), self.check_smaller_member, size=LARGE_VALUE)


class Long(OnVolumes):
    def test_a_store_that_fills_most_of_its_volumes_is_rebuilt_and_restored(self):
        self.for_each(STORES, lambda store: self.check_life_of_full_store(store, 400),
                      size=LARGE_VALUE)

    def test_a_smaller_member_of_the_other_stores_gives_up_its_state(self):
        self.for_each(("map", "partition"), self.check_smaller_member, size=LARGE_VALUE)

    def test_the_map_deletes_no_file_of_an_operator_for_space(self):
        self.for_each(("map",), lambda store: self.check_smaller_member(
            store, notes=store.path / "n3/store/notes"), size=LARGE_VALUE)

    def test_a_member_that_has_missed_much_is_rebuilt_although_two_states_do_not_fit(self):
        def check(store):
            store.begin_on_volumes(600, 600, 600)
            while bytes_of_state(store) < 270 << 20:
                until(store.put_next)
            store.kill(3)
            for _ in range(70):
                until(store.put_next)
            store.again(3)
            await_whole(store)
            self.assertIn(GIVES_UP, store.nodes[3].log())
            self.expect_all_keys(store)

        self.for_each(("mvcc", "controller"), check, size=LARGE_VALUE)

    def test_a_full_node_is_defragmented_after_a_fifth_was_deleted(self):
        def check(store):
            store.mount_new_volume(1, 660)
            store.found()
            while any(store.put_next() or not store.is_full(1) for _ in range(2)):
                pass
            delete(store, store.keys[::5], 1)
            self.assertLess(bytes_of_state(store), 1.05 * len(store.keys) * store.size)
            until(store.put_next)

        self.for_each(("mvcc",), check, size=LARGE_VALUE)


if __name__ == "__main__":
    enter_mount_namespace()
    main("programs")
