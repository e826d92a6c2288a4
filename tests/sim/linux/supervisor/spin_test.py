"""spin_test.py SUPERVISE SPINNER: loops without a system call, under the supervisor.

conformance/spins.cc has more kinds of loops that another thread ends.
"""

import sys

from supervised import SECOND, Supervised
from support.program import given, main

TIMED = {"timed": True}
RUN_LOOPS = """
import ctypes, mmap, sys
for code, rounds in eval(sys.argv[1]).items():
    page = mmap.mmap(-1, 4096, prot=7)
    page.write(bytes.fromhex(code))
    address = ctypes.addressof(ctypes.c_char.from_buffer(page))
    print(ctypes.CFUNCTYPE(ctypes.c_long, ctypes.c_long)(address)(rounds))
"""


class Spinner(Supervised):
    def start(self, *arguments, hang_ms=10_000, **options):
        return super().start(*arguments, hang_ms=hang_ms, **options)


class Spins(Spinner):
    def repeated_output(self, mode):
        """The last line has the time, and so shows any difference in the schedule."""
        first = self.output([given.spinner, mode], init=TIMED)
        for init in (TIMED, TIMED, {**TIMED, "strace": True}):
            self.assertEqual(self.output([given.spinner, mode], init=init), first)
        return first

    def test_a_thread_waits_at_the_same_instruction_with_the_same_stack(self):
        places = self.repeated_output("places")[:-1]
        self.assertEqual((len(places), len(set(places))), (20, 1), places)

    def test_a_loop_that_takes_a_lock_does_not_keep_it(self):
        self.assertLess(float(self.repeated_output("poll-under-lock")[-1]), 1)

    def test_a_loop_that_counts_is_not_disturbed(self):
        self.assertEqual(self.output([given.spinner, "count"])[0].split()[:2], ["-1", "30000000"])
        self.repeated_output("count")

    def test_only_a_loop_that_does_nothing_but_pause_is_skipped(self):
        loops = {"4889f8 f390 48ffc8 75f9 c3": 2**62,  # with dec %rax
                 "4989f9 f390 4983e901 75f8 4c89c8 c3": 2**62,  # with sub $1, %r9
                 "f390 4883c7ff 75f8 4889f8 c3": 2**62,  # with add $-1, %rdi
                 "31c0 ffc0 f390 ffcf 75f8 c3": 3_000_000}  # also increments the result
        self.assertEqual(self.output([sys.executable, "-Sc", RUN_LOOPS, repr(loops)]),
                         ["0", "0", "0", "3000000"])

    def test_a_search_for_a_spin_does_not_disturb_calls(self):
        self.assertEqual(self.repeated_output("calls")[0], "0")

    def test_a_long_spin_ends_at_once_and_is_named_in_the_log(self):
        node = self.start([given.spinner, "long"])
        self.assertAlmostEqual(float(node.lines[0]), 900, delta=0.001)
        self.assertRegex(node.log(), r'^[^\n]*thread "spinner" \(\d+\) spins at 0x[^\n]*\n$')

    def test_python_gets_its_lock_from_a_thread_that_spins(self):
        self.assertEqual(self.output([sys.executable, "-Sc", "import threading\nflag = []\n"
                                      "threading.Timer(0.1, flag.append, [7]).start()\n"
                                      "while not flag: pass\nprint(flag)"]), ["[7]"])


class Hangs(Spinner):
    def assert_hangs(self, mode, text, within, **options):
        node = self.start([given.spinner, mode], TIMED, **options)
        self.assertEqual(node.last.get("stopped"), "hang", node.last)
        self.assertRegex(node.last["text"], text)
        self.assertLess(node.now, within * SECOND)

    def test_a_spin_that_nothing_can_end_is_a_hang_at_once(self):
        self.assert_hangs("alone", r'^thread "spinner" \(\d+\) spins at 0x\w+, and no other', 1)

    def test_a_deadlock_names_both_threads(self):
        self.assert_hangs("spin-locks", '"spinner".* spins .*"other".* spins .*deadlock', 1)
        self.assert_hangs("mutexes", '"spinner".* futex, .*"other".* futex, .*deadlock', 1)

    def test_an_endless_loop_is_a_hang_although_another_thread_takes_input(self):
        self.assert_hangs("endless", '"looper".* in an endless loop', 6)

    def test_another_process_cannot_end_a_spin_on_private_memory(self):
        self.assert_hangs("child", '"spinner".* spins .*no other thread', 6)

    def test_a_spin_that_input_may_end_is_no_hang(self):
        node = self.start([given.spinner, "until-input"], TIMED, seconds=60)
        self.assertNotIn("stopped", node.last)
        self.assertIn('thread "waiter"', node.log())

    def test_a_spin_that_counts_its_rounds_is_a_hang_with_advice(self):
        self.assert_hangs("counting", '"spinner".*counts its rounds must sleep', 1, hang_ms=200)


main("supervise", "spinner")
