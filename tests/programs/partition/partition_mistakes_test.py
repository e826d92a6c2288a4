"""Lost disks, removed nodes and wrong clocks in a partitioned store.

partition_mistakes_test.py PROGRAMS CLOCK_AHEAD_LIBRARY. Needs what partitions_test.py needs.
"""

import json
import re
import shutil
import signal
import tempfile

from partition_calls import Client, m
from support import NODES, PATIENT_CTL, Cluster, given, main, until

VALUES = {b"a": b"1", b"z": b"2"}


class OnNodes(Client):
    """Partition 1 has the keys before "m", and partition 2 the others."""

    def found(self, *flags, count=3):
        self.store = self.enterContext(Cluster(
            "partition", "--split-at=m", "--election-timeout-ms=500", *flags,
            members=range(1, count + 1)))
        self.store.use_servers(*NODES)
        self.store.launch()
        until(lambda: len(self.placement()) == 2 and self.is_whole())
        for key, value in VALUES.items():
            self.put({key: value})

    def servers(self):
        """A node that has ended by itself is still called, so that the test fails."""
        return [node.address for node in self.store if node.process.poll() != -signal.SIGKILL]

    def join(self, node, *command):
        added = json.loads(self.ctl("members", *command, "--format", "json"))
        self.store[node].launch("--join", "--replica", added["replica"])

    def placement(self):
        listed = self.store.json("partition", "list")[1].get("partitions", [])
        return [one["nodes"] for one in listed]

    def status(self):
        return self.store.ctl("status").stdout.decode()

    def has_all_members(self):
        members = self.store.json("members")[1].get("members", [])
        return [one["kind"] for one in members] == ["voter"] * len(self.servers())

    def is_whole(self):
        status = self.status()
        return status and not re.search("missing|no answer", status) and self.has_all_members()

    def wait_for_log(self, text):
        until(lambda: text in self.store.logs())

    def refusal(self, *words):
        result = self.store.ctl(*words, PATIENT_CTL)
        self.assertNotEqual(result.returncode, 0, result.stdout)
        return result.stderr.decode()

    def advice(self, text):
        """The words of each command for partitions that the text names."""
        commands = re.findall(r"`plumbctl ((?:partition|members drain) [^`]*)`", text)
        self.assertTrue(commands, text)
        return [command.split() for command in commands]

    def export(self, partition, *flags):
        answer = self.ctl("partition", "snapshot", partition, "s", *flags, "--format", "json")
        folder = self.store.path / f"n{json.loads(answer)['node']}/store/exports/s"
        until(folder.exists)
        return shutil.move(folder, tempfile.mkdtemp(dir=self.store.path))


class Disks(OnNodes):
    def test_replaced_disks_are_shown_and_filled(self):
        self.found()
        for node in (3, 2):
            self.store.empty(node)
            added = json.loads(self.ctl("members", "replace", node, "--format", "json"))
            line = f"partition 2 is missing its replica on node {node}"
            self.assertIn(line, self.ctl("partition", "list"))
            self.assertIn(line, self.ctl("status"))
            self.store[node].launch("--join", "--replica", added["replica"])
            until(self.is_whole)
        self.wait_for_log("finds replicas missing in partition")
        self.store.kill(1)
        self.assertEqual(self.scan(), VALUES)

    def test_emptied_disks_are_filled_also_from_one_of_two_replicas(self):
        self.found()
        self.ctl("partition", "move", 2, "--nodes", "2,3")
        for node in (3, 2, 1):
            self.store.empty(node)
            self.store[node].launch()
            until(self.is_whole)
        self.assertEqual(self.placement(), [[1, 2, 3], [2, 3]])
        self.assertEqual(self.scan(), VALUES)

    def test_a_node_leaves_only_after_it_was_drained(self):
        self.found(count=4)
        self.ctl("partition", "remove", 2)
        other = self.store[5].member
        self.assertIn("replicas of partition 1", self.refusal("members", "replace", 3, other))
        refusal = self.refusal("members", "remove", 3)
        self.assertIn("replicas of partition 1, vacant group", refusal)
        self.ctl(*self.advice(refusal)[0])
        self.ctl("members", "remove", 3)
        self.store.empty(3)
        self.ctl("partition", "add", "--start", "m")
        self.assertEqual(self.placement(), [[1, 2, 4]] * 2)
        self.assertEqual(self.scan(), VALUES)


class WaysOut(OnNodes):
    def test_the_last_replica_is_exported_and_promoted(self):
        self.found(count=5)
        until(lambda: self.has_applied(1, b"a") and self.has_applied(2, b"z"))
        self.store.empty(2, 3)
        self.assertTrue(self.has_applied(2, b"z"))
        self.store[2].launch()
        self.store[3].launch()
        until(lambda: self.ctl("partition", "list").count("promote") == 2
              and self.has_all_members())
        for command in self.advice(self.status()):
            self.assertIn("later ones are lost", self.ctl(*command))
        until(self.is_whole)
        self.store.kill(1)
        self.assertEqual(self.scan(), VALUES)

    def has_applied(self, partition, key):
        """On node 1."""
        with open(f"{self.export(partition, '--node', 1)}/rows.jsonl", "rb") as rows:
            return b'"key":"' + key + b'"' in rows.read()

    def test_a_partition_without_a_copy_is_named_and_reset(self):
        self.found("--policy", "disk")
        self.assertIn("only replica of partition 1", self.refusal("members", "replace", 1))
        self.assertIn("partition remove", self.refusal("partition", "drain", 1))
        self.ctl("partition", "remove", 2)
        self.ctl("partition", "add", "--start", "m", "--policy", "disk", "--nodes", 2)
        snapshot = self.export(1)
        self.store.empty(1)
        self.store[1].launch()
        self.wait_for_log("no copy is left of partition 1")
        [reset] = self.advice(self.status())
        self.assertIn("loses all values of partition 1", self.refusal(*reset))
        self.ctl(*reset, "--accept-loss")
        self.ctl("partition", "restore", snapshot)
        until(self.is_whole)
        self.assertEqual(self.scan(), VALUES)

    def test_a_recovered_node_serves_and_grows_again(self):
        self.found()
        until(lambda: self.has_applied(1, b"a") and self.has_applied(2, b"z"))
        self.store.kill(1)
        self.store.empty(2, 3)
        result = self.store.plumbd("recover", "n1", "--accept-loss")
        self.assertEqual(result.returncode, 0, result.stderr)
        self.store[1].launch()
        self.assertEqual(self.scan(), VALUES)
        self.assertIn("missing its replicas on nodes 2,3", self.ctl("partition", "list"))
        self.assertIn("until they are rebuilt", self.refusal("partition", "split", 2, "t"))
        for node in (2, 3):
            self.join(node, "add", self.store[node].member)
        until(self.is_whole)
        self.ctl("partition", "split", 2, "t")
        self.store.kill(1)
        self.assertEqual(self.scan(), VALUES)


class Clocks(OnNodes):
    def put_for(self, key, seconds):
        self.ask("Upsert", m.UpsertRequest(items=[m.Item(key=key, ttl_seconds=seconds)]))

    def write_after_restart(self, **variables):
        self.store.kill(1)
        self.store[1].launch(variables=variables)
        self.put({b"a": b"1"})

    def assert_that_keys_expire(self):
        self.put_for(b"brief", 0.5)
        until(lambda: b"brief" not in self.scan())

    def test_a_leader_whose_clock_is_ahead_is_outvoted(self):
        self.found()
        self.ctl("partition", "move", 1, "--nodes", 1)
        self.put_for(b"day", 86400)
        self.write_after_restart(LD_PRELOAD=given.clock_ahead)
        self.assertIn(b"day", self.scan())
        self.wait_for_log("s ahead of the other nodes")
        self.write_after_restart()
        self.assert_that_keys_expire()
        self.assertIn(b"day", self.scan())

    def test_keys_of_a_sole_node_expire_again_after_its_clock_is_corrected(self):
        self.found(count=1)
        self.put_for(b"day", 86400)
        self.write_after_restart(LD_PRELOAD=given.clock_ahead)
        self.write_after_restart()
        self.assert_that_keys_expire()
        self.wait_for_log("s ahead of the last write of partition 1")
        self.wait_for_log("s behind the last write of partition 1")


if __name__ == "__main__":
    main("programs", "clock_ahead")
