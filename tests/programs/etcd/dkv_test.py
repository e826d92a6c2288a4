"""The program dkv as it is installed, with the commands of its users: dkv_test.py PROGRAMS."""

import os
import random
import re
import unittest

from support import Place, Server, given, main

NODE = """
DKV_LOG_LEVEL=info \\
DKV_RPC_PORT=7070 \\
DKV_REST_PORT=7071 \\
DKV_DB_PATH="a.db" \\
DKV_NODE_ID=a \\
DKV_CLUSTER="a@127.0.0.1:7070,b@127.0.0.1:8080,c@127.0.0.1:9090" \\
dkv
"""
NODES = [
    NODE,
    NODE.replace("PORT=707", "PORT=808").replace('"a.db"', '"b.db"').replace("ID=a", "ID=b"),
    NODE.replace("PORT=707", "PORT=909").replace('"a.db"', '"c.db"').replace("ID=a", "ID=c"),
]
PUT = """curl -X POST localhost:7071/v0/kv -d '{"key":"aGVsbG8=","value":"d29ybGQ="}'"""
GET = "curl -X GET localhost:9091/v0/kv/key/aGVsbG8="
VARIABLES = {"DKV_RPC_PORT": "7070", "DKV_REST_PORT": "7071", "DKV_DB_PATH": "a.db",
             "DKV_NODE_ID": "a", "DKV_CLUSTER": "a@127.0.0.1:7070,b@127.0.0.1:8080"}
# A variable, what is wrong with it, and a part of the message.
MISTAKES = [
    *[(name, None, "is not set") for name in VARIABLES],
    ("DKV_RPC_PORT", "7070x", "is no port"),
    ("DKV_RPC_PORT", "8080", "is not the port of node a"),
    ("DKV_REST_PORT", "0", "is no port"),
    ("DKV_REST_PORT", "7070", "is taken by DKV_RPC_PORT"),
    ("DKV_REST_PORT", "17070", "is taken by the connections of nodes"),
    ("DKV_NODE_ID", "d", "is not in DKV_CLUSTER"),
    ("DKV_CLUSTER", "a@127.0.0.1:7070,", "write it as ID@host:port"),
    ("DKV_CLUSTER", "a@127.0.0.1:7070,a@127.0.0.1:8080", "is listed twice"),
    ("DKV_CLUSTER", "a@127.0.0.1:7070,b@127.0.0.1:7070", "have the same address"),
    ("DKV_CLUSTER", "a@127.0.0.1:7070,b@127.0.0.1:55536", "use a port from 1 to 55535"),
    ("DKV_CLUSTER", "a@0.0.0.0:7070", "is not a loopback address"),
    ("DKV_LOG_LEVEL", "loud", "use debug, info, warn or error"),
]


def moved(command, distance):
    """With all ports higher by `distance`."""
    return re.sub(r"(PORT=|:)(\d{4})\b", lambda m: f"{m[1]}{int(m[2]) + distance}", command)


class Dkv(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.place = cls.enterClassContext(Place())
        cls.place.run("cmake", "--install", given.programs.parent, "--prefix",
                      cls.place.path / "usr").check_returncode()
        cls.place.environment["PATH"] = f"{cls.place.path}/usr/bin:{os.environ['PATH']}"

    def start(self, distance):
        """Starts the three nodes. Returns False if one of their ports is taken."""
        place = self.enterContext(Place())
        place.environment = self.place.environment
        nodes = [Server(place, name).execute("bash", "-c", moved(node, distance))
                 for name, node in zip("abc", NODES)]
        if failed := [node.process.returncode for node in nodes if not node.comes_up()]:
            self.assertIn(3, failed, "a port must be the reason")
            place.close()
        return not failed

    def test_the_commands_of_its_users(self):
        """R-raft-5, R-raft-7"""
        distance = next(filter(self.start, [0, *random.sample(range(10, 900, 10), 20)]))
        for command, printed in [(PUT, '{"message":"success"}'),
                                 (GET, '{"key":"aGVsbG8=","value":"d29ybGQ="}')]:
            done = self.place.run("bash", "-c", moved(command, distance), text=True)
            self.assertEqual((done.returncode, done.stdout), (0, printed))

    def test_a_missing_or_malformed_variable_is_named(self):
        """R-raft-6"""
        for name, value, message in MISTAKES:
            variables = {**VARIABLES, name: value}
            if value is None:
                del variables[name]
            done = self.place.run("env", *map("=".join, variables.items()), "dkv", text=True)
            self.assertEqual(done.returncode, 2, done.stderr)
            self.assertRegex(done.stderr, f"^dkv: {name}.*{re.escape(message)}.*\n$")
        self.assertFalse((self.place.path / "a.db").exists())


if __name__ == "__main__":
    main("programs")
