"""A report shows one finding, with its proof and its command: verdicts_test.py PLUMBLINE."""

import base64
import html
import json
import random
import re
import shlex

import support
from bin_case import Case

NODES = f"python3 -S {support.ROOT}/tests/programs/bin/nodes.py"
WEAK = "--consistency-models read-committed"
TWO_NODES = "sim --nodes 2 --nemesis none"
STALE_TXNS = ("if all(step[0] == 'r' for step in q['txn']): "
              "a['txn'] = [['r', k, memo.get(k)] for _, k, _ in q['txn']]\n"
              "elif n % 5 == 0: memo.update({k: list(v) for k, v in data.items()})")
CACHED_READS = "if 'value' in a: a['value'] = memo.setdefault(q['key'], a['value'])"
FILE_NODE = """import json, sys
for line in sys.stdin:
    message = json.loads(line)
    body = message["body"]
    answer = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], "echo": body.get("echo")}
    if body["type"] == "echo":
        try:
            open("state.json", "w")
        except OSError as error:
            %s
    print(json.dumps({"src": message["dest"], "dest": message["src"], "body": answer}), flush=True)
"""


def edn(operations):
    """Each operation is a process, a function, two values and the type of its completion."""
    return "".join(f"{{:process {process}, :type :{kind}, :f :{function}, :value {value}}}\n"
                   for process, function, asked, answered, end in operations
                   for kind, value in (("invoke", asked), (end, answered)))


def stale_reads(keys):
    return [operation for key in keys for operation in (
        (0, "write", f"[:{key} 1]", f"[:{key} 1]", "ok"),
        (0, "write", f"[:{key} 2]", f"[:{key} 2]", "ok"),
        (1, "read", f"[:{key} nil]", f"[:{key} 1]", "ok"))]


class Pages(Case):
    def text(self, path):
        return html.unescape((self.folder / path).read_text("utf-8"))

    def commands(self, page):
        return [shlex.split(command)[1:]
                for command in re.findall(r">(plumbline check [^<]*)<", self.text(page))]

    def check(self, operations, options="", code=1):
        (self.folder / "h.edn").write_text(edn(operations), "utf-8")
        return self.plumbline("check", "h.edn", "--html=p.html", *options.split(), code=code)

    def run_folder(self):
        return f"out/{self.results()[0]['run']}"


class Check(Pages):
    def test_the_first_of_twelve_failing_keys_has_its_proof(self):
        self.check(stale_reads("lkjihgfedcba"))
        page = self.text("p.html")
        self.assertRegex(page, r'id="sentence">key :l is not linearizable because write')
        self.assertIn("These 3 operations prove the violation", page)

    def test_the_initial_value_reaches_each_check_and_is_suggested(self):
        history = [(0, "read", "nil", 0, "ok"), (1, "write", 0, 0, "fail")]
        self.check(history, "--params init=0", code=0)
        self.assertIn("pass --params init=0", self.check(history))

    def test_the_command_of_a_page_has_its_options(self):
        self.check([(0, "write", 1, 1, "ok"), (0, "cas", "[1 2]", "[1 2]", "fail")],
                   "--semantics failed-cas-observed")
        self.plumbline(*self.commands("p.html")[0], code=1)

    def test_the_commands_of_random_pages_give_their_verdicts(self):
        dice = random.Random(1)
        choices = ["--semantics=failed-cas-observed", "--semantics=nil-read-unknown"], [
            "--params=init=1", "--params=excerpt"], ["--level=session"], ["--budget=1000"]
        verdicts = set()
        for _ in range(40):
            history = []
            for process in range(dice.randint(2, 6)):
                one, other = dice.randint(1, 2), dice.randint(1, 2)
                history.append((process % 2, *dice.choice([
                    ("write", one, one), ("read", "nil", dice.choice([one, "nil"])),
                    ("cas", f"[{one} {other}]", f"[{one} {other}]")]),
                    dice.choice(["ok", "ok", "fail", "info"])))
            (self.folder / "h.edn").write_text(edn(history), "utf-8")
            options = [dice.choice(words) for words in choices if dice.random() < 0.5]
            told = self.plumbline("check", "h.edn", "--html=p.html", *options, code=None)
            commands = self.commands("p.html")
            again = [command for command in commands if "h.edn" in command][-1]
            self.assertEqual(self.plumbline(*again, code=None), told)
            verdicts.add(told.split(": ")[1])
            for command in (one for one in commands if "witness.jsonl" in one):
                file = re.search(r'x-ndjson;base64,([^"]*)', self.text("p.html"))[1]
                (self.folder / "witness.jsonl").write_bytes(base64.b64decode(file))
                self.plumbline(*command, code=1)
        self.assertLessEqual({"valid", "invalid"}, verdicts)

    def test_a_counter_of_maelstrom_may_lag(self):
        history = [(0, "add", 2, 2, "ok"), (1, "read", "nil", 0, "ok"), (1, "read", "nil", 2, "ok")]
        self.assertIn("--workload", self.check(history))
        self.check(history, "--workload g-counter", code=0)
        for options, advice in (("-w gcounter", "g-counter"), ("-w echo --level causal", "levels"),
                                ("-w g-counter --params init=1", "leave out"),
                                ("-w g-counter --model set", "own model")):
            self.assertIn(advice, self.check(history, options, code=2))

    def test_explain_knows_signature_and_refuses_briefly(self):
        self.assertIn("one group", self.plumbline("explain", "signature"))
        self.assertLess(len(self.plumbline("explain", "qqqqqqqq", code=2)), 100)


class Sim(Pages):
    def assert_one_finding(self):
        """Returns the report that the line, the identity and the page are about."""
        line, run = self.results()[0], self.run_folder()
        reports = json.loads((self.folder / run / "verdict.json").read_bytes())["reports"]
        leading = next(report for report in reports if report["sentence"] == line["sentence"])
        self.assertTrue(line["identity"].endswith("/" + leading["topic"]), line["identity"])
        table = self.text(f"{run}/report.html").split("the violation:</p>")[1].split("</table>")[0]
        self.assertEqual([int(index.replace(",", "")) for index in re.findall(
            r"<tr><td[^>]*>([\d,]+)", table)], leading["witness"])
        return leading

    def test_headline_and_page_show_the_same_transactions(self):
        # In this seed, the smallest cycle is not the earliest.
        self.single("txn-list-append", STALE_TXNS, "--seed-base 4", code=1)
        self.assertTrue(self.assert_one_finding()["is_proof"])

    def test_many_failing_keys_keep_the_identity_of_their_anomaly(self):
        self.single("lin-kv", CACHED_READS, "--rate 100 --max-writes-per-key 3 --key-count 30", 1)
        self.assertNotIn("only the", self.assert_one_finding()["sentence"])

    def test_the_first_screen_names_the_element_that_a_node_lacks(self):
        self.sim(NODES, "--lockstep -w broadcast --seeds 20 --max-failures 1 -- broadcast wrong", 1)
        line = self.results()[-1]
        first_screen = self.text(f"out/{line['run']}/report.html").split("<dl")[0]
        self.assertRegex(first_screen, r"lacks \d+ of \d+ acknowledged adds.* add\(set, \d+\)")

    def test_the_check_on_a_page_gives_the_verdict_of_the_run(self):
        for workload, change in (
                ("echo", "a['echo'] += ' '"), ("g-counter", "del items[8:]"),
                ("broadcast", "items[:] = filter(None, items)"),
                (f"txn-list-append {WEAK}", "if n % 9 == 0: a = error(30)"),
                ("kafka", "if 'keys' in q: a['offsets'] = dict.fromkeys(data, 9999)")):
            with self.subTest(workload):
                name, _, options = workload.partition(" ")
                self.single(name, change, f"--time-limit 3 {options}", code=1)
                command, = self.commands(f"{self.run_folder()}/report.html")
                reports = json.loads(self.plumbline(*command, "--format=json", code=1))["reports"]
                self.assertIn(self.results()[0]["sentence"], [one["sentence"] for one in reports])

    def test_forgotten_commits_get_a_caution(self):
        told = self.single("kafka", "if 'keys' in q: a['offsets'] = {}")
        self.assertRegex(told, r"caution: acknowledged commits .*: [1-9]")
        self.assertNotIn("caution", self.single("kafka"))

    def test_nodes_that_share_no_write_get_a_caution(self):
        told = self.single("txn-rw-register", options=WEAK, command=TWO_NODES)
        self.assertRegex(told, r"caution: acknowledged writes that another node .*: [1-9]")
        for page in ("suite.md", "suite.html"):
            self.assertIn("another node never showed", self.text(f"out/{page}"))
        for workload in ("txn-rw-register", "txn-list-append", "kafka"):
            self.assertNotIn("caution", self.sim(NODES, f"--lockstep --seeds 1 --nemesis none "
                                                 f"--out {workload} -w {workload} -- {workload}"))

    def test_a_node_that_needs_a_file_is_unsupported(self):
        def run(handler, code):
            (self.folder / "node.py").write_text(FILE_NODE % handler, "utf-8")
            return self.sim("python3 -S node.py", "-w echo --nodes 1 --seeds 1 --time-limit 1 "
                            f"--out {abs(hash(handler))}", code=code)
        for handler in ("raise", "sys.exit(1)",
                        "answer.update(type='error', code=13, text=str(error))"):
            self.assertRegex(run(handler, 2), r"(?s)unsupported program.*the service `disk`")
        run("pass", 0)
        self.assertIn("CRASH", run("body['msg_id'] < 3 or sys.exit('a bug')", 1))

    def test_the_summary_of_a_gossip_node_has_no_words_of_raft(self):
        self.sim(NODES, "--lockstep -w g-set --seeds 1 -- g-set")
        self.assertIn("median ms", self.text("out/suite.md"))
        for page in ("suite.md", "suite.html"):
            self.assertNotRegex(self.text(f"out/{page}"), "election timeouts|0 of 0 probes")

    def test_a_long_id_is_shown_as_its_digits(self):
        told = self.single("unique-ids", "a['id'] = 2**70 + n % 5", "--time-limit 2", code=1)
        self.assertRegex(told, r'both returned "11805916207174113034\d\d"')
        self.single("unique-ids", "a['id'] = [int, str][n % 2](2**70 + n // 2)", "--time-limit 2")


support.main("plumbline")
