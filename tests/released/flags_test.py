"""The programs still have all released commands, flags and variables: flags_test.py PROGRAMS."""

import configparser
import unittest

from support import ROOT, given, main
from write_interface import all_flags


class Flags(unittest.TestCase):
    def test_none_is_lost(self):
        today = all_flags(given.programs)
        for commit in ("ce5c361", "3476e84", "d93b3e23", "d2b3112e"):
            release = configparser.ConfigParser()
            release.read(ROOT / f"tests/released/testdata/interface-{commit}.ini")
            self.assertEqual([(command, flag) for command, flags in release["flags"].items()
                              for flag in flags.split() if flag not in today.get(command, [])], [])


if __name__ == "__main__":
    main("programs")
