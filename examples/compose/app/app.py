"""Books payments in PostgreSQL. A client may send one again, so Redis remembers the booked ones.

    POST /ID    books the payment ID, unless it is booked already
    GET /       lists the id of each booking

The bug: Redis learns of a payment only after the commit, and can forget it. With FIXED=yes, a
unique index decides, and Redis only saves work.
"""

import contextlib
import json
import os
from collections.abc import Callable
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg2
import redis

UNIQUE = "UNIQUE" if os.environ.get("FIXED") == "yes" else ""
cache = redis.Redis("cache", socket_timeout=1)


def execute(statement: str, *values: str) -> list[str]:
    connection = psycopg2.connect(host="db", user="postgres", connect_timeout=2)
    with contextlib.closing(connection), connection, connection.cursor() as cursor:
        cursor.execute(statement, values)
        return [row[0] for row in cursor] if cursor.description else []


def book(payment: str) -> list[str]:
    if not cache.exists(payment):
        execute("INSERT INTO bookings VALUES (%s) ON CONFLICT DO NOTHING", payment)
        cache.set(payment, "booked")
    return [payment]


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.answer(lambda: book(self.path[1:]))

    def do_GET(self) -> None:
        self.answer(lambda: execute("SELECT payment FROM bookings"))

    def answer(self, work: Callable[[], list[str]]) -> None:
        with contextlib.suppress(ConnectionError):  # the client has given up
            try:
                body = json.dumps(work()).encode()
            except (psycopg2.Error, redis.RedisError) as error:
                self.send_error(503, type(error).__name__)
                return
            self.send_response(200)
            self.end_headers()
            self.wfile.write(body)


if __name__ == "__main__":
    execute(f"CREATE TABLE IF NOT EXISTS bookings (payment text {UNIQUE})")
    ThreadingHTTPServer(("", 8000), Handler).serve_forever()
