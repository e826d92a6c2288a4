"""A slow disk or a long link is no overload: patience_test.py PROGRAMS SLOW_SYNCS."""

import itertools
import unittest

from support import STORES, Cluster, given, main, until
from support.slow_links import start_far_apart
from support.writers import DONE, REFUSED, Writers


class Patience(unittest.TestCase):
    def expect_no_refusal(self, nodes):
        """More clients write than the usual window admits."""
        at_each_node = itertools.cycle(map(Writers, nodes))
        writers = until(lambda: (one := next(at_each_node)).put("first", "vvvv") == DONE and one,
                        nodes.logs)
        with writers.impatient(timeout=0.3):
            outcomes = writers.count_outcomes(150, 32 << 10, lambda writes: writes < 2)
        self.assertIn(DONE, outcomes)
        self.assertNotIn(REFUSED, outcomes)


class SlowDisk(Patience):
    def test_an_impatient_client_has_no_other_refused(self):
        for kind in STORES:
            with self.subTest(kind), Cluster(kind, members=(1,)) as nodes:
                nodes.start(variables={"LD_PRELOAD": str(given.slow_syncs)})
                (nodes.path / "slow-syncs").touch()
                self.expect_no_refusal(nodes)


class LongLink(Patience):
    def test_an_impatient_client_has_no_other_refused(self):
        for kind in STORES:
            flags = () if kind == "ring" else ("--election-timeout-ms=1000",)
            with self.subTest(kind), Cluster(kind, *flags) as nodes:
                start_far_apart(nodes, round_trip=0.12)
                self.expect_no_refusal(nodes)


if __name__ == "__main__":
    main("programs", "slow_syncs")
