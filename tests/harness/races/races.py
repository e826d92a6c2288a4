"""The tests of races.cc in Python, which has no atomics.

Its threads switch only at a call or at the end of a loop, so each window has a call."""

import contextlib
import sys
import threading

ROUNDS = 5
IS_RIGHT = sys.argv[2] == "right"


def in_parallel(*tasks):
    """Without the barrier, a thread mostly ends before the next one starts."""
    barrier = threading.Barrier(len(tasks))

    def run(task):
        barrier.wait()
        task()

    threads = [threading.Thread(target=run, args=[task]) for task in tasks]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def lost_update():
    counts = {}
    lock = threading.Lock() if IS_RIGHT else contextlib.nullcontext()

    def count():
        for _ in range(ROUNDS):
            with lock:
                counts["visits"] = counts.get("visits", 0) + 1  # lost_update

    in_parallel(count, count)
    assert counts["visits"] == 2 * ROUNDS


class Account:
    def __init__(self):
        self.lock = threading.Lock()
        self.balance = 100

    def has(self, amount):
        with self.lock:  # check_then_act
            return self.balance >= amount  # check_then_act

    def withdraw(self, amount):  # check_then_act
        with self.lock:  # check_then_act
            if not IS_RIGHT or self.balance >= amount:
                self.balance -= amount  # check_then_act

    def add(self, amount):  # opposite_orders
        self.balance += amount


def check_then_act():
    account = Account()

    def pay():
        if account.has(70):  # check_then_act
            account.withdraw(70)  # check_then_act

    in_parallel(pay, pay)
    assert account.balance == 30


def transfer(source, target, amount):
    if IS_RIGHT and id(target) < id(source):
        source, target, amount = target, source, -amount
    with source.lock:  # opposite_orders
        source.add(-amount)  # opposite_orders
        with target.lock:  # opposite_orders
            target.add(amount)


def opposite_orders():
    one, other = Account(), Account()
    in_parallel(lambda: transfer(one, other, 10), lambda: transfer(other, one, 10))
    assert one.balance == other.balance


def lost_wakeup():
    changed = threading.Condition()
    jobs = []

    def wait():
        if not jobs:  # lost_wakeup
            with changed:  # lost_wakeup
                if not IS_RIGHT or not jobs:
                    changed.wait()  # lost_wakeup

    def announce():
        with changed:  # lost_wakeup
            jobs.append("job")  # lost_wakeup
            changed.notify()  # lost_wakeup

    in_parallel(wait, announce)


def early_exit():
    done = threading.Event()

    def save():
        done.set()  # early_exit
        print("saved")  # early_exit

    threading.Thread(target=save, daemon=not IS_RIGHT).start()
    done.wait()


{test.__name__: test for test in (lost_update, check_then_act, opposite_orders, lost_wakeup,
                                  early_exit)}[sys.argv[1]]()
