"""call_table_test.py PRINT_CALLS SUPERVISE ON_HOSTS COMPILER: the table of system calls.

With UPDATE=1 in the environment, the test of the manual first writes its page.
"""

import os
import re
import shlex
import subprocess
import sys

from supervised import Supervised
from support.program import ROOT, SKIPPED, given, main
from support.waiting import SECONDS_MAX

PAGE = ROOT / "docs/testing/system-calls.md"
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


class CallTable(Supervised):
    def setUp(self):
        super().setUp()
        self.table = output_of(given.print_calls)
        self.rows = re.findall(r"^\| `(\w+)` \| (\d+) \| (.*) \| (.*) \|$", self.table, re.M)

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
        introduction = PAGE.read_text().partition("## Calls\n")[0]
        if os.environ.get("UPDATE"):
            PAGE.write_text(introduction + self.table)
        self.assertEqual(PAGE.read_text(), introduction + self.table, "run this with UPDATE=1")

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
