"""The same day of an operator on each of the five stores: day_test.py PROGRAMS."""

import itertools
import unittest

from support import PATIENT_CTL, STORES, ask_http, in_background, insist, main, until
from support.growing_store import Store

LOADED = {f"{letter}/{n:04}": f"välue {n} " * 20 for letter in "az" for n in range(1000)}
FIRST_FLAGS = {"partition": ["--split-at=m"]}
HAVE_TTL = ("mvcc", "controller", "partition")
CANNOT_SERVE = 3


class Day(unittest.TestCase):
    def test_each_store(self):
        for kind, other in itertools.pairwise([*STORES, "map"]):
            with self.subTest(kind), Store(kind) as store:
                store.found(*FIRST_FLAGS.get(kind, [])).do("put", "first", "alone")
                store.grow(2, 3).await_three_copies()
                self.use_each_form_of_address(store)
                self.load_and_list(store)
                due = self.back_up_under_load(store)
                self.kill_two(store)
                restored = self.restore(store, due)
                with Store(other) as second:
                    second.found().do("import", "-", input=store.do("export"))
                    self.assertEqual(second.pairs(), restored)

    def use_each_form_of_address(self, store):
        for server in (store.address(2), f"http://{store.address(3)}/"):
            at = f"--servers={server}"
            self.assertEqual(store.do("get", "first", at), "alone")
            store.do("put", "where", server, at)
            self.assertEqual(store.pairs("wh", at), {"where": server})
            store.do("delete", "--prefix", "wh", at)
            absent = insist(store.ctl, "get", "where", *store.space, at, codes=(1,), text=True)
            self.assertEqual(absent.stderr, "plumbctl: where has no value\n")
            members = until(lambda: store.json("status", at)[1].get("members"))
            self.assertEqual([one["node"] for one in members], [1, 2, 3])

    def load_and_list(self, store):
        store.load(LOADED)
        self.assertCountEqual(store.do("list").split(), [*LOADED, "first"])
        self.assertCountEqual(store.do("list", "z/099").split(), [f"z/099{n}" for n in range(10)])
        if store.kind in HAVE_TTL:
            store.do("put", "brief", "v", "--ttl=1")
            until(lambda: not store.pairs("brief"))
        else:
            refused = insist(store.ctl, "put", "brief", "v", "--ttl=1", codes=(1,), text=True)
            self.assertRegex(refused.stderr, r"^[^\n]*no TTL; the kinds mvcc, [^\n]*\n$")

    def back_up_under_load(self, store):
        """Returns what was acknowledged before the backup began."""
        written = []

        def write():
            key = f"{'by'[len(written) % 2]}/{len(written)}"
            store.do("put", key, "late")
            written.append(key)

        with in_background(write, pause=0):
            until(lambda: len(written) > 5)
            due = dict.fromkeys(written[:], "late")
            insist(store.ctl, "backup", "saved", PATIENT_CTL)
        store.do("put", "first", "after the backup")
        return LOADED | due | {"first": "alone"}

    def kill_two(self, store):
        store.nodes[3].kill()
        self.assertRegex(insist(store.ctl, "status", text=True).stdout,
                         r"node \d does not answer; start it")
        store.nodes[2].kill()
        status = insist(store.ctl, "status", codes=(CANNOT_SERVE,), text=True)
        self.assertIn("the store cannot serve: ", status.stderr)
        self.assertEqual(status.stdout.count("  no answer  "), 2, status.stdout)
        until(lambda: ask_http(store.address(1), "GET", "/readyz")[0] == 503)
        self.assertEqual(store.ctl("backup", "none", "--timeout=0.5").returncode, CANNOT_SERVE)
        self.assertEqual(list(store.path.glob("none*")), [])

    def restore(self, store, due):
        new_ring = ["--service=restored"] if store.kind == "ring" else []
        saved = (store.path / "saved").read_bytes()
        (store.path / "cut").write_bytes(saved[:len(saved) // 2])
        self.assertIn("has a store", store.launch_first("--restore=saved").await_exit(2))
        self.assertFalse(store.launch_first("--restore=cut", *new_ring, data="r1").comes_up())
        store.found("--restore=saved", *new_ring, data="r1")
        store.grow(2, 3, prefix="r").await_three_copies()
        # The nodes that have joined must have all keys too.
        store.nodes[1].kill()
        store.environment["PLUMBCTL_SERVERS"] = store.address(2)
        restored = store.pairs()
        self.assertEqual({key: restored.get(key) for key in due}, due)
        self.assertLessEqual({restored[key] for key in restored.keys() - due.keys()}, {"late"})
        return restored


if __name__ == "__main__":
    main("programs")
