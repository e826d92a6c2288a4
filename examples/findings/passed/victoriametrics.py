#!/usr/bin/python3 -BS
"""VictoriaMetrics: the first start, a flush, a merge and a stop.

Its manual allows the loss of the last seconds, so a sample counts after 12 s or a stop."""

import sys
import time

from servers.steps import acknowledge, acknowledged, http, main, start, stop

PORT = 8428


def serve() -> int:
    return start(f"victoria-metrics -httpListenAddr 127.0.0.1:{PORT} -storageDataPath data "
                 "-retentionPeriod 10y -loggerLevel ERROR -memory.allowedBytes 64MB",
                 lambda: http(PORT, "GET /health")[0] == 200)


def add(metric: str) -> None:
    assert http(PORT, "POST /api/v1/import/prometheus", f"{metric} 1 1704067000000\n")[0] == 204
    time.sleep(0.1)
    http(PORT, "GET /internal/force_flush")


def work() -> None:
    server = serve()
    add("m1")
    add("m2")
    time.sleep(12)
    acknowledge("m1\nm2")
    http(PORT, "GET /internal/force_merge")
    time.sleep(1)
    add("m3")
    stop(server)
    acknowledge("m3")


def check() -> None:
    serve()
    samples = http(PORT, 'GET /api/v1/export?match[]={__name__=~"m.*"}')[1]
    for metric, in acknowledged():
        if f'"{metric}"' not in samples:
            sys.exit(f"{metric} is lost")


main(work, check)
