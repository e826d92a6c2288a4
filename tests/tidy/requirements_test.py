"""Keeps tests/requirements.md true: each id has a meaning and a check that proves it.

A test, an invariant or a workload that proves a requirement names its id. `git grep -w ID` finds
them.
"""

import re
import unittest

import tree

TABLE = "tests/requirements.md"
ID = re.compile(r"\b(?:R-[a-z]+-\d+|I(?:1[01]|[1-9])(?=\b))(?![\w^])")
ROW = re.compile(r"^\| (?P<id>R-[a-z]+-\d+|I\d+) \| (?P<words>[^|]*) \|$")


def proofs(tree_):
    """id -> files below tests/ and scenarios/ that name it."""
    found = {}
    for path in tree_.paths(*tree.CPP, ".py", ".mjs", ".txt", below=["tests", "scenarios"]):
        if path.startswith(tree.HERE + "/"):
            continue
        for one in ID.findall(tree_.texts[path]):
            found.setdefault(one, set()).add(path)
    return found


def table(tree_):
    """(id, line number, words) of each row."""
    for number, line in enumerate(tree_.lines(TABLE), 1):
        if match := ROW.match(line):
            yield match["id"], number, match["words"]


def check(tree_):
    findings = []
    found = proofs(tree_)
    seen = set()
    for one, number, words in table(tree_):
        if one in seen:
            findings.append(f"{TABLE}:{number}: {one} has a second row")
        if one not in found:
            findings.append(f"{TABLE}:{number}: no test names {one}")
        if len(words.split()) < 3:
            findings.append(f"{TABLE}:{number}: {one}: say in a few words what it demands")
        seen.add(one)
    for one in sorted(found.keys() - seen):
        findings.append(f"{TABLE}: {one} has no row, but {min(found[one])} names it")
    if not seen:
        findings.append(f"{TABLE}: no rows")
    return findings


class ThisTree(unittest.TestCase):
    def test_each_requirement_is_tested(self):
        findings = check(tree.Tree.here())
        self.assertFalse(findings, tree.tell(findings))


class BadSamples(unittest.TestCase):
    ROWS = ("| I1 | one leader per term |\n"
            "| R-raft-2 | a minority refuses to answer |\n")
    FILES = {"tests/a_test.cc": "// I1: no two\n", "tests/b_test.cc": "// (R-raft-2)\n"}

    def findings(self, rows=ROWS, **files):
        texts = {f"tests/{name}_test.cc": text for name, text in files.items()}
        return check(tree.Tree({TABLE: rows, **self.FILES, **texts}))

    def test_a_true_table(self):
        self.assertEqual(self.findings(), [])
        self.assertEqual(self.findings(c="term I^2 of I12, R-raft-, II1\n"), [])

    def test_untrue_tables(self):
        self.assertIn("I4 has no row", self.findings(c="// I4\n")[0])
        self.assertIn("R-raft-18 has no row", self.findings(c="// (R-raft-18)\n")[0])
        self.assertIn("no test names R-raft-2", self.findings(b="// nothing\n")[0])
        self.assertIn("second row", self.findings(rows=self.ROWS + self.ROWS)[0])
        short = self.ROWS.replace("one leader per", "a")
        self.assertIn("in a few words", self.findings(rows=short)[0])
        self.assertIn("no rows", self.findings(rows="# Requirements\n")[-1])


if __name__ == "__main__":
    unittest.main()
