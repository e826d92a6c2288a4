"""The manual's tables of names that are written by hand have the names that the program has.

The names come from the sources, or from files that testbed_daily compares with `plumbline list`.
"""

import json
import re
import unittest

import tree

SCRIPT = "scenarios/subjects/script"
SERVER = "docs/testing/any-server.md"


def read(path):
    return tree.read(tree.ROOT / path)


def names_in(text, heading):
    """The code in the first column of the first table after a heading."""
    after = re.split(rf"^#+ {re.escape(heading)}\n", text, flags=re.M)[1]
    table = re.search(r"(?:^\|.*\n)+", after, re.M)[0]
    return set(re.findall(r"`(.*?)`", " ".join(row.split("|")[1] for row in table.splitlines())))


def workloads_of(system):
    rules = json.loads(read("scenarios/scenario.schema.json"))["allOf"]
    [rule] = [one for one in rules if one["if"]["properties"]["system"].get("const") == system]
    kinds = rule["then"]["properties"]["workloads"]["items"]["properties"]["kind"]["oneOf"]
    return {kind["const"] for kind in kinds}


class ThisTree(unittest.TestCase):
    def test_each_suite_has_a_row(self):
        self.assertEqual(names_in(read("docs/internals/suites.md"), "The suites of the stores"),
                         {path.parent.name for path in tree.ROOT.glob("scenarios/suites/*/*.json")})

    def test_each_workload_of_a_server_has_a_row(self):
        # A script or its test commands decide what these two do.
        self.assertEqual(names_in(read(SERVER), "Workloads") | {"own", "commands"},
                         workloads_of("server"))

    def test_each_workload_of_a_node_has_a_row(self):
        self.assertEqual(names_in(read("docs/testing/node-protocol.md"), "Workloads"),
                         workloads_of("program"))

    def test_each_setting_of_a_script_has_a_row(self):
        self.assertEqual(names_in(read(SERVER), "Settings"),
                         set(re.findall(r'\{"([A-Z_]+)",', read(f"{SCRIPT}/declarations.cc"))))

    def test_each_variable_of_a_script_has_a_row(self):
        source = read(f"{SCRIPT}/simulated/variables.cc")
        names = re.search(r"kNames = words_in\((.*?),", source, re.S)[1]
        # Only the functions of an own workload get SEED, and each host has a TMPDIR.
        self.assertEqual(names_in(read(SERVER), "Variables") | {"SEED"},
                         {"TMPDIR", *re.findall(r"\w+", names)})

    def test_each_prefix_of_a_test_command_has_a_row(self):
        source = read(f"{SCRIPT}/test_templates.cc")
        self.assertEqual(names_in(read("docs/testing/test-commands.md"), "When they run"),
                         set(re.findall(r'\{"(\w+_)", CommandKind', source)))

    def test_each_exit_status_has_a_row(self):
        self.assertEqual(set(re.findall(r"^\| (\d+) \|", read("docs/testing/ci.md"), re.M)),
                         set(re.findall(r"k\w+ = (\d+),", read("scenarios/cli/exit_code.h"))))

    def test_tables_of_some_faults_name_kinds_that_exist(self):
        kinds = names_in(read("docs/testing/scenario-reference.md"), "Faults")
        for page, heading in [(SERVER, "The default faults of the simulator"),
                              ("docs/testing/compose.md", "Faults"),
                              ("docs/testing/real-processes.md", "Faults")]:
            with self.subTest(page=page):
                named = names_in(read(page), heading)
                self.assertTrue(named)
                self.assertEqual(named - kinds, set())


class BadSamples(unittest.TestCase):
    def test_only_the_first_column_of_the_first_table_counts(self):
        page = "## A\n| `a` | |\n\n## B\n`x`\n\n| `b`, `c` | `y` |\n| | `z` |\n\n| `d` | |\n"
        self.assertEqual(names_in(page, "B"), {"b", "c"})


if __name__ == "__main__":
    unittest.main()
