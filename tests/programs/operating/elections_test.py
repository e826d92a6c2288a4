"""Real nodes tell a closed connection from silence: elections_test.py PROGRAMS.

docs/operating/limits.md has the rules, and tests/nodes/replica/hosted checks their times.
"""

import re
import signal
import unittest

from support import RAFT_STORES, Cluster, etcd, main
from support.leaders import await_leader

ENDLESS = "--silence-timeout-ms=3600000"


def replace_leader(nodes, by_signal):
    """Returns the log of the other nodes."""
    leader, _ = await_leader(nodes)
    leader.process.send_signal(by_signal)
    others = [node for node in nodes if node is not leader]
    await_leader(others)
    return "".join(node.log() for node in others)


def graces_ms(log):
    return [float(ms) for ms in re.findall(r"whose last message came ([\d.]+) ?ms ago", log)]


class Elections(unittest.TestCase):
    def test_a_killed_leader_is_replaced_without_the_silence_timeout(self):
        for kind in (*RAFT_STORES, "discovery"):
            with self.subTest(kind), Cluster(kind, ENDLESS) as nodes:
                replace_leader(nodes.start(), signal.SIGKILL)

    def test_the_same_holds_with_the_flags_of_etcd_and_tls(self):
        with etcd.Etcd(ENDLESS, tls=True) as nodes:
            replace_leader(nodes.start(), signal.SIGKILL)

    def test_a_frozen_leader_has_a_grace_by_default(self):
        with Cluster("mvcc", "--trace") as nodes:
            graces = graces_ms(replace_leader(nodes.start(), signal.SIGSTOP))
            self.assertGreaterEqual(max(graces, default=0), 850)

    def test_an_election_timeout_that_is_set_also_limits_silence(self):
        for options in ({"flags": ["--election-timeout=150"]},
                        {"variables": {"PLUMBLINE_ELECTION_TIMEOUT_MS": "150"}}):
            with self.subTest(options), etcd.Etcd("--trace") as nodes:
                log = replace_leader(nodes.start(**options), signal.SIGSTOP)
                self.assertIn("starts a pre-vote", log)
                self.assertEqual(graces_ms(log), [])

    def test_a_silence_timeout_below_the_election_timeout_is_refused(self):
        with Cluster("map", "--silence-timeout-ms=100") as nodes:
            nodes[1].launch().await_exit(2)
            self.assertIn("100 is less than --election-timeout-ms 150", nodes[1].log())


if __name__ == "__main__":
    main("programs")
