#!/usr/bin/python3
# A program that opens its database, and creates it if it is missing, must be able to start.
import dbm.gnu
import os
import sys
os.chdir(os.environ["DATA"])
if sys.argv[1] != "setup":
    if os.getenv("CONTROL") and not os.path.exists("db"):
        dbm.gnu.open("db.new", "ns").close()  # GDBM syncs the file
        os.rename("db.new", "db")
    dbm.gnu.open("db", "cs").close()
