#!/usr/bin/python3
# options: --fail-calls
import os
import sys
import plyvel
db = plyvel.DB(os.environ["DATA"], create_if_missing=True)
if sys.argv[1] == "work":
    try:
        db.put(b"key", b"value", sync=True)
        print("stored")
    except plyvel.Error:
        if os.getenv("CONTROL"):
            db.close()
            plyvel.DB(os.environ["DATA"]).delete(b"key", sync=True)
        print("failed")
elif sys.argv[1] == "check":
    printed, value = sys.stdin.read().strip(), db.get(b"key")
    if (printed, value) in [("stored", None), ("failed", b"value")]:
        sys.exit(f"the work printed '{printed}', but the key has {value}")
