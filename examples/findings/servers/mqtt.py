"""The client of mosquitto.sh, in MQTT 5. An add publishes one message with QoS 2, exactly once.

Each broker has a persistent session, which never acknowledges its messages. A read resumes that
session, so the broker sends all messages again that it has ever accepted."""

import json
import os
import socket
import sys

from clients import connect, receive, serve

CONNECT, PUBLISH, PUBREC, PUBREL, PUBCOMP, SUBSCRIBE = 0x10, 0x30, 0x50, 0x62, 0x70, 0x82
PINGREQ, PINGRESP, DISCONNECT = 0xC0, 0xD0, 0xE0
PACKET_ID = b"\0\1"


def text(value: str) -> bytes:
    return len(value).to_bytes(2, "big") + value.encode()


def read_packet(broker: socket.socket) -> tuple[int, bytes]:
    kind, size = receive(broker, 2)  # all packets here are shorter than 128 bytes
    if kind == DISCONNECT:
        raise OSError("the broker has ended the connection")
    return kind, receive(broker, size)


def ask(broker: socket.socket, kind: int, body: bytes) -> tuple[int, bytes]:
    broker.sendall(bytes([kind, len(body)]) + body)
    return read_packet(broker)


def resume_session(broker: socket.socket) -> None:
    never_expires, takes_65535_messages = b"\x11\xff\xff\xff\xff", b"\x21\xff\xff"
    ask(broker, CONNECT, text("MQTT") + b"\5\0\0\0\x08" + never_expires + takes_65535_messages
        + text("reader"))


def execute(function: str, key: str, arguments: list) -> list:
    topic = text(f"set/{key}")
    with connect(os.environ["HOST"], 1883) as broker:
        if function == "add":
            ask(broker, CONNECT, text("MQTT") + b"\5\2\0\0\0" + text(""))
            message = topic + PACKET_ID + b"\0" + str(arguments[0]).encode()
            if (ask(broker, PUBLISH | 4, message) != (PUBREC, PACKET_ID)
                    or ask(broker, PUBREL, PACKET_ID) != (PUBCOMP, PACKET_ID)):
                raise OSError("the broker has not accepted the message")
            return []
        resume_session(broker)
        values = []
        kind, body = ask(broker, PINGREQ, b"")  # its answer follows the last message
        while kind != PINGRESP:
            if body.startswith(topic):
                values.append(int(body[len(topic) + 3:]))
            kind, body = read_packet(broker)
        return [values]


if sys.argv[1:] == ["subscribe"]:
    for host in os.environ["HOSTS"].split():
        with connect(host, 1883) as connection:
            resume_session(connection)
            ask(connection, SUBSCRIBE, PACKET_ID + b"\0" + text("set/#") + b"\1")
elif sys.argv[1:] == ["check"]:
    for call in map(json.loads, sys.stdin):
        values = call["results"][0] if call["results"] else []
        if twice := sorted({value for value in values if values.count(value) > 1}):
            print(json.dumps({"message": f"these messages have arrived twice: {twice}",
                              "operations": [call["index"]]}))
else:
    serve(execute)
