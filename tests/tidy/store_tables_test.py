"""The messages and names that the stores' pages quote are those in the sources of the stores."""

import errno
import os
import re
import unittest

import tree

PAGES = ("docs/operating", "docs/stores")
SOURCES = ("nodes", "network", "real")
COLUMNS_OF_MESSAGES = ("message", "error", "`status` says", "the leader logs", "you see")
MESSAGE_IN_TEXT = re.compile(r"\b(?:logs?|prints|reports|says|For)\s+`([^`]* [^`]*)`")
# What a program fills in: a number, a word in capitals, or anything for `...`.
GAP = re.compile(r"\.\.\.|\b\d+\b|\b[A-Z]+\b|[:;,] ")
JOINTS_MAX = 2


def strings_of(tree_):
    """Each string of the stores, and each error of the system, in a line of its own."""
    parts = [f"\n{os.strerror(number)}" for number in errno.errorcode]
    for path in tree_.sources(*SOURCES):
        text, end = tree_.texts[path], 0
        for match in tree.TOKEN.finditer(text):
            if match["text"]:  # Adjacent literals are one string.
                parts += ["\n" * bool(text[end:match.start()].strip()), match[0][1:-1]]
                end = match.end()
    return re.sub(r" *(?:\n|\{\}) *", "\n", "".join(parts) + "\n")


def is_printed(text, strings, joints=JOINTS_MAX):
    """Whether the text is in one string, or goes on from the end of one at the start of another."""
    return text in strings or joints > 0 and any(
        f"{text[:at]}\n" in strings and is_printed(f"\n{text[at + 1:]}", strings, joints - 1)
        for at, letter in enumerate(text) if letter == " ")


def cells(text, *titles):
    """The cells of all columns with one of these titles."""
    for table in re.findall(r"(?:^ *\|.*\n)+", text, re.M):
        head, _, *rows = ([cell.strip() for cell in row.split("|")] for row in table.splitlines())
        yield from (row[at] for at, title in enumerate(head) if title in titles for row in rows)


def code_in(text, *titles):
    return {code for cell in cells(text, *titles) for code in re.findall(r"`(.*?)`", cell)}


def expand(pattern):
    """`a/{b,c}` is `a/b` and `a/c`."""
    if found := re.fullmatch(r"(.*)\{(.*)\}(.*)", pattern):
        return [found[1] + part + found[3] for part in found[2].split(",")]
    return [pattern]


def check_messages(tree_):
    strings = strings_of(tree_)
    findings = []
    for path in tree_.paths(".md", below=PAGES):
        text = tree_.texts[path]
        for message in sorted({*code_in(text, *COLUMNS_OF_MESSAGES),
                               *MESSAGE_IN_TEXT.findall(text)}):
            parts = map(str.strip, GAP.split(" ".join(message.split())))
            findings += [f'{path}: no source has "{part}" of `{message}`'
                         for part in parts if not is_printed(part, strings)]
    return findings


class ThisTree(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = tree.Tree.here()

    def in_sources(self, pattern, *below):
        found = {one for path in self.tree.sources(*below)
                 for one in re.findall(pattern, self.tree.texts[path])}
        self.assertTrue(found, pattern)
        return found

    def in_column(self, page, *titles):
        found = code_in(self.tree.texts[f"docs/{page}"], *titles)
        self.assertTrue(found, titles)
        return found

    def test_each_quoted_message_is_in_the_sources(self):
        findings = check_messages(self.tree)
        self.assertFalse(findings, tree.tell(findings))

    def test_each_health_check_has_a_row(self):
        added = r'(?:probes_?(?:\(\))?\.add\(\s*\{(?:\.name = )?|\{\.name = (?="\w+", \.run))'
        self.assertEqual(self.in_column("operating/monitoring.md", "check"),
                         self.in_sources(added + r'"(\w+)",', "nodes"))

    def test_each_metric_and_variable_exists(self):
        known = self.in_sources(r"\b(?:plumbline|etcd|PLUMBCTL|PLUM_KV)_\w+", *SOURCES)
        pages = "".join(self.tree.texts[path] for path in self.tree.paths(".md", below=PAGES))
        shown = re.findall(r"\b(?:plumbline|etcd|PLUMBCTL|PLUM_KV)_[\w{},]*\w(?![\w*])", pages)
        # Prometheus gives a histogram the series NAME_bucket.
        names = {one.removesuffix("_bucket") for pattern in shown for one in expand(pattern)}
        self.assertTrue(names)
        self.assertEqual(names - known, set())

    def test_each_path_of_the_gateway_has_a_row(self):
        shown = self.in_column("stores/etcd-http.md", "paths")
        self.assertEqual({path for pattern in shown for path in expand(pattern)},
                         self.in_sources(r'(?:\{|all\[)"([a-z/-]+)"(?:, k|\])',
                                         "nodes/etcd/gateway/routes.cc"))

    def test_each_path_of_the_controller_is_in_its_reference(self):
        sources = [path for path in self.tree.sources("nodes/controller")
                   if path.endswith("_routes.cc")]
        page = self.tree.texts["docs/stores/controller-api.md"]
        self.assertEqual(
            set(re.findall(r"`[A-Z]+ (/v1/[\w/]+)", page)),
            {path.format(namespace="NS", key="KEY", name="NAME")
             for path in self.in_sources(r'"(/v1/[\w/{}]+)"', *sources)})

    def test_each_route_of_the_ring_and_the_discovery_has_a_row(self):
        shown = self.in_column("stores/ring.md", "request to a node (port 7000)",
                               "request to the discovery (port 6500)")
        served = self.in_sources(r'add\w*\("([A-Z]+)", "(/\w+)', "nodes/ring/http/controller.cc",
                                 "nodes/ring/discovery")
        self.assertEqual(served - set(re.findall(r"([A-Z]+) (/\w+)", " ".join(shown))), set())

    def test_each_policy_and_stage_has_a_row(self):
        policies = self.in_sources(r'\.name = "(.*?)"', "nodes/partition/placement/policy.cc")
        self.assertEqual(self.in_column("stores/partitions.md", "policy"), policies)
        source = "nodes/partition/pipeline/stages.cc"
        [fixed] = self.in_sources(r"kFixedStages\{([^}]*)\}", source)
        self.assertEqual(
            {one.partition(":")[0] for one in self.in_column("stores/partitions.md", "stage")},
            {*re.findall(r"\w+", fixed), *self.in_sources(r'\{"(\w+)", make_', source)})

    def test_each_state_of_a_disk_in_a_ring_has_a_row(self):
        [body] = self.in_sources(r"(?s)char\* describe_disk\(.*?\n\}", "nodes/ring/http")
        self.assertEqual(self.in_column("operating/ring.md", "`disk`"),
                         set(re.findall(r'"(\w+)"', body)))

    def test_each_exit_status_and_outcome_has_a_row(self):
        for page, pattern, source in [
                ("cluster.md", r"k\w+ = (\d+),", "real/plumbd/exit_code.h"),
                ("plumbctl.md", r": return (\d+);", "real/plumbctl/outcome.h")]:
            self.assertEqual(set(cells(self.tree.texts[f"docs/operating/{page}"], "exit status")),
                             self.in_sources(pattern, source))
        self.assertEqual(self.in_column("operating/plumbctl.md", "`outcome` in JSON"),
                         self.in_sources(r': return "(\w+)";', "real/plumbctl/outcome.h"))


class BadSamples(unittest.TestCase):
    SOURCE = ('log("has lost its "\n  "link to " + name_of(peer));  // is very slow\n'
              'text = "node " + id + fmt::format(" is {} behind", lag);\n')

    def findings(self, page):
        return check_messages(tree.Tree({"nodes/a.cc": self.SOURCE, "docs/stores/a.md": page}))

    def test_a_message_may_join_strings_and_values(self):
        for message in ("has lost its link to node 3", "... is 5 behind", "FILE: Is a directory"):
            self.assertEqual(self.findings(f"| message |\n|---|\n| `{message}` |\n"), [])

    def test_other_words_are_found(self):
        for message in ("has lost its connection", "has lost node 3", "is very slow"):
            for page in (f"| a | message |\n|---|---|\n| | `{message}` |\n",
                         f"It logs\n`{message}`."):
                self.assertEqual(len(self.findings(page)), 1, page)


if __name__ == "__main__":
    unittest.main()
