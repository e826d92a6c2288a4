"""npm's etcd3 shows the same of plumbd and of etcd-server: npm_test.py PROGRAMS."""

import pathlib
import subprocess
import tempfile
import unittest

from support import ROOT, SECONDS_MAX, etcd, main

HERE = pathlib.Path(__file__).resolve().parent / "npm"


class NpmEtcd3(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        subprocess.run([ROOT / "real/console/page/install_packages", HERE], cwd=cls.folder,
                       check=True)

    def compare(self, arguments):
        theirs, ours = (
            subprocess.run(["node", HERE / "etcd3.mjs", *words], cwd=self.folder, text=True,
                           stdout=subprocess.PIPE, check=True,
                           timeout=SECONDS_MAX).stdout.splitlines() for words in arguments)
        self.assertEqual(ours, theirs)
        self.assertIn("stm 10", ours)

    def test_both_stores_show_the_same(self):
        self.compare([one.servers[0]] for one in etcd.both_stores(self))

    def test_the_same_with_tls_and_accounts(self):
        # The client sends its host as the server's name, for which Node.js refuses an IP address.
        self.compare([one.url(one.servers[0]).replace("127.0.0.1", "localhost"), one.authority,
                      etcd.USER, etcd.PASSWORD]
                     for one in etcd.both_by_flags(self, tls=True, accounts=True))


if __name__ == "__main__":
    main("programs")
