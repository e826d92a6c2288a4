"""The workload register, through etcd's JSON gateway."""

import base64
import http.client
import json
import os
import sys


def encode(value: object) -> str:
    return base64.b64encode(str(value).encode()).decode()


def post(method: str, **body: object) -> dict:
    connection = http.client.HTTPConnection(os.environ["HOST"], 2379)
    connection.request("POST", f"/v3/kv/{method}", json.dumps(body))
    response = connection.getresponse()
    if response.status != 200:
        raise http.client.HTTPException(response.read().decode())
    return json.load(response)


def execute(function: str, key: str, arguments: list) -> list:
    match function, list(map(encode, arguments)):
        case "read", []:
            found = post("range", key=encode(key)).get("kvs")
            return [int(base64.b64decode(found[0]["value"])) if found else None]
        case "write", [value]:
            post("put", key=encode(key), value=value)
            return []
        case "cas", [old, new]:
            done = post("txn", compare=[{"key": encode(key), "target": "VALUE", "value": old}],
                        success=[{"request_put": {"key": encode(key), "value": new}}])
            return [done.get("succeeded", False)]
    sys.exit("this client has only the workload register")


for line in sys.stdin:
    try:
        answer = {"type": "ok", "results": execute(**json.loads(line))}
    except ConnectionRefusedError as error:
        answer = {"type": "fail", "note": str(error)}
    except (OSError, http.client.HTTPException) as error:
        answer = {"type": "unknown", "note": str(error)}
    print(json.dumps(answer), flush=True)
