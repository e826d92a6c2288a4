"""The workload log, in the text protocol of NATS. Each key is a subject of one stream."""

import base64
import json
import os
import socket
import sys

NO_MESSAGE = 10037
RECORDS_PER_POLL = 20


def request(subject: str, body: object) -> dict:
    inbox, text = os.urandom(8).hex(), json.dumps(body)
    with socket.create_connection((os.environ["HOST"], 4222), timeout=2) as server:
        server.sendall(f'CONNECT {{"verbose": false}}\r\nSUB {inbox} 1\r\n'
                       f"PUB {subject} {inbox} {len(text)}\r\n{text}\r\n".encode())
        reply = next((json.loads(line) for line in server.makefile() if line[0] == "{"), None)
    if reply is None:
        raise ConnectionError("the server has closed the connection")
    if "error" in reply and reply["error"].get("err_code") != NO_MESSAGE:
        raise OSError(reply["error"]["description"])
    return reply


def execute(function: str, key: str, arguments: list) -> list:
    if function == "send":
        return [request(f"log.{key}", arguments[0])["seq"]]
    records: list = []
    while len(records) < RECORDS_PER_POLL:
        offset = records[-1][0] + 1 if records else max(arguments[0], 1)
        reply = request("$JS.API.STREAM.MSG.GET.log", {"seq": offset, "next_by_subj": f"log.{key}"})
        if "message" not in reply:
            break
        records.append([reply["message"]["seq"], int(base64.b64decode(reply["message"]["data"]))])
    return [records]


if sys.argv[1:] == ["create"]:
    request("$JS.API.STREAM.CREATE.log", {"name": "log", "subjects": ["log.*"], "storage": "file",
                                          "num_replicas": int(os.environ.get("REPLICAS", 1))})
    sys.exit()
for operation in map(json.loads, sys.stdin):
    try:
        answer = {"type": "ok", "results": execute(**operation)}
    except ConnectionRefusedError as error:
        answer = {"type": "fail", "note": str(error)}
    except OSError as error:
        answer = {"type": "unknown", "note": str(error)}
    print(json.dumps(answer), flush=True)
