#!/usr/bin/python3
"""Compares the bookings with the payments that the application has confirmed."""

from helper_client import CONFIRMED, ask, record

bookings, _ = ask("GET /")
twice = sorted({payment for payment in bookings if bookings.count(payment) > 1})
record("no payment is booked twice", not twice, twice)
with open(CONFIRMED, "a+", encoding="utf-8") as file:
    file.seek(0)
    lost = sorted(set(file.read().split()) - set(bookings))
record("each confirmed payment is booked", not lost, lost)
