"""How ./dev measure coverage reads a mapping, and what it prints."""

import unittest

from tools.coverage import measure
from tools.coverage.branches import Branch, read_branches


def counts_of(sources):
    return {Branch(source, line, 1, line, 8, True): count
            for source, counts in sources.items() for line, count in enumerate(counts, 1)}


def rows(sources):
    return measure.table(counts_of(sources), 1500).splitlines()[2:]


class Table(unittest.TestCase):
    def test_a_source_belongs_to_the_nearest_module(self):
        self.assertEqual(
            rows({"nodes/etcd/a.cc": [14, 15], "nodes/etcd/auth/b.cc": [99, 1500],
                  "nodes/etcd/gateway/c.cc": [0]}),
            ["| `nodes/etcd` | 4 | 1 | 0 | 75.0 % |",
             "| `nodes/etcd/gateway` | 1 | 1 | 1 | 0.0 % |",
             "| all of `nodes` | 5 | 2 | 1 | 60.0 % |"])

    def test_one_missed_branch_is_not_rounded_away(self):
        self.assertIn("| `nodes/log` | 10,000 | 1 | 1 | 99.9 % |",
                      rows({"nodes/log/a.cc": [0] + [15] * 9999}))

    def test_the_list_quotes_only_rare_branches(self):
        self.assertEqual(measure.rare_list(counts_of({"nodes/log/log.h": [3, 15]}), 1500),
                         "# nodes/log\nnodes/log/log.h:1:1: true in 3 of 1500 seeds: #pragma\n")


class Mapping(unittest.TestCase):
    def test_the_other_outcome_is_a_difference_of_counters(self):
        first, second, difference = 1, 5, 2
        files, expressions = [1, 1], [1, first, second]
        body = [first, 0xC8, 0x01, 1, 9, 2]  # begins in line 200
        condition = [32, second, difference, 3, 7, 0, 12]
        constant = [32, 0, 0, 1, 7, 0, 11]
        record = bytes([*files, *expressions, 3, *body, *condition, *constant])
        self.assertEqual(dict(read_branches(record, [".", "a.cc"])),
                         {Branch("a.cc", 203, 7, 203, 12, True): ((1, 1),),
                          Branch("a.cc", 203, 7, 203, 12, False): ((0, 1), (1, -1))})


if __name__ == "__main__":
    unittest.main()
