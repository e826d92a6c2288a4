"""The planner and the binlog of a range, on real processes: planner_test.py PROGRAMS."""

import json
import unittest

from support import PATIENT_CTL, insist, main, until
from support.growing_store import Store

FLAGS = ("--partition-mib-max=1", "--rebuild-after-seconds=3", "--settle-seconds=1",
         "--stage=binlog")


def rows_in(output):
    lines = map(json.loads, output.splitlines())
    return [(row["key"], row.get("value")) for line in lines for row in line.get("rows", [])]


def by_key(rows):
    return sorted(rows, key=lambda row: row[0])


class OnAStore(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(Store("partition"))

    def refusal(self, *words, code=1):
        return insist(self.store.ctl, *words, PATIENT_CTL, text=True, codes=(code,)).stderr

    def partitions(self):
        return json.loads(self.store.do("partition", "list", "--format=json"))["partitions"]

    def nodes(self):
        return [set(one["nodes"]) for one in self.partitions()]

    def await_rest(self, holds):
        until(lambda: self.store.json("partition", "plan")[1].get("at_rest") and holds(),
              lambda: self.store.do("partition", "plan") + self.store.do("partition", "list"))


class Planner(OnAStore):
    def test_a_store_splits_spreads_heals_drains_and_merges(self):
        store = self.store.found(*FLAGS, "--zone=a")
        values = {f"k{i:02}": f"{i:02}" * 50_000 for i in range(40)}
        store.load(values)
        for node, zone in ((2, "b"), (3, "c"), (4, "B \r"), (5, "c")):
            store.grow(node, flags=(*FLAGS, f"--zone={zone}"))
        zones = ({1}, {2, 4}, {3, 5})
        self.await_rest(lambda: len(set().union(*self.nodes())) == 5 and all(
            len(nodes & zone) == 1 for nodes in self.nodes() for zone in zones))
        self.assertGreaterEqual(len(self.partitions()), 5)

        store.nodes[5].kill()
        self.await_rest(lambda: all(len(nodes - {5}) == 3 for nodes in self.nodes()))
        store.do("members", "remove", 5)
        self.assertIn("node 4 is empty", store.do("members", "drain", 4))
        self.assertIn("too few nodes", self.refusal("members", "drain", 3))
        store.do("members", "remove", 4)
        self.assertEqual(store.pairs(), values)

        store.load(dict.fromkeys(values, "small"))
        self.await_rest(lambda: self.nodes() == [{1, 2, 3}])
        # An import may repeat a write whose answer was lost.
        self.assertEqual(list(dict.fromkeys(by_key(rows_in(store.do("binlog"))))),
                         [(key, value) for key in values for value in (values[key], "small")])

    def test_a_paused_planner_shows_its_steps_and_pins_outlast_a_backup(self):
        store = self.store.found(*FLAGS, "--split-at=m")
        store.do("partition", "pause")
        store.do("partition", "unpin", "--all")
        until(lambda: "both are small and idle" in store.do("partition", "plan"))
        self.assertIn("resume", self.refusal("members", "drain", 1))
        store.do("partition", "split", 2, "t")
        store.do("backup", "saved")
        store.nodes[1].stop()
        store.found(*FLAGS, "--restore=saved", data="restored")
        self.assertEqual([one["pin"] for one in self.partitions()], ["", "cut", "cut"])
        store.do("partition", "unpin", 2)
        self.await_rest(lambda: [one["start"] for one in self.partitions()] == ["", "t"])


class Binlog(OnAStore):
    def setUp(self):
        super().setUp()
        self.store.found("--stage=binlog").do("partition", "pause")
        self.written = []
        for change in (("split", 1, "f", "p"), ("merge", 2), ("split", 2, "k"), ("merge", 1)):
            for key in "ahmz":
                self.written.append((key, str(len(self.written))))
                self.store.do("put", *self.written[-1])
            self.store.do("partition", *change)

    def test_any_range_and_any_prefix_of_the_output_continue_without_a_gap(self):
        part = self.store.do("binlog", "--start=g", "--end=n")
        self.assertEqual(by_key(rows_in(part)), by_key(r for r in self.written if r[0] in "hm"))
        lines = self.store.do("binlog").splitlines(keepends=True)
        file = self.store.path / "earlier"
        for count in range(len(lines) + 1):
            earlier = "".join(lines[:count])
            file.write_text(earlier, "utf-8-sig", newline="\r\n")
            rest = self.store.do("binlog", "--resume", file)
            self.assertEqual(by_key(rows_in(earlier + rest)), by_key(self.written))
        self.assertIn("omit --start", self.refusal("binlog", "--resume", file, "--end=b", code=2))
        file.write_text(lines[1], "utf-8")
        self.assertIn("no line with a cursor", self.refusal("binlog", "--resume", file, code=2))

    def test_a_merged_partition_can_be_read_and_an_added_one_begins_at_1(self):
        self.assertEqual(rows_in(self.store.do("binlog", 3)), [("z", "7")])
        self.assertIn("plumbctl binlog 2 --from", self.refusal("binlog", 3, "--follow"))
        (self.store.path / "earlier").write_text(self.store.do("binlog"), "utf-8")
        self.store.do("partition", "remove", 4)
        self.store.do("partition", "add", "--id=4", "--start=k", "--end=n", "--stage=binlog")
        for _ in range(2):
            self.store.do("put", "l", "new")
        self.assertEqual(rows_in(self.store.do("binlog", 4, "--from=1")), [("l", "new")] * 2)
        self.assertIn("added again", self.refusal("binlog", "--resume=earlier"))
        self.assertIn("smaller range", self.refusal("binlog"))


if __name__ == "__main__":
    main("programs")
