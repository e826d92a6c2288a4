"""Data of the first releases opens with today's build.

Usage: released_test.py PLUMBD PLUMBCTL CLIENT
"""

import json
import pathlib
import tarfile
import unittest

from support import SECONDS_MAX, Cluster, Controller, given, main, until

DATA = pathlib.Path(__file__).parent / "testdata" / "496d5ff.tar.gz"
MVCC_DATA = DATA.with_name("mvcc-e128fd6.tar.gz")
CONTROLLER_DATA = DATA.with_name("controller-3.tar.gz")
RING_DATA = DATA.with_name("ring-2.tar.gz")
PARTITION_DATA = DATA.with_name("partition-2.tar.gz")
# The flags under which the data was written.
FLAGS = ["--segment-kib", "16", "--log-mib-max", "1", "--snapshot-log-entries", "100",
         "--trailing-entries", "20"]


class Released(unittest.TestCase):
    def start(self, data, *flags, kind="map"):
        self.nodes = self.enterContext(
            Cluster(kind, *flags, node_type=Controller, programs=given.plumbd.parent))
        if data:
            with tarfile.open(data) as archive:
                archive.extractall(self.nodes.path)
        self.nodes.start()

    def client(self, command):
        servers = [f"{node.number}={node.address}" for node in self.nodes]
        done = self.nodes.run(given.client, command, *servers, text=True)
        self.assertEqual((done.returncode, done.stdout, done.stderr), (0, "done\n", ""))

    def test_data_directories_open_with_every_value(self):
        self.start(DATA, *FLAGS)
        self.client("check")

    def test_data_of_the_mvcc_store_opens_with_every_value(self):
        self.start(MVCC_DATA, *FLAGS, kind="mvcc")
        self.client("check")

    def ask(self, node, token, method, path, headers):
        """(status, JSON or None) of a controller."""
        with node.open(method, path, None, {"Authorization": "Bearer " + token, **headers}) as got:
            return [got.status, json.load(got) if got.status < 300 else None]

    def test_data_of_the_controller_gives_the_same_answers(self):
        self.start(CONTROLLER_DATA, *FLAGS, "--store", "controller", "--admin-token-file", "token")
        answers = json.loads((self.nodes.path / "answers.json").read_text("utf-8"))
        self.assertGreater(len(answers), 10)
        for node in self.nodes:
            for request, answer in answers:
                self.assertEqual(self.ask(node, *request), answer, request)

    def ctl(self, *words):
        done = self.nodes.run(given.plumbctl, *words, "--timeout", SECONDS_MAX, text=True,
                              timeout=None)
        return done.returncode, done.stdout

    def check_forty_keys(self):
        """The first ten were written again, and the next ten were deleted."""
        for number in range(1, 41):
            value = f"second{number}" if number <= 10 else f"value{number}"
            self.assertEqual(self.ctl("get", f"key{number}"),
                             (1, "") if 10 < number <= 20 else (0, value))

    def test_data_of_the_ring_opens_with_every_value_and_delete(self):
        self.start(RING_DATA, kind="ring")
        self.nodes.use_servers(3)  # the one that lags
        self.check_forty_keys()

    def test_data_of_partitions_opens_with_its_values_ranges_and_binlog(self):
        self.start(PARTITION_DATA, *FLAGS, kind="partition")
        self.check_forty_keys()
        listed = json.loads(self.ctl("partition", "list", "--format", "json")[1])
        self.assertEqual([(one["id"], one["start"], one["nodes"]) for one in listed["partitions"]],
                         [(1, "", [1, 2, 3]), (4, "key3", [1, 2, 3]), (2, "m", [1, 3])])
        changes = self.ctl("binlog", "2", "--from", "1")[1].splitlines()
        self.assertEqual([json.loads(line)["rows"][0]["key"] for line in changes],
                         [f"zone{number}" for number in range(1, 41)])

    def identity(self):
        """What all three nodes call their store, or None while they do not know."""
        stores = {one.get("store") for one in self.nodes.json("status")[1].get("members", [])}
        return stores.pop() if len(stores) == 1 else None

    def test_a_group_gets_its_identity_from_its_next_leader(self):
        self.start(DATA, *FLAGS)
        first = until(self.identity)
        self.nodes.kill()
        self.nodes.start()
        self.assertEqual(until(self.identity), first)

    def test_a_client_program_works(self):
        self.start(None, *FLAGS)
        self.client("fill")
        self.client("check")


if __name__ == "__main__":
    main("plumbd", "plumbctl", "client")
