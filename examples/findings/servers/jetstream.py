"""A client of NATS JetStream, with one stream."""

import binascii
import json

from servers.steps import DATA, configure, connect, start

CONFIGURATION = f"listen: 127.0.0.1:4222, jetstream {{store_dir: '{DATA}', sync_interval: always}}"


class JetStream:
    def __init__(self) -> None:
        self.process = start(f"nats-server -c {configure(CONFIGURATION)}", lambda: connect(4222))
        self.connection = connect(4222)
        self.lines = self.connection.makefile()
        self.connection.sendall(b'CONNECT {"verbose":false}\r\nSUB inbox 1\r\n')

    def ask(self, subject: str, body: str) -> dict:
        self.connection.sendall(f"PUB {subject} inbox {len(body)}\r\n{body}\r\n".encode())
        return next(json.loads(line) for line in self.lines if line[0] == "{")

    def stream(self, action: str, **body: object) -> dict:
        return self.ask(f"$JS.API.STREAM.{action}.s", json.dumps(body) if body else "")

    def create(self, **limits: int) -> None:
        assert "error" not in self.stream("CREATE", name="s", subjects=["k.*"], **limits)

    def put(self, key: str, value: str) -> int:
        return self.ask(f"k.{key}", value)["seq"]

    def get(self, key: str) -> str | None:
        message = self.stream("MSG.GET", last_by_subj=f"k.{key}").get("message")
        return message and binascii.a2b_base64(message["data"]).decode().strip()
