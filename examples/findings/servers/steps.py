"""What the steps of all servers share. It imports little, because each disk starts it again."""

import os
import socket
import sys
import time
from collections.abc import Callable

DATA = os.environ["DATA"]
TMPDIR = os.environ.get("TMPDIR", "/tmp")
CANNOT_RUN = 127  # as in the shell; a finding ends with status 1


def acknowledge(*words: object) -> None:
    os.write(1, (" ".join(map(str, words)) + "\n").encode())


def acknowledged() -> list[list[str]]:
    """Returns the words of each line that the work had printed. Call it once."""
    return [line.split() for line in sys.stdin.read().splitlines()]


def configure(text: str) -> str:
    """Returns the path of a file with this text."""
    with open(f"{TMPDIR}/server.conf", "w") as file:
        file.write(text)
    return file.name


def require(program: str) -> None:
    """For a program that only some disks need. Without it, the preflight then fails."""
    if not any(os.access(f"{one}/{program}", os.X_OK) for one in os.environ["PATH"].split(":")):
        print(f"{program} is not on the PATH", file=sys.stderr)
        sys.exit(CANNOT_RUN)


def start(command: str, is_ready: Callable[[], object]) -> int:
    """Starts a server in $DATA, and returns its process once `is_ready` is true."""
    server = os.posix_spawnp("sh", ["sh", "-c", f'cd "$DATA" && exec {command} >&2'], os.environ)
    for attempt in range(30):
        time.sleep(0.05 * (attempt + 1))
        has_ended, status = os.waitpid(server, os.WNOHANG)
        if has_ended:
            is_missing = os.waitstatus_to_exitcode(status) in (126, CANNOT_RUN)
            sys.exit(CANNOT_RUN if is_missing else "the server does not start")
        try:
            if is_ready():
                return server
        except OSError:
            pass
    os.kill(server, 9)
    sys.exit("the server does not become ready")


def stop(server: int, signal: int = 15) -> None:
    os.kill(server, signal)
    os.waitpid(server, 0)


def connect(port: int) -> socket.socket:
    connection = socket.socket()
    connection.settimeout(20)
    connection.connect(("127.0.0.1", port))
    return connection


def http(port: int, request: str, body: str = "", kind: str = "text/plain") -> tuple[int, str]:
    """Sends a request such as "GET /health", and returns the status and the body of the answer."""
    with connect(port) as connection:
        connection.sendall(f"{request} HTTP/1.0\r\nHost: 127.0.0.1\r\nContent-Type: {kind}\r\n"
                           f"Content-Length: {len(body)}\r\n\r\n{body}".encode("latin-1"))
        answer = connection.makefile("rb")
        status, length = int(answer.readline()[9:12] or 0), -1
        while header := answer.readline().strip().lower():
            if header.startswith(b"content-length:"):
                length = int(header[15:])
        return status, answer.read(length).decode(errors="replace")


def main(work: Callable[[], None], check: Callable[[], None],
         setup: Callable[[], None] = lambda: None) -> None:
    {"setup": setup, "work": work, "check": check}[sys.argv[1]]()
