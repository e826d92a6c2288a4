#!/usr/bin/env -S python3 -B
"""Adds a job that is to run once, and shuts the scheduler down: stop.py SCHEDULERS."""

import sys
import threading
import time

from apscheduler.schedulers.background import BackgroundScheduler

deaths: list[threading.ExceptHookArgs] = []
threading.excepthook = deaths.append
schedulers = int(sys.argv[1])
for _ in range(schedulers):
    scheduler = BackgroundScheduler(timezone="UTC")
    scheduler.start()
    scheduler.add_job(print, kwargs={"end": ""})
    time.sleep(0.0001)
    scheduler.shutdown()
print(f"the threads of {len(deaths)} of {schedulers} schedulers died", flush=True)
if deaths:
    sys.exit(f"the thread of a scheduler dies from {deaths[0].exc_type.__name__}")
