"""Finds invented words in text that users read, where the field has a term.

`wording_test.py PATH...` lists what is left in some files or folders.

Users read Markdown pages, what programs print, help texts, the descriptions of scenarios and the
titles and notes of plants. In sources that is each string with a space in it: a string without one
is a key, an option, a path or the name of a trace record. Code inside of text is left out too.

The README and the manual also avoid some names that released commands and reports keep. A page may
give such a name in italics beside the field's term, and the glossary maps them all.
"""

import ast
import pathlib
import re
import sys
import unittest

import tree

SELF = f"{tree.HERE}/wording_test.py"  # names what it refuses
TERMS = [
    (r"rooms?", 'a part of the program is a "module"; on a disk there is "space"'),
    (r"houses?|roofs?", 'write which "modules" or programs are meant'),
    (r"laws?|(?:un)?lawful", 'write "dependency rules", or "rules"'),
    (r"woven|wove|weaves|weaving", 'a "plant" is "compiled in"; the build is the "plants build"'),
    (r"torment(?:s|ed|ing|ors?)?", 'write "fault", or "inject faults"'),
    (r"mend(?:s|ed|ing)?", 'write "fix" or "repair"'),
    (r"twins?", 'write "reference implementation"'),
    (r"circles?", 'in a graph there is a "cycle"'),
    (r"seat(?:s|ed)?", 'write "address"'),
    (r"wish(?:es|ed|ing)?", 'write "request"'),
    (r"stretch(?:es|ed|ing)?", 'write "catch-up round", "range" or "time"'),
]
MANUAL_TERMS = [
    (r"plant(?:s|ed)?", 'write "injected bug"'),
    (r"hunts?", 'write "search"'),
    (r"futures|(?:a|each)\s+future", 'write "forked run"'),
    (r"neighbours?", 'write "reseeded run", or "adjacent"'),
    (r"story|stories|deeds?", 'write "chain of causes", or "step"'),
    (r"referees?", 'write "oracle"'),
    (r"squeezes|a\s+squeeze", 'write "compound fault"'),
    (r"found(?:s|ed|ing|ers?)", 'write "bootstrap", or "initial member"'),
    (r"second\s+stores?", 'write "split brain"'),
    (r"heal(?:s|ed|ing)?", 'a node is "rebuilt"; a fault "ends"'),
    (r"going\s+back", 'write "rollback"'),
    (r"night\s+after\s+night", 'write "nightly"'),
]
STORE_TERMS = [
    (r"planner", 'write "rebalancer"'),
    (r"the\s+registry", 'write "the metadata group"'),
    (r"(?:un)?damaged?", 'write "corrupt", "corruption" or "intact"'),
    (r"aside", 'write "quarantine"'),
    (r"rights", 'write "permissions"'),
    (r"protocol\s+\d", 'write "cluster version"'),
]
MANUAL = ("README.md", "docs/", *tree.PAGES_ON_TESTS)
STORE_PAGES = ("docs/operating/", "docs/stores/")
# All but the first are generated from the programs.
PAGES_OF_NAMES = ("docs/start/glossary.md", "docs/operating/flags.md",
                  "docs/testing/scenario-reference.md", "docs/internals/store-scenarios.md")
# What readers search for, by the page that they should find.
SEARCHED = {
    "README.md": ["deterministic simulation", "fault injection", "Jepsen"],
    "tests/finding-bugs.md": ["mutation testing"],
    "docs/operating/bootstrap.md": ["split brain"],
    "docs/operating/disks.md": ["corruption"],
    "docs/operating/limits.md": ["backpressure"],
    "docs/operating/tls.md": ["mTLS"],
    "docs/operating/upgrading.md": ["rollback"],
    "docs/stores/accounts.md": ["RBAC"],
    "docs/stores/ring.md": ["consistent hashing", "virtual nodes"],
    "docs/testing/rare-moments.md": ["failpoint"],
}
QUOTED = re.compile(r"```.*?```|\]\([^)]*\)|(?<!\*)\*\w+\*", re.S)  # output, an address, a name
CODE = re.compile(
    r"`[^`\n]+`"                                   # in Markdown and in messages
    r"|</?[a-z][\w-]*(?:\s+[\w:-]+=[^<>]*|\s*/?>)"  # markup, also the first piece of a tag
    r"|[\w-]+\s*:\s*[\w-]+\s*(?:;|\}|$)(?=.*\})"   # a declaration of a style sheet
    r"|(?<!\w)[\w.:/-]*(?:\w/\w|_|::|\.\w)[\w.:/-]*",  # a path, or a name with several parts
    re.I)
PLANT_CODE = re.compile(r"^(?:edit|form|replace|with):", re.M)


def blanked(text, pattern):
    return pattern.sub(lambda found: tree.blank(found.group()), text)


def strings_of_cpp(text):
    """(line number, text) of each string literal that reads like a text."""
    group, end = [], 0
    for match in tree.TOKEN.finditer(text):
        if match.group("comment"):
            continue
        before = text[text.rfind("\n", 0, match.start()) + 1:match.start()]
        if re.match(r"\s*#\s*include\b", before):
            continue
        if tree.code_of(text[end:match.start()]).strip():
            yield from with_space(group)
            group = []
        group.append((text.count("\n", 0, match.start()) + 1, match.group()))
        end = match.end()
    yield from with_space(group)


def with_space(group):
    """Literals that follow one another are one text."""
    if any(" " in literal for _, literal in group):
        for number, literal in group:
            yield number, re.sub(r"\\[abfnrtv]", "  ", literal)


def strings_of_python(text):
    module = ast.parse(text)
    skipped = {id(node.value) for node in ast.walk(module) if isinstance(node, ast.Expr)}
    if "__doc__" in text and ast.get_docstring(module):
        yield 1, module.body[0].value.value  # the program's help
    for node in ast.walk(module):
        if isinstance(node, ast.JoinedStr):
            parts = [one for one in node.values if isinstance(one, ast.Constant)]
            skipped.update(map(id, parts))
            joined = "{}".join(str(one.value) for one in parts)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str):
            joined = "" if id(node) in skipped else node.value
        else:
            continue
        if " " in joined:
            yield node.lineno, joined.replace("\n", " ")


def texts_of(path, text):
    """(line number, text) of what users read in a file."""
    if path == SELF or "/testdata/" in path:
        return []
    if path.endswith(tree.CPP):
        return strings_of_cpp(text)
    if path.endswith(".json") and path.startswith("scenarios/"):
        return strings_of_cpp(text)
    if path.endswith(".py") or re.match(r"#!.*python", text):
        return strings_of_python(text)
    if path.endswith((".cmake", "CMakeLists.txt")):  # `cmake -LH` prints what options are for
        return strings_of_cpp(blanked(text, re.compile(r"^\s*#.*", re.M)))
    if path.endswith(".md"):
        return [(1, text)]
    if path.endswith(".plant"):
        return [(1, PLANT_CODE.split(text)[0])]
    if re.match(r"#!.*sh\b", text):
        return [(1, blanked(text, re.compile(r"(?:^|\s)#.*")))]
    return []


def find_terms(terms, path, first, text):
    pattern = "|".join(rf"\b({words})\b" for words, _ in terms)
    for match in re.finditer(pattern, blanked(text, CODE), re.I):
        number = first + text.count("\n", 0, match.start())
        yield f'{path}:{number}: "{match.group()}": {terms[match.lastindex - 1][1]}'


def check(tree_, below=()):
    findings = []
    for path in tree_.paths(below=below):
        for first, text in texts_of(path, tree_.texts[path]):
            findings += find_terms(TERMS, path, first, text)
            if path.startswith(MANUAL) and path not in PAGES_OF_NAMES:
                terms = MANUAL_TERMS + STORE_TERMS * path.startswith(STORE_PAGES)
                findings += find_terms(terms, path, first, blanked(text, QUOTED))
    return findings


class ThisTree(unittest.TestCase):
    def test_users_read_the_terms_of_the_field(self):
        findings = check(tree.Tree.here())
        self.assertFalse(findings, tree.tell(findings))

    def test_readers_find_the_terms_that_they_search_for(self):
        for page, terms in SEARCHED.items():
            text = " ".join(tree.read(tree.ROOT / page).split())
            self.assertEqual([term for term in terms if term not in text], [], page)


class BadSamples(unittest.TestCase):
    def lines(self, path, text):
        return [int(one.split(":")[1]) for one in check(tree.Tree({path: text}))]

    def test_each_word_is_refused(self):
        for word in ["room", "Rooms", "house", "roof", "law", "woven", "weaves", "torments", "mend",
                     "mended", "twin", "circle", "seat", "wish", "stretch", "stretches"]:
            with self.subTest(word=word):
                self.assertEqual(self.lines("a.md", f"# One\n\nThe {word}, again.\n"), [3])

    def test_pages(self):
        self.assertEqual(self.lines("a.md", "[two rooms](docs/x.md)\n**twin**-like\n"), [1, 2])
        self.assertEqual(self.lines("a.md", "```\n  CHECKER HOUSE\n```\n"), [2])
        self.assertEqual(self.lines("a.md", "`torment.h`, `a room`, nodes/room/x, plumbline_room, "
                                            "KvTwin, log.mend, warehouse, recommend\n"), [])

    def test_the_manual_only_quotes_released_names(self):
        bad = "A **plant**.\n[It heals](a.md) a second\nstore.\n"
        for path in ("README.md", "docs/a.md"):
            self.assertEqual(self.lines(path, bad), [1, 2, 2])
        for path in ("nodes/README.md", "docs/start/glossary.md"):
            self.assertEqual(self.lines(path, bad), [])
        good = "A bug (*plant*), `--heal`, [b](#plants), found in the future\n```\nfutures\n```\n"
        self.assertEqual(self.lines("docs/a.md", good), [])

    def test_pages_of_the_stores_have_further_terms(self):
        bad = "The planner, `planner`.\nA damaged [log](planner.md).\n"
        self.assertEqual(self.lines("docs/operating/a.md", bad), [1, 2])
        self.assertEqual(self.lines("nodes/README.md", bad), [])

    def test_sources(self):
        bad = 'print("the twin is wrong");\nhelp("a bug "\n     "woven");\n'
        self.assertEqual(self.lines("a/x.cc", bad), [1, 3])
        raw = 'f("two lines\\nroom");\nf(R"(\n\n a room)");'
        self.assertEqual(self.lines("a/x.cc", raw), [1, 4])
        good = ('#include "a/torment.h"\n// A circle "of friends".\nint room = length("seat");\n'
                'out << "<circle cx=\'3\'>" << "<circle r=" << 3;\n'
                'css = "p { align-items: stretch; }";\ntrace("log.mended", "wish");\n')
        self.assertEqual(self.lines("a/x.cc", good), [])

    def test_python(self):
        bad = '"""Mends."""\nimport x\nprint(f"{x} mends {x}")\nprint("no " "room")\n'
        self.assertEqual(self.lines("a/x.py", bad), [3, 4])
        self.assertEqual(self.lines("a/x", "#!/usr/bin/env python3\n" + bad), [4, 5])
        self.assertEqual(self.lines("a/x.py", '"""It mends."""\nhelp(__doc__)\n'), [1])
        self.assertEqual(self.lines("a/x.py", '# no room\nroom = d["room"]\n'), [])

    def test_scenarios_plants_and_scripts(self):
        self.assertEqual(self.lines("scenarios/a.json", '{\n"description": "makes room"}'), [2])
        self.assertEqual(self.lines("scenarios/a.json", '{\n"seat": "circle"}'), [])
        plant = "id: A-1\ntitle: Twins\nnote: One\n  more wish.\n\nedit: a.cc\nwith:\n  room\n"
        self.assertEqual(self.lines("tests/a.plant", plant), [2, 4])
        cmake = '# "A room."\noption(ROOM "Build the house alone" OFF)\n'
        self.assertEqual(self.lines("a/CMakeLists.txt", cmake), [2])
        script = "#!/usr/bin/env bash\n# A room.\necho no room # seat\n"
        self.assertEqual(self.lines("dev", script), [3])


def in_tree(argument):
    """The path of a file or folder, given from here or from the root, as the tree names it."""
    for base in (pathlib.Path.cwd(), tree.ROOT):
        path = (base / argument).resolve()
        if path.exists() and path.is_relative_to(tree.ROOT):
            return str(path.relative_to(tree.ROOT))
    sys.exit(f"{argument}: no such file or folder in {tree.ROOT}")


def main(arguments):
    paths = [in_tree(one) for one in arguments]
    findings = check(tree.Tree.here(), () if "." in paths else paths)
    print("\n".join([*findings, f"{len(findings)} left"]))
    return 1 if findings else 0


if __name__ == "__main__":
    if len(sys.argv) > 1 and not sys.argv[1].startswith("-"):
        sys.exit(main(sys.argv[1:]))
    unittest.main()
