"""A test case with controllers, for programs that use the C++ client."""

import unittest

from support import NODES, Cluster, Controller


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Cluster("controller", node_type=Controller))
        self.environment = self.place.environment

    def start(self, count=1, *flags):
        self.place.members, self.place.flags = NODES[:count], flags
        self.members = self.place.start()
        self.environment["CONTROLLER_BASE"] = ",".join(f"http://{m.address}" for m in self.members)
