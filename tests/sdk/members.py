"""A test case with controllers, for programs that use the C++ client."""

import os
import pathlib
import sys
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "ctl"))
import store  # noqa: E402
from controller import Controller  # noqa: E402

ROOT = store.ROOT


class Case(unittest.TestCase):
    programs = ""  # the folder of plumbd; set by main

    def setUp(self):
        self.place = store.Store(self.programs)
        self.addCleanup(self.place.close)
        self.members = []
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith("PLUM_")}

    def start(self, count=1, *flags):
        self.members = [Controller(self.place, node) for node in range(1, count + 1)]
        for node, member in enumerate(self.members, 1):
            member.command += ["--data", f"n{node}", *flags]
            if count > 1:
                member.command += [f"--node={node}", *(f"--peer={m.peer}" for m in self.members)]
            self.addCleanup(member.kill)
            member.start()
        self.environment["CONTROLLER_BASE"] = ",".join(f"http://{m.address}" for m in self.members)
