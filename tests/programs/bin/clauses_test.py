"""A node for each clause of each of Maelstrom's workloads: clauses_test.py PLUMBLINE."""

import json
import re

import support
from bin_case import Case

POLLS = "if kind == 'poll': a['msgs'] = {k: %s for k, log in a['msgs'].items()}"
READS = "a['txn'] = [[f, k, %s if f == 'r' else v] for f, k, v in a['txn']]"
WEAK = "--consistency-models read-committed"
MAELSTROM = "maelstrom test --node-count 1 --concurrency 2 --time-limit 20 --rate 20"

# The workload with its options, the change to single.py, and a part of the verdict.
WRONG = [
    ("echo", "a['echo'] += ' '", "differs from its request"),
    ("echo", "if n % 2: a = None", "not echoed back"),
    ("echo", "if n % 2: a = error(13)", "not echoed back"),
    ("unique-ids", "a['id'] = {'n': n % 150}", "unique-ids"),
    ("unique-ids --availability total", "if n == 9: a = error(11)", "did not succeed: 1 of"),
    ("unique-ids --availability 0.6", "if n % 2: a = error(11)", "did not succeed"),
    ("broadcast", "if kind == 'read' and n == 3: a['messages'] += [-7]", "returned -7"),
    ("broadcast", "items[:] = filter(None, items)", "was lost"),
    ("broadcast", "if kind == 'read' and time > 29: a['messages'].pop()", "was lost"),
    ("g-set", "if kind == 'read' and n == 3: a['value'] += [50]", "no add explains"),
    ("g-set", "if kind == 'add' and n == 3: a = error(11)", "no add explains"),
    ("g-set", "if kind == 'add': a = error(0) if n == 1 else {}; del items[:n == 50]", "vanished"),
    ("g-counter", "if kind == 'read' and n == 3: a['value'] = 1_000_000", "impossible sum"),
    ("g-counter", "if kind == 'read' and n == 3: a['value'] = -1", "impossible sum"),
    ("g-counter", "items[:] = [delta or 1 for delta in items]", "impossible sum"),
    ("g-counter", "del items[80:]", "ends with a wrong sum"),
    ("g-counter", "if q.get('delta') == 4 and not memo: memo[0] = items[-1] = 2; a = error(0)",
     "ends with a wrong sum"),
    ("g-counter", "if time > 20.5 and not memo: memo[0] = a['value'] = 1", "a wrong sum"),
    ("pn-counter", "items[:] = [max(0, delta) for delta in items]", "ends with a wrong sum"),
    ("lin-kv", "if 'value' in a: a['value'] = memo.setdefault(q['key'], a['value'])", "linear"),
    ("lin-kv", "if a == error(22): a = error(20)", "linear"),
    ("lin-kv", "if a == error(22): a = {}; data[q['key']] = q['to']", "linear"),
    ("lin-kv", "if kind == 'cas' and a == error(20): a = {}; data[q['key']] = q['to']", "linear"),
    ("lin-kv", "if a.get('value') == 0: a = error(20)", "linear"),
    ("lin-kv", "if kind == 'write' and n % 2: a = error(11)", "linear"),
    ("txn-list-append", READS % "v and v[::-1]", "strict-serializable"),
    ("txn-list-append", "a['txn'].reverse()", "the steps of the request"),
    (f"txn-list-append {WEAK}", "if n % 9 == 0: a = error(30)", "G1a"),
    (f"txn-list-append {WEAK}", READS % "None", "misses its own write"),
    ("txn-rw-register", "if n % 20 == 0: data.clear()", "strict-serializable"),
    (f"txn-rw-register {WEAK}", READS % "v and v + 1000", "garbage-read"),
    (f"txn-rw-register {WEAK}", READS % "None", "misses its own write"),
    ("kafka", POLLS % "sum(a['msgs'].values(), [])", "VIOLATION  log"),
    ("kafka", POLLS % "[one for one in log if one[1] != 5]", "lost-element"),
    ("kafka", POLLS % "log[n % 2:]", "skipped-offset"),
    ("kafka", POLLS % "(log[::2] if time < 20 else log)", "skipped-offset"),
    ("kafka", POLLS % "log[::-1]", "reordered-element"),
    ("kafka", POLLS % "data[k]", "reordered-element"),
    ("kafka", POLLS % "[[offset, -message] for offset, message in log]", "without a send"),
    ("kafka", "if q.get('msg') == 5: data[q['key']].pop()", "reused-offset"),
    ("kafka", "if q.get('msg') == 5: data[q['key']].append([51, 5])", "duplicate"),
    ("kafka", "if kind == 'send': data.clear(); a['offset'] = 999 - n", "reordered a later send"),
    ("kafka", "if 'keys' in q: a['offsets'] = dict.fromkeys(data, 9999)", "committed-offset"),
    ("kafka", "if 'keys' in q: a['offsets'] = dict.fromkeys(q['keys'])", "an integer for each"),
    ("kafka --availability total", "if 'keys' in q and n == 2: a = error(11)", "did not succeed"),
]
UNPROVEN = [
    ("kafka", POLLS % "[one for one in log if one in data[k][:3]]", "acknowledged writes"),
    (f"txn-rw-register {WEAK}", "data.clear()", "acknowledged writes"),
    (f"txn-list-append {WEAK} --max-txn-length 1", "data.clear()", "acknowledged writes"),
    ("g-set", "if kind == 'add': a = error(0)", "no add succeeded"),
    ("kafka", "if kind == 'send' and time < 20.001: a = error(11); data[q['key']].pop()",
     "no poll has returned"),
]
ALLOWED = [
    ("unique-ids", "a['id'] = [n // 4, str(n // 4), n // 4 + .5, [n // 4]][n % 4]"),
    ("unique-ids --availability 0.4", "if n % 2: a = error(11)"),
    ("broadcast", "if kind == 'read': a['messages'] = None if n % 2 and time < 29 else items * 2"),
    ("g-set", "if kind == 'add' and n % 3: a = error(13); del items[len(items) - n % 2:]"),
    ("g-counter", "if kind == 'add' and n % 3: a = error(13); items[-1] *= n % 2"),
    ("pn-counter", "if kind == 'read' and time < 29: a['value'] = sum(items[n % 2::2])"),
    ("lin-kv", "if n % 3 == 0: a = error(0)"),
    ("txn-list-append", READS % "v or []"),
    (f"txn-rw-register {WEAK}", "if n % 2 and time < 20 and len(q['txn']) == 1: " + READS % "None"),
    ("kafka", POLLS % "log[:1]"),
    ("kafka", POLLS % "log * (time > 30)"),
    ("kafka", "if 'keys' in q: a['offsets'] = {}"),
    # Each client has its own range of offsets, and polls wait until all are known.
    ("kafka", "log = data.get(q.get('key'), [[0]]); log[-1][0] += 5000 * (src == 'c1'); "
     "a.update({'offset': log[-1][0]} if kind == 'send' else {}); log.sort(); "
     "time < 20.001 and a.get('msgs', {}).clear()"),
]


class Clauses(Case):
    def check(self, table, code, **command):
        for words, change, *verdict in table:
            with self.subTest(f"{words}: {change}"):
                workload, _, options = words.partition(" ")
                told = self.single(workload, change, options, code, **command)
                self.assertIn("".join(verdict), told)

    def test_a_wrong_node_fails(self):
        self.check(WRONG, 1)

    def test_what_may_be_a_loss_is_indeterminate(self):
        self.check(UNPROVEN, 4)

    def test_what_the_definition_allows_passes(self):
        self.check(ALLOWED, 0)
        self.check(ALLOWED, 0, command=MAELSTROM)

    def test_some_rules_differ_under_maelstrom(self):
        stricter = [("echo", "a['extra'] = 1"), ("echo", "a['msg_id'] = 'a'"),
                    ("g-set", "if kind == 'read' and time < 32: a['value'] = []")]
        self.check(stricter, 0)
        self.check(stricter, 1, command=MAELSTROM)
        milder = [("unique-ids", "if n > 9: a = error(11)", "no generate succeeds")]
        self.check(milder, 1)
        self.check(milder, 4, command=MAELSTROM)

    def test_only_a_fault_that_stops_a_node_excuses_a_missing_echo(self):
        self.assertIn("not echoed back", self.single("echo", "if n == 20: a = None", "", 1, "sim"))
        self.single("echo", options="--nemesis kill --nemesis-interval 2")
        self.assertGreater(self.results()[0]["unknown"], 0)

    def test_each_node_is_read_in_the_end(self):
        change = "if name == 'n1': a = {'msgs': {'0': [[1, -1]]}} if kind == 'poll' else error(11)"
        self.assertIn("without a send", self.single(
            "kafka", change, "--nodes 2 --concurrency 1 --nemesis none", 1, "sim"))

    def test_a_history_of_kafka_has_each_request_and_can_be_checked(self):
        self.single("kafka", POLLS % "log[n % 2:]", code=1)
        self.assertEqual(set(self.results()[0]["functions"]),
                         {"send", "poll", "commit_offsets", "list_committed_offsets"})
        self.assertIn("has skipped",
                      self.plumbline("check", "out/runs/kafka-0x1/history.jsonl", code=1))

    def test_transactions_keep_their_limits(self):
        told = self.single("txn-list-append", "print(q['txn'], file=sys.stderr)",
                           "--max-txn-length 7 --max-writes-per-key 5 --log-stderr",
                           command=MAELSTROM)
        txns = [json.loads(text.replace("'", '"').replace("None", "0"))
                for text in re.findall(r" log (\[.*)", told)]
        self.assertEqual({len(txn) for txn in txns}, set(range(1, 8)))
        writes = [(key, value) for txn in txns for function, key, value in txn if function != "r"]
        self.assertEqual(len(writes), len(set(writes)))
        self.assertEqual({value for _, value in writes}, set(range(1, 6)))


support.main("plumbline")
