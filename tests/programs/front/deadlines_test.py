"""No lease or TTL ends early: deadlines_test.py PROGRAMS CLOCK_AHEAD_LIBRARY.

The cases wait for times to live, so the stores run at once.
"""

import concurrent.futures
import unittest

from support import PATIENT_CTL, given, insist, main, until
from support.slipping_store import SlippingStore

STORES = ("mvcc", "controller", "partition")
TTL_SECONDS = 20
ABSENT = 1  # exit status of plumbctl


class Deadlines(unittest.TestCase):
    def check_each_store(self, check):
        def run(kind):
            with SlippingStore(kind) as store:
                check(store)

        with concurrent.futures.ThreadPoolExecutor(len(STORES)) as pool:
            runs = {kind: pool.submit(run, kind) for kind in STORES}
        for kind, done in runs.items():
            with self.subTest(kind):
                done.result()

    def has(self, store, key):
        words = ("get", key, *store.space, PATIENT_CTL)
        return insist(store.ctl, *words, codes=(0, ABSENT)).returncode == 0

    def restore_with_late_members(self, store):
        store.found()
        store.do("put", "held", "1", f"--ttl={TTL_SECONDS}")
        insist(store.ctl, "backup", "saved", PATIENT_CTL)
        store.unmount(1)
        flags = ["--join-to=" + ",".join(map(store.address, (1, 2, 3)))]
        restored = store.plumbd("init", *store.command(1, *flags, "--restore=saved"))
        self.assertEqual(restored.returncode, 0, restored.stderr)
        store.launch(1, *flags).await_line("listed nodes have joined")
        until(lambda: any(member.get("uptime_seconds", 0) > TTL_SECONDS + 1
                          for member in store.json("status")[1].get("members", [])),
              store.nodes[1].log)
        for n in (2, 3):
            store.launch(n, *flags)
        self.assertTrue(self.has(store, "held"))

    def test_no_time_passes_while_a_restored_cluster_waits_for_its_members(self):
        self.check_each_store(self.restore_with_late_members)

    def jump_ahead(self, store):
        jumped = store.path / "jumped"
        alone = store.command(1, "--node=1", f"--peer=1={store.peer(1)}")
        store.nodes[1].execute(store.programs / "plumbd", *alone, variables={
            "LD_PRELOAD": given.clock_ahead, "CLOCK_AHEAD_WHILE": str(jumped)}).await_ready()
        store.do("put", "held", "1", "--ttl=3600")
        for step in (jumped.touch, jumped.unlink):
            step()
            store.do("put", "brief", "1", "--ttl=1")
            until(lambda: not self.has(store, "brief"))
            self.assertTrue(self.has(store, "held"))

    def test_a_clock_that_jumps_ends_no_key(self):
        self.check_each_store(self.jump_ahead)


if __name__ == "__main__":
    main("programs", "clock_ahead")
