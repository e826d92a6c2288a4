"""plumbd with the flags of etcd, and changes of its members: members_test.py PROGRAMS.

etcdctl_test.py compares what etcdctl prints with Debian's etcd-server.
"""

import json
import unittest

from support import ROOT, Place, etcd, given, insist, main


class Members(unittest.TestCase):
    def begin(self, nodes, *flags):
        self.members = self.enterContext(etcd.Etcd(*flags, members=nodes))
        return self.members.found() if nodes else self.members

    def ctl(self, node, words, text=""):
        return self.members[node].etcdctl(*words.split(), input=text, text=True)

    def expect(self, node, words, text=""):
        return insist(self.ctl, node, words, text).stdout

    def listed(self, node):
        members = json.loads(self.expect(node, "member list -w json"))["members"]
        return {member.get("name", ""): member for member in members}

    def change(self, node, words):
        run = self.ctl(node, "member " + words)
        self.assertEqual(run.returncode, 0, run.stderr)
        return run.stdout

    def add(self, node, at):
        added = self.change(at, f"add n{node} --peer-urls http://{self.members.peer(node)}")
        self.members[node].start(added=added)
        return added

    def assert_ends(self, node, code, line):
        self.assertIn(line, self.members[node].await_exit(code))

    def test_wrong_flags_are_refused_in_one_line(self):
        members = self.begin(())
        (members.path / "real.etcd/member").mkdir(parents=True)
        two = "--initial-cluster a=http://127.0.0.1:1,b=http://127.0.0.1:2"
        for words, line in (
                ("--intial-cluster x", "did you mean --initial-cluster?"),
                ("--name a --store map", "--store map cannot be used with the flags of etcd"),
                ("--node 1 --data-dir d", "--data-dir cannot be used with --node"),
                ("--name a,b", "is no name"),
                ("--name real", "has the files of etcd itself"),
                ("--listen-client-urls localhost:2379", "is no URL"),
                ("--listen-client-urls=", "has 0 URLs"),
                ("--listen-client-urls http://0.0.0.0:1", "is not a loopback address"),
                (f"--name c {two}", "--name c is not in --initial-cluster"),
                (f"--name a {two},c=http://127.0.0.1:2", "twice"),
                (f"--name a {two} --initial-advertise-peer-urls http://127.0.0.1:2", "but"),
                ("--initial-cluster-state existing", "needs the other members"),
                ("--name a --heartbeat-interval 1000", "is not less than --election-timeout 1000"),
                ("--grpc-keepalive-interval 5", "5 is no duration"),
                ("--max-request-bytes 33554433", "not in range"),
                ("--strict-reconfig-check=perhaps", "perhaps")):
            with self.subTest(words):
                members[1].execute(given.programs / "plumbd", "replica", *words.split())
                self.assert_ends(1, 2, line)
                self.assertEqual(members[1].log().count("\n"), 1)

    def test_flags_and_variables_take_effect(self):
        members = self.begin(())
        urls = [f"http://{members.address(n)}" for n in (1, 2)]
        members[1].execute(
            given.programs / "plumbd", "replica", "-name", "z", "-name=a", "--listen-client-urls",
            ",".join(urls), "--enable-v2=false", "--wal-dir=", "--max-request-bytes=5000000",
            "--advertise-client-urls", f"{urls[1]},http://a.invalid:1",
            "--experimental-watch-progress-notify-interval=0.1s",
            variables={"ETCD_LISTEN_PEER_URLS": f"http://{members.peer(1)}", "ETCD_NAME": "y",
                       "ETCD_MAX_TXN_OPS": "200", "ETCD_MAX_TXN_OP": "1"}).await_ready()
        for line in ("enabled capabilities for version", "without effect: --wal-dir --enable-v2",
                     "did you mean ETCD_MAX_TXN_OPS?"):
            self.assertIn(line, members[1].log())
        self.assertTrue((members.path / "a.etcd/MEMBERS").exists())
        self.assertEqual(self.listed(2)["a"]["clientURLs"], [urls[1], "http://a.invalid:1"])
        puts = ["\n" + "".join(f"put {n} x\n" for n in range(most)) + "\n\n" for most in (200, 201)]
        self.assertIn("SUCCESS", self.expect(1, "txn", puts[0]))
        self.assertIn("too many operations", self.ctl(1, "txn", puts[1]).stderr)
        self.expect(1, "put large", "x" * 2_000_000)  # etcdctl sends no more than 2 MiB

    def test_a_data_directory_keeps_its_member(self):
        members = self.begin((1,), "--initial-cluster-token=red")
        self.expect(1, "put color blue")
        members[1].launch("--name=other")
        self.assert_ends(1, 2, "belongs to member n1, not to other")
        members[1].launch("--initial-cluster-token=green")
        self.assert_ends(1, 2, "belongs to the cluster with the token red, not green")
        members[1].launch("--initial-cluster=x=http://127.0.0.1:1", "--log-level=error")
        self.assertEqual(self.expect(1, "get color"), "color\nblue\n")
        self.assertNotIn(" info ", members[1].log())
        file = members.path / "n1/MEMBERS"
        file.write_bytes(file.read_bytes().replace(b"n1", b"n2"))
        members[1].launch()
        self.assert_ends(1, 2, "MEMBERS is damaged")

    def test_another_token_is_another_cluster(self):
        members = self.enterContext(etcd.Etcd(members=(1, 2)))
        members[1].launch("--initial-cluster-token=red")
        members[2].launch("--initial-cluster-token=green")
        members[1].await_line("refuses node 2: it belongs to cluster")

    def test_all_members_are_replaced_while_one_is_away(self):
        members = self.begin((1,))
        # Nobody has added this one. It gives up while the rest of the test runs.
        known = ",".join(f"n{n}=http://{members.peer(n)}" for n in (1, 6))
        members[6].launch(f"--initial-cluster={known}", "--initial-cluster-state=existing")
        self.expect(1, "put color blue")
        added = {2: self.add(2, at=1), 3: self.add(3, at=2)}
        added[4] = self.add(4, at=3)
        # Member 2 misses the removal of member 1, and then the addition of the next leader.
        members.kill(2)
        self.assertIn("unhealthy cluster",
                      self.ctl(3, f"member add n5 --peer-urls http://{members.peer(5)}").stderr)
        self.change(1, "remove 1")
        self.assert_ends(1, 0, "has been permanently removed from the cluster")
        for node in (3, 4):
            members[node].launch("--strict-reconfig-check=false", added=added[node])
        self.expect(3, "put color red")
        added[5] = self.add(5, at=3)
        self.expect(3, f"move-leader 5 --endpoints {members.address(4)},{members.address(5)}")
        members[2].launch(added=added[2])
        self.assertEqual(self.expect(2, "get color"), "color\nred\n")
        self.assertEqual(sorted(self.listed(2)), ["n2", "n3", "n4", "n5"])
        # Member 3 is removed while it is down.
        members.kill(3)
        self.change(2, "remove 3")
        members[3].launch(added=added[3])
        self.assert_ends(3, 0, "has been permanently removed from the cluster")
        # Member 4 moves, and all start again without member 2, with their first flags.
        self.change(5, f"update 4 --peer-urls http://{members.peer(7)}")
        members.kill(2, 4, 5)
        members[4].launch(f"--listen-peer-urls=http://{members.peer(7)}", added=added[4])
        members[5].launch(added=added[5])
        self.expect(4, "put color green")
        self.assertEqual(self.listed(4)["n4"]["peerURLs"], [f"http://{members.peer(7)}"])
        # A member without its data is refused.
        members.empty(2)
        known = ",".join(f"n{n}=http://{members.peer(n)}" for n in (2, 5))
        members[2].launch(f"--initial-cluster={known}", added=added[2])
        self.assert_ends(2, 2, "member n2 has already been bootstrapped")
        self.assert_ends(6, 3, "no leader of --initial-cluster has connected")

    def test_a_first_member_without_its_data_is_refused_and_the_last_one_goes_on_alone(self):
        members = self.begin((1, 2, 3), "--election-timeout=1000")
        self.expect(3, "put color blue")
        members.empty(3)
        members[3].launch()
        self.assert_ends(3, 2, "member n3 has already been bootstrapped")
        members[1].start("--force-new-cluster")
        self.assertEqual(list(self.listed(1)), ["n1"])
        self.assertEqual(self.expect(1, "get color"), "color\nblue\n")
        members[1].await_line("ignores node 2: its data belongs to another store")
        members.empty(2)
        self.add(2, at=1)
        self.assertEqual(self.expect(2, "get color"), "color\nblue\n")


class Simulated(unittest.TestCase):
    def test_members_change_under_load_and_faults(self):
        run = self.enterContext(Place()).plumbline("sim", ROOT / "scenarios/suites/mvcc-members",
                                                   "--seeds", 4, "--jobs", 1)
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)


if __name__ == "__main__":
    main("programs")
