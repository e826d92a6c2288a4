"""The helpers of tests/support fail when they should, and clean up: support_test.py PROGRAMS."""

import threading
import unittest

from support import Place, Server, in_background, main, until


class Support(unittest.TestCase):
    def test_a_wait_that_times_out_is_explained(self):
        with self.assertRaisesRegex(AssertionError, "the cause"):
            until(lambda: False, lambda: "the cause", seconds=0)

    def test_an_exception_in_the_background_fails_the_test(self):
        called = threading.Event()
        with self.assertRaises(ZeroDivisionError), in_background(lambda: called.set() or 1 / 0):
            called.wait()

    def test_each_start_has_its_own_log_and_the_place_ends_the_last(self):
        with Place() as place:
            server = Server(place, "one").execute("sh", "-c", "echo broken >&2; exit 3")
            self.assertRaisesRegex(AssertionError, "broken", server.await_ready)
            self.assertRaises(AssertionError, server.await_exit, 0)
            server.execute("sh", "-c", "echo ready: yes; exec tail -f /dev/null").await_ready()
            self.assertEqual(server.log(), "ready: yes\n")
            self.assertEqual(server.log(all_starts=True), "broken\nready: yes\n")
        self.assertFalse(server.is_running() or place.path.exists())


if __name__ == "__main__":
    main("programs")
