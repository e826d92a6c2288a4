"""Backups and drains keep all partitions and all copies: copies_test.py PROGRAMS."""

import unittest

from support import PATIENT_CTL, Cluster, insist, main
from support.growing_store import Store


class Copies(unittest.TestCase):
    def test_a_backup_right_after_the_first_start_has_all_partitions(self):
        """With many partitions, the start takes longer than plumbctl needs to connect."""
        cuts = [f"--split-at=k{number:02}" for number in range(30)]
        for _ in range(3):
            with Cluster("partition", *cuts, members=[1]) as store:
                store[1].launch()
                store[1].insist("backup", "saved")
                store.empty(1)
                store[1].start("--restore=saved")
                listed = insist(store.ctl, "partition", "list", "--format=json").stdout
                self.assertEqual(listed.count(b'"policy"'), 31, listed)
                store[1].insist("put", "color", "blue")

    def test_a_drain_gives_up_a_copy_only_with_consent(self):
        with Store("partition") as store:
            def nodes():
                return [one["nodes"] for one in store.json("partition", "list")[1]["partitions"]]

            store.found("--split-at=m").grow(2, 3).await_three_copies()
            for command in ("partition", "members"):
                refused = insist(store.ctl, command, "drain", 3, PATIENT_CTL, codes=(0, 1),
                                 text=True)
                self.assertIn("`plumbctl partition drain 3 --accept-loss`", refused.stderr)
            self.assertEqual(list(map(sorted, nodes())), [[1, 2, 3]] * 2)
            store.do("partition", "drain", 3, "--accept-loss")
            self.assertEqual(list(map(sorted, nodes())), [[1, 2]] * 2)
            # Node 3 can take the copies of another one.
            store.do("partition", "drain", 2)
            self.assertEqual(list(map(sorted, nodes())), [[1, 3]] * 2)


if __name__ == "__main__":
    main("programs")
