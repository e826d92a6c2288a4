"""call_table_test.py PRINT_CALLS SUPERVISE ON_HOSTS COMPILER: the table of system calls.

With UPDATE=1 in the environment, the test of the manual first writes its page.
"""

import collections
import os
import re
import shlex
import subprocess
import sys

from supervised import Supervised
from support.program import ROOT, SKIPPED, given, main
from support.waiting import SECONDS_MAX

PAGE = ROOT / "docs/testing/system-calls.md"
FIRST_GENERATED = "## Calls that fail or are refused\n"
# Makes the calls whose numbers follow. The argument is no descriptor, process or address.
MAKE_CALLS = """
import ctypes, sys
for number in sys.argv[1:]:
    ctypes.CDLL(None).syscall(int(number), *[ctypes.c_long(0x7f000001)] * 6)
    print(number, flush=True)
"""
NEVER_RETURN = {"exit", "exit_group", "pause"}


def output_of(*words):
    return subprocess.run(words, input="", text=True, capture_output=True, check=True,
                          timeout=SECONDS_MAX).stdout


def list_for_manual(rows):
    """The part of the page that is generated: calls that can fail, and those that never stop."""
    def summarize(treatment):
        can_fail = re.search("fail with|refuse", treatment)
        return re.sub("model: [^;]*", "model", treatment) if can_fail else "works"

    failing, passing = collections.defaultdict(list), collections.defaultdict(list)
    for name, _, on_host, on_node in rows:
        failing[summarize(on_host), summarize(on_node)].append(f"`{name}`")
        passing[on_host == "pass", on_node == "pass"].append(f"`{name}`")
    del failing["works", "works"]
    lines = [FIRST_GENERATED, "| on a host | in a node of `--bin` | calls |", "|---|---|---|"]
    lines += [f"| {on_host} | {on_node} | {', '.join(names)} |"
              for (on_host, on_node), names in sorted(failing.items())]
    lines += ["", "## Calls that always pass\n", "| where | calls |", "|---|---|"]
    lines += [f"| {where} | {', '.join(passing[key])} |"
              for where, key in (("everywhere", (True, True)), ("only on a host", (True, False)),
                                 ("only in a node of `--bin`", (False, True)))]
    return "\n".join(lines) + "\n"


class CallTable(Supervised):
    def setUp(self):
        super().setUp()
        self.rows = re.findall(r"^\| `(\w+)` \| (\d+) \| (.*) \| (.*) \|$",
                               output_of(given.print_calls), re.M)

    def left_to_models(self, column):
        numbers = [row[1] for row in self.rows
                   if re.search("model: [^;]*$", row[column]) and row[0] not in NEVER_RETURN]
        self.assertGreater(len(numbers), 100)
        return numbers

    def test_each_call_of_the_kernel_headers_has_one_row(self):
        macros = output_of(given.compiler, "-E", "-dM", "-xc++", "-include", "asm/unistd.h", "-")
        known = re.findall(r"^#define __NR_(\w+) (\d+)$", macros, re.M)
        self.assertGreater(len(known), 300)
        rows = [row[:2] for row in self.rows]
        self.assertEqual(len({number for _, number in rows}), len(rows))
        self.assertEqual([call for call in known if call not in rows], [],
                         "add rows to sim/linux/supervisor/call_table.cc")

    def test_the_manual_has_the_table(self):
        page = PAGE.read_text().partition(FIRST_GENERATED)[0] + list_for_manual(self.rows)
        if os.environ.get("UPDATE"):
            PAGE.write_text(page)
        self.assertEqual(PAGE.read_text(), page, "run this with UPDATE=1")

    # The supervisor asserts that a handler takes such a call, so these two end early if none does.
    def test_the_models_of_a_node_take_the_calls_of_their_rows(self):
        numbers = self.left_to_models(3)
        for init in ({}, {"strace": True}):  # which must cope with the arguments too
            self.assertEqual(self.output([sys.executable, "-c", MAKE_CALLS, *numbers], init=init),
                             numbers)

    def test_the_models_of_a_host_take_the_calls_of_their_rows(self):
        numbers = self.left_to_models(2)
        command = shlex.join([sys.executable, "-c", MAKE_CALLS, *numbers])
        run = subprocess.run([given.on_hosts, "--strace", "1", "1:" + command], text=True,
                             capture_output=True, check=False, timeout=SECONDS_MAX)
        if run.returncode == SKIPPED:
            self.skipTest(run.stderr)
        self.assertEqual(run.stdout.split(), numbers, run.stderr[-2000:])

    def test_a_number_without_a_row_fails_as_on_an_older_kernel(self):
        node = self.start([sys.executable, "-c", "import ctypes; libc = ctypes.CDLL(None, "
                           "use_errno=True); print(libc.syscall(400), ctypes.get_errno())"])
        self.assertEqual(node.lines, ["-1 38"])
        self.assertIn("system call 400, which is not simulated", node.log())


main("print_calls", "supervise", "on_hosts", "compiler")
