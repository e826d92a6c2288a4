"""A correct single node for all workloads, in lockstep: single.py WORKLOAD [CHANGE].

CHANGE is Python that runs before each answer. It may change the answer `a`, or set it to None. It
also has the request `q`, its `kind`, the number `n` of such requests so far, the node's `name`, the
`src`, the `time` since init, the `data`, the `items` of a set or counter, and a `memo` of its own.
"""

import collections
import copy
import json
import sys

WORKLOAD, CHANGE = sys.argv[1], compile("".join(sys.argv[2:]), "change", "exec")
data, committed, items, counts = {}, {}, [], collections.Counter()


def error(code):
    return {"type": "error", "code": code}


def serve_register(kind, body):
    key = body["key"]
    if kind != "write" and key not in data:
        return error(20)
    if kind == "read":
        return {"value": data[key]}
    if kind == "cas" and data[key] != body["from"]:
        return error(22)
    data[key] = body.get("to", body.get("value"))
    return {}


def serve_txn(_, body):
    steps = []
    for function, key, value in body["txn"]:
        if function != "r":
            data[key] = value if function == "w" else [*data.get(key, []), value]
        steps.append([function, key, data.get(key) if function == "r" else value])
    return {"txn": steps}


def serve_log(kind, body):
    if kind == "send":
        log = data.setdefault(body["key"], [])
        log.append([10 * len(log) + 10, body["msg"]])
        return {"offset": log[-1][0]}
    if kind == "poll":
        return {"msgs": {key: [record for record in data[key] if record[0] >= first]
                         for key, first in body["offsets"].items() if key in data}}
    if kind == "commit_offsets":
        committed.update(body["offsets"])
        return {}
    return {"offsets": {key: committed[key] for key in body["keys"] if key in committed}}


def serve_other(kind, body):
    items.extend(body[name] for name in ("message", "element", "delta") if name in body)
    read = {"broadcast": {"messages": items}, "g-set": {"value": items}}
    return {"echo": {"echo": body.get("echo")}, "generate": {"id": counts[kind]},
            "read": read.get(WORKLOAD, {"value": sum(items)})}.get(kind, {})


def main():
    serve = {"lin": serve_register, "txn": serve_txn, "kaf": serve_log}
    scope = {"data": data, "items": items, "memo": {}, "error": error, "sys": sys}
    for line in map(json.loads, sys.stdin):
        body, kind = line["body"], line["body"]["type"]
        counts[kind] += 1
        time = (line["now_ns"] - scope.setdefault("start", line["now_ns"])) / 1e9
        scope.update(a={}, q=body, kind=kind, n=counts[kind], name=line["dest"], src=line["src"],
                     time=time)
        if kind not in ("init", "topology"):
            scope["a"] = copy.deepcopy(serve.get(WORKLOAD[:3], serve_other)(kind, body))
            exec(CHANGE, scope)  # pylint: disable=exec-used
        if scope["a"] is not None:
            answer = {"type": f"{kind}_ok", "in_reply_to": body["msg_id"], **scope["a"]}
            print(json.dumps({"src": line["dest"], "dest": line["src"], "body": answer}))
        print('{"done": true}', flush=True)


main()
