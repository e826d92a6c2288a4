"""plumbd --join-to, also as a careless operator uses it: joining_test.py PROGRAMS."""

import shutil
import unittest

from support import PATIENT_ETCDCTL, STORES, certificates, insist, main, until
from support.growing_store import Store


class Joining(unittest.TestCase):
    def found(self, kind, *flags):
        store = self.enterContext(Store(kind)).found(*flags)
        store.do("put", "color", "blue")
        return store

    def test_nodes_find_each_other_after_restarts_and_a_lost_disk(self):
        for kind in STORES:
            with self.subTest(kind), self.found(kind) as store:
                store.grow(2).grow(3).await_three_copies()
                for n in (1, 2, 3):
                    store.nodes[n].stop()
                # Node 1 stays down, so --join-to leads nowhere.
                store.launch(2).await_ready()
                store.launch(3, f"--join-to={store.address(1)}").await_ready()
                self.assertEqual(store.do("get", "color", f"--servers={store.address(3)}"), "blue")
                store.launch_first().await_ready()
                store.await_members(3).nodes[3].kill()
                shutil.rmtree(store.path / "n3")
                store.grow(3)
                self.assertIn("ready: node 3 ", store.nodes[3].log())
                if kind != "ring":
                    until(lambda: [one["replica"] for one in store.json("members")[1]["members"]]
                          == [1, 2, 4])

    def test_the_first_node_takes_the_flag_and_then_survives_a_lost_disk(self):
        store = self.found("controller").grow(2).grow(3)
        join = f"--join-to={store.address(2)}"
        store.launch(1, join).await_ready()
        store.await_members(3).nodes[1].kill()
        shutil.rmtree(store.path / "n1")
        store.launch(1, join).await_ready()
        until(lambda: sorted(one["replica"] for one in store.json("members")[1].get("members", []))
              == [2, 3, 4])
        self.assertEqual(store.do("get", "color"), "blue")

    def test_a_member_that_was_down_follows_a_leader_that_it_has_never_heard_of(self):
        store = self.found("map").grow(2).grow(3)
        store.nodes[2].kill()
        store.launch(4, f"--join-to={store.address(1)}").await_ready()
        insist(store.ctl, "transfer", 4)
        store.do("put", "color", "green")
        store.launch(2).await_ready()
        until(lambda: store.do("get", "color", "--stale", f"--servers={store.address(2)}")
              == "green")

    def test_a_member_moves_with_its_data(self):
        store = self.found("map").grow(2).grow(3)
        store.nodes[3].stop()
        store.launch(5, data="n3").await_ready()
        until(lambda: store.peer(5) in store.ctl("members", text=True).stdout)
        store.nodes[2].kill()
        store.do("put", "color", "green")

    def test_mistakes_add_no_member(self):
        store = self.found("controller")
        join = f"--join-to={store.address(1)}"
        listen, peers = f"--listen={store.address(2)}", f"--listen-peers={store.peer(2)}"
        token = "--admin-token-file=secret"
        insist(store.plumbd, "init", *store.command(2, data="alone"))
        store.launch(2, data="alone").await_ready()
        store.do("put", "own", "key", f"--servers={store.address(2)}")
        store.nodes[2].stop()
        for words, reason in (
                (["controller", listen, peers], "--join-token-file"),
                (["controller", token, listen], "needs --listen-peers"),
                (["controller", token, f"--listen={store.address(1)}", peers], "in use"),
                (["controller", token, listen, peers, "--node=1"], "leave out --node"),
                (["replica", listen, peers], "`plumbd controller`"),
                (["ring", listen, peers], "is no node of `plumbd ring`")):
            self.assertIn(reason, store.plumbd(*words, join, text=True).stderr)
        store.launch(2, join, data="alone").await_line("only an empty node joins")
        self.assertEqual(len(store.json("members")[1]["members"]), 1)

    def test_a_first_member_without_its_list_names_what_it_lacks(self):
        store = self.enterContext(Store("map"))
        for n in (1, 2):
            store.launch(n, f"--node={n}", f"--peer=1={store.peer(1)},2={store.peer(2)}")
        store.await_members(2).nodes[1].stop()
        self.assertIn("--peer is required", store.launch(2, "--node=2").await_exit(2))
        store.launch(2)
        until(lambda: "has no address for node 1; name it in --peer" in store.nodes[2].log())

    def test_a_ring_with_fixed_members_names_what_it_lacks(self):
        store = self.enterContext(Store("ring"))
        store.launch(1).await_ready()
        refused = store.launch(2, f"--join-to={store.address(1)}").await_exit(2)
        self.assertIn("need a discovery", refused)

    def test_with_the_flags_of_etcd_and_its_accounts(self):
        store = self.enterContext(Store("mvcc"))

        def launch(n, *flags):
            return store.nodes[n].execute(
                store.programs / "plumbd", "replica", f"--name=m{n}", *flags,
                f"--listen-client-urls=http://{store.address(n)}",
                f"--listen-peer-urls=http://{store.peer(n)}")

        def etcdctl(*words):
            return insist(store.run, "etcdctl", f"--endpoints={store.address(1)}",
                          *PATIENT_ETCDCTL, *words, text=True).stdout

        launch(1).await_ready()
        launch(1, "--no-bootstrap").await_ready()
        etcdctl("user", "add", "root:password")
        etcdctl("auth", "enable")
        join = f"--join-to=http://{store.address(1)}"
        self.assertIn("--join-token-file", launch(2, join).await_exit(2))
        store.environment["PLUMBCTL_USER"] = "root:password"
        (store.path / "token").write_bytes(insist(store.ctl, "token").stdout)
        for n in (2, 3):
            launch(n, join, "--join-token-file=token").await_ready()
        store.await_members(3)
        until(lambda: f"started, m3, http://{store.peer(3)}"
              in etcdctl("--user=root:password", "member", "list"))
        launch(2).await_ready()
        store.await_members(3)
        insist(store.ctl, "backup", "saved")

    def test_with_certificates(self):
        store = self.enterContext(Store("map"))
        authority = certificates.Authority(store.path / "authority")
        pair = authority.issue("node")
        flags = [f"--{prefix}{name}" for prefix in ("", "peer-") for name in (
            f"cert-file={pair.cert}", f"key-file={pair.key}", "client-cert-auth",
            f"trusted-ca-file={authority.cert}")]
        store.environment.update(PLUMBCTL_CACERT=str(authority.cert), PLUMBCTL_CERT=str(pair.cert),
                                 PLUMBCTL_KEY=str(pair.key))
        store.found(*flags).grow(2, flags=flags).do("put", "color", "blue")
        self.assertEqual(store.pairs(f"--servers=https://{store.address(2)}"), {"color": "blue"})


if __name__ == "__main__":
    main("programs")
