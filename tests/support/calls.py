"""Requests by HTTP, and the messages for gRPC."""

import http.client
import importlib
import json
import subprocess
import sys
import tempfile

from .program import ROOT
from .waiting import SECONDS_MAX


def open_http(address, method, path, body=None, headers=None, tls=None):
    """Sends `body` as JSON, unless it is bytes. Returns the response, which owns the connection."""
    connection = (http.client.HTTPSConnection(address, timeout=SECONDS_MAX, context=tls) if tls
                  else http.client.HTTPConnection(address, timeout=SECONDS_MAX))
    connection.request(method, path, body if isinstance(body, bytes | None) else json.dumps(body),
                       {"Connection": "close", **(headers or {})})
    return connection.getresponse()


def ask_http(*request):
    """Returns (status, body) for the arguments of `open_http`."""
    with open_http(*request) as response:
        return response.status, response.read()


def compile_messages(module):
    """Imports the messages.proto of a folder of this tree."""
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["protoc", f"--python_out={folder}", "messages.proto"], cwd=ROOT / module,
                       check=True)
        sys.path.append(folder)
        return importlib.import_module("messages_pb2")
