"""Members of the Raft stores whose disks are emptied or go back in time: healing_test.py PROGRAMS.

docs/operating/disks.md has the rules.
"""

import contextlib
import json
import re
import unittest

from support import NODES, RAFT_STORES, CheckedCluster, certificates, etcd, insist, main, until

FORGOTTEN = "has forgotten votes or entries"


def last_term(node):
    return max(map(int, re.findall(r"in term (\d+)", node.log())), default=0)


class Healing(unittest.TestCase):
    @contextlib.contextmanager
    def running(self, kind, *flags):
        with CheckedCluster(kind, *flags) as nodes:
            nodes.launch()
            until(nodes.replicas)
            nodes.fill("first")
            yield nodes
            self.assertEqual(nodes.lost(), [])

    def test_each_disk_in_turn_is_lost_under_load(self):
        for kind in (*RAFT_STORES, "dkv"):
            with self.subTest(kind), self.running(kind) as nodes:
                with nodes.load():
                    for node in (1, 2, 3, 1):
                        before = until(nodes.replicas)[node]
                        nodes.empty(node)
                        nodes.launch(node)
                        nodes.await_healing(node, before)
                healed = until(nodes.replicas)
                nodes.kill()
                nodes.launch()
                self.assertEqual(until(nodes.replicas), healed)
                print(f"{kind}: {len(nodes.stored)} acknowledged writes")

    def test_copy_of_a_running_node_is_noticed_by_both_sides(self):
        for kind in RAFT_STORES:
            with self.subTest(kind), self.running(kind) as nodes:
                nodes[3].copy_data("copy")
                nodes.kill(2)  # so node 3 acknowledges each write
                nodes.fill("later")
                nodes.launch(2)
                nodes[3].replace_data("copy")
                (nodes.path / "n3/store/exports/mine").mkdir(parents=True)
                nodes.launch(3)
                nodes.await_healing(3, 3)
                self.assertIn(FORGOTTEN, nodes[3].log())
                self.assertIn("no longer counts node 3", nodes[1].log() + nodes[2].log())
                until(lambda: not (nodes.path / "n3/store/aside").exists())
                if kind == "partition":
                    self.assertTrue((nodes.path / "n3/store/exports/mine").exists())

    def test_recorded_start_outlasts_a_restart_of_all(self):
        with self.running("map") as nodes:
            nodes.empty(3)
            nodes.kill(1, 2)
            nodes.launch()
            nodes.await_healing(3, 3)

    def test_emptied_member_that_was_stopped_before_it_met_a_peer_does_not_vote(self):
        for kind in ("mvcc", "controller"):
            with self.subTest(kind), self.running(kind, "--trailing-entries=0") as nodes:
                nodes.kill(2)
                nodes.fill("later")
                nodes.kill(1)
                nodes.empty(3)
                nodes.launch(3)
                nodes[3].await_line("cannot reach node 1")
                nodes[3].stop()  # which asks for a snapshot
                nodes.launch(2, 3)
                nodes[3].await_line(FORGOTTEN)
                self.assertNotIn("leads in term", nodes[2].log())
                nodes.launch(1)
                nodes.await_healing(3, 3)

    def test_missing_newest_segment_heals(self):
        with self.running("mvcc", "--segment-kib=16") as nodes:
            def segments():
                return sorted((nodes.path / "n3/store/log").glob("*.wal"))

            until(lambda: nodes.put(f"key{len(nodes.stored)}") and len(segments()) > 1)
            nodes.fill("later")
            nodes.kill(3)
            segments()[-1].unlink()
            nodes.fill("last")
            nodes.launch(3)
            nodes.await_healing(3, 3)

    def test_contradicted_member_halts_and_keeps_the_last_copy(self):
        for kind in ("map", "mvcc", "controller"):
            with self.subTest(kind), self.running(kind) as nodes:
                nodes.kill(2)
                nodes[3].copy_data("copy")
                common = list(nodes.stored)
                nodes.fill("old")
                nodes[1].stop(check=False)
                nodes[3].replace_data("copy")
                old, nodes.stored = nodes.stored, common
                nodes.launch(2, 3)
                self.pass_term(nodes, last_term(nodes[1]))  # otherwise node 1 could be elected
                nodes.fill("new", 10)
                nodes.launch(1)
                self.assertIn("`plumbd inspect`", nodes[1].await_exit(1))
                (nodes.path / "n1").rename(nodes.path / "copy")
                nodes.launch(1)
                nodes.await_healing(1, 1)
                self.assertEqual(nodes.lost(), [])
                nodes.kill(2, 3)
                nodes[1].replace_data("copy")
                self.recover(nodes, 1)
                nodes.stored = old

    def pass_term(self, nodes, term):
        def has_passed():
            for node in (2, 3):
                nodes.ctl("transfer", node, "--servers", nodes.servers_of(2, 3))
            return last_term(nodes[2]) > term

        until(has_passed)

    def recover(self, nodes, node):
        for words in (["inspect"], ["recover", "--accept-loss"]):
            done = nodes.plumbd(*words, f"n{node}")
            self.assertEqual(done.returncode, 0, done.stderr)
        nodes.launch(node)

    def test_empty_majority_founds_nothing_and_its_advice_helps(self):
        with self.running("mvcc") as nodes:
            insist(nodes.ctl, "transfer", 1)
            nodes.empty(2, 3)
            for node in (2, 3):
                nodes.launch(node)
                nodes[node].await_line(FORGOTTEN)
            nodes[3].await_line("`plumbd recover --accept-loss`")
            until(lambda: b"there is no leader" in nodes.ctl("status").stdout)
            nodes.kill(1)
            self.recover(nodes, 1)
            for node in (2, 3):
                nodes.add(node)
            until(nodes.replicas)

    def test_late_founder_keeps_its_number(self):
        with CheckedCluster("map") as nodes:
            nodes.launch(1, 2)
            nodes.confirm(1)
            nodes.fill("first")
            until(lambda: nodes.json("status")[1]["members"][0].get("protocol") == 2)
            nodes.launch(3)
            self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_emptied_sole_founder_returns_to_the_store_that_has_grown(self):
        with CheckedCluster("map", "--members=1") as nodes:
            nodes.launch(1)
            nodes.fill("first")
            for node in (2, 3):
                nodes.add(node)
                nodes[node].launch("--join", f"--replica={node}")
            until(lambda: nodes.ctl("members").stdout.count(b"voter") == 3)
            nodes.fill("later")
            nodes.empty(1)
            nodes.launch(1)
            nodes.await_healing(1, 1)
            self.assertEqual(nodes.lost(), [])

    def test_second_process_with_the_same_number_replaces_nothing(self):
        with self.running("map") as nodes:
            nodes[4].launch("--listen-peers", nodes.peer(4), node=3)
            nodes[4].await_line("is connected to node 1")
            nodes.kill(3)
            nodes.fill("later", 30)
            nodes.launch(3)
            self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_dkv_takes_the_replica_that_an_operator_has_added(self):
        with self.running("dkv") as nodes:
            nodes.empty(3)
            insist(nodes.ctl, "members", "replace", 3, codes=(0, 1))
            nodes.launch(3)
            self.assertEqual(until(nodes.replicas)[3], 4)

    def test_dkv_takes_a_public_address_only_with_tls_or_insecure(self):
        with CheckedCluster("dkv") as nodes:
            authority = certificates.Authority(nodes.path / "authority")
            pair = authority.issue("member")
            files = {"CERT_FILE": pair.cert, "KEY_FILE": pair.key,
                     "TRUSTED_CA_FILE": authority.cert, "CLIENT_CERT_AUTH": "true"}
            tls = {f"DKV_{side}{name}": str(value)
                   for side in ("", "PEER_") for name, value in files.items()}
            for more, line in (({}, "DKV_INSECURE=true"), ({"DKV_INSECURE": "perhaps"}, "unknown"),
                               ({"DKV_INSECURE": "True"}, "ready: "), (tls, "ready: ")):
                nodes.launch(1, variables=more, dkv_cluster=f"n1@0.0.0.0:{nodes.base + 1}")
                nodes[1].await_line(line)
                nodes.kill(1)

    def test_flags_of_etcd_heal_only_on_request(self):
        members = self.enterContext(etcd.Etcd()).found()
        members.etcdctl("put", "color", "blue")

        def listed():
            return json.loads(members.etcdctl("member", "list", "-w", "json"))["members"]

        for node in (3, 2, 1, 3):
            members.empty(node)
            self.assertIn("or start it with --heal", members[node].launch().await_exit(2))
            members[node].start("--heal")
            members[node].await_line("is whole again")
        members.kill()
        members.start()
        self.assertEqual(sorted((one["name"], one["peerURLs"]) for one in listed()),
                         [(f"n{n}", [members.url(members.peer(n))]) for n in NODES])
        self.assertEqual(members.etcdctl("get", "color"), b"color\nblue\n")


if __name__ == "__main__":
    main("programs")
