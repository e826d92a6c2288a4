"""What the build assumes about RocksDB: library_test.py LIBRARY OBJECT, where LIBRARY is
the one that the simulator uses, and OBJECT the object file of sim/rocksdb.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[3]
LIBRARY, OBJECT = sys.argv[1:3]


class Library(unittest.TestCase):
    def test_rocksdb_calls_each_replaced_function_through_its_symbol(self):
        """A function that was renamed, inlined everywhere or bound early has no relocation."""
        defined = subprocess.check_output(["nm", OBJECT], text=True)
        replaced = set(re.findall(r" T (_ZN7rocksdb\w+)", defined))
        source = (ROOT / "sim/rocksdb/rocksdb.cc").read_text()
        self.assertEqual(len(replaced), source.count("\nPLUMB_REPLACE("))
        relocations = subprocess.check_output(["readelf", "--relocs", "--wide", LIBRARY], text=True)
        self.assertEqual(replaced - set(re.findall(r"_ZN7rocksdb\w+", relocations)), set(),
                         f"sim/rocksdb replaces these symbols, but {LIBRARY} does not use them")

    def test_cmake_refuses_an_unknown_version_in_one_line(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        (folder / "rocksdb").mkdir()
        for major, minor, status in (7, 7, 1), (7, 8, 0), (7, 10, 0), (10, 10, 0), (11, 0, 1):
            (folder / "rocksdb/version.h").write_text(
                f"#define ROCKSDB_MAJOR {major}\n#define ROCKSDB_MINOR {minor}\n")
            result = subprocess.run(
                ["cmake", f"-DROCKSDB_INCLUDE={folder}", f"-DROCKSDB_LIBRARY={LIBRARY}", "-P",
                 ROOT / "cmake/rocksdb.cmake"], text=True, capture_output=True, check=False)
            self.assertEqual(result.returncode, status, f"{major}.{minor}: {result.stderr}")
            if status:
                self.assertRegex(result.stderr, rf"RocksDB {major}\.{minor} .*7\.8 to 10")


if __name__ == "__main__":
    unittest.main(argv=sys.argv[:1])
