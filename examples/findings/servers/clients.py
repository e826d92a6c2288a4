"""The loop of a client for `plumbline sim --server`."""

import json
import socket
import sys
from collections.abc import Callable


class Refused(Exception):
    """The operation has certainly had no effect."""


def connect(host: str, port: int, timeout: float = 3) -> socket.socket:
    try:
        return socket.create_connection((host, port), timeout)
    except OSError as error:
        raise Refused(error) from error


def receive(server: socket.socket, size: int) -> bytes:
    data = b""
    while len(data) < size:
        if not (more := server.recv(size - len(data))):
            raise OSError("the server has closed the connection")
        data += more
    return data


def serve(execute: Callable[[str, str, list], list]) -> None:
    """`execute` gets the function, the key and the arguments, and returns the results."""
    for call in map(json.loads, sys.stdin):
        answer: dict = {"type": "ok"}
        try:
            answer["results"] = execute(call["function"], call["key"], call["arguments"])
        except Refused as error:
            answer = {"type": "fail", "note": str(error)}
        except OSError as error:
            answer = {"type": "unknown", "note": str(error)}
        print(json.dumps(answer), flush=True)
