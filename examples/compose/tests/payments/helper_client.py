"""What the test commands share. A file whose name begins with helper_ is no command."""

import json
import os
import socket
import time

CONFIRMED = "/tmp/confirmed"  # one payment in each line


def record(name: str, condition: bool, details: object = None, kind: str = "always") -> None:
    """An SDK of Antithesis would write the same line."""
    fields = {"id": name, "assert_type": kind, "condition": condition, "details": details}
    with open(os.environ["ANTITHESIS_OUTPUT_DIR"] + "/sdk.jsonl", "a", encoding="utf-8") as file:
        print(json.dumps({"antithesis_assert": fields}), file=file)


def ask(request: str) -> tuple[list[str], int]:
    """Repeats the request until it succeeds. Returns the answer, and the number of attempts."""
    attempts = 0
    while True:
        attempts += 1
        try:
            with socket.create_connection(("app", 8000), timeout=2) as peer:
                peer.sendall(f"{request} HTTP/1.0\r\n\r\n".encode())
                head, _, body = peer.makefile("rb").read().partition(b"\r\n\r\n")
            if head.startswith(b"HTTP/1.0 200"):
                return json.loads(body), attempts
        except (OSError, ValueError) as error:
            print(f"{request}: {error}", flush=True)
        time.sleep(0.5)
