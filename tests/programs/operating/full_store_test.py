"""The cures for three nodes on full volumes: full_store_test.py PROGRAMS."""

import unittest

from support import insist, main, until
from support.slipping_store import PAIRS
from support.small_store import NODES, SmallStore, enter_mount_namespace


class FullStore(unittest.TestCase):
    def for_each(self, kinds, check):
        for kind in kinds:
            with self.subTest(kind), SmallStore(kind) as store:
                check(store.begin_on_volumes())

    def test_a_full_store_moves_to_larger_disks_and_takes_a_new_node(self):
        def check(store):
            store.fill()
            store.await_uptime(1)
            # As the manual says, a member that cannot catch up moves first.
            members = {one["node"]: one for one in store.json("status")[1]["members"]}
            first, second = sorted(NODES, reverse=True, key=lambda n: (
                members[n].get("space_wanted", 0), members[n].get("lag", 0), n))[:2]
            store.leave_volume(first)
            store.launch(4, f"--join-to={store.address(first)}")
            store.await_serving(4)
            store.leave_volume(second)
            until(store.put_next)
            self.assertEqual(store.do("get", "a1", store.at(4)).strip(), PAIRS["a1"])

        self.for_each(("map", "mvcc", "controller", "partition"), check)

    def test_deleting_half_of_the_keys_frees_all_nodes(self):
        def check(store):
            store.fill()
            until(store.is_at_rest)
            for key in store.keys[::2]:
                store.do("delete", key)
            if store.kind == "mvcc":
                store.defragment()
            store.await_serving(*NODES)
            until(store.put_next)

        self.for_each(("mvcc", "ring"), check)

    def test_one_full_node_is_no_outage(self):
        def check(store):
            leader = until(lambda: store.json("status")[1].get("leader"))
            store.fill_by_other_program(leader)
            until(store.put_next)
            status = insist(store.ctl, "status", text=True)
            self.assertIn(f"node {leader} has a full disk", status.stdout)

        self.for_each(("partition",), check)


if __name__ == "__main__":
    enter_mount_namespace()
    main("programs")
