"""Nodes that print into a full pipe: blocked_log_test.py PROGRAMS."""

import fcntl
import os
import re
import signal
import unittest

from support import SECONDS_MAX, STORES, Cluster, ask_http, insist, main, until


class BlockedLog(unittest.TestCase):
    def launch(self, store, *words):
        """Returns the process, and the pipe of both its streams."""
        reader, writer = os.pipe()
        os.write(writer, b"\n" * fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ))
        process = store.spawn(*words, stdout=writer, stderr=writer)
        os.close(writer)
        return process, self.enterContext(open(reader, encoding="utf-8"))

    def get(self, store, path):
        return insist(store.run, "curl", "-fsS", store.address(1) + path, text=True).stdout

    def test_each_store_serves_and_stops(self):
        stores = [self.enterContext(Cluster(kind, members=[1])) for kind in (*STORES, "discovery")]
        processes = [self.launch(store, *store[1].command("--trace"))[0] for store in stores]
        for store, process in zip(stores, processes):
            self.get(store, "/readyz")
            if store.kind != "discovery":
                insist(store.ctl, "put", "k", "v")
            process.terminate()
        self.assertEqual({process.wait(SECONDS_MAX) for process in processes}, {0})

    def test_a_refused_start_ends(self):
        store = self.enterContext(Cluster("map"))
        processes = [self.launch(store, *store[1].command(flag))[0]
                     for flag in ("--key-file=absent", "--unknown")]
        self.assertEqual({process.wait(SECONDS_MAX) for process in processes}, {2})

    def test_dropped_lines_are_counted_and_the_last_one_arrives(self):
        store = self.enterContext(Cluster("map", members=[1]))
        (store.path / "peers").write_text(store[1].member, "ascii")
        # Each SIGHUP logs this long name.
        process, pipe = self.launch(store, *store[1].command(f"--peers-file={'./' * 2000}peers"))
        self.get(store, "/readyz")

        def dropped():
            return int(re.search(r"\nplumbline_dropped_log_lines_total (\d+)",
                                 self.get(store, "/metrics"))[1])

        def log_more():
            for _ in range(50):
                process.send_signal(signal.SIGHUP)
                ask_http(store.address(1), "GET", "/livez")
            return dropped()

        self.assertEqual(dropped(), 0)
        until(log_more)
        gap = next(line for line in pipe if "has dropped" in line)
        self.assertIn(f"warning plumbd: has dropped {dropped()} lines here", gap)
        process.terminate()
        self.assertIn("stops, as SIGTERM asks", pipe.read())


if __name__ == "__main__":
    main("programs")
