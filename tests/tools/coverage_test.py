"""The table of ./dev coverage."""

import pathlib
import unittest

from tools.coverage import measure


def rows(files):
    files = {pathlib.Path(name): lines for name, lines in files.items()}
    return measure.table(measure.lines_by_module(measure.ROOT, files)).splitlines()[2:]


class Table(unittest.TestCase):
    def test_a_source_belongs_to_the_nearest_module(self):
        self.assertEqual(
            rows({"nodes/etcd/a.cc": (5, 10), "nodes/etcd/auth/b.cc": (10, 10),
                  "nodes/etcd/gateway/c.cc": (0, 20)}),
            ["| all of `nodes` | 40 | 25 | 37.5 % |", "| `nodes/etcd` | 20 | 5 | 75.0 % |",
             "| `nodes/etcd/gateway` | 20 | 20 | 0.0 % |"])

    def test_one_missed_line_is_not_rounded_away(self):
        self.assertIn("| `nodes/log` | 10,000 | 1 | 99.9 % |",
                      rows({"nodes/log/a.cc": (9999, 10000)}))


if __name__ == "__main__":
    unittest.main()
