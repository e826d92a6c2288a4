#!/usr/bin/env python3
"""A commit that has returned must survive a loss of power, and the database must stay valid."""
import os
import sys

import xapian

path = os.environ["DATA"] + "/db"
database = xapian.WritableDatabase(path, xapian.DB_CREATE_OR_OPEN | xapian.DB_FULL_SYNC)
if sys.argv[1] == "check":
    found = len(list(database.postlist("term")))
    if found < 4 + sys.stdin.read().count("committed"):
        sys.exit(f"a commit is lost: the database has {found} documents")
else:
    # After the four commits of the setup, the tables reuse their blocks.
    for _ in range(4 if sys.argv[1] == "setup" else 2):
        document = xapian.Document()
        document.add_term("term")
        database.add_document(document)
        database.commit()
        print("committed", flush=True)
