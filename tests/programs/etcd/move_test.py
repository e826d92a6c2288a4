"""Data moves from etcd to plumbd and back: move_test.py PROGRAMS.

The variable ETCD names another server. An etcdutl on the PATH replaces etcdctl for restores."""

import hashlib
import json
import random
import unittest

from support import NODES, Node, etcd, main
from support.etcd_json import ALL_KEYS, Gateway

THEIRS, OURS = "etcd", "mvcc as etcd"
KEYS = [b"\0", b"\0\0", b"a\0b", b"\xff\xff", "ключ".encode(), b"long" * 2000,
        *(b"k%d" % number for number in range(20))]
ROOT = f"--user={etcd.USER}:{etcd.PASSWORD}"


def write_history(store, draw, steps):
    """Ends with a put, because etcd 3.4 loses the event of a delete in the compacted revision."""
    def grant():
        return store.call("lease/grant", TTL=draw.randrange(5000, 9000))["ID"]

    def put(key):
        return {"key": key, "value": draw.randbytes(draw.choice((0, 5, 5, 300, 5000))),
                "lease": draw.choice((0, 0, *leases))}

    leases = [grant(), grant()]
    for _ in range(steps):
        kind, keys = draw.randrange(20), sorted(draw.sample(KEYS, 4))
        if kind == 0:
            store.call("lease/revoke", ID=leases.pop(0))
            leases.append(grant())
        elif kind < 4:
            store.call("kv/deleterange", key=keys[0], range_end=keys[1] if kind == 1 else b"")
        elif kind < 9:
            store.call("kv/txn", success=[{"request_delete_range": {"key": keys.pop(1)}},
                                          *({"request_put": put(key)} for key in keys[::-1])])
        else:
            store.call("kv/put", **put(keys[0]))
    store.call("kv/put", key=b"large", value=draw.randbytes(1_400_000))
    store.call("kv/put", key=b"large", value=b"small")
    return store.revision()


def add_accounts(store):
    store.call("auth/role/add", name="reader")
    for kind, key, end in (("READ", b"k", b"l"), ("READWRITE", b"o", b""), ("WRITE", b"x", b"\0")):
        store.call("auth/role/grant", name="reader",
                   perm={"permType": kind, "key": key, "range_end": end})
    store.call("auth/user/add", name="machine", options={"no_password": True})
    for name, password, role in ((etcd.USER, etcd.PASSWORD, "root"), ("app", "wört", "reader")):
        store.call("auth/user/add", name=name, password=password)
        store.call("auth/user/grant", user=name, role=role)
    store.call("auth/enable")
    store.sign_in(etcd.USER, etcd.PASSWORD)


def read_everything(address, first):
    """What clients can see from this revision on, by the name of each request."""
    store, seen = Gateway(address).sign_in(etcd.USER, etcd.PASSWORD), {}

    def note(path, client=store, **request):
        response = client.attempt(path, **request)
        seen[f"{path} {request}"] = response.get("message") or response | {"header": None}
        return seen[f"{path} {request}"]

    last = seen["revision"] = store.revision()
    for revision in range(first - 1, last + 2):
        note("kv/range", **ALL_KEYS, revision=revision)
    note("kv/range", **ALL_KEYS, count_only=True)
    for response in store.watch(**ALL_KEYS, start_revision=first, prev_kv=True):
        assert not response.get("canceled"), response
        for event in response.get("events", []):
            seen.setdefault(f"events of {event['kv']['mod_revision']}", []).append(event)
        if f"events of {last}" in seen:
            break
    for lease in store.call("lease/leases")["leases"]:
        standing = note("lease/timetolive", ID=lease["ID"], keys=True)
        standing.update(TTL=None, keys=sorted(standing.get("keys", [])))
    for name in note("auth/user/list")["users"]:
        note("auth/user/get", name=name)
    for role in note("auth/role/list")["roles"]:
        note("auth/role/get", role=role)
    note("auth/authenticate", name="app", password="wrong")
    note("kv/range", Gateway(address), key=b"anonymous")
    for key in (b"k1", b"forbidden"):
        note("kv/range", Gateway(address).sign_in("app", "wört"), key=key)
    return seen


class Move(unittest.TestCase):
    def prepare(self, kind, members=(1,)):
        return self.enterContext(etcd.Etcd("--bcrypt-cost=4", kind=kind, members=members))

    def start(self, kind):
        member, = self.prepare(kind).start()
        return member, Gateway(member.address)

    def save(self, member, *flags):
        member.place.use_servers(member.number)
        member.place.etcdctl(*flags, "snapshot", "save", "saved.db")
        return member.place.path / "saved.db"

    def restore(self, kind, file, *flags, members=(1,)):
        cluster = self.prepare(kind, members)
        cluster.restore(file, *flags)
        return cluster[members[-1]]

    def assert_same(self, source, copy, first):
        expected, found = (read_everything(one.address, first) for one in (source, copy))
        self.assertCountEqual(found, expected)
        for name, value in expected.items():
            self.assertTrue(found[name] == value, f"{name}: {found[name]!s:.500}\n{value!s:.500}")

    def move_there_and_back(self, kinds, draw):
        member, store = self.start(kinds[0])
        add_accounts(store)
        first = 1
        for kind in kinds[1:]:
            middle = write_history(store, draw, 100)
            write_history(store, draw, 60)
            if first > 1 or kind == OURS:  # one history is never compacted
                store.call("kv/compaction", revision=(first := middle))
            members = NODES if kind == OURS else (1,)
            continues = ["--bump-revision=0"] if kind == OURS else []
            copy = self.restore(kind, self.save(member, ROOT), *continues, members=members)
            self.assert_same(member, copy, first)
            member.place.kill()
            member, store = copy, Gateway(copy.address).sign_in(etcd.USER, etcd.PASSWORD)

    def test_a_history_of_etcd_comes_in_and_goes_out(self):
        self.move_there_and_back((THEIRS, OURS, THEIRS), random.Random(1))

    def test_a_history_of_plumbd_goes_out_and_comes_in(self):
        """The second snapshot is of etcd, so it must have lost our mark."""
        self.move_there_and_back((OURS, THEIRS, OURS), random.Random(2))

    def test_a_snapshot_shows_the_revision_that_a_restore_has_raised(self):
        member, store = self.start(OURS)
        store.call("kv/put", key=b"k")
        restored = self.restore(OURS, self.save(member))
        raised, file = Gateway(restored.address).revision(), self.save(restored)
        self.assertGreater(raised, 1_000_000)
        status = member.place.run(etcd.UTILITY, "snapshot", "status", file, "-w", "json")
        self.assertEqual(json.loads(status.stdout)["revision"], raised, status.stderr)
        for kind in OURS, THEIRS:
            again = Gateway(self.restore(kind, file).address)
            self.assertEqual(again.call("kv/range", **ALL_KEYS)["count"], "1")

    def test_etcd_checks_a_deep_tree_and_can_delete_from_it(self):
        member, store = self.start(OURS)
        for batch in range(30):
            store.call("kv/txn", success=[
                {"request_put": {"key": b"%d-%d" % (number, batch), "value": bytes(4000)}}
                for number in range(100)])
        file = self.save(member)
        status = member.place.run(etcd.UTILITY, "snapshot", "status", file, "-w", "json")
        self.assertEqual(json.loads(status.stdout)["revision"], 31, status.stderr)
        theirs = Gateway(self.restore(THEIRS, file).address)
        self.assertEqual(theirs.call("kv/deleterange", **ALL_KEYS)["deleted"], "3000")
        theirs.call("kv/compaction", revision=32, physical=True)
        theirs.call("maintenance/defragment")

    def test_an_empty_store_moves_both_ways(self):
        for source, target in ((THEIRS, OURS), (OURS, THEIRS)):
            continues = ["--bump-revision=0"] if target == OURS else []
            file = self.save(self.start(source)[0])
            copy = Gateway(self.restore(target, file, *continues).address)
            self.assertEqual(copy.call("kv/put", key=b"k")["header"]["revision"], "2")

    def test_a_directory_of_etcd_is_refused_with_a_command_that_works(self):
        member, store = self.start(THEIRS)
        store.call("kv/put", key=b"k", lease=store.call("lease/grant", ID=7, TTL=3600)["ID"])
        member.stop(check=False)
        for kind in (OURS, "mvcc"):
            words = Node.command(member, kind=kind, scheme="http")
            self.assertIn("`--restore n1/member/snap/db`", member.execute(*words).await_exit(2))
        copy = Gateway(self.restore(OURS, member.data / "member/snap/db").address)
        self.assertEqual(copy.call("kv/range", key=b"k")["count"], "1")
        copy.call("lease/revoke", ID=7)
        self.assertNotIn("kvs", copy.call("kv/range", key=b"k"))

    def test_members_import_the_directories_that_etcd_has_restored(self):
        for kind in THEIRS, OURS:
            member, store = self.start(kind)
            write_history(store, random.Random(4), 30)
            keys = store.call("kv/range", **ALL_KEYS)["kvs"]
            cluster = self.prepare(OURS, NODES)
            cluster.restore_directories(self.save(member))
            for one in cluster:  # as in etcd's manual, only the directories name the members
                one.first_flags = lambda one=one: [f"--name={one.name}"]
            cluster.start(1, 2)
            cluster.start(3)
            self.assertEqual(Gateway(cluster[3].address).call("kv/range", **ALL_KEYS)["kvs"], keys)
            Gateway(cluster[1].address).call("kv/put", key=b"later")
            cluster.kill()
            cluster.start()
            self.assertIn("kvs", Gateway(cluster[3].address).call("kv/range", key=b"later"))
            cluster.kill()
            (cluster[1].data / "member.imported").rename(cluster[1].data / "member")
            self.assertIn("has a store", cluster[1].execute(*cluster[1].command()).await_exit(2))

    def test_a_restored_directory_is_refused_for_other_members_or_after_etcd_has_run(self):
        cluster = self.prepare(THEIRS)
        cluster.restore_directories(self.save(self.start(THEIRS)[0]))
        member = cluster[1]
        words = Node.command(member, kind=OURS, scheme="http")
        two = f"--initial-cluster=default=http://{member.peer},b=http://{cluster.peer(2)}"
        self.assertIn("was restored for the members", member.execute(*words, two).await_exit(2))
        member.start().kill()
        self.assertIn("the files of etcd itself", member.execute(*words).await_exit(2))

    def test_a_damaged_file_is_refused_and_leaves_no_key(self):
        member, store = self.start(THEIRS)
        last = write_history(store, random.Random(3), 30)
        whole = self.save(member).read_bytes()[:-32]
        gap = whole.replace(last.to_bytes(8, "big") + b"_", (last + 1).to_bytes(8, "big") + b"_")
        ours = self.prepare(OURS)[1]
        for content, reason in ((whole[:8192], "it ends after"), (whole[:-1], "no complete"),
                                (b"", "no complete"), (whole + bytes(32), "SHA-256 differs"),
                                (gap, "follows a gap"),
                                (gap + hashlib.sha256(gap).digest(), "follows a gap")):
            (ours.place.path / "bad.db").write_bytes(content)
            line, = ours.launch("--restore=bad.db").await_exit(2).splitlines()
            self.assertIn(reason, line)
        self.assertEqual(Gateway(ours.start().address).revision(), 1)

    def test_a_member_that_would_join_refuses_to_restore(self):
        member = self.prepare(OURS, NODES)[2]
        member.launch("--restore=saved.db", "--initial-cluster-state=existing")
        self.assertIn("--initial-cluster-state new", member.await_exit(2))

    def test_a_bump_cancels_the_watchers_of_the_former_cluster(self):
        member, store = self.start(THEIRS)
        store.call("kv/put", key=b"k")
        file = self.save(member)
        for flag in ("--bump-revision=1000", "--mark-compacted"):
            log = self.prepare(OURS)[1].launch(f"--restore={file}", flag).await_exit(2)
            self.assertIn("need each other", log)
        copy = Gateway(self.restore(OURS, file, "--bump-revision=1000", "--mark-compacted").address)
        self.assertEqual(copy.revision(), 1002)
        ended = next(one for one in copy.watch(key=b"k", start_revision=3) if "canceled" in one)
        self.assertEqual(ended["compact_revision"], "1002")

    def test_each_restore_has_a_new_cluster_id_and_a_revision_of_14_digits_at_most(self):
        member, store = self.start(OURS)
        add_accounts(store)
        file, headers = self.save(member, ROOT), [store.header()]
        for _ in range(2):
            member.place.empty(1)
            member.place.restore(file)
            self.assertIn("invalid auth token", store.attempt("kv/range", key=b"k")["message"])
            store = Gateway(member.address).sign_in(etcd.USER, etcd.PASSWORD)
            headers.append(store.header())
            self.assertTrue(int(headers[-2]["revision"]) < store.revision() < 1e14)
        self.assertEqual(len({header["cluster_id"] for header in headers}), 3)
        member.start()
        self.assertEqual(store.header()["cluster_id"], headers[-1]["cluster_id"])


if __name__ == "__main__":
    main("programs")
