#!/usr/bin/python3
"""kill.py TRIES PORT: kills a joining server as soon as it has stored its first snapshot, and
starts it again. It uses PORT and the next port of loopback."""

import os
import subprocess
import sys
import tempfile
import time

FIRST, SECOND = (f"tcp:127.0.0.1:{int(sys.argv[2]) + offset}" for offset in (0, 1))


def start(name: str) -> subprocess.Popen:
    return subprocess.Popen(["ovsdb-server", "--unixctl=none", "-vsyslog:off", name],
                            stderr=subprocess.PIPE, text=True)


def is_refused() -> bool:
    with open("schema", "w") as file:
        file.write('{"name": "test", "tables": {}}')
    subprocess.run(["ovsdb-tool", "create-cluster", "first", "schema", FIRST], check=True)
    subprocess.run(["ovsdb-tool", "join-cluster", "second", "test", SECOND, FIRST], check=True)
    inode, deadline = os.stat("second").st_ino, time.monotonic() + 10
    with start("first") as leader:
        with start("second") as joining:
            while os.stat("second").st_ino == inode and time.monotonic() < deadline:
                time.sleep(0.0001)
            joining.kill()
        with start("second") as restarted:
            time.sleep(1)
            restarted.kill()
            leader.kill()
            return "server does not belong to cluster" in restarted.communicate()[1]


refused = 0
for _ in range(int(sys.argv[1])):
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        refused += is_refused()
print(f"the server has refused its database in {refused} of {sys.argv[1]} tries")
