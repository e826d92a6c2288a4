"""A repair ends under load, and never leaves a store weaker: repairs_test.py PROGRAMS."""

import base64
import contextlib
import os
import shutil
import subprocess
import unittest

from support import (NODES, PATIENT_CTL, PATIENT_ETCDCTL, RAFT_STORES, Cluster, ask_http, bytes_in,
                     in_background, main, until)
from support.disk_node import value_of
from support.leaders import await_leader
from support.narrow_link import NarrowLink
from support.other_program import taking_space
from support.small_store import enter_mount_namespace
from support.writers import DONE, Writers

SIZE = 30_000
MB = 1_000_000
# A leader keeps a quarter of a MiB in memory for a follower.
SHORT_LOG = ("--segment-kib=64", "--log-mib-max=1")
GIVES_UP = "it deletes its state"
BEGINS_AGAIN = "its repair begins again"
WRITE_SECONDS = 10


class Store(Cluster):
    """Node 3 is behind a link. With `mib`, the nodes have volumes of these sizes."""

    def __init__(self, kind, *flags, mib=()):
        if kind == "partition" and flags == SHORT_LOG:
            flags += ("--entry-mib-max=4",)
        super().__init__(kind, *flags)
        for node, size in zip(self, mib):
            node.data.mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", f"size={size}m", "none", node.data],
                           check=True)
            self.callback(subprocess.run, ["umount", "--lazy", node.data], check=True)
        self.link = NarrowLink(self[3])

    def begin(self):
        self.start()
        for node in self:
            node.insist("put", "first", "1")
        return self

    def lead_at_first(self):
        """Node 3 does not run. Returns the writers of node 1."""
        until(lambda: await_leader([self[1], self[2]])[0] is self[1]
              or self.ctl("transfer", "1").returncode == 0)
        self[1].insist("put", "first", "1")
        return Writers(self[1])

    def fill(self, writers, megabytes):
        for key in map("key{}".format, range(megabytes * MB // SIZE)):
            until(lambda key=key: writers.put(key, value_of(key, SIZE).decode()) == DONE)

    def writing(self, writers, share, size=SIZE):
        """Overwrites eight keys, with this share of what the link carries. A repair would compress
        equal values to nothing."""
        carried, numbers = self.link.carried, []

        def write():
            if len(numbers) * size < share * (self.link.carried - carried):
                numbers.append(len(numbers))
                value = value_of(numbers[-1], size).decode()
                writers.put(f"hot{numbers[-1] % 8}", value, WRITE_SECONDS)

        return in_background(write, pause=0.002)

    def member(self, number):
        members = self.json("status")[1].get("members", [])
        return next((one for one in members if one["node"] == number), {})

    def has_caught_up(self, number):
        """A member that is being rebuilt has a second row, whose lag stays."""
        return self.member(number).get("lag", 100) < 10 and self.is_ready(number)

    def is_ready(self, number):
        with contextlib.suppress(ConnectionError):
            return ask_http(self[number].address, "GET", "/readyz")[0] == 200
        return False

    def await_uptime(self, seconds):
        """Until node 1 has run that much longer, by its own clock."""
        begun = until(lambda: self.member(1).get("uptime_seconds"))
        until(lambda: self.member(1).get("uptime_seconds", 0) > begun + seconds)

    def gave_up(self):
        return [node.number for node in self if GIVES_UP in node.log(all_starts=True)]

    def other_program(self, *numbers):
        """It also gets the reserves, for which it would otherwise race with the nodes."""
        for number in numbers:
            (self[number].data / "store/log/reserve").unlink(missing_ok=True)
        return taking_space(*(self[number].data for number in numbers))


class OfEachStore(unittest.TestCase):
    def for_each(self, kinds, check, *flags, **options):
        for kind in kinds:
            with self.subTest(kind), Store(kind, *flags, **options) as store:
                check(store.begin())

    def check_catching_up(self, store, empties, megabytes=6, rate=2 * MB, leader_free=None):
        store.empty(3) if empties else store.kill(3)
        writers = store.lead_at_first()
        store.fill(writers, megabytes)
        if leader_free:
            with open(store[1].data / "other", "wb", buffering=0) as other:
                while shutil.disk_usage(store[1].data).free > leader_free:
                    other.write(bytes(MB))
        store.link.rate = rate
        carried = store.link.carried
        with store.writing(writers, 1 / 3):
            store[3].launch()
            until(lambda: store.link.carried - carried > megabytes * MB / 2)
            # The snapshot and a third of all bytes would be half as much.
            until(lambda: store.has_caught_up(3)
                  or store.link.carried - carried > 4 * megabytes * MB, seconds=600)
            self.assertLess(store.link.carried - carried, 4 * megabytes * MB)
        self.assertNotIn(BEGINS_AGAIN, store.logs())
        self.assertNotIn("its address is not known", store.logs())
        until(lambda: sum(bytes_in(node.data / "store/backlog") for node in store) == 0)


class CatchingUp(OfEachStore):
    def test_a_member_that_needs_a_snapshot_catches_up_under_steady_writes(self):
        self.for_each(RAFT_STORES, lambda store: self.check_catching_up(store, False), *SHORT_LOG)

    def test_so_does_a_member_with_a_new_disk(self):
        self.for_each(("mvcc",), lambda store: self.check_catching_up(store, True), *SHORT_LOG)

    def test_a_link_that_is_narrower_than_the_writes_holds_no_writer_and_is_reported(self):
        def check(store):
            store.kill(3)
            writers = store.lead_at_first()
            store.fill(writers, 2)
            store.link.rate = MB / 4
            with store.writing(writers, 16, 4 * SIZE):
                store[3].launch()
                until(lambda: store.member(3).get("repair_attempts"))
                self.assertIn("its repair has begun again", store.ctl("status", text=True).stdout)
                # Before that, a transfer may have timed out, which only its receiver reports.
                until(lambda: BEGINS_AGAIN in store[1].log())
            self.assertIn(BEGINS_AGAIN, store[3].log())
            self.assertNotIn("slows writes", store[1].log())
            store.link.rate = None
            until(lambda: store.has_caught_up(3) and "repair_attempts" not in store.member(3))

        self.for_each(("map",), check, *SHORT_LOG)


class LackOfSpace(OfEachStore):
    """With default flags."""

    def overwrite(self, writers, times, size=10 * SIZE):
        for n in range(times):
            until(lambda n=n: writers.put(f"hot{n % 8}", "v" * size, WRITE_SECONDS) == DONE)

    def check_follower(self, store):
        store.kill(3)
        writers = store.lead_at_first()
        store[3].start()
        self.overwrite(writers, 50)
        until(lambda: store.has_caught_up(3))
        watches = self.begin_watches(store) if store.kind == "mvcc" else []
        with store.other_program(3):
            self.overwrite(writers, 150)  # The follower now needs a snapshot.
            store[2].insist("put", "watched", "late")
            store.await_uptime(14)  # longer than a member waits before it gives up
            self.assertEqual(store.gave_up(), [])
            for watch in watches:
                until(lambda watch=watch: b"late" in (watch.stdout.read() or b""))
            if store.kind != "partition":
                self.expect_refusals(store)
            for path in ("/livez", "/metrics"):
                self.assertEqual(ask_http(store[3].address, "GET", path)[0], 200)
            store.kill(1)
        store[3].insist("put", "last", "1")

    def begin_watches(self, store):
        """Each client chooses one of two members."""
        store[2].insist("put", "watched", "early")
        watches = [store.spawn("etcdctl", "--endpoints", store.servers_of(3, 2), "watch", "watched",
                               "--rev=1") for _ in range(8)]
        for watch in watches:
            self.assertIn(b"early\n", watch.stdout)
            os.set_blocking(watch.stdout.fileno(), False)
        return watches

    def expect_refusals(self, store):
        until(lambda: "node 3 cannot follow the log" in store.ctl("status", text=True).stdout)
        request = {"controller": ("GET", "/v1/kv/app/first"),
                   "mvcc": ("POST", "/v3/kv/range", {"key": base64.b64encode(b"first").decode()})}
        if store.kind in request:
            until(lambda: b"cannot follow the log" in
                  ask_http(store[3].address, *request[store.kind])[1])
        got = store.ctl("get", "first", "--servers", store.servers_of(3, 2), PATIENT_CTL)
        self.assertEqual(got.stdout, b"1", got.stderr)
        for _ in range(6 if store.kind == "mvcc" else 0):
            put = store.run("etcdctl", "--endpoints", store.servers_of(3, 2), *PATIENT_ETCDCTL,
                            "put", "other", "1")
            self.assertEqual(put.returncode, 0, put.stderr)


class Follower(LackOfSpace):
    def test_without_space_it_keeps_its_copy_and_sends_its_clients_away(self):
        self.for_each(("mvcc", "controller"), self.check_follower, mib=(400, 400, 150))


class Partitions(LackOfSpace):
    def test_a_node_keeps_one_of_two_copies_while_the_third_node_answers_and_lags(self):
        def check(store):
            store.kill(3)
            writers = store.lead_at_first()
            store.link.rate = MB / 4
            store[3].start()
            self.overwrite(writers, 500, SIZE)
            with store.other_program(2):
                with in_background(lambda: writers.put("more", "v" * SIZE, 1)):
                    store.await_uptime(20)
                self.assertEqual(store.gave_up(), [])

        self.for_each(("partition",), check, "--inflight-kib=32", "--append-kib=32",
                      mib=(150,) * 3)

    def test_with_all_volumes_full_they_go_on_reading_under_the_same_leader(self):
        def check(store):
            writers = Writers(store[1])
            with store.other_program(*NODES):
                until(lambda: writers.put("more", "v" * 10 * SIZE, 1) != DONE
                      and sum(store.member(n).get("disk") == "full" for n in NODES) >= 2)
                _, term = await_leader(store)
                store.await_uptime(14)
                for node in store:
                    self.assertEqual(node.insist("get", "first"), b"1")
                # A busy machine may cause an election.
                self.assertLess(await_leader(store)[1], term + 2)

        self.for_each(("partition",), check, mib=(60,) * 3)


class Long(LackOfSpace):
    def test_a_follower_of_the_other_stores_keeps_its_copy(self):
        self.for_each(("map", "partition"), self.check_follower, mib=(400, 400, 150))

    def test_a_member_catches_up_with_default_flags(self):
        self.for_each(RAFT_STORES, lambda store: self.check_catching_up(store, True, 120, 10 * MB))

    def test_a_member_catches_up_behind_a_link_of_one_megabit(self):
        self.for_each(("map",), lambda store: self.check_catching_up(store, False, 2, MB / 8),
                      *SHORT_LOG)

    def test_a_leader_that_is_short_of_space_slows_the_writers(self):
        def check(store):
            self.check_catching_up(store, False, 30, leader_free=8 * MB)
            self.assertIn("slows writes until node 3 has caught up", store[1].log())

        self.for_each(("mvcc",), check, *SHORT_LOG, mib=(200,) * 3)


if __name__ == "__main__":
    enter_mount_namespace()
    main("programs")
