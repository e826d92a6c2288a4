"""A partitioned store on real processes: partitions_test.py PROGRAMS.

Needs Debian's Python, with its python3-grpcio and python3-protobuf, and kcat.
"""

import json
import re
import shutil
import subprocess
import unittest

from partition_calls import TOKEN, Client, m
from support import ROOT, SECONDS_MAX, Cluster, Place, main, until

MEBIBYTE = 1 << 20
FAULT_SECONDS = 10
# With sanitizers on a busy machine, the restart and the last reads alone take 8 s.
QUIET_MS = 60_000


class OnAStore(Client):
    def setUp(self):
        self.store = self.enterContext(Cluster("partition"))
        (self.store.path / "token").write_text(TOKEN + "\r\n", encoding="utf-8-sig")
        # No election without a fault, also on a busy machine.
        self.store.environment.update(PLUMBLINE_ADMIN_TOKEN_FILE="token", PLUMBCTL_TOKEN=TOKEN,
                                      PLUMBLINE_ELECTION_TIMEOUT_MS="1000")
        self.store.dev_cluster("--store", "partition")
        until(lambda: len(self.store.json("partition", "list")[1].get("partitions", [])) == 2)


class Calls(OnAStore):
    """Each call of both services."""

    def control(self, method, request, response=m.Partitions, token=TOKEN):
        found = self.call(self.store.servers[0], "DataPlane/Locate", m.GetRequest(), m.Partitions)
        return self.call(found.control, f"ControlPlane/{method}", request, response, token)

    def ranges(self, method, request):
        return [(one.id, one.start, one.end) for one in self.control(method, request).partitions]

    def test_data(self):
        """R-mkv-1, R-mkv-2, R-mkv-30, R-mkv-32"""
        stored = self.put({b"a": b"1", b"z": b"1"})
        for key in (b"a", b"z"):
            found = self.ask("Get", m.GetRequest(key=key))
            self.assertEqual((found.value, found.etag), (b"1", stored.etag))
        transfer = m.TxnRequest(operations=[
            m.Operation(key=b"a", kind="CALL", function="add", value=b"-1", equals=b"1"),
            m.Operation(key=b"z", kind="CALL", function="add", value=b"1")])
        self.assertEqual([row.value for row in self.ask("Txn", transfer).rows], [b"0", b"2"])
        self.assertEqual(self.ask("Txn", transfer).status, m.CONFLICT)
        self.assertEqual(self.ask("Remove", m.RemoveRequest(key=b"a")).status, m.SUCCESS)
        self.assertEqual(self.scan(), {b"z": b"2"})
        changes = self.ask("Binlog", m.BinlogRequest(key=b"m", partition=2)).changes
        self.assertEqual([one.rows[0].value for one in changes], [b"1", b"2"])
        self.assert_code("INVALID_ARGUMENT", self.put, {b"a": b"x" * MEBIBYTE})

    def test_control(self):
        """R-mkv-3, R-mkv-6, R-mkv-10, R-mkv-21"""
        self.assert_code("UNAUTHENTICATED", self.control, "Merge", m.MergeRequest(id=1),
                         m.Partitions, "wrong")
        self.put({b"z": b"1"})
        self.assertEqual(self.ranges("Split", m.SplitRequest(id=2, keys=[b"t"])),
                         [(2, b"m", b"t"), (3, b"t", b"")])
        self.assertEqual(self.ranges("Merge", m.MergeRequest(id=1)), [(1, b"", b"t")])
        self.control("RmPart", m.RmPartRequest(id=3))
        self.control("AddPartition", m.AddPartitionRequest(id=9, start=b"x", policy=m.TWO_PHASE))
        self.control("Move", m.MoveRequest(id=9, nodes=[1, 3]))
        self.assertEqual(self.ranges("ListPart", m.ListPartRequest()),
                         [(1, b"", b"t"), (9, b"x", b"")])
        taken = self.control("Snapshot", m.SnapshotRequest(id=9, path="one"), m.Position)
        folder = self.store.path / f"out/cluster/n{taken.node}/store/exports/one"
        until(folder.exists)
        self.assertEqual(json.loads((folder / "rows.jsonl").read_bytes())["key"], "z")
        last = self.put({b"z": b"2"})
        self.store.kill_dev_node(3)
        self.store.servers.pop()
        promoted = self.control("Promote", m.PromoteRequest(id=9, node=1), m.Position)
        self.assertEqual(promoted.timestamp, last.etag)
        self.assertEqual(self.ask("Get", m.GetRequest(key=b"z")).value, b"2")


class Commands(OnAStore):
    def test_snapshot_and_binlog_restore_the_live_state(self):
        """R-mkv-7, R-mkv-8, R-mkv-20"""
        self.put({b"a%d" % i: bytes([i]) for i in range(256)})
        node = json.loads(self.ctl("partition", "snapshot", 1, "one", "--format", "json"))["node"]
        self.ctl("partition", "move", 1, "--nodes", "2,3")
        self.put({b"a1": b"later", b"b\xff": b"", b"z": b"other"})
        self.ask("Remove", m.RemoveRequest(key=b"a2"))
        live = self.scan()
        binlog = self.store.path / "binlog"
        binlog.write_text(self.ctl("binlog", 1), encoding="utf-8-sig", newline="\r\n")
        folder = self.store.path / f"out/cluster/n{node}/store/exports/one"
        until(folder.exists)

        self.ctl("partition", "remove", 1, "--purge")
        self.assertIn("no partition has the key", self.ctl("partition", "restore", folder, code=1))
        self.assertIn("overlaps", self.ctl("partition", "add", "--end", "n", code=1))
        self.ctl("partition", "add", "--id", 5, "--end", "m", "--stage", "binlog")
        self.ctl("partition", "split", 5, "a5")
        rows = (folder / "rows.jsonl").read_bytes()
        (folder / "rows.jsonl").write_bytes(rows.replace(b"a99", b"a98"))
        self.assertIn("checksum", self.ctl("partition", "restore", folder, code=2))
        self.assertEqual(self.scan(), {b"z": b"other"})
        (folder / "rows.jsonl").write_bytes(rows)
        self.ctl("partition", "restore", folder, "--binlog", binlog)
        self.ctl("partition", "merge", 5)
        self.assertEqual(self.scan(), live)

    def test_a_node_with_a_new_disk_receives_its_partitions_again(self):
        """R-mkv-27"""
        self.put({b"a": b"1", b"z": b"2"})
        self.store.kill_dev_node(3)
        shutil.rmtree(self.store.path / "out/cluster/n3")
        added = json.loads(self.ctl("members", "replace", 3, "--format", "json"))
        self.assertIn("plumbd partition ", added["command"])
        self.store[3].launch("--join", "--replica", added["replica"], data="out/cluster/n3")
        self.ctl("partition", "move", 1, "--nodes", 3)
        self.ctl("partition", "merge", 1)
        self.assertEqual(self.scan(), {b"a": b"1", b"z": b"2"})

    def test_kafka_receives_each_change_across_a_kill_of_the_reader(self):
        """R-mkv-20"""
        # The mock cluster replaces the list of brokers, and lives as long as this producer.
        mock = self.store.spawn("kcat", "-P", "-b", self.store.servers[0], "-t", "log",
                                "-X", "test.mock.num.brokers=1", stdin=subprocess.PIPE,
                                stderr=subprocess.PIPE, text=True)
        broker = re.search(r"replaced with (\S+)", mock.stderr.readline())[1]
        topic = ["-b", broker, "-t", "log", "-p", "0"]

        def received():
            lines = self.store.run("kcat", "-C", *topic, "-e", "-q").stdout.splitlines()
            return [json.loads(line) for line in lines]

        def send(*words):
            reader = self.store.spawn(self.store.programs / "plumbctl", "binlog", 2, *words)
            return reader, self.store.spawn("kcat", "-P", *topic, "-X", "enable.idempotence=true",
                                            stdin=reader.stdout)

        reader, producer = send("--follow")
        for i in range(40):
            self.put({b"z": b"%0100d" % i})
            if i == 25:
                until(received)
                reader.kill()
        self.assertEqual(producer.wait(SECONDS_MAX), 0)
        _, producer = send("--from", received()[-1]["position"] + 1)
        self.assertEqual(producer.wait(SECONDS_MAX), 0)
        self.assertEqual([int(one["rows"][0]["value"]) for one in received()], list(range(40)))


class Faults(unittest.TestCase):
    def test_clients_see_one_order_of_all_changes(self):
        """R-mkv-12"""
        original = ROOT / "scenarios/suites/real/partitions.json"
        scenario = json.loads(original.read_text(encoding="utf-8"))
        scenario.update(duration_ms=2 * QUIET_MS, quiet_ms=QUIET_MS)
        with Place() as place:
            (place.path / "patient.json").write_text(json.dumps(scenario), encoding="utf-8")
            run = place.plumbline("real", "patient.json", "--seed", 1, "--duration", FAULT_SECONDS)
            self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
            # A short run has as much time to recover as a long one.
            played = place.path / "out/runs/partitions-0x1/run.json"
            self.assertEqual(json.loads(played.read_text(encoding="utf-8"))["scenario"]["quiet_ms"],
                             QUIET_MS)


if __name__ == "__main__":
    main("programs")
