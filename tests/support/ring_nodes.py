"""A test case with the processes of a hash ring and of its discovery."""

import collections
import json
import unittest

from . import Cluster, until

KEY = "secret"


class Processes(unittest.TestCase):
    def setUp(self):
        self.store = self.enterContext(Cluster("ring", members=[1]))
        self.store.environment["PLUMBCTL_API_KEY"] = KEY

    def plumbd(self, kind, node, members, *flags):
        self.store[node].launch(*flags, kind=kind, members=members)

    def curl(self, *request, key=KEY, origin=""):
        return self.store.curl(*request, headers=[f"X-Api-Key: {key}", f"Origin:{origin}"])

    def insist(self, *request):
        """The body of the first answer with status 200."""
        return self.until(lambda: (answer := self.curl(*request))[0] == 200 and answer)[1]

    def until(self, holds):
        return until(holds, self.store.logs)

    def is_stable(self, node, members):
        status = json.loads(self.insist(node, "GET", "/status"))
        listed = tuple(one["node"] for one in status["members"])
        return (status["step"], status["disk"], listed) == ("stable", "ok", members)

    def settle(self, members):
        """Waits until just the owners of each key have equal copies, and returns the keys."""
        copies = collections.defaultdict(dict)

        def agree():
            copies.clear()
            for node in members:
                if not self.is_stable(node, members):
                    return False
                for copy in map(json.loads, self.insist(node, "GET", "/copies").splitlines()):
                    copies[copy["key"]][node] = copy
            return all(found == dict.fromkeys(copy["owners"], copy)
                       for found in copies.values() for copy in found.values())

        self.until(agree)
        return set(copies)
