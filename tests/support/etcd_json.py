"""A client of etcd's JSON gateway."""

import base64
import json

from . import open_http

ALL_KEYS = {"key": b"\0", "range_end": b"\0"}


class Gateway:
    """Bytes in requests become Base64. Responses stay as they are."""

    def __init__(self, address):
        self.address, self.headers = address, {}

    def open(self, path, **request):
        body = json.loads(json.dumps(request, default=lambda one: base64.b64encode(one).decode()))
        return open_http(self.address, "POST", f"/v3/{path}", body, self.headers)

    def attempt(self, path, **request):
        with self.open(path, **request) as response:
            return json.load(response)

    def call(self, path, **request):
        response = self.attempt(path, **request)
        assert "code" not in response, (path, response)
        return response

    def sign_in(self, name, password):
        token = self.call("auth/authenticate", name=name, password=password)["token"]
        self.headers = {"Authorization": token}
        return self

    def header(self):
        return self.call("kv/range", key=b"k")["header"]

    def revision(self):
        return int(self.header()["revision"])

    def watch(self, **request):
        """Yields the responses."""
        with self.open("watch", create_request=request) as lines:
            for line in lines:
                yield json.loads(line)["result"]
