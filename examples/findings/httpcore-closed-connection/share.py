#!/usr/bin/env -S python3 -B
"""Threads share one pool of httpcore: share.py CONNECTIONS THREADS REQUESTS_OF_EACH.

The server answers each request at once, and never closes a connection first."""

import contextlib
import os
import socket
import sys
import threading

import httpcore

SOCKET = f"\0share-{os.getpid()}"
connections, threads, requests = map(int, sys.argv[1:])
errors: list[Exception] = []


def answer(connection: socket.socket) -> None:
    with connection, connection.makefile("rb") as lines, contextlib.suppress(ConnectionError):
        for line in lines:
            if line == b"\r\n":
                connection.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok")


def serve(listener: socket.socket) -> None:
    while True:
        threading.Thread(target=answer, args=[listener.accept()[0]], daemon=True).start()


def call(pool: httpcore.ConnectionPool) -> None:
    for _ in range(requests):
        try:
            pool.request("GET", "http://localhost/", extensions={"timeout": {"read": 5}})
        except Exception as error:
            errors.append(error)


server = socket.create_server(SOCKET, family=socket.AF_UNIX)
threading.Thread(target=serve, args=[server], daemon=True).start()
with httpcore.ConnectionPool(max_connections=connections, uds=SOCKET) as shared:
    callers = [threading.Thread(target=call, args=[shared]) for _ in range(threads)]
    for caller in callers:
        caller.start()
    for caller in callers:
        caller.join()
print(f"{len(errors)} of {threads * requests} requests failed", flush=True)
if errors:
    sys.exit(f"a request fails with {type(errors[0]).__name__}: {errors[0]}")
