"""Runs each command of the reports in a fresh checkout: commands_test.py LOCK_SERVICE PLUMBLINE."""

import html
import re
import shutil
import sys
import unittest

import explorer_test
from explorer_test import CORRECTED, ROOT

COMMAND = r"(?:\./lock-service|plumbline) replay [^\n<\"]+"


class Commands(explorer_test.Case):
    def setUp(self):
        super().setUp()
        self.folder /= "job"
        (self.folder / "kept").mkdir(parents=True)
        (self.folder / "lock-service").symlink_to(explorer_test.LOCK_SERVICE)
        (self.folder / "plumbline").symlink_to(explorer_test.PLUMBLINE)

    def shell(self, line, code=1):
        return self.call("-c", line, code=code, program="sh", PATH=".:/usr/bin:/bin").stdout

    def assert_all_replay(self, job, artifact):
        texts = [self.shell(job + " --artifact a")]
        fresh = self.folder.with_name("fresh")
        shutil.copytree(self.folder, fresh, symlinks=True, ignore=shutil.ignore_patterns("out"))
        shutil.copytree(self.folder / artifact, fresh / artifact)
        shutil.rmtree(self.folder)
        self.folder = fresh
        for pattern in ("suite.*", "junit.xml", "report.html"):
            texts += [file.read_text("utf-8") for file in (fresh / artifact).rglob(pattern)]
        commands = {html.unescape(one) for text in texts for one in re.findall(COMMAND, text)}
        self.assertGreater(len(commands), 1)
        for command in sorted(commands):
            with self.subTest(command):
                told = self.shell(f"{command}\ntest $? -le 1", code=0)  # slow seeds may pass
                if "identical to the recorded run" not in told:
                    self.assertIn(re.search(r"trace hash (\w+)", told)[1],
                                  self.read(f"{artifact}/results.jsonl"))

    def test_regressions_with_any_name(self):
        self.call("shrink", "--seed", 2, "--out", "kept/Issue_12.json", code=0)
        self.write("kept/issue 12.json", self.read("kept/Issue_12.json"))
        self.assert_all_replay(
            f"./lock-service sim '{CORRECTED}' --seeds 1 --regressions kept --explain 600", "out")
        self.assertEqual(len({line["scenario"] for line in self.results("out")}), 5)
        self.assertIn("Shrunk and explained", self.read("out/suite.md"))

    def test_shrink_says_if_its_budget_has_ended_it(self):
        for budget in (0, 86400):
            told = self.call("shrink", "--seed", 2, "--out", "small.json", "--time-budget", budget,
                             code=0).stdout
            self.assertEqual("the time budget has ended" in told, budget == 0, told)

    def test_two_scenarios_with_one_name(self):
        text = CORRECTED.read_text("utf-8")
        self.write("kept/a.json", text.replace('"save_first": 1', '"save_first": 0'))
        self.write("kept/b.json", text)
        self.assert_all_replay("./lock-service sim kept --seeds 12 --explain 0", "out")

    def test_merged_shards(self):
        self.shell("./lock-service sim --seeds 3 --explain 600 --out out/shard")
        self.assert_all_replay("./lock-service merge out/shard --out 'out/a b'", "out/a b")

    def test_a_moved_folder_that_is_reported_again(self):
        self.shell("./lock-service sim --seeds 3 --explain 600 --out out/old")
        self.assert_all_replay("mv out/old out/new; ./lock-service report out/new", "out/new")

    def test_a_program(self):
        shutil.copy(ROOT / "examples/programs/node.py", self.folder)
        self.write("node.py", self.read("node.py").replace("sorted(messages)", "[-1]"))
        self.shell("plumbline sim --bin ./node.py -w broadcast --seeds 1 --time-limit 2 "
                   "--node-count 1 --explain 0 --out out/shard")
        self.assert_all_replay("plumbline merge out/shard --explain 0 --out out/all", "out/all")


if __name__ == "__main__":
    explorer_test.LOCK_SERVICE, explorer_test.PLUMBLINE = sys.argv[1:3]
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
