"""The programs still have the commands, flags and variables of 0.3.0: flags_test.py PROGRAMS."""

import configparser
import unittest

from support import ROOT, given, main
from write_interface import all_flags


class Flags(unittest.TestCase):
    def test_none_is_lost(self):
        release = configparser.ConfigParser()
        release.read(ROOT / "tests/released/testdata/interface-ce5c361.ini")
        today = all_flags(given.programs)
        self.assertEqual([(command, flag) for command, flags in release["flags"].items()
                          for flag in flags.split() if flag not in today.get(command, [])], [])


if __name__ == "__main__":
    main("programs")
