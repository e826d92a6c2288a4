"""Programs and data of released versions work with today's build.

Usage: released_test.py PLUMBD PLUMBCTL CLIENT SIMULATION
"""

import contextlib
import json
import pathlib
import shutil
import socket
import subprocess
import sys
import tarfile
import tempfile
import time
import unittest
import urllib.error
import urllib.request

DATA = pathlib.Path(__file__).parent / "testdata" / "496d5ff.tar.gz"
MVCC_DATA = DATA.with_name("mvcc-e128fd6.tar.gz")
CONTROLLER_DATA = DATA.with_name("controller-3.tar.gz")
RING_DATA = DATA.with_name("ring-2.tar.gz")
PARTITION_DATA = DATA.with_name("partition-2.tar.gz")
NODES = (1, 2, 3)
# The flags under which the data was written.
FLAGS = ["--segment-kib", "16", "--log-mib-max", "1", "--snapshot-log-entries", "100",
         "--trailing-entries", "20"]
PATIENCE_SECONDS = 100


class Port:
    """A port of 127.0.0.1 that no other program is given while this lives."""

    def __init__(self):
        self.socket = socket.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind(("127.0.0.1", 0))
        self.address = "127.0.0.1:%d" % self.socket.getsockname()[1]


class Released(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="plumbline-released-"))
        self.addCleanup(shutil.rmtree, self.folder)
        self.stack = contextlib.ExitStack()
        self.addCleanup(self.stack.close)

    def start(self, data, *flags, command=("replica", *FLAGS)):
        peers = {node: Port() for node in NODES}
        clients = {node: Port() for node in NODES}
        controls = {node: Port() for node in NODES}
        for port in [*peers.values(), *clients.values(), *controls.values()]:
            self.stack.callback(port.socket.close)
        book = ",".join(f"{node}={port.address}" for node, port in peers.items())
        for node in NODES:
            own = ["--listen-control", controls[node].address] if "partition" in command else []
            process = subprocess.Popen(
                [PLUMBD, *command, "--node", str(node), "--data", str(data / f"n{node}"),
                 "--peer", book, "--listen", clients[node].address, *own, *flags],
                stdout=subprocess.PIPE, text=True)
            self.stack.callback(process.stdout.close)
            self.stack.callback(process.wait)
            self.stack.callback(process.kill)
            self.assertIn("ready: ", process.stdout.readline())
        return [f"{node}={port.address}" for node, port in clients.items()]

    def client(self, command, servers):
        done = subprocess.run([CLIENT, command, *servers], capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "done\n", ""))

    def test_data_directories_open_with_every_value(self):
        with tarfile.open(DATA) as archive:
            archive.extractall(self.folder)
        self.client("check", self.start(self.folder))

    def test_data_of_the_mvcc_store_opens_with_every_value(self):
        with tarfile.open(MVCC_DATA) as archive:
            archive.extractall(self.folder)
        self.client("check", self.start(self.folder, "--store", "mvcc"))

    def ask(self, server, token, method, path, headers):
        """(status, JSON or None) of a controller, as soon as it has a leader."""
        request = urllib.request.Request(f"http://{server.split('=')[1]}{path}", method=method,
                                         headers={"Authorization": "Bearer " + token, **headers})
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        end = time.monotonic() + PATIENCE_SECONDS
        while True:
            try:
                with opener.open(request, timeout=PATIENCE_SECONDS) as response:
                    return [response.status, json.load(response)]
            except urllib.error.HTTPError as error:
                error.close()
                if error.code not in (503, 504) or time.monotonic() > end:
                    return [error.code, None]

    def test_data_of_the_controller_gives_the_same_answers(self):
        with tarfile.open(CONTROLLER_DATA) as archive:
            archive.extractall(self.folder)
        servers = self.start(self.folder, "--store", "controller",
                             "--admin-token-file", str(self.folder / "token"))
        answers = json.loads((self.folder / "answers.json").read_text("utf-8"))
        self.assertGreater(len(answers), 10)
        for server in servers:
            for request, answer in answers:
                self.assertEqual(self.ask(server, *request), answer, request)

    def ctl(self, server, *words):
        done = subprocess.run([PLUMBCTL, *words, "--servers", server,
                               "--timeout", str(PATIENCE_SECONDS)],
                              capture_output=True, text=True, check=False)
        return done.returncode, done.stdout

    def check_forty_keys(self, server):
        """The first ten were written again, and the next ten were deleted."""
        for number in range(1, 41):
            value = f"second{number}" if number <= 10 else f"value{number}"
            self.assertEqual(self.ctl(server, "get", f"key{number}"),
                             (1, "") if 10 < number <= 20 else (0, value))

    def test_data_of_the_ring_opens_with_every_value_and_delete(self):
        with tarfile.open(RING_DATA) as archive:
            archive.extractall(self.folder)
        lagging = "http://" + self.start(self.folder, command=["ring"])[2].split("=")[1]
        self.check_forty_keys(lagging)

    def test_data_of_partitions_opens_with_its_values_ranges_and_binlog(self):
        with tarfile.open(PARTITION_DATA) as archive:
            archive.extractall(self.folder)
        started = self.start(self.folder, command=["partition", *FLAGS])
        servers = ",".join(server.split("=")[1] for server in started)
        self.check_forty_keys(servers)
        listed = json.loads(self.ctl(servers, "partition", "list", "--format", "json")[1])
        self.assertEqual([(one["id"], one["start"], one["nodes"]) for one in listed["partitions"]],
                         [(1, "", [1, 2, 3]), (4, "key3", [1, 2, 3]), (2, "m", [1, 3])])
        changes = self.ctl(servers, "binlog", "2", "--from", "1")[1].splitlines()
        self.assertEqual([json.loads(line)["rows"][0]["key"] for line in changes],
                         [f"zone{number}" for number in range(1, 41)])

    def identity_of(self, servers):
        """What all three nodes of a store call it, as soon as they know."""
        addresses = ",".join(server.split("=")[1] for server in servers)
        end = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < end:
            done = subprocess.run([PLUMBCTL, "status", "--format", "json", "--servers", addresses],
                                  capture_output=True, text=True, timeout=PATIENCE_SECONDS)
            stores = {member.get("store") for member in json.loads(done.stdout).get("members", [])}
            if len(stores) == 1 and None not in stores:
                return stores.pop()
        self.fail(done)

    def test_a_group_gets_its_identity_from_its_next_leader(self):
        with tarfile.open(DATA) as archive:
            archive.extractall(self.folder)
        first = self.identity_of(self.start(self.folder))
        self.stack.close()
        self.assertEqual(self.identity_of(self.start(self.folder)), first)

    def test_a_client_program_works(self):
        servers = self.start(self.folder)
        self.client("fill", servers)
        self.client("check", servers)

    def test_a_simulation_program_works(self):
        done = subprocess.run([SIMULATION], capture_output=True, text=True,
                              timeout=PATIENCE_SECONDS)
        self.assertEqual((done.returncode, done.stdout), (0, "done\n"))


if __name__ == "__main__":
    PLUMBD, PLUMBCTL, CLIENT, SIMULATION = sys.argv[1:5]
    del sys.argv[1:5]
    unittest.main()
