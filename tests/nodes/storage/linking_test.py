"""Seeds do not depend on how the shared RocksDB was linked: linking_test.py LIBRARY PLUMBLINE.

Ubuntu links with -Bsymbolic-functions, so that a library always calls its own functions. A copy in
which all functions are protected behaves in the same way.
"""

import json
import os
import pathlib
import re
import struct
import subprocess
import tempfile
import unittest

from support import STORES, given, main

SYMBOL = struct.Struct("<IBBHQQ")  # Elf64_Sym
VISIBILITY_OFFSET, FUNCTION, PROTECTED = 5, 2, 3


def write_imitation(library, folder):
    headers = subprocess.check_output(["readelf", "-WSd", library], text=True,
                                      env=os.environ | {"LC_ALL": "C"})
    start, size = (int(number, 16)
                   for number in re.search(r"DYNSYM +\w+ (\w+) (\w+)", headers).groups())
    content = bytearray(library.read_bytes())
    for offset in range(start, start + size, SYMBOL.size):
        _, kind, _, section, _, _ = SYMBOL.unpack_from(content, offset)
        if kind & 0xf == FUNCTION and section != 0:
            content[offset + VISIBILITY_OFFSET] = PROTECTED
    (folder / re.search(r"soname: \[(.*)\]", headers)[1]).write_bytes(content)


class LikeUbuntu(unittest.TestCase):
    def test_doctor_repeats_a_seed_of_each_store(self):
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        write_imitation(given.library, folder)
        done = subprocess.run([given.plumbline, "doctor", "--format=json"], stdout=subprocess.PIPE,
                              env=os.environ | {"LD_LIBRARY_PATH": str(folder)}, check=False)
        good = [one["what"].partition(":")[0] for one in json.loads(done.stdout)["checks"]
                if one["ok"]]
        self.assertLessEqual(set(STORES), set(good), done.stdout.decode())


if __name__ == "__main__":
    main("library", "plumbline")
