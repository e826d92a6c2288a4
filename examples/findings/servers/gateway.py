"""A client of one member of etcd, through its JSON gateway. Keys and values are in base64."""

import json

from servers.steps import http, start

PORT = 2379


def serve(options: str = "") -> int:
    return start(f"etcd --data-dir etcd --log-level error {options}",
                 lambda: http(PORT, "GET /health")[0] == 200)


def post(method: str, **body: object) -> dict:
    return json.loads(http(PORT, f"POST /v3/{method}", json.dumps(body))[1])
