"""The workloads register, set and lock, through etcd's JSON gateway."""

import base64
import http.client
import json
import os
import sys

leases: list[str] = []  # under which this client may hold a lock


def encode(value: object) -> str:
    return base64.b64encode(str(value).encode()).decode()


def post(method: str, **body: object) -> dict:
    connection = http.client.HTTPConnection(os.environ["HOST"], 2379,
                                            timeout=0.5 if method == "lock/lock" else None)
    connection.request("POST", f"/v3/{method}", json.dumps(body))
    response = connection.getresponse()
    if response.status != 200 and (method, response.status) != ("kv/lease/revoke", 404):
        raise http.client.HTTPException(response.read().decode())
    return json.load(response)


def execute(function: str, key: str, arguments: list) -> list:
    match function, list(map(encode, arguments)):
        case "add", [value]:
            post("kv/put", key=encode(f"{key}/{arguments[0]}"), value=value)
            return []
        case "read", [] if os.environ["WORKLOAD"].startswith("set"):
            members = post("kv/range", key=encode(f"{key}/"), range_end=encode(f"{key}0"))
            return [[int(base64.b64decode(one["value"])) for one in members.get("kvs", [])]]
        case "read", []:
            found = post("kv/range", key=encode(key)).get("kvs")
            return [int(base64.b64decode(found[0]["value"])) if found else None]
        case "write", [value]:
            post("kv/put", key=encode(key), value=value)
            return []
        case "cas", [old, new]:
            done = post("kv/txn", compare=[{"key": encode(key), "target": "VALUE", "value": old}],
                        success=[{"request_put": {"key": encode(key), "value": new}}])
            return [done.get("succeeded", False)]
        case "acquire", []:
            leases.append(post("lease/grant", TTL=os.environ["LOCK_TTL"])["ID"])
            post("lock/lock", name=encode(key), lease=leases[-1])
            return []
        case "release", []:
            for lease in leases:
                post("kv/lease/revoke", ID=lease)
            leases.clear()
            return []
    sys.exit("this client has only the workloads register, set and lock")


for line in sys.stdin:
    try:
        answer = {"type": "ok", "results": execute(**json.loads(line))}
    except ConnectionRefusedError as error:
        answer = {"type": "fail", "note": str(error)}
    except (OSError, http.client.HTTPException) as error:
        answer = {"type": "unknown", "note": str(error)}
    print(json.dumps(answer), flush=True)
