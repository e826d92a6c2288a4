"""A client of SeaweedFS, with a master and a volume server in one process."""

import json
import sys
import time

from servers.steps import acknowledged, http, start, stop

MASTER, VOLUME = 9333, 8080


def serve() -> int:
    return start("weed -logtostderr server -ip 127.0.0.1 -ip.bind 127.0.0.1 -dir . -volume.max 1 "
                 "-master.volumeSizeLimitMB 8 -master.telemetry=false -volume.preStopSeconds 0",
                 lambda: f":{VOLUME}" in http(MASTER, "GET /dir/status")[1])


def put(text: str) -> str:
    """Returns the id of the new file. The master has none while it starts."""
    while not (file := json.loads(http(MASTER, "GET /dir/assign")[1]).get("fid")):
        time.sleep(1)
    assert http(VOLUME, f"PUT /{file}?fsync=true", text, "application/octet-stream")[0] == 201
    return file


def setup() -> None:
    server = serve()
    put("first")
    stop(server)


def check() -> None:
    serve()
    for file, text in acknowledged():
        if (answer := http(VOLUME, f"GET /{file}")) != (200, text):
            sys.exit(f"the read of {file} gets {answer}, and not '{text}'")
