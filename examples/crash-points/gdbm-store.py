#!/usr/bin/python3
# A store that has returned must survive if the file was opened with GDBM_SYNC ("s").
import dbm.gnu
import os
import sys
os.chdir(os.environ["DATA"])
if sys.argv[1] == "setup":
    dbm.gnu.open("db", "c").close()
elif sys.argv[1] == "work":
    control = os.getenv("CONTROL") and os.system("cp db db.new") == 0
    with dbm.gnu.open("db.new" if control else "db", "ws") as db:
        db["key"] = "value"
        if not control or os.system("sync db.new && mv db.new db && sync .") == 0:
            print("stored", flush=True)
elif "stored" in sys.stdin.read() and dbm.gnu.open("db").get("key") != b"value":
    sys.exit("the stored key is lost")
