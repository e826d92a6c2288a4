"""The tables of `./dev measure figures`."""

import unittest

from tools.figures import tables

LOOP = """
1 node; etcd 3.5.30
                                    per second         loop us    processor us          p99 ms
get        100 clients  plumbd    40000 (1.00)     19.1 (1.00)     30.0 (1.00)     5.00 (1.00)
get        100 clients  former    10000 (4.00)     47.6 (0.40)     75.0 (0.40)    10.00 (0.50)
get        100 clients  etcd      20000 (2.00)                     60.0 (0.50)    20.00 (0.25)
get        100 clients  floor    100000 (0.40)      6.1 (3.13)      6.1 (4.92)     1.00 (5.00)
hot get    100 clients  plumbd    67163 (1.00)     13.5 (1.00)     13.5 (1.00)     2.84 (1.00)
p99 to watchers, ms     etcd      25.10 (0.93)
memory, MiB             former   440.20 (1.08)
memory, MiB             etcd    2364.59 (0.20)
k8s memory, MiB         etcd     300.00 (0.75)
restart, s              etcd       6.56 (0.05)
"""
THREADS = """
MVCC get          1  plumbd    11817 (1.00) 0.11 (1.00) 54.0 (1.00) 54.0 (1.00)
MVCC get       1000  plumbd    36642 (1.00) 44.31 (1.00) 28.8 (1.00) 8.7 (1.00) 20.1 114445 114445
MVCC get       1000  former    39881 (0.92) 32.31 (1.37) 24.8 (1.16) 24.8 (0.35)
three nodes get 100  plumbd    36642 (1.00) 44.31 (1.00) 28.8 (1.00) 8.7 (1.00) 20.1 114445 114445
"""


class Tables(unittest.TestCase):
    def test_ratios_are_those_to_etcd_with_the_same_nodes(self):
        three = LOOP.replace("1 node", "3 nodes").replace("20000", "80000").replace("0.20)", "0.3)")
        text = tables.mvcc(LOOP + three)
        self.assertIn("| get | 1 | 100 | 2.00× | 0.50× | 0.25× | 19 µs |\n"
                      "| get | 3 | 100 | 0.50× |", text)
        self.assertIn("| memory after the puts | 0.20× | 0.3× |", text)
        self.assertIn("| memory under the load Kubernetes | 0.75× | 0.75× |", text)
        self.assertIn("needs 6.1 µs", text)

    def test_only_one_node_that_uses_its_threads_is_projected(self):
        self.assertEqual(tables.threads(THREADS).splitlines()[2:], [
            "| MVCC get | 1,000 | 8.7 µs | 20 µs | 29 µs | 36,600/s | 114,400/s | 114,400/s |"])

    def test_output_of_another_form_gives_no_empty_table(self):
        with self.assertRaisesRegex(ValueError, "no line of the output matches"):
            tables.ring(LOOP)

    def test_only_the_named_section_is_replaced(self):
        page = "".join(f"<!-- figures: {one} -->\n\nold {one}\n\n<!-- end -->\n" for one in "abc")
        self.assertEqual(tables.replace_section(page, "b", "new\n"), page.replace("old b", "new"))


if __name__ == "__main__":
    unittest.main()
