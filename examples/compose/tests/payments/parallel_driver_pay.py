#!/usr/bin/python3
"""Makes one payment."""

import os

from helper_client import CONFIRMED, ask, record

payment = os.urandom(4).hex()
_, attempts = ask(f"POST /{payment}")
record("a payment is sent again", attempts > 1, kind="sometimes")
with open(CONFIRMED, "a", encoding="utf-8") as file:
    print(payment, file=file)
