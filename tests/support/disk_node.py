"""A node with large values, for tests that change its disk."""

import base64
import random

from . import PATIENT_CTL, Node


def value_of(key, size):
    """Text that compresses badly."""
    return base64.b64encode(random.Random(key).randbytes(size))[:size]


class DiskNode(Node):
    @property
    def files(self):
        return self.data / "store"

    def put(self, keys, size):
        for key in keys:
            self.insist("put", key, "-", "--timeout=5", input=value_of(key, size))

    def expect(self, keys, size):
        for key in keys:
            result = self.ctl("get", key, PATIENT_CTL)
            assert result.stdout == value_of(key, size), (key, result.stderr, self.log())
