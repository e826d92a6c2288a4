"""One process of the controller for a test, on free ports."""

import http.client
import json
import pathlib
import subprocess
import time

import store


class Controller:
    """Runs in the folder of the store.Store `place`, on the ports of its node `node`."""

    def __init__(self, place, node=1):
        self.place = place
        self.address = place.servers[node - 1]
        self.peer = f"{node}=127.0.0.1:{place.base - 1000 + node}"
        self.command = [place.programs / "plumbd", "controller", "--listen", self.address]
        self.log = place.path / f"controller{node}.log"
        self.process = None

    def start(self, *flags, **options):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen([*self.command, *flags], cwd=self.place.path,
                                            stdout=subprocess.PIPE, stderr=log, **options)
        with self.process.stdout as output:
            assert output.readline().startswith(b"ready"), self.log.read_text()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def open(self, method, path, body=None, headers=None):
        """The response. Repeats the request while there is no leader."""
        until = time.monotonic() + store.SECONDS_MAX
        while True:
            connection = http.client.HTTPConnection(self.address, timeout=store.SECONDS_MAX)
            connection.request(method, path, body and json.dumps(body),
                               {"Connection": "close", **(headers or {})})
            response = connection.getresponse()
            if response.status not in (503, 504) or time.monotonic() > until:
                return response
            response.close()

    def ask(self, method, path, body=None):
        """(JSON of the answer, its ETag as a number)."""
        with self.open(method, path, body) as response:
            assert response.status == 200, (response.status, response.read())
            return json.load(response), int(response.headers["ETag"].strip('"'))

    def put(self, key, value):
        """In the namespace `app`. Returns the revision."""
        return self.ask("PUT", f"/v1/kv/app/{key}", {"value": value})[1]

    def values(self):
        return {entry["key"]: entry["value"] for entry in self.ask("GET", "/v1/kv/app")[0]}

    def memory_mib(self, name):
        """Of a line in /proc/PROCESS/status."""
        words = pathlib.Path(f"/proc/{self.process.pid}/status").read_text("ascii").split()
        return int(words[words.index(name + ":") + 1]) / 1024
