#!/usr/bin/python3 -BS
"""Mosquitto: a session, three queued messages and a stop.

It promises no sync before an acknowledgement, so a message counts when the next one is saved."""

import sys
import time

from servers.steps import DATA, acknowledge, acknowledged, configure, connect, main, start, stop

CONFIGURATION = f"""user root
listener 1883 127.0.0.1
allow_anonymous true
persistence true
persistence_location {DATA}
autosave_interval 1
autosave_on_changes true
"""
CONNECT, PUBLISH, SUBSCRIBE, DISCONNECT = 0x10, 0x32, 0x82, 0xe0


class Client:
    def __init__(self, name: str) -> None:
        self.stream = connect(1883).makefile("rwb")
        self.send(CONNECT, f"\0\4MQTT\4\0\0\0\0{len(name):c}{name}")
        self.receive()

    def send(self, kind: int, body: str) -> None:
        self.stream.write(bytes([kind, len(body)]) + body.encode())
        self.stream.flush()

    def receive(self) -> bytes:
        return self.stream.read(self.stream.read(2)[1])


def serve() -> int:
    return start(f"mosquitto -c {configure(CONFIGURATION)}", lambda: connect(1883))


def work() -> None:
    server = serve()
    subscriber, publisher = Client("subscriber"), Client("publisher")
    subscriber.send(SUBSCRIBE, "\0\1\0\1t\1")
    subscriber.receive()
    subscriber.send(DISCONNECT, "")
    for number in 1, 2, 3:
        publisher.send(PUBLISH, f"\0\1t\0{number:c}{number}")
        publisher.receive()
        time.sleep(3)
        if number > 1:
            acknowledge(number - 1)
    stop(server)


def check() -> None:
    serve()
    subscriber = Client("subscriber")
    for number, in acknowledged():
        if subscriber.receive()[-1:].decode() != number:
            sys.exit(f"message {number} is lost")


main(work, check)
