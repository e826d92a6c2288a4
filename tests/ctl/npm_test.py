"""npm's etcd3 shows the same of plumbd and of etcd-server: npm_test.py PROGRAMS."""

import pathlib
import subprocess
import sys
import tempfile
import unittest

import etcd
import store

PROGRAMS = ""  # set by main
HERE = pathlib.Path(__file__).resolve().parent / "npm"


class NpmEtcd3(unittest.TestCase):
    def test_both_stores_show_the_same(self):
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run([store.ROOT / "real/console/page/install_packages", HERE], cwd=folder,
                           check=True)
            theirs, ours = (
                subprocess.run(["node", HERE / "etcd3.mjs", one.servers[0]], cwd=folder, text=True,
                               stdout=subprocess.PIPE, check=True,
                               timeout=store.SECONDS_MAX).stdout.splitlines()
                for one in etcd.both_stores(self, PROGRAMS))
        self.assertEqual(ours, theirs)
        self.assertIn("stm 10", ours)


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    unittest.main()
