"""Members of the Raft stores whose disks are emptied or go back in time: healing_test.py PROGRAMS.

docs/lost-disks.md has the rules.
"""

import contextlib
import json
import shutil
import signal
import subprocess
import sys
import threading
import unittest

import certificates
import etcd
import store
from etcd import until

PROGRAMS = ""  # set by main
KINDS = ("map", "mvcc", "controller", "partition")
NODES = (1, 2, 3)
FORGOTTEN = "has forgotten votes or entries"


class Nodes(store.Store):
    """Each node is always started by the same command. `stored` has the acknowledged keys."""

    def __init__(self, kind, *flags):
        super().__init__(PROGRAMS)
        self.kind, self.flags = kind, flags
        self.processes, self.stored = {}, []
        (self.path / "dkv").symlink_to(self.programs / "plumbd")

    def command(self, node):
        """(words, variables)."""
        if self.kind == "dkv":
            cluster = ",".join(f"n{n}@{self.servers[n - 1]}" for n in NODES)
            return ["./dkv"], {"DKV_NODE_ID": f"n{node}", "DKV_DB_PATH": f"n{node}",
                               "DKV_RPC_PORT": str(self.base + node), "DKV_CLUSTER": cluster,
                               "DKV_REST_PORT": str(self.base + 5 + node)}
        program = {"map": ["replica"], "mvcc": ["replica", "--store=mvcc"],
                   "controller": ["controller"],
                   "partition": ["partition", "--split-at=m",
                                 f"--listen-control=127.0.0.1:{self.base + 5 + node}"]}[self.kind]
        peers = ",".join(f"{n}=127.0.0.1:{self.base - 1000 + n}" for n in NODES)
        return [self.programs / "plumbd", *program, f"--node={node}", f"--data=n{node}",
                f"--listen={self.servers[node - 1]}", f"--peer={peers}", *self.flags], {}

    def ctl(self, *words, **options):
        if self.kind == "controller" and words[0] in ("put", "get", "delete"):
            words += ("--namespace=app",)
        return super().ctl(*words, **options)

    def spawn(self, name, words, variables):
        with open(self.path / f"n{name}.log", "wb") as log:
            self.processes[name] = subprocess.Popen(
                words, cwd=self.path, env=self.environment | variables, stdout=log, stderr=log)

    def start(self, *nodes):
        for node in nodes:
            self.spawn(node, *self.command(node))

    def stop(self, *nodes, how=signal.SIGKILL):
        for node in nodes:
            self.processes[node].send_signal(how)
        for node in nodes:
            self.processes.pop(node).wait()

    def log(self, node):
        return (self.path / f"n{node}.log").read_text(encoding="utf-8")

    def empty(self, *nodes):
        self.stop(*nodes)
        for node in nodes:
            shutil.rmtree(self.path / f"n{node}")

    def copy(self, node):
        """As a snapshot of a running machine."""
        self.processes[node].send_signal(signal.SIGSTOP)
        shutil.copytree(self.path / f"n{node}", self.path / "copy")
        self.processes[node].send_signal(signal.SIGCONT)

    def put_back(self, node):
        self.empty(node)
        (self.path / "copy").rename(self.path / f"n{node}")

    def replicas(self):
        """By node, if `status` shows a whole store. Otherwise nothing."""
        text = self.ctl("status").stdout.decode()
        rows = [line.split() for line in text.splitlines()[1:]]
        rows = [row for row in rows if len(row) > 2 and row[2] in ("leader", "follower")]
        troubles = ("no answer", "returning", "learner", "missing", "no leader", "protocol")
        if len(rows) != len(NODES) or any(word in text for word in troubles):
            return {}
        return {int(row[0]): int(row[1]) for row in rows}

    def await_healing(self, node, before):
        until(lambda: self.replicas().get(node, 0) > before)

    def add(self, node):
        added = f"{node}=127.0.0.1:{self.base - 1000 + node}"
        until(lambda: self.ctl("members", "add", added).returncode in (0, 1))

    def put(self, key):
        if acknowledged := self.ctl("put", key, key).returncode == 0:
            self.stored.append(key)
        return acknowledged

    def fill(self, name, count=6):
        for number in range(count):
            until(lambda: self.put(f"{'az'[number % 2]}-{name}-{number}"))

    @contextlib.contextmanager
    def load(self):
        done = threading.Event()

        def write():
            while not done.wait(0.02):
                self.put(f"{'az'[len(self.stored) % 2]}{len(self.stored)}")

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            done.set()
            writer.join()

    def lost(self):
        def get(key):
            return until(lambda: (got := self.ctl("get", key)).returncode < 2 and got).stdout

        return [key for key in self.stored if get(key).decode() != key]

    def close(self):
        self.stop(*self.processes)
        self.folder.cleanup()


class Healing(unittest.TestCase):
    @contextlib.contextmanager
    def running(self, kind, *flags):
        with contextlib.closing(Nodes(kind, *flags)) as nodes:
            try:
                nodes.start(*NODES)
                until(nodes.replicas)
                nodes.fill("first")
                yield nodes
                self.assertEqual(nodes.lost(), [])
            except AssertionError:
                print(nodes.ctl("status").stdout.decode(), *map(nodes.log, NODES), sep="\n")
                raise

    def test_each_disk_in_turn_is_lost_under_load(self):
        for kind in (*KINDS, "dkv"):
            with self.subTest(kind), self.running(kind) as nodes:
                with nodes.load():
                    for node in (1, 2, 3, 1):
                        before = until(nodes.replicas)[node]
                        nodes.empty(node)
                        nodes.start(node)
                        nodes.await_healing(node, before)
                healed = until(nodes.replicas)
                nodes.stop(*NODES)
                nodes.start(*NODES)
                self.assertEqual(until(nodes.replicas), healed)
                print(f"{kind}: {len(nodes.stored)} acknowledged writes")

    def test_copy_of_a_running_node_is_noticed_by_both_sides(self):
        for kind in KINDS:
            with self.subTest(kind), self.running(kind) as nodes:
                nodes.copy(3)
                nodes.stop(2)  # so node 3 acknowledges each write
                nodes.fill("later")
                nodes.start(2)
                nodes.put_back(3)
                (nodes.path / "n3/store/exports/mine").mkdir(parents=True)
                nodes.start(3)
                nodes.await_healing(3, 3)
                self.assertIn(FORGOTTEN, nodes.log(3))
                self.assertIn("no longer counts node 3", nodes.log(1) + nodes.log(2))
                until(lambda: not (nodes.path / "n3/store/aside").exists())
                if kind == "partition":
                    self.assertTrue((nodes.path / "n3/store/exports/mine").exists())

    def test_recorded_start_outlasts_a_restart_of_all(self):
        with self.running("map") as nodes:
            nodes.empty(3)
            nodes.stop(1, 2)
            nodes.start(*NODES)
            nodes.await_healing(3, 3)

    def test_missing_newest_segment_heals(self):
        with self.running("mvcc", "--segment-kib=16") as nodes:
            def segments():
                return sorted((nodes.path / "n3/store/log").glob("*.wal"))

            until(lambda: nodes.put(f"key{len(nodes.stored)}") and len(segments()) > 1)
            nodes.fill("later")
            nodes.stop(3)
            segments()[-1].unlink()
            nodes.fill("last")
            nodes.start(3)
            nodes.await_healing(3, 3)

    def test_contradicted_member_halts_and_keeps_the_last_copy(self):
        for kind in ("map", "mvcc", "controller"):
            with self.subTest(kind), self.running(kind) as nodes:
                nodes.stop(2)
                nodes.copy(3)
                common = list(nodes.stored)
                nodes.fill("old")
                nodes.stop(1, how=signal.SIGTERM)
                nodes.put_back(3)
                old, nodes.stored = nodes.stored, common
                nodes.start(2, 3)
                nodes.fill("new", 10)
                nodes.start(1)
                self.assertEqual(nodes.processes[1].wait(store.SECONDS_MAX), 1)
                self.assertIn("`plumbd inspect`", nodes.log(1))
                (nodes.path / "n1").rename(nodes.path / "copy")
                nodes.start(1)
                nodes.await_healing(1, 1)
                self.assertEqual(nodes.lost(), [])
                nodes.stop(2, 3)
                nodes.put_back(1)
                self.recover(nodes, 1)
                nodes.stored = old

    def recover(self, nodes, node):
        for words in (["inspect"], ["recover", "--accept-loss"]):
            done = nodes.run(nodes.programs / "plumbd", *words, f"n{node}")
            self.assertEqual(done.returncode, 0, done.stderr)
        nodes.start(node)

    def test_empty_majority_founds_nothing_and_its_advice_helps(self):
        with self.running("mvcc") as nodes:
            until(lambda: nodes.ctl("transfer", 1).returncode == 0)
            nodes.empty(2, 3)
            for node in (2, 3):
                nodes.start(node)
                until(lambda: FORGOTTEN in nodes.log(node))
            until(lambda: "`plumbd recover`" in nodes.log(3))
            self.assertIn(b"there is no leader", nodes.ctl("status").stdout)
            nodes.stop(1)
            self.recover(nodes, 1)
            for node in (2, 3):
                nodes.add(node)
            until(nodes.replicas)

    def test_late_founder_keeps_its_number(self):
        with contextlib.closing(Nodes("map")) as nodes:
            nodes.start(1, 2)
            nodes.fill("first")
            until(lambda: b"uses protocol 1 until" in nodes.ctl("status").stdout)
            nodes.start(3)
            self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_emptied_sole_founder_returns_to_the_store_that_has_grown(self):
        with contextlib.closing(Nodes("map", "--members=1")) as nodes:
            nodes.start(1)
            nodes.fill("first")
            for node in (2, 3):
                nodes.add(node)
                nodes.spawn(node, [*nodes.command(node)[0], "--join", f"--replica={node}"], {})
            until(lambda: nodes.ctl("members").stdout.count(b"voter") == 3)
            nodes.fill("later")
            nodes.empty(1)
            nodes.start(1)
            nodes.await_healing(1, 1)
            self.assertEqual(nodes.lost(), [])

    def test_second_process_with_the_same_number_replaces_nothing(self):
        with self.running("map") as nodes:
            words = [word for word in map(str, nodes.command(3)[0])
                     if not word.startswith(("--data", "--listen"))]
            nodes.spawn(4, [*words, "--data=n4", f"--listen=127.0.0.1:{nodes.base + 4}",
                            f"--listen-peers=127.0.0.1:{nodes.base - 996}"], {})
            until(lambda: "is connected to node 1" in nodes.log(4))
            nodes.stop(3)
            nodes.fill("later", 30)
            nodes.start(3)
            self.assertEqual(until(nodes.replicas), {1: 1, 2: 2, 3: 3})

    def test_dkv_takes_the_replica_that_an_operator_has_added(self):
        with self.running("dkv") as nodes:
            nodes.empty(3)
            until(lambda: nodes.ctl("members", "replace", 3).returncode in (0, 1))
            nodes.start(3)
            self.assertEqual(until(nodes.replicas)[3], 4)

    def test_dkv_takes_a_public_address_only_with_tls_or_insecure(self):
        with contextlib.closing(Nodes("dkv")) as nodes:
            authority = certificates.Authority(nodes.path / "authority")
            pair = authority.issue("member")
            files = {"CERT_FILE": pair.cert, "KEY_FILE": pair.key,
                     "TRUSTED_CA_FILE": authority.cert, "CLIENT_CERT_AUTH": "true"}
            tls = {f"DKV_{side}{name}": str(value)
                   for side in ("", "PEER_") for name, value in files.items()}
            words, variables = nodes.command(1)
            variables["DKV_CLUSTER"] = f"n1@0.0.0.0:{nodes.base + 1}"
            for more, line in (({}, "DKV_INSECURE=true"), ({"DKV_INSECURE": "perhaps"}, "unknown"),
                               ({"DKV_INSECURE": "True"}, "ready: "), (tls, "ready: ")):
                nodes.spawn(1, words, variables | more)
                until(lambda: line in nodes.log(1))
                nodes.stop(1)

    def test_flags_of_etcd_heal_only_on_request(self):
        members = etcd.Etcd(PROGRAMS)
        self.addCleanup(members.close)
        members.etcdctl("put", "color", "blue")

        def listed():
            return json.loads(members.etcdctl("member", "list", "-w", "json"))["members"]

        for node in (3, 2, 1, 3):
            members.kill(node)
            shutil.rmtree(members.path / f"n{node}")
            self.assertEqual(members.start(node).wait(store.SECONDS_MAX), 2)
            self.assertIn("or start it with --heal", members.log(node))
            members.start(node, "--heal")
            members.await_start(node)
            until(lambda: "is whole again" in members.log(node))
        for node in NODES:
            members.kill(node)
        for node in NODES:
            members.start(node)
        for node in NODES:
            members.await_start(node)
        self.assertEqual(sorted((one["name"], one["peerURLs"]) for one in listed()),
                         [(f"n{n}", [members.url(members.peer(n))]) for n in NODES])
        self.assertEqual(members.etcdctl("get", "color"), b"color\nblue\n")


if __name__ == "__main__":
    PROGRAMS = sys.argv.pop(1)
    unittest.main()
