"""Two threads lose an update. The comments mark the lines of its report."""

import sys
import threading
import time

ROUNDS = 20
BOOKS = {"sum": 1000}


def changed(old, amount):
    return old + amount


def deposit():
    BOOKS["sum"] = changed(BOOKS["sum"], 1)  # the deposit


def donate():
    BOOKS["sum"] = changed(BOOKS["sum"], 1)  # the donation


def repeat(function):
    for _ in range(ROUNDS):
        function()
        time.sleep(0.0002)


sys.setswitchinterval(0.0001)
other = threading.Thread(target=repeat, args=(donate,))
other.start()
repeat(deposit)
other.join()
assert BOOKS["sum"] == 1000 + 2 * ROUNDS
