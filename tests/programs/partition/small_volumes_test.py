"""Partitions on volumes of 90 MiB: small_volumes_test.py PROGRAMS.

It runs in a mount namespace of its own, and is skipped if this user may not create one."""

import itertools
import os
import subprocess
import unittest

from support import enter_namespaces, main, until
from support.slipping_store import PAIRS, SlippingStore

VALUES_THAT_FIT = 50  # half of the volume; the other half is the reserve


class SmallVolumes(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(SlippingStore("partition"))
        for n in (1, 2, 3, 4):
            volume = self.store.path / f"n{n}"
            volume.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=90m", "none", volume], check=True)
            self.addCleanup(subprocess.run, ["umount", volume], check=True)
            self.addCleanup(self.store.kill, n)

    def test_a_small_store_gets_its_copies_and_a_drain_names_its_obstacle(self):
        store = self.store.begin(nodes=4)
        self.assertEqual(store.pairs(), PAIRS)
        drain = store.spawn(store.programs / "plumbctl", "members", "drain", "1",
                            stderr=subprocess.PIPE)
        self.assertIn(b"replicas left on node 1", drain.stderr.readline())
        self.assertIsNone(drain.poll())

    def test_expired_keys_free_a_full_disk_without_writes(self):
        self.check_expiry(self.store.found("--partition-mib-max=2"))

    def test_expired_keys_also_leave_a_partition_without_a_log(self):
        self.check_expiry(self.store.found("--policy=disk"))

    def check_expiry(self, store):
        def put(key, *flags):
            return store.ctl("put", key, "-", "--timeout=2", *flags, input=os.urandom(900_000))

        # On a slow machine keys expire meanwhile, so more are written than fit at one time.
        for n in itertools.count():
            if put(f"event{n:04}", "--ttl=25").returncode != 0 or n > VALUES_THAT_FIT:
                if "its disk is full" in store.nodes[1].log():
                    break

        def is_empty():
            plan = store.json("partition", "plan")[1]
            return plan.get("at_rest") and plan["nodes"][0]["bytes"] == 0

        until(is_empty, store.nodes[1].log)
        self.assertEqual(store.do("list"), "")
        for later in range(min(n, VALUES_THAT_FIT) // 2):
            until(lambda: put(f"later{later}").returncode == 0, store.nodes[1].log)


if __name__ == "__main__":
    enter_namespaces("--mount")
    main("programs")
