"""Repeats a function until it succeeds, or in the background."""

import contextlib
import os
import subprocess
import sys
import threading
import time
from concurrent import futures

SECONDS_MAX = 180  # for one command or condition; only a failing test waits so long
# A client gives up earlier, so that it can print the reason and be repeated.
CLIENT_SECONDS = SECONDS_MAX // 3
PATIENT_CTL = f"--timeout={CLIENT_SECONDS}"
PATIENT_ETCDCTL = (f"--dial-timeout={CLIENT_SECONDS}s", f"--command-timeout={CLIENT_SECONDS}s")


def until(condition, explain=lambda: "the condition has not come true", seconds=SECONDS_MAX):
    """Returns the first result of `condition` that is true."""
    end = time.monotonic() + seconds
    while not (result := condition()):
        assert time.monotonic() < end, explain()
        time.sleep(0.02)
    return result


def insist(run, *words, codes=(0,), **options):
    """Repeats a command until its exit status is in `codes`, and returns that run. A store has no
    leader at first, and may lose it on a busy machine."""
    runs = []
    until(lambda: runs.append(run(*words, **options)) or runs[-1].returncode in codes, runs.pop)
    return runs[-1]


@contextlib.contextmanager
def in_background(action, pause=0.01):
    """A thread repeats `action` while the block runs. An exception there fails the test."""
    ended = threading.Event()

    def repeat():
        while not ended.wait(pause):
            action()

    with futures.ThreadPoolExecutor() as pool:
        thread = pool.submit(repeat)
        try:
            yield
        finally:
            ended.set()
            thread.result()


@contextlib.contextmanager
def busy_loop():
    code = f"import os\nos.nice(19)\nwhile os.getppid() == {os.getpid()}: pass"
    with subprocess.Popen([sys.executable, "-c", code]) as process:
        try:
            yield
        finally:
            process.kill()
