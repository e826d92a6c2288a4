"""The client of pysyncobj.sh. It counts each error of the library as an unknown outcome."""

import json
import os

from clients import connect, serve


def execute(function: str, key: str, arguments: list) -> list:
    with connect(os.environ["HOST"], 8000) as server:
        server.sendall(json.dumps([function, key, *arguments]).encode() + b"\n")
        answer = json.loads(server.makefile().readline() or '"no answer"')
    if isinstance(answer, str):
        raise OSError(answer)
    return answer


serve(execute)
