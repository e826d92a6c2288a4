"""A verdict is about the user's present program: inputs_test.py PLUMBLINE [Reuse | Nights]."""

import json
import py_compile
import shutil

import support
from bin_case import Case

# It answers wrongly if the expression is true, which it evaluates only at a request.
NODE = """#!/usr/bin/python3 -S
import json, os, sys
for text in sys.stdin:
    line = json.loads(text)
    body = line["body"]
    answer = dict(type=body["type"] + "_ok", in_reply_to=body["msg_id"], echo=body.get("echo"))
    if body["type"] != "init" and ({is_wrong}):
        answer["echo"] = "wrong"
    print(json.dumps(dict(src=line["dest"], dest=line["src"], body=answer)), flush=True)
    if "now_ns" in line:
        print('{{"done": true}}', flush=True)
"""
SMALL = "-w echo --nodes 1 --time 1 --seeds 2 --check-determinism 0"
RUN = "out/runs/echo-0x1"


class Node(Case):
    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text, "utf-8")

    def write_node(self, is_wrong, name="node.py"):
        self.write(name, NODE.format(is_wrong=is_wrong))
        (self.folder / name).chmod(0o755)

    def run_node(self, code, options="", command="sim", node="node.py", **more):
        return self.plumbline(*command.split(), "--bin", node, *f"{SMALL} {options}".split(),
                              code=code, **more)


class Reuse(Node):
    def assert_notices(self, change, reason):
        self.assertNotIn("skipped", self.run_node(0))
        self.assertIn("skipped 2 seeds", self.run_node(0))
        change()
        self.assertIn(reason, self.run_node(1))

    def test_a_file_that_the_node_opens_late_is_an_input(self):
        self.write_node("json.load(open('config.json'))")
        self.write("config.json", "false")
        self.assert_notices(lambda: self.write("config.json", "true"), "./config.json has changed")

    def test_a_file_that_was_missing_is_an_input(self):
        self.write_node("os.path.exists('etc/broken')")
        self.write("etc/other", "")
        self.assert_notices(lambda: self.write("etc/broken", ""), "./etc/broken has changed")

    def test_the_names_in_a_folder_are_an_input(self):
        self.write_node("len(os.listdir('plugins')) > 1")
        self.write("plugins/a", "")
        self.assert_notices(lambda: self.write("plugins/b", ""), "./plugins/ has other entries")

    def test_a_source_is_an_input_although_only_its_compiled_form_is_opened(self):
        self.write_node("__import__('helper').WRONG")
        self.write("helper.py", "WRONG = False")
        py_compile.compile(self.folder / "helper.py")
        self.assert_notices(lambda: self.write("helper.py", "WRONG = True"), "./helper.py has")

    def test_a_source_that_the_node_never_opens_is_no_input(self):
        self.write_node("False")
        self.write("notes.py", "")
        self.run_node(0)
        self.write("notes.py", "1")
        self.assertIn("skipped 2 seeds", self.run_node(0))

    def test_a_node_that_is_not_traced_always_runs(self):
        self.write_node("json.load(open('config.json'))")
        for text, code in (("false", 0), ("true", 1)):
            self.write("config.json", text)
            told = self.run_node(code, "--lockstep")
        self.assertIn("not all their inputs are known", told)

    def test_maelstrom_test_always_runs(self):
        self.write_node("False")
        results = self.folder / "out/echo/results.jsonl"
        self.run_node(0, command="maelstrom test")
        results.write_text(results.read_text("utf-8").replace('"pass"', '"violation"'), "utf-8")
        self.assertNotIn("skipped", self.run_node(0, command="maelstrom test"))

    def test_a_node_gets_the_variables_that_it_names_and_a_replay_has_them(self):
        self.write_node("os.getenv('MODE', 'right') == 'wrong'"
                        " and 'hidden' not in os.environ.values()")
        self.run_node(0, MODE="right")
        self.assertIn("a variable", self.run_node(1, MODE="wrong", UNNAMED="hidden"))
        self.run_node(1, command="maelstrom test", MODE="wrong")
        self.assertIn("identical", self.plumbline("replay", RUN, code=1, MODE="right"))

    def test_a_secret_reaches_the_node_but_no_file(self):
        self.write_node("os.getenv('MY_TOKEN') == 'ses' + 'ame'")
        self.run_node(0, MY_TOKEN="other")
        self.run_node(1, MY_TOKEN="sesame")
        self.assertIn("identical", self.plumbline("replay", RUN, code=1, MY_TOKEN="sesame"))
        for file in (self.folder / "out").rglob("*.*"):
            self.assertNotIn(b"sesame", file.read_bytes(), file)

    def test_a_replay_with_another_log_is_not_identical(self):
        self.write_node("print(open('word').read(), file=sys.stderr) or True")
        self.write("word", "one")
        self.run_node(1)
        self.write("word", "two")
        told = self.plumbline("replay", RUN, code=1)
        self.assertRegex(told, r"(?s)as recorded, but the log of n0 differs.*\./word has changed")
        self.assertNotIn("identical", told)


class Nights(Node):
    def night(self, number, code, arguments="", **more):
        self.run_node(code, f"--ledger ledger.db --explain 60 --out night{number} {arguments}",
                      **more)
        suite = self.folder / more.get("cwd", ".") / f"night{number}/suite.json"
        (failure,) = json.loads(suite.read_bytes())["failures"]
        return failure

    def test_a_fix_in_the_command_line_counts(self):
        self.write_node("sys.argv[1] == 'wrong'")
        self.night(1, 1, "--lockstep -- wrong")
        failure = self.night(2, 0, "--lockstep -- right")
        self.assertEqual(failure["status"], "fixed")
        self.assertIn(f"retest of ./node.py right in {self.folder}", failure["evidence"])

    def test_a_module_is_tested_in_the_current_checkout(self):
        node = "python3 -S -m node"
        self.write_node("True", "a/node.py")
        self.write_node("False", "b/node.py")
        self.night(1, 1, node=node, cwd="a")
        shutil.copytree(self.folder / "a/night1", self.folder / "b/night1")
        shutil.copy(self.folder / "a/ledger.db", self.folder / "b")
        told = self.plumbline("retest", "night1/runs/echo-0x1", cwd="b")
        self.assertIn(f"tested {node} in {self.folder}/b\n", told)
        self.assertEqual(self.night(2, 0, node=node, cwd="b")["status"], "fixed")

    def test_a_path_out_of_the_folder_does_not_reach_the_former_checkout(self):
        for checkout, is_wrong in (("a", True), ("b", False)):
            self.write(f"{checkout}/lib/core.py", f"WRONG = {is_wrong}")
            self.write_node("core.WRONG", f"{checkout}/bin/node.py")
            node = self.folder / checkout / "bin/node.py"
            self.write(node, node.read_text("utf-8").replace(
                "import json,", "import sys; sys.path.append('../lib'); import core, json,"))
        self.run_node(1, cwd="a/bin")
        self.plumbline("replay", self.folder / "a/bin" / RUN, cwd="b/bin")

    def test_a_retest_follows_the_shell_to_another_runtime_and_a_replay_does_not(self):
        self.write("old/core.py", "WRONG = True")
        self.write("new/core.py", "WRONG = False")
        self.write("node.py", "import core\n" + NODE.format(is_wrong="core.WRONG"))
        self.run_node(1, node="python3 -S node.py", PYTHONPATH="old")
        self.assertIn("identical", self.plumbline("replay", RUN, code=1, PYTHONPATH="new"))
        self.assertIn("the saved run passes", self.plumbline("retest", RUN, "--neighbours=1",
                                                             code=125, PYTHONPATH="new"))


support.main("plumbline")
