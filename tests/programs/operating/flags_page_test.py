"""docs/operating/flags.md is made from the help of plumbd: flags_page_test.py PROGRAMS.

PLUMBLINE_REWRITE=1 makes it again.
"""

import os
import re
import unittest

from support import ROOT, Place, main

PAGE = ROOT / "docs/operating/flags.md"
HEAD = """# The flags of `plumbd`

<!-- Do not edit. tests/programs/operating/flags_page_test.py writes this page. -->

Look up a flag or its default here. `--help` prints the same text, with the range of each number:

```sh
plumbd replica --help
```

In the column *commands*, "Raft" stands for `replica`, `controller`, `partition` and `discovery`.
"nodes" stands for these four and `ring`.

A flag can also be an environment variable, such as `PLUMBLINE_DATA` for `--data`. The flag
overrides its variable. A flag with ¹ has no variable, and the variable of a flag with ² begins with
`ETCD_` instead. Flags of etcd that are ignored or refused are
[listed separately](etcd.md#settings-without-effect).
"""
RAFT = frozenset({"replica", "controller", "partition", "discovery"})
SHORT_NAMES = {RAFT: "Raft", RAFT | {"ring"}: "nodes"}
LEFT_OUT = ("accepted without effect", "refused", "Print this help message and exit")
MEANING_COLUMN = 30


def read_entries(text):
    """Yields (heading, usage, meaning). After a long usage, the meaning has a line of its own."""
    for heading, body in re.findall(r"^(\S.*):\n((?:  .*\n)+)", text, re.M):
        for usage, meaning in re.findall(r"^(  \S.*)\n(   .*)?", body, re.M):
            if not meaning:
                usage, meaning = usage[:MEANING_COLUMN], usage[MEANING_COLUMN:]
            yield heading, usage.strip(), meaning.strip()


def make_cells(usage, meaning):
    """Returns (flag, default, meaning). Of a flag with several names, the first is shown."""
    name = re.match(r"[\w-]+", usage)[0]
    kind = re.match(r"\S+( [A-Z]+\b|)", usage)[1]
    mark = "²" if "(Env:ETCD_" in usage else "" if "(Env:" in usage else "¹"
    default = re.search(r"=(\S+)", usage)
    if choices := re.search(r"\{(.*?),?\}", usage):
        meaning += f" (`{choices[1].replace(',', '`, `')}`)"
    return f"`{name}{kind}`{mark}", f"`{default[1]}`" if default else "", meaning


def make_page(helps):
    """`helps` maps each command to its help. Commands share a row if its cells are equal."""
    tables = {}
    for command, text in helps.items():
        for heading, usage, meaning in read_entries(text):
            if usage.startswith("-") and meaning not in LEFT_OUT:
                rows = tables.setdefault(heading, {}).setdefault(usage.split()[0], {})
                rows.setdefault(make_cells(usage, meaning), []).append(command)
    page = HEAD
    for heading in sorted(tables, key=lambda one: (one.startswith("Tuning"), "etcd" in one)):
        page += f"\n## {heading}\n\n| flag | commands | default | meaning |\n|---|---|---|---|\n"
        for rows in tables[heading].values():
            for (flag, default, meaning), commands in rows.items():
                names = SHORT_NAMES.get(frozenset(commands), ", ".join(commands))
                page += f"| {flag} | {names} | {default} | {meaning} |\n"
    return page


class FlagsPage(unittest.TestCase):
    maxDiff = None

    def test_the_page_has_the_help_of_all_commands(self):
        with Place() as place:
            helps = {"plumbd": place.plumbd("--help", text=True).stdout}
            for heading, command, _ in read_entries(helps["plumbd"]):
                if heading == "Subcommands":
                    helps[command] = place.plumbd(command, "--help", text=True).stdout
        self.assertLess(RAFT, set(helps))
        due = make_page(helps)
        if "PLUMBLINE_REWRITE" in os.environ:
            PAGE.write_text(due, "utf-8")
        self.assertEqual(PAGE.read_text("utf-8"), due, "run this test with PLUMBLINE_REWRITE=1")


if __name__ == "__main__":
    main("programs")
