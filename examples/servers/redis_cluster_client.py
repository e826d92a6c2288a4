"""The workloads set and set-full. A request goes to this client's node, or where that sends it."""

import json
import os
import sys

import redis

WAIT_FOR = int(os.environ["WAIT_FOR"])


def execute(host: str, function: str, key: str, arguments: list) -> dict:
    with redis.Redis(host, single_connection_client=True) as node:
        if function == "read":
            node.execute_command("READONLY")  # a replica then answers for its shard
            return {"type": "ok", "server": host, "results": [sorted(map(int, node.smembers(key)))]}
        node.sadd(key, *arguments)
        if node.wait(WAIT_FOR, 500) < WAIT_FOR:
            raise redis.RedisError("too few replicas have the write")
    return {"type": "ok", "server": host}


def follow_redirect(request: dict) -> dict:
    try:
        return execute(os.environ["HOST"], **request)
    except redis.ResponseError as error:
        if not str(error).startswith("MOVED"):
            raise
        return execute(str(error).split()[-1].split(":")[0], **request)


for line in sys.stdin:
    try:
        answer = follow_redirect(json.loads(line))
    except redis.RedisError as error:
        answer = {"type": "unknown", "note": str(error)}
    print(json.dumps(answer), flush=True)
