"""One thread commits to SQLite in WAL mode, and another makes the checkpoints. No row may be lost.

    plumbline sim --run '/usr/bin/python3 sqlite_wal.py'
"""

import os
import sqlite3
import threading
import time

ROWS = 500
PATH = os.path.join(os.environ.get("DATA", "."), "rows.db")


def connect():
    database = sqlite3.connect(PATH, timeout=60, isolation_level=None)
    database.execute("PRAGMA wal_autocheckpoint = 0")
    return database


def write():
    database = connect()
    for number in range(ROWS):
        # With rows of this size, successive commits change different pages.
        database.execute("INSERT INTO rows VALUES (?, zeroblob(3000))", (number,))
        time.sleep(0.02)


connect().executescript("PRAGMA journal_mode = WAL; CREATE TABLE rows (number, payload)")
writer = threading.Thread(target=write, daemon=True)
writer.start()
checkpoints = connect()
while writer.is_alive():
    time.sleep(0.15)
    # The second one copies what was committed during the first, so that the log can start over.
    for _ in range(2):
        checkpoints.execute("PRAGMA wal_checkpoint(PASSIVE)").fetchall()

print("SQLite", sqlite3.sqlite_version)
[[count]] = connect().execute("SELECT count(DISTINCT number) FROM rows")
assert count == ROWS, "committed rows are lost"
