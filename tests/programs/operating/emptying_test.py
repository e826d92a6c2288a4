"""What is committed can be applied, and a full store can be emptied on the volume that it has:
emptying_test.py PROGRAMS."""

import contextlib
import json
import random
import re
import subprocess
import unittest

import grpc

from support import STORES, ask_http, insist, main, until
from support.calls import compile_messages
from support.growing_store import to_lines
from support.slipping_store import PAIRS
from support.small_store import NODES, VOLUME_MIB, SmallStore, enter_mount_namespace

PREFIX = "/sessions/"
LEASE = 7
FULL = "etcdserver: mvcc: database space exceeded"
ETCD = compile_messages("network/etcd")


def random_key(size):
    return (PREFIX + random.randbytes(size // 2).hex()).encode()


def bytes_in(folder, pattern):
    """A compaction may remove a file meanwhile."""
    total = 0
    for one in folder.rglob(pattern):
        with contextlib.suppress(FileNotFoundError):
            total += one.stat().st_size
    return total


def tear_tail(segment):
    """As a power cut does to a write that was not synced yet."""
    with open(segment, "r+b") as file:
        file.seek((len(file.read().rstrip(b"\0")) // 512 + 2) * 512)
        file.write(random.randbytes(512))


class Mvcc:
    """A client of node 1 of a SmallStore, with the commands that `status` advises."""

    def __init__(self, store):
        self.store = store
        self.channel = grpc.insecure_channel(store.address(1), [
            ("grpc.enable_http_proxy", 0), ("grpc.max_receive_message_length", -1)])

    def attempt(self, method, request):
        """Returns the error, or nothing."""
        try:
            self.channel.unary_unary(f"/etcdserverpb.{method}")(request.SerializeToString(), 120)
        except grpc.RpcError as error:
            return error.details()
        return None

    def fill(self, key_size, lease=0):
        """Returns all keys that the store may have."""
        keys = []
        refusals = 0
        while refusals < 2:
            new = [random_key(key_size) for _ in range(min(128, (1 << 20) // key_size))]
            keys += new
            error = self.attempt("KV/Txn", ETCD.TxnRequest(success=[
                ETCD.RequestOp(request_put=ETCD.PutRequest(key=key, value=b"v", lease=lease))
                for key in new]))
            refusals = refusals + 1 if error and "space exceeded" in error else 0
            if refusals == 1:  # it may still gain space from its log
                self.store.await_uptime(1)
        return sorted(keys)

    def etcdctl(self, *words):
        return self.store.run("etcdctl", "--endpoints", self.store.address(1),
                              "--command-timeout=120s", *words, text=True)

    def get(self, *words):
        return json.loads(insist(self.etcdctl, "get", "--limit=1", "-wjson", *words).stdout)

    def count(self):
        return self.get("--prefix", PREFIX).get("count", 0)

    def clean_up(self):
        self.etcdctl("compact", str(self.get("none")["header"]["revision"]))
        insist(self.etcdctl, "defrag", "--cluster")


class Case(unittest.TestCase):
    def expect_reads_and_backup(self, store):
        self.assertEqual(store.do("get", "a1").strip(), "1")
        (store.path / "saved").unlink(missing_ok=True)
        insist(store.ctl, "backup", "saved", "--timeout=120")

    def empty_by_advice(self, mvcc):
        while (refused := mvcc.etcdctl("del", "--prefix", PREFIX)).returncode != 0:
            self.assertIn("database space exceeded", refused.stderr)
            if end := re.search(r"up to the range end '([^']+)'", refused.stderr):
                mvcc.etcdctl("del", PREFIX, end[1])
            mvcc.clean_up()
        self.assertEqual(mvcc.count(), 0)
        mvcc.clean_up()
        until(mvcc.store.put_next)

    def check_large_deletes(self, *sizes_in_mib):
        """The last volumes are the smallest, and node 1 leads."""
        with SmallStore("mvcc") as store:
            mvcc = Mvcc(store.begin_on_volumes(*sizes_in_mib))
            self.assertIsNone(mvcc.attempt("Lease/LeaseGrant",
                                           ETCD.LeaseGrantRequest(ID=LEASE, TTL=3600)))
            mvcc.fill(1000, LEASE)
            status = store.await_status("has a full disk").stdout
            count = mvcc.count()
            everything = ETCD.DeleteRangeRequest(key=b"/sessions/", range_end=b"/sessions0")
            for method, request in (
                    ("KV/DeleteRange", everything),
                    ("KV/Txn", ETCD.TxnRequest(
                        failure=[ETCD.RequestOp(request_delete_range=everything)])),
                    ("Lease/LeaseRevoke", ETCD.LeaseRevokeRequest(ID=LEASE))):
                error = until(lambda: (one := mvcc.attempt(method, request)) != FULL and [one])[0]
                self.assertRegex(str(error), FULL + r": .* its first \d+ keys would fit")
            self.assertEqual(mvcc.count(), count)
            self.expect_reads_and_backup(store)
            self.assertIn("`etcdctl defrag --cluster`", status)
            advice = until(lambda: re.search(r"(\d+) keys would fit, up to the range end '(.+)'",
                                             mvcc.attempt("KV/DeleteRange", everything)))
            insist(mvcc.etcdctl, "del", PREFIX, advice[2])
            self.assertEqual(count - mvcc.count(), int(advice[1]))
            self.empty_by_advice(mvcc)

    def check_emptying(self, kind, mib, key_size=1000):
        """By the commands that `status` advises."""
        with self.subTest(kind), SmallStore(kind) as store:
            store.mount_new_volume(1, mib)
            store.found().load(PAIRS)
            while store.ctl("import", "-", *store.space, text=True, input=to_lines(
                    {random_key(key_size).decode(): "v" for _ in range(500)})).returncode == 0:
                pass
            if kind == "mvcc":
                while store.ctl("delete", "--prefix", PREFIX, "--timeout=2").returncode != 0:
                    self.expect_reads_and_backup(store)
                    Mvcc(store).clean_up()
                Mvcc(store).clean_up()
            else:
                deleted = store.ctl("delete", "--prefix", PREFIX, *store.space, "--timeout=120")
                self.assertEqual(deleted.returncode, 0, deleted.stderr)
            self.assertEqual(store.pairs(PREFIX), {})
            self.expect_reads_and_backup(store)
            until(store.put_next)


class Short(Case):
    def test_a_delete_that_does_not_fit_is_refused_with_what_would(self):
        self.check_large_deletes(70)

    def test_space_that_others_have_taken_does_not_count_against_deletes(self):
        with SmallStore("mvcc") as store:
            mvcc = Mvcc(store.begin_on_volumes(300))
            for taken_mib in (0, 200):
                (store.path / "n1/other").write_bytes(bytes(taken_mib << 20))
                store.await_uptime(1)
                insist(mvcc.etcdctl, "put", PREFIX + "one", "v")
                deleted = mvcc.etcdctl("del", "--prefix", PREFIX)
                self.assertEqual(deleted.stdout.strip(), "1", deleted.stderr)

    def test_each_full_store_of_long_keys_is_emptied(self):
        for kind in STORES:
            self.check_emptying(kind, VOLUME_MIB[kind])

    def test_the_end_of_a_lease_waits_for_space_and_holds_up_no_other(self):
        with SmallStore("mvcc") as store:
            mvcc = Mvcc(store.begin_on_volumes(70))
            for lease in (LEASE, LEASE + 1):
                mvcc.attempt("Lease/LeaseGrant", ETCD.LeaseGrantRequest(ID=lease, TTL=5))
            keepers = [subprocess.Popen(["etcdctl", "--endpoints", store.address(1), "lease",
                                         "keep-alive", str(lease)], stdout=subprocess.DEVNULL)
                       for lease in (LEASE, LEASE + 1)]
            try:
                insist(mvcc.etcdctl, "put", "lock", "mine", f"--lease={LEASE + 1}")
                mvcc.fill(1000, LEASE)
            finally:
                for keeper in keepers:
                    keeper.kill()
                    keeper.wait()
            until(lambda: "puts off the end of lease" in store.nodes[1].log())
            until(lambda: "kvs" not in mvcc.get("lock"))
            self.assertGreater(mvcc.count(), 0)
            self.empty_by_advice(mvcc)
            until(lambda: "found 0 leases" in mvcc.etcdctl("lease", "list").stdout)

    def test_a_batch_of_a_controller_that_does_not_fit_is_refused_with_what_would(self):
        def send(items):
            return ask_http(store.address(1), "POST", "/v1/kv/app/batch", {"items": items},
                            {"Authorization": "Bearer " + store.environment["PLUMBCTL_TOKEN"]})

        with SmallStore("controller") as store:
            store.begin_on_volumes(100)
            keys = []
            while not store.is_full(1):
                while not store.is_full(1):
                    new = [f"big{len(keys) + n}" for n in range(4)]
                    if send([{"key": key, "value": random.randbytes(100_000).hex()}
                             for key in new])[0] == 200:
                        keys += new
                store.await_uptime(2)  # it may still gain space from its log
            deletes = [{"key": key, "delete": True} for key in keys[:160]]
            status, body = send(deletes)
            self.assertEqual(status, 507, body)
            advice = until(lambda: re.search(rb"its first (\d+) items would fit", send(deletes)[1]))
            until(lambda: send(deletes[:int(advice[1])])[0] == 200)
            self.expect_reads_and_backup(store)

    def test_a_ring_returns_the_space_of_deleted_values(self):
        with SmallStore("ring", size=500_000) as store:
            store.found()
            while len(store.keys) < 100:
                until(store.put_next)
            store.do("delete", "--prefix", "key00")
            until(lambda: bytes_in(store.path / "n1", "*.[sw][sa][tl]") < 16 << 20)

    def test_a_ring_reads_after_a_power_cut_on_volumes_without_space(self):
        with SmallStore("ring") as store:
            store.begin_on_volumes()
            store.kill(*NODES)
            for n in NODES:
                tear_tail(max(store.path.glob(f"n{n}/**/*.wal")))
                for reserve in store.path.glob(f"n{n}/**/reserve"):
                    reserve.unlink()
                with open(store.path / f"n{n}/filler", "ab", buffering=0) as filler:
                    with contextlib.suppress(OSError):
                        while filler.write(bytes(1024)):
                            pass
                store.again(n)
            until(lambda: "waits for disk space" in store.nodes[1].log() or store.is_ready(1))
            self.assertNotIn("waits for disk space", store.nodes[1].log())
            self.assertEqual(store.do("get", "a1").strip(), "1")

    def test_status_names_a_lack_of_inodes(self):
        with SmallStore("map") as store:
            (store.path / "n1").mkdir()
            subprocess.run(["mount", "-t", "tmpfs", "-o", "size=200m,nr_inodes=100", "none",
                            store.path / "n1"], check=True)
            store.found()
            made = 0
            while not store.is_full(1):
                with contextlib.suppress(OSError):
                    while True:
                        (store.path / f"n1/other{made}").touch()
                        made += 1
                store.put_next()
            self.assertNotIn("delete keys", store.await_status("has no free inodes", 1).stdout)

    def test_a_partition_does_not_blame_its_leader_for_a_full_follower(self):
        with SmallStore("partition") as store:
            store.begin_on_volumes(200, 60, 60)
            refusal = until(lambda: re.search(".* disk is full.*", store.ctl(
                "put", f"key{random.random()}", "-", input=random.randbytes(200_000).hex(),
                text=True).stderr))
            self.assertIn("a follower's disk is full", refusal[0])


class Long(Case):
    def test_a_delete_that_does_not_fit_on_the_followers_is_refused(self):
        self.check_large_deletes(400, 70, 70)

    def test_a_store_that_is_larger_than_its_reserve_is_emptied_by_ranges(self):
        self.check_large_deletes(400)

    def test_such_a_store_is_emptied_key_by_key(self):
        for kind in ("mvcc", "partition", "ring"):
            self.check_emptying(kind, 320, key_size=4000)

    def test_the_history_of_very_long_keys_is_compacted(self):
        with SmallStore("mvcc") as store:
            mvcc = Mvcc(store.begin_on_volumes(300))
            keys = [random_key(1_000_000) for _ in range(5)]
            while not store.is_full(1):
                mvcc.attempt("KV/Put", ETCD.PutRequest(key=random.choice(keys), value=b"v"))
            self.empty_by_advice(mvcc)

    def test_a_store_of_very_long_keys_is_emptied(self):
        def delete(key):
            refusal = mvcc.attempt("KV/DeleteRange", ETCD.DeleteRangeRequest(key=key))
            if refusal:
                mvcc.clean_up()
            return not refusal

        with SmallStore("mvcc") as store:
            mvcc = Mvcc(store.begin_on_volumes(400))
            for key in mvcc.fill(1_000_000):
                until(lambda key=key: delete(key))
            mvcc.clean_up()
            until(store.put_next)


if __name__ == "__main__":
    enter_mount_namespace()
    main("programs")
