"""A node of the controller, with its REST calls."""

import json

from .calls import open_http
from .cluster import Node
from .waiting import until


class Controller(Node):
    def open(self, *request, **options):
        """Returns the response. Repeats the request while there is no leader."""
        def attempt():
            response = open_http(self.address, *request, **options)
            return response.close() if response.status in (503, 504) else response
        return until(attempt, self.log)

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
