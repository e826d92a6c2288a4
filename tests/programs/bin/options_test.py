"""Each mode takes the same options, and prints text as text: options_test.py PLUMBLINE."""

import json
import re
import shutil

import support
from bin_case import SINGLE, Case

SAME = [("--workload", "-w"), ("--nodes", "--node-count", "--node", "-n"),
        ("--time", "--time-limit", "--duration"), ("--clients", "--concurrency"),
        ("--keys", "--key-count"), ("--faults", "--nemesis"),
        ("--fault-interval", "--nemesis-interval"), ("--level", "--consistency-models"),
        ("--seeds", "--test-count")]
MODES = ("sim", "real", "maelstrom test")
OURS = ("--workload list-append --nodes 2 --time 1 --clients 2n --keys 5 --faults none "
        "--fault-interval 1..3 --level serializable --seeds 1")
THEIRS = ("-w txn-list-append --node-count 2 --time-limit 1 --concurrency 4 --key-count 5 "
          "--nemesis none --nemesis-interval 1..3 --consistency-models PL-3 --test-count 1")


class Names(Case):
    def test_each_mode_has_all_names_of_an_option(self):
        for mode in MODES:
            text = self.plumbline(*mode.split(), "--help-all")
            found = [set(names.split(",")) for names in re.findall(r"^  (-[\w,-]+)", text, re.M)]
            for names in SAME:
                self.assertIn(set(names), found, mode)

    def test_both_spellings_give_a_node_the_same_scenario(self):
        for command in ("sim", "maelstrom test"):
            texts = set()
            for options in (OURS, THEIRS):
                self.plumbline(*command.split(), "--bin", SINGLE, "--lockstep", *options.split(),
                               "--rate=0", "--out=out", "--", "txn-list-append", "pass", code=4)
                texts.add((self.folder / "out/txn-list-append.json").read_text("utf-8"))
            (text,) = texts
            (workload,) = json.loads(text)["workloads"]
            self.assertEqual((workload["clients"], workload["keys"]), (4, 5))

    def test_a_server_refuses_the_same_values_under_either_name(self):
        shutil.copytree(support.ROOT / "examples/servers/toy", self.folder, dirs_exist_ok=True)
        for options, advice in (("-w lin-kv --concurrency 201n", "1 to 200 clients"),
                                ("-w kafka --nemesis-interval soon", "--fault-interval soon"),
                                ("-w g-set --key-count 5000", "at most 1000")):
            self.assertIn(advice, self.plumbline("real", "--server=server.sh", "--target=127.0.0.1",
                                                 *options.split(), code=2))
        self.assertIn("use --server", self.sim(SINGLE, "-w bank", code=2))


class Help(Case):
    def test_the_common_options_fit_on_one_screen(self):
        for mode in MODES:
            lines = self.plumbline(*mode.split(), "--help").splitlines()
            self.assertLessEqual(len(lines), 24, mode)
            self.assertLessEqual(max(map(len, lines)), 80, mode)
            self.assertRegex("\n".join(lines), r"(?s)What to test:.*--time SECONDS.*--help-all")

    def test_the_help_does_not_list_the_command_plants(self):
        self.assertNotRegex(self.plumbline("--help"), r"(?m)^  plants\b")
        self.assertIn("--only-regressions", self.plumbline("plants", "--help"))

    def test_no_help_has_a_type_of_the_parser(self):
        commands = re.findall(r"^  (\w[\w-]*)", self.plumbline("--help"), re.M)
        self.assertIn("replay", commands)
        for command in (*commands, "maelstrom test"):
            self.assertNotRegex(self.plumbline(*command.split(), "--help-all"),
                                r"\b(TEXT|U?INT|FLOAT|Needs:|Excludes:)")


class Terminal(Case):
    def test_no_command_prints_a_character_that_a_terminal_obeys(self):
        change = r"a['echo'] = 'a\x9bb\u202ec'; print(a['echo'], file=__import__('sys').stderr)"
        run = "out/runs/echo-0x1"
        printed = {"sim": self.single("echo", change, "--time 1", code=1),
                   "json": self.single("echo", change, "--time 1 --format json", code=1)}
        for line, code in (("replay", 1), ("replay --grep .", 1), ("replay --format json", 1),
                           ("why", 0), ("why --format json", 0), ("trace", 0),
                           ("trace --format shiviz", 0), ("retest --neighbours 1", 1)):
            command, *options = line.split()
            printed[line] = self.plumbline(command, run, *options, code=code)
        for line, text in printed.items():
            self.assertNotRegex(text, "[\x9b\u202e]", line)
        self.assertIn(r"a\x9bb\u202ec", printed["replay --grep ."])


support.main("plumbline")
