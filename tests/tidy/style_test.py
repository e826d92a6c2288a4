"""What a program can check of the style: sizes, READMEs, names in pages, dead files, left-overs,
and `?:` as a statement.

Sizes have a ratchet: style_ratchet.txt lists what was too large when the rule came. It may only
shrink; `style_test.py --shrink` writes down what has become smaller, and lets nothing grow.
"""

import dataclasses
import posixpath
import re
import sys
import unittest

import tree

RATCHET = f"{tree.HERE}/style_ratchet.txt"
UNLINTED = f"{tree.HERE}/unlinted.txt"
COLUMNS_MAX = 100
LINES_MAX = 600
FUNCTION_LINES_MAX = 70
MEASURED = (".h", ".cc", ".py", ".proto", ".cmake", "CMakeLists.txt")
TEXT = (*MEASURED, ".md", ".txt", ".json", ".plant", "dev", ".ci/run")

# Put together here, so that this file does not name what it forbids.
LEFT_OVERS = [
    (re.compile("|".join(["TO" + "DO", "FIX" + "ME", r"\bXX" + r"X\b"])),
     "an unfinished thought: finish it, or write it where work is planned"),
    (re.compile(r"^(?:<{7} |={7}$|>{7} )"), "a merge marker"),
    (re.compile(r"(?<![\w.~-])/(?:wo" + r"rk|home/\w+|root|Users/\w+)/"), "a path of one machine"),
    (re.compile(r"\.\./sha" + "red"), "a path outside of this tree"),
    (re.compile(r"\b(?:pypi|crates|npmjs|deb\.debian|docker|ghcr|quay|proxy\.golang)"
                r"\.(?:org|io|com)\b|\bartifac" + r"tory\b"),
     "the host of a package registry: the machine's configuration names it"),
    (re.compile(r"[ \t]+$"), "white space at the end"),
]
PATH_IN_TEXT = re.compile(r"`((?:tests|docs|nodes|network|sim|real|checker|reports|scenarios|cmake)"
                          r"/[\w./*{},-]+)`")
LINK = re.compile(r"\]\((?!\w+:)([^)\s]+)\)")
DESIGN_SECTION = "## How it works"
# Not after a slash, which would make it part of another project's address, except in `../`.
PAGE_IN_TEXT = re.compile(r"(?:(?<![\w/-])|(?<=\.\./)|(?<=\\n))(docs/[\w/-]+\.\w+)(?:#([\w-]+))?")
FUNCTION_IN_TEXT = re.compile(r"`(?:\w+::)?([A-Z]\w*)::([a-z]\w*)`")
DIRECTIVE = re.compile(r"^[ \t]*#(?:.*\\\n)*.*", re.M)
CODE_TOKEN = re.compile(r"\w+|::|<<=|>>=|[=!<>]=|\S")
CONTROLS = {"if", "constexpr", "for", "while", "switch"}
# After one of these, a statement uses the value of what follows.
USES_VALUE = {"=", "<<=", ">>=", "return", "co_return", "throw"}


def excess(tree_):
    """(rule, path) -> how much is too much."""
    found = {}
    for path in tree_.paths(*MEASURED):
        lines = tree_.lines(path)
        if wide := sum(len(line) > COLUMNS_MAX for line in lines):
            found["columns", path] = wide
        if len(lines) > LINES_MAX:
            found["lines", path] = len(lines)
        longest = max(function_lengths(tree_.code_lines(path)), default=0)
        if path.endswith(tree.CPP) and longest > FUNCTION_LINES_MAX:
            found["function", path] = longest
    return found


def function_lengths(lines):
    """Of functions at namespace scope: from a line that begins in the first column to the closing
    brace there."""
    begin = None
    for number, line in enumerate(lines):
        if line[:1].isalpha():
            is_type = re.match(r"(?:namespace|class|struct|enum|union)\b", line)
            is_whole = line.rstrip().endswith((";", "}"))
            begin = None if is_type or is_whole or "(" not in line else number
        if line.startswith("}") and begin is not None:
            yield number - begin + 1
            begin = None


def parse_ratchet(text):
    known = {}
    for _, line in tree.rows(text):
        rule, path, amount = line.split()
        known[rule, path] = int(amount)
    return known


UNIT = {"columns": f"lines are wider than {COLUMNS_MAX} columns",
        "lines": f"lines; a file has at most {LINES_MAX}",
        "function": f"lines in one function; at most {FUNCTION_LINES_MAX}"}


def check_sizes(tree_, known):
    findings = []
    for (rule, path), amount in sorted(excess(tree_).items()):
        if amount > known.get((rule, path), 0):
            findings.append(f"{path}: {amount} {UNIT[rule]}")
    findings += [f"{RATCHET}: {path} is gone" for _, path in known if path not in tree_.texts]
    return findings


def first_paragraph(lines):
    """What stands below the title."""
    text = "\n".join(line for line in lines if not line.startswith("# ")).strip()
    return text.split("\n\n")[0]


def check_readmes(tree_):
    findings = []
    for path in tree_.paths("CMakeLists.txt", below=tree.MODULES):
        if not re.search(r"\bplumbline_(?:\w+)\(", tree_.texts[path]):
            continue
        readme = path.rpartition("/")[0] + "/README.md"
        if readme not in tree_.texts:
            findings.append(f"{readme} is missing: each module has a README")
            continue
        lines = tree_.lines(readme)
        if not re.match(r"[\w`][^|]{20,}[.:]$", first_paragraph(lines), re.S):
            findings.append(f"{readme}: its first paragraph does not say what the module is")
    return findings


def check_left_overs(tree_):
    findings = []
    for path in tree_.paths(*TEXT):
        if path == "LICENSE" or "/testdata/" in path:
            continue
        for number, line in enumerate(tree_.lines(path), 1):
            findings += [f"{path}:{number}: {what}"
                         for pattern, what in LEFT_OVERS if pattern.search(line)]
    return findings


@dataclasses.dataclass
class Statement:
    """What has been read since the last `;`, within one pair of brackets."""

    is_head: bool = False  # the brackets are those of `if (...)` or its kin
    uses_value: bool = False
    question: int | None = None  # the offset of a `?` whose value nothing uses


def conditional_statements(code):
    """The offset of the `?` in each statement of the form `a ? b : c;`."""
    nesting = [Statement()]
    previous = ""
    for match in CODE_TOKEN.finditer(DIRECTIVE.sub(lambda one: tree.blank(one[0]), code)):
        token, statement = match[0], nesting[-1]
        if token in ("(", "[", "{"):
            nesting.append(Statement(is_head=token == "(" and previous in CONTROLS))
        elif token in (")", "]", "}") and len(nesting) > 1:
            closed = nesting.pop()
            if closed.is_head:
                nesting[-1] = Statement()
        elif token == ";":
            if statement.question is not None and not statement.is_head:
                yield statement.question
            nesting[-1] = Statement(is_head=statement.is_head)
        elif token in USES_VALUE:
            statement.uses_value = True
        elif token == "?" and not statement.uses_value and statement.question is None:
            statement.question = match.start()
        previous = token


def check_conditional_statements(tree_):
    """`?:` chooses a value. A choice between two actions is an `if`."""
    exempt = {path for _, path in tree.rows(tree_.texts.get(UNLINTED, ""))}
    findings = []
    for path in tree_.sources():
        if path in exempt or "?" not in tree_.texts[path]:
            continue
        code = tree.code_of(tree_.texts[path])
        for offset in conditional_statements(code):
            number = code.count("\n", 0, offset) + 1
            findings.append(f"{path}:{number}: `?:` is used as a statement; write `if` and `else`")
    return findings


def expand(pattern):
    """`a/{b,c}*` as regular expressions."""
    if found := re.search(r"\{([^{}]*)\}", pattern):
        return [one for part in found.group(1).split(",")
                for one in expand(pattern[:found.start()] + part + pattern[found.end():])]
    return [re.escape(pattern.rstrip("/")).replace(r"\*", "[^/]*") + r"(?:$|/|\.(?:h|cc|py)$)"]


def check_paths_in_documents(tree_):
    """A document that names a file or folder of the tree names one that is there."""
    findings = []
    for path in tree_.paths(".md"):
        for number, line in enumerate(tree_.lines(path), 1):
            for name in PATH_IN_TEXT.findall(line):
                for pattern in expand(name):
                    if not any(re.match(pattern, one) for one in tree_.texts):
                        findings.append(f"{path}:{number}: there is no {name}")
    return findings


def check_dead_files(tree_):
    included = set()
    for path in tree_.sources():
        included.update(re.findall(r'^\s*#\s*include\s+"([^"]+)"', tree_.texts[path], re.M))
    for path in tree_.paths(".py"):
        if not path.endswith("_test.py"):  # a program that writes sources
            included.update(re.findall(r'#include "([^"]+)"', tree_.texts[path]))
    findings = [f"{path}: nobody includes it" for path in tree_.paths(".h")
                if path not in included and path.rpartition("/")[2] not in included]
    for path in tree_.paths():
        folder, _, name = path.partition("/testdata/")
        if not name:
            continue
        sources = " ".join(tree_.texts[one] for one in tree_.paths(below=[folder])
                           if "/testdata/" not in one and one.endswith((*tree.CPP, ".py")))
        reads_all = "testdata" in sources and re.search("directory_iterator|SCRIPT_SUITE", sources)
        stem = name.rpartition("/")[2].partition(".")[0]
        # A test puts the names of a release's files together from its commit.
        if not reads_all and re.sub(r".*-(?=[0-9a-f]{7,8}$)", "", stem) not in sources:
            findings.append(f"{path}: no test names it")
    with_cmake = {path.rpartition("/")[0] for path in tree_.paths("CMakeLists.txt")}
    for path in tree_.paths(".cc"):
        if tree_.module_of(path) not in with_cmake:
            findings.append(f"{path}: no CMakeLists.txt beside it, so nobody builds it")
    return findings


def anchors_of(text):
    """What GitHub makes of the headings of a page."""
    titles = re.findall(r"^#+ +(.*)$", re.sub(r"^```.*?^```", "", text, flags=re.M | re.S), re.M)
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-") for title in titles}


def target_of(page, link):
    """The path in the tree to which a link leads; an empty link leads to its own page."""
    return posixpath.normpath(posixpath.join(posixpath.dirname(page),
                                             link or posixpath.basename(page)))


def check_links_in_documents(tree_):
    """A link to a page or folder of the tree leads there, and to a heading that is there."""
    findings = []
    for path in tree_.paths(".md"):
        for number, line in enumerate(tree_.lines(path), 1):
            for link, _, anchor in (one.partition("#") for one in LINK.findall(line)):
                to = target_of(path, link)
                if to not in tree_.texts and not tree_.has_folder(to):
                    findings.append(f"{path}:{number}: there is no {to}")
                elif anchor and anchor not in anchors_of(tree_.texts.get(to, "")):
                    findings.append(f"{path}:{number}: {to} has no heading #{anchor}")
    return findings


def check_links_into_modules(tree_):
    """What users act on stands in the manual. Their pages link to a module's page only for the
    design, and only in a section that says so."""
    findings = []
    for path in tree_.paths(".md", below=["README.md", "docs"]):
        if tree.matches(path, ["docs/internals"]):
            continue
        section = ""
        for number, line in enumerate(tree_.lines(path), 1):
            section = line if line.startswith("## ") else section
            for to in (target_of(path, one.partition("#")[0]) for one in LINK.findall(line)):
                is_page = to.endswith(".md") or f"{to}/README.md" in tree_.texts
                if is_page and tree.matches(to, tree.MODULES) and section != DESIGN_SECTION:
                    findings.append(f"{path}:{number}: move what users need of {to} to the manual, "
                                    f'or the link below the heading "{DESIGN_SECTION}"')
    return findings


def check_pages_in_sources(tree_):
    """A page of the manual that a message, comment or script names is there, with its heading."""
    findings = []
    for path, text in tree_.texts.items():
        is_check_with_samples = path.startswith(tree.HERE) and path.endswith("_test.py")
        if "docs/" not in text or is_check_with_samples:
            continue
        for number, line in enumerate(tree_.lines(path), 1):
            for page, anchor in PAGE_IN_TEXT.findall(LINK.sub("", line)):
                if page not in tree_.texts:
                    findings.append(f"{path}:{number}: there is no {page}")
                elif anchor and anchor not in anchors_of(tree_.texts[page]):
                    findings.append(f"{path}:{number}: {page} has no heading #{anchor}")
    return findings


def check_functions_in_documents(tree_):
    """A page that names a function, as in `Raft::step`, names one that a header declares."""
    headers = [tree_.texts[path] for path in tree_.paths(".h", below=tree.MODULES)]
    findings = []
    for path in tree_.paths(".md", below=["docs", *tree.PAGES_ON_TESTS]):
        for number, line in enumerate(tree_.lines(path), 1):
            for type_, name in FUNCTION_IN_TEXT.findall(line):
                if not any(re.search(rf"\b(?:class|struct) {type_}\b", text) and
                           re.search(rf"\b{name}\b", text) for text in headers):
                    findings.append(f"{path}:{number}: no header declares {type_}::{name}")
    return findings


class ThisTree(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = tree.Tree.here()

    def none(self, findings):
        self.assertFalse(findings, tree.tell(findings))

    def test_sizes_only_shrink(self):
        self.none(check_sizes(self.tree, parse_ratchet(self.tree.texts[RATCHET])))

    def test_each_module_has_a_readme(self):
        self.none(check_readmes(self.tree))

    def test_nothing_is_left_over(self):
        self.none(check_left_overs(self.tree))

    def test_no_statement_is_a_conditional_expression(self):
        self.none(check_conditional_statements(self.tree))

    def test_documents_name_what_is_there(self):
        self.none(check_paths_in_documents(self.tree))

    def test_no_file_is_dead(self):
        self.none(check_dead_files(self.tree))

    def test_links_in_documents_lead_somewhere(self):
        self.none(check_links_in_documents(self.tree))

    def test_users_need_no_page_of_a_module(self):
        self.none(check_links_into_modules(self.tree))

    def test_sources_name_documents_that_exist(self):
        self.none(check_pages_in_sources(self.tree))

    def test_documents_name_functions_that_exist(self):
        self.none(check_functions_in_documents(self.tree))


class BadSamples(unittest.TestCase):
    def one(self, findings, words):
        self.assertEqual(len(findings), 1, findings)
        self.assertIn(words, findings[0])

    def test_sizes(self):
        wide = tree.Tree({"a/x.cc": "x" * 101 + "\n" + "y" * 100 + "\n"})
        self.one(check_sizes(wide, {}), "1 lines are wider")
        self.assertEqual(check_sizes(wide, {("columns", "a/x.cc"): 1}), [])
        self.one(check_sizes(tree.Tree({"a/x.cc": "x\n" * 601}), {}), "601 lines")
        body = "int f(int x) {\n" + "  x;\n" * 69 + "}\n"
        self.one(check_sizes(tree.Tree({"a/x.cc": body}), {}), "71 lines in one function")
        self.assertEqual(check_sizes(tree.Tree({"a/x.cc": body.replace("  x;\n", "", 1)}), {}), [])
        self.one(check_sizes(tree.Tree({}), parse_ratchet("columns a/gone.cc 3")), "is gone")

    def test_readmes(self):
        module = {"nodes/a/CMakeLists.txt": "plumbline_room(nodes_a)"}
        self.one(check_readmes(tree.Tree(module)), "is missing")
        readme = "nodes/a/README.md"
        good = "# nodes/a\n\nThe write-ahead log of one node.\n"
        self.assertEqual(check_readmes(tree.Tree({**module, readme: good})), [])
        for bad in ["", "# nodes/a\n", "# nodes/a\n\n| file | use |\n", "# nodes/a\n\nA log.\n",
                    "# nodes/a\n\n**What survives a crash?** The log.\n"]:
            with self.subTest(bad=bad):
                self.one(check_readmes(tree.Tree({**module, readme: bad})), "what the module is")

    def test_left_overs(self):
        for line in ["// TO" + "DO: later", "<" * 7 + " mine", "see /wo" + "rk/main/x",
                     "see ../sha" + "red/x", "https://pypi" + ".org/simple", "x; "]:
            with self.subTest(line=line):
                self.assertEqual(len(check_left_overs(tree.Tree({"a/x.md": line + "\n"}))), 1)
        good = "/workloads/0 and docs/work/x, a == b, <<<<<<\n=====\n"
        self.assertEqual(check_left_overs(tree.Tree({"a/x.md": good})), [])

    def test_conditional_statements(self):
        def check(body, others=None):
            files = {"a/x.cc": f"void f() {{\n{body}\n}}\n", **(others or {})}
            return check_conditional_statements(tree.Tree(files))

        for bad in ["a ? b() : c();", "!a&& b->c ? d(e)\n  : f(G{1, 2});", "a == b ? ++c : ++d;",
                    "a ? b = 1 : c = 2;", "if (int a = b()) a ? c() : d();", "(a) ? b() : c();",
                    "for (a = 0; a < 2; ++a) a ? b() : c();", "if (a) { b = 1; } c ? d() : e();",
                    "auto a = [&] { b ? c() : d(); };", "return a([=] { b ? c() : d(); });",
                    "case 1: a ? b() : c ? d() : e();", "a <= b ? c() : d();"]:
            with self.subTest(bad=bad):
                self.one(check(bad), "a/x.cc:2: `?:` is used as a statement")
        for good in ["a = b ? c : d;", "a += b ? c : d;", "a <<= b ? 1 : 2;", "return a ? b : c;",
                     "a(b ? c : d);", "(a ? b : c).d();", "A a{b ? c : d};", "a[b ? 0 : 1]++;",
                     "throw a ? b : c;", "a = B{c} == d ? e : f;", "for (; a ? b : c;) d();",
                     'a("b ? c : d;");  // e ? f : g;', "#define A(b) \\\n  b ? c : d\ne();"]:
            with self.subTest(good=good):
                self.assertEqual(check(good), [])
        self.assertEqual(check("a ? b() : c();", {UNLINTED: "a/x.cc\n"}), [])

    def test_documents(self):
        files = {"tests/a/x_test.cc": "", "sim/b/y.h": ""}
        bad = "`tests/b`, `sim/b/z.h`, `tests/a/{x,y}_test.cc`\n"
        self.assertEqual(len(check_paths_in_documents(tree.Tree({**files, "a.md": bad}))), 3)
        good = "`tests/a`, `sim/b/y`, `tests/*/x_test.cc`, `sim/b/`, `other/c`\n"
        self.assertEqual(check_paths_in_documents(tree.Tree({**files, "a.md": good})), [])

    def test_dead_files(self):
        cmake = {"a/CMakeLists.txt": "", "a/x.cc": '#include "a/used.h"\n'}
        self.one(check_dead_files(tree.Tree({**cmake, "a/used.h": "", "a/x.h": ""})), "nobody")
        self.one(check_dead_files(tree.Tree({**cmake, "a/testdata/t.txt": ""})), "no test names it")
        named = {"a/CMakeLists.txt": "", "a/x.cc": 'run("testdata/t.txt");\n'}
        self.assertEqual(check_dead_files(tree.Tree({**named, "a/testdata/t.txt": ""})), [])
        self.one(check_dead_files(tree.Tree({"b/x.cc": ""})), "nobody builds it")

    def test_links(self):
        files = {"docs/b.md": "# B\n\n## Two `words`, more\n```\n# no heading\n```\n",
                 "sim/x.h": ""}
        good = ("[b](b.md), [two](b.md#two-words-more), [here](#a), [header](../sim/x.h), "
                "[folder](../sim), [web](https://x.y)\n# A\n")
        self.assertEqual(check_links_in_documents(tree.Tree({**files, "docs/a.md": good})), [])
        for bad in ["[c](c.md)\n", "[b](b.md#no-heading)\n", "[here](#b)\n"]:
            with self.subTest(bad=bad):
                self.assertEqual(
                    len(check_links_in_documents(tree.Tree({**files, "docs/a.md": bad}))), 1)

    def test_links_into_modules(self):
        def check(path, text):
            return check_links_into_modules(tree.Tree({"sim/README.md": "", path: text}))

        link = "[limits](../../sim/README.md#limits)\n"
        for bad in [link, "[folder](../../sim)\n", f"## How it works\n## Limits\n{link}"]:
            self.one(check("docs/testing/a.md", bad), "to the manual")
        self.one(check("README.md", "[sim](sim/README.md)\n"), "to the manual")
        for good in [f"## How it works\n### Steps\n{link}", "[header](../../sim/x.h), [b](b.md)\n"]:
            self.assertEqual(check("docs/testing/a.md", good), [])
        self.assertEqual(check("docs/internals/a.md", link), [])

    def test_pages_in_sources(self):
        files = {"docs/a/b.md": "# B\n\n## Lost disks\n"}
        good = '"see docs/a/b.md#lost-disks." // docs/a/b.md, https://x.y/docs/c.md\n'
        self.assertEqual(check_pages_in_sources(tree.Tree({**files, "a/x.cc": good})), [])
        for path, bad, words in [("a/x.cc", '"see\\ndocs/b.md"', "there is no docs/b.md"),
                                 ("dev", "cat ../docs/b.md", "there is no docs/b.md"),
                                 ("a/x.service", "# docs/a/b.md#disks", "no heading #disks")]:
            self.one(check_pages_in_sources(tree.Tree({**files, path: bad})), words)

    def test_functions(self):
        files = {"nodes/raft/raft.h": "class Raft {\n  Update step(Instant now);\n};\n"}
        good = "`Raft::step`, `raft::Raft::step` and `std::vector`\n"
        self.assertEqual(check_functions_in_documents(tree.Tree({**files, "docs/a.md": good})), [])
        for bad in ["`Raft::walk`\n", "`Log::step`\n"]:
            self.one(check_functions_in_documents(tree.Tree({**files, "docs/a.md": bad})),
                     "no header declares")


def shrink(fresh):
    here = tree.Tree.here()
    path = tree.ROOT / RATCHET
    head = [line for line in tree.read(path).splitlines() if line.startswith("#")]
    known = parse_ratchet(tree.read(path))
    now = excess(here)
    kept = {key: amount if fresh else min(amount, known[key])
            for key, amount in now.items() if fresh or key in known}
    body = [f"{rule:<9} {name:<44} {amount}" for (rule, name), amount in sorted(kept.items())]
    path.write_text("\n".join([*head, "", *body]) + "\n", encoding="utf-8")


if __name__ == "__main__":
    if sys.argv[1:] == ["--shrink"]:
        shrink(fresh=False)
    else:
        unittest.main()
