"""Each store without flags, in a network of its own: defaults_test.py PROGRAMS."""

import re
import subprocess
import unittest

from support import STORES, Place, enter_namespaces, insist, main
from support.cluster import KINDS
from support.growing_store import Store


class Defaults(unittest.TestCase):
    def test_each_store_starts_and_is_found(self):
        for kind in STORES:
            with self.subTest(kind), Store(kind) as store:
                del store.environment["PLUMBCTL_SERVERS"]
                store.environment.pop("PLUMBCTL_TOKEN", None)
                start = (store.programs / "plumbd", *KINDS[kind].split())
                store.nodes[1].execute(*start).await_ready()
                store.await_members(1).do("put", "color", "blue")
                insist(store.ctl, "backup", "saved")
                for flags in ([], ["--data=new", "--restore=saved"], ["--data=new"]):
                    store.nodes[1].execute(*start, *flags).await_ready()
                    self.assertEqual(store.do("get", "color"), "blue")

    def test_help_begins_with_few_flags_and_ends_with_tuning(self):
        with Place() as place:
            for command in (KINDS[kind].split() for kind in STORES):
                groups = place.plumbd(command[0], "--help", text=True).stdout.strip().split("\n\n")
                first = re.findall(r"^  (--[\w-]+)", groups[1], re.MULTILINE)
                self.assertLessEqual({"--data", "--listen", "--join-to", "--restore"}, set(first))
                self.assertLess(len(first), 10)
                self.assertTrue(groups[-1].lstrip().startswith("Tuning"), groups[-1])

    def test_a_wrong_variable_or_an_empty_name_is_not_taken_for_the_default(self):
        with Place() as place:
            for command, flag in (("partition", "--admin-token-file"), ("replica", "--restore"),
                                  ("controller", "--admin-token-file"),
                                  ("replica", "--join-token-file")):
                refused = place.plumbd(command, flag, "", text=True)
                self.assertEqual(refused.returncode, 2, refused.stderr)
                self.assertIn("a file without a name", refused.stderr)
            place.environment["PLUMBLINE_LOG_FORMAT"] = "xml"
            refused = place.plumbd("replica", text=True)
            self.assertEqual(refused.returncode, 2, refused.stderr)
            self.assertIn("xml", refused.stderr)

    def test_all_missing_flags_are_named_at_once(self):
        with Place() as place:
            refused = place.plumbd("replica", "--peer=1=127.0.0.1:1,2=127.0.0.1:2", text=True)
            self.assertIn("--node, --data, --listen are required", refused.stderr)
            self.assertEqual(list(place.path.iterdir()), [])


if __name__ == "__main__":
    enter_namespaces("--net", "ip link set lo up")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main("programs")
