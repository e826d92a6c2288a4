#!/usr/bin/python3
# After a recovery, a key is missing or has the value that was written.
import os
import sys
import plyvel
DATA, VALUE = os.environ["DATA"], b"v" * 12000
try:
    db = plyvel.DB(DATA, create_if_missing=True, paranoid_checks=not os.getenv("CONTROL"))
except plyvel.CorruptionError as error:
    print("repairing after", error, file=sys.stderr)
    plyvel.repair_db(DATA, paranoid_checks=True)
    db = plyvel.DB(DATA, paranoid_checks=True)
if sys.argv[1] == "work":
    db.put(b"key", VALUE, sync=True)
elif db.get(b"key", verify_checksums=True) not in (None, VALUE):
    sys.exit("the key has a value that nobody wrote")
