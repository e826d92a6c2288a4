"""Checks each #include, and each link between modules, against dependency_rules.txt."""

import dataclasses
import fnmatch
import re
import unittest

import tree

RULES = f"{tree.HERE}/dependency_rules.txt"
INCLUDE = re.compile(r'^\s*#\s*include\s+([<"])([^">]+)[">]')
PROGRAMS_WITH_STORES = ["real/plumbd", "real/plumbctl"]
LIBRARY_CALL = re.compile(r"\b(plumbline_room|target_link_libraries)\s*\(\s*(\w+)([^)]*)\)")


class RulesError(Exception):
    pass


@dataclasses.dataclass
class Rules:
    modules: list    # (pattern of modules, patterns of modules that it may include)
    forbidden: list  # (patterns, patterns that nothing in the first may include)
    headers: list    # (pattern of headers, patterns of folders, Debian package or "")
    shared: list     # folders of nodes/ that are no stores
    exceptions: list  # (module, a store that it may include although it is no part of it)

    def store_of(self, module):
        if not module.startswith("nodes/") or tree.matches(module, self.shared or ["nodes"]):
            return None
        return "/".join(module.split("/")[:2])

    def allowed_modules(self, module):
        for pattern, allowed in self.modules:
            if is_one_of(module, [pattern]):
                return allowed
        return None

    def forbids(self, module, other):
        store = self.store_of(other)
        if module.startswith("nodes/") and store not in (None, self.store_of(module)):
            return (module, store) not in self.exceptions
        return any(tree.matches(module, a) and tree.matches(other, b) for a, b in self.forbidden)

    def owners_of(self, header):
        for pattern, folders, _ in self.headers:
            if fnmatch.fnmatchcase(header, pattern):
                return folders
        return None


def parse_rules(text):
    rules = Rules([], [], [], [], [])
    text = re.sub(r"\n[ \t]+(?=\S)", " ", text)  # a line that is indented goes on
    for _, line in tree.rows(text):
        if line.startswith("forbid "):
            a, bar, b = line[len("forbid "):].partition("|")
            if not bar:
                raise RulesError(f"forbid needs modules on both sides of a |: {line}")
            rules.forbidden.append((a.split(), b.split()))
        elif line.startswith("shared "):
            rules.shared += line.split()[1:]
        elif line.startswith("except "):
            module, *stores = line.split()[1:]
            rules.exceptions += [(module, store) for store in stores]
        elif line.startswith("<"):
            name, folders = line[1:].split(">", 1)
            folders, _, package = folders.partition("package")
            rules.headers.append((name, folders.split(), package.strip()))
        elif ":" in line:
            module, allowed = line.split(":", 1)
            rules.modules.append((module.strip(), allowed.split()))
        else:
            raise RulesError(f"neither a module, nor forbid, nor a header: {line}")
    return rules


def includes(tree_, path):
    """(line number, bracket, header), comments left out."""
    for number, line in enumerate(tree_.lines(path), 1):
        if found := INCLUDE.match(line):
            yield number, found.group(1), found.group(2)


def is_one_of(module, patterns):
    """A folder's name stands for that folder alone, not for those below it."""
    return any(tree.matches(module, [one[:-3]]) if one.endswith("/**") else
               tree.matches(module, [one]) and one.count("/") == module.count("/")
               for one in patterns)


def check_ours(rules, module, other):
    """What is wrong when a source of `module` includes a header of `other`; "" for nothing."""
    if other == module:
        return ""
    if rules.forbids(module, other):
        return f"{module} never includes {other}"
    allowed = rules.allowed_modules(module)
    if allowed is None:
        return f"{RULES} has no line for {module}"
    if not is_one_of(other, allowed):
        return f"{module} may include {', '.join(allowed) or 'nothing'}, not {other}"
    return ""


def check_foreign(rules, module, header):
    owners = rules.owners_of(header)
    if owners is None:
        if "/" in header or "." in header:
            return f"{RULES} has no line for <{header}>: add one with the module that needs it"
        return ""
    # The cores below a store do not share its libraries.
    if not (is_one_of if module.startswith("nodes/") else tree.matches)(module, owners):
        return f"<{header}> is for {', '.join(owners)}, not for {module}"
    return ""


def check_includes(rules, tree_):
    findings = []
    for path in tree_.sources(*tree.MODULES, "tests"):
        module = tree_.module_of(path)
        for number, bracket, header in includes(tree_, path):
            other = tree_.module_of(header)
            if bracket == "<":
                wrong = check_foreign(rules, module, header)
            elif header.endswith(".pb.h"):
                wrong = check_foreign(rules, module, header) or check_ours(rules, module, other)
            elif header == "plumbline_plants.h":
                wrong = ""  # made by the plants build
            elif header not in tree_.texts:
                wrong = f'"{header}" is no file of this tree (paths begin at its root)'
            else:
                wrong = check_ours(rules, module, other)
            if wrong:
                findings.append(f"{path}:{number}: {wrong}")
    return findings


def store_of_file(rules, path):
    """The name of the store in whose folder the file is, or None."""
    if found := re.match(r"real/\w+/stores/(\w+)/", path):
        return found.group(1)
    store = rules.store_of(path)
    return store and store.removeprefix("nodes/")


def check_store_folders(rules, tree_):
    """In a program, only stores/NAME/ and the files directly in stores/ include the store NAME."""
    findings = []
    for path in tree_.sources(*PROGRAMS_WITH_STORES):
        if path.split("/")[-2] == "stores":
            continue
        for number, _, header in includes(tree_, path):
            store = store_of_file(rules, header)
            if store not in (None, store_of_file(rules, path)):
                findings.append(f"{path}:{number}: only stores/{store}/ and the table may include "
                                f"{header}")
    return findings


def check_links(rules, tree_):
    """A module may include the headers of each library that it is linked with."""
    calls = []
    for path in tree_.paths("CMakeLists.txt", below=tree.MODULES):
        for _, name, arguments in LIBRARY_CALL.findall(tree_.texts[path]):
            calls.append((path, name, arguments.split()))
    folders = {name: tree_.module_of(path) for path, name, _ in calls}
    findings = []
    for path, name, arguments in calls:
        for other in arguments:
            if other not in folders or folders[other] == folders[name]:
                continue
            if wrong := check_ours(rules, folders[name], folders[other]):
                findings.append(f"{path}: linked with {other}: {wrong}")
    return findings


def check_rules(rules, tree_):
    """The rules themselves: no line allows what is forbidden, no cycle, no unknown folder."""
    findings = []
    modules = sorted({tree_.module_of(path) for path in tree_.sources(*tree.MODULES)})
    graph = {}
    for module in modules:
        allowed = rules.allowed_modules(module) or []
        graph[module] = [other for other in modules
                         if other != module and is_one_of(other, allowed)]
        findings += [f"{RULES}: {module} may include {other}, which is forbidden"
                     for other in graph[module] if rules.forbids(module, other)]
    while free := [module for module, others in graph.items() if not others]:
        for module in free:
            del graph[module]
        graph = {module: [other for other in others if other not in free]
                 for module, others in graph.items()}
    if graph:
        findings.append(f"{RULES}: modules include each other in a cycle: "
                        f"{' '.join(sorted(graph))}")
    for pattern, allowed in rules.modules:
        for one in [pattern, *allowed]:
            if "*" not in one and not tree_.has_folder(one):
                findings.append(f"{RULES}: there is no folder {one}")
    return findings


def check_packages(rules, tree_):
    """What a header needs, `./dev` installs."""
    found = re.search(r"PACKAGES=\(([^)]*)\)", tree_.texts.get("dev", ""))
    installed = re.split(r"[\s|\"]+", found.group(1)) if found else []
    return [f"dev: PACKAGES lacks {package}, which <{header}> is from"
            for header, _, package in rules.headers if package and package not in installed]


class ThisTree(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.tree = tree.Tree.here()
        cls.rules = parse_rules(cls.tree.texts[RULES])

    def test_each_include_is_allowed(self):
        findings = check_includes(self.rules, self.tree)
        self.assertFalse(findings, tree.tell(findings))

    def test_programs_keep_each_store_in_its_folder(self):
        findings = check_store_folders(self.rules, self.tree)
        self.assertFalse(findings, tree.tell(findings))

    def test_each_link_is_allowed(self):
        findings = check_links(self.rules, self.tree)
        self.assertFalse(findings, tree.tell(findings))

    def test_the_rules_do_not_contradict_each_other(self):
        findings = check_rules(self.rules, self.tree)
        self.assertFalse(findings, tree.tell(findings))

    def test_packages_are_installed_by_dev(self):
        findings = check_packages(self.rules, self.tree)
        self.assertFalse(findings, tree.tell(findings))


class BadSamples(unittest.TestCase):
    RULES = """
        forbid nodes | tests sim
        nodes/base :
        nodes/raft : nodes/base
        sim : nodes/base
        <boost/asio/*> real   package libasio
        <*.pb.h> network
    """.replace("\n        ", "\n")
    FILES = {"nodes/base/ids.h": "", "sim/clock.h": "", "nodes/log/log.h": "", "tests/x/help.h": ""}

    def findings(self, path, text, rules=RULES):
        return check_includes(parse_rules(rules), tree.Tree({**self.FILES, path: text}))

    def refused(self, path, text, words):
        findings = self.findings(path, text)
        self.assertEqual(len(findings), 1, findings)
        self.assertIn(words, findings[0])

    def test_a_good_one_is_not_refused(self):
        text = '#include <vector>\n\n#include "nodes/base/ids.h"\n// #include "sim/clock.h"\n'
        self.assertEqual(self.findings("nodes/raft/raft.cc", text), [])

    def test_bad_includes(self):
        raft = "nodes/raft/raft.cc"
        self.refused(raft, '#include "sim/clock.h"\n', "nodes/raft never includes sim")
        self.refused(raft, '#include "tests/x/help.h"\n', "never includes tests/x")
        self.refused(raft, '\n  #  include "nodes/log/log.h"\n', "may include nodes/base")
        self.refused(raft, '#include "ids.h"\n', "no file of this tree")
        self.refused(raft, "#include <boost/asio/post.hpp>\n", "is for real, not for nodes/raft")
        self.refused(raft, "#include <unistd.h>\n", "no line for <unistd.h>")
        self.refused(raft, '#include "network/wire/m.pb.h"\n', "is for network")
        self.refused("nodes/new/new.h", '#include "nodes/base/ids.h"\n', "no line for nodes/new")

    def test_no_line_lets_a_module_include_another_store(self):
        rules = parse_rules("shared nodes/base\nexcept nodes/b/finder nodes/a\n"
                            "nodes/** : nodes/**\nsim : nodes/**\n")
        for module, other in [("nodes/b", "nodes/a"), ("nodes/b/core", "nodes/a/core"),
                              ("nodes/base", "nodes/a"), ("nodes/b/finder", "nodes/c")]:
            self.assertIn("never includes", check_ours(rules, module, other))
        for module, other in [("nodes/a", "nodes/a/core"), ("nodes/a", "nodes/base"),
                              ("nodes/b/finder", "nodes/a/core"), ("sim", "nodes/a")]:
            self.assertEqual(check_ours(rules, module, other), "")

    def test_a_store_outside_its_folder_of_a_program(self):
        def count(path, header):
            sample = tree.Tree({f"real/plumbd/{path}": f'#include "{header}"\n'})
            return len(check_store_folders(parse_rules("shared nodes/base"), sample))

        for header in ["nodes/a/core/x.h", "real/plumbd/stores/a/kind.h"]:
            self.assertEqual(count("main.cc", header), 1)
            self.assertEqual(count("stores/b/kind.cc", header), 1)
            self.assertEqual(count("stores/a/kind.cc", header), 0)
            self.assertEqual(count("stores/table.cc", header), 0)
        for header in ["nodes/base/ids.h", "real/plumbd/stores/table.h"]:
            self.assertEqual(count("main.cc", header), 0)

    def test_a_subfolder_without_a_build_file_belongs_to_its_library(self):
        sample = tree.Tree({"nodes/a/CMakeLists.txt": "plumbline_room(a)",
                            "nodes/a/core/CMakeLists.txt": "plumbline_room(core)"})
        self.assertEqual(sample.module_of("nodes/a/topic/x.h"), "nodes/a")
        self.assertEqual(sample.module_of("nodes/a/core/x.h"), "nodes/a/core")
        rules = parse_rules("<json/*> nodes/a")
        self.assertIn("not for", check_foreign(rules, "nodes/a/core", "json/x.h"))

    def test_findings_have_line_numbers(self):
        findings = self.findings("nodes/raft/raft.cc", '\n\n#include "sim/clock.h"\n')
        self.assertTrue(findings[0].startswith("nodes/raft/raft.cc:3: "), findings)

    def test_bad_links(self):
        sample = tree.Tree({"nodes/raft/CMakeLists.txt": "plumbline_room(nodes_raft DEPS sim)",
                            "sim/CMakeLists.txt": "plumbline_room(sim\n  LIBS nodes_raft)"})
        self.assertEqual(len(check_links(parse_rules(self.RULES), sample)), 2)

    def test_bad_rules(self):
        files = tree.Tree({**self.FILES, "nodes/raft/raft.h": ""})
        allowed = parse_rules(self.RULES.replace("nodes/raft :", "nodes/raft : sim"))
        self.assertTrue(any("which is forbidden" in one for one in check_rules(allowed, files)))
        cycle = parse_rules(self.RULES.replace("nodes/base :", "nodes/base : nodes/raft"))
        self.assertTrue(any("cycle" in one for one in check_rules(cycle, files)))
        nothing = parse_rules(self.RULES + "\nnodes/gone : nodes/base\n")
        self.assertTrue(any("no folder nodes/gone" in one for one in check_rules(nothing, files)))
        self.assertRaises(RulesError, parse_rules, "nodes/base sim\n")
        self.assertRaises(RulesError, parse_rules, "forbid nodes tests\n")

    def test_a_missing_package(self):
        rules = parse_rules(self.RULES)
        self.assertEqual(check_packages(rules, tree.Tree({"dev": "PACKAGES=(g++\n libasio)"})), [])
        self.assertEqual(len(check_packages(rules, tree.Tree({"dev": "PACKAGES=(g++)"}))), 1)


if __name__ == "__main__":
    unittest.main()
