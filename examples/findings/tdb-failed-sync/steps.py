#!/usr/bin/env python3
"""A commit that has succeeded must survive, also if a sync fails."""
import os
import sys

import tdb

step = sys.argv[1]
database = tdb.Tdb(os.environ["DATA"] + "/db", 0, tdb.DEFAULT, os.O_RDWR | os.O_CREAT)
if step != "check":
    database.transaction_start()
    database.store(b"key", step.encode())
    database.transaction_commit()
    print("committed", flush=True)
elif "committed" in sys.stdin.read() and database.get(b"key") != b"work":
    sys.exit("the commit has succeeded, but is rolled back")
