#!/usr/bin/python3 -BS
"""A volume has a deleted file before a live one, and is vacuumed."""

import os
import time

from servers.steps import DATA, acknowledge, http, main
from servers.weed import MASTER, VOLUME, check, put, serve, setup


def work() -> None:
    serve()
    garbage, file = put("garbage" * 20), put("kept")
    http(VOLUME, f"DELETE /{garbage}")
    os.system(f"sync -f '{DATA}'")  # so that the index is durable; see seaweedfs-index
    acknowledge(file, "kept")
    time.sleep(6)  # until the master has heard of the garbage
    http(MASTER, "GET /vol/vacuum?garbageThreshold=0.001")


main(work, check, setup)
