#!/usr/bin/python3
# The puts that survive must be the first ones. Each of these values fills one log.
import os
import sys
import plyvel
KEYS = [b"a", b"b"]
db = plyvel.DB(os.environ["DATA"], create_if_missing=True, write_buffer_size=65536)
if sys.argv[1] == "work":
    for key in KEYS:
        db.put(key, key * 66000, sync=bool(os.getenv("CONTROL")))
elif sys.argv[1] == "check":
    found = [key for key, _ in db]
    if found != KEYS[:len(found)]:
        sys.exit(f"an earlier put is lost: the keys are {found}")
