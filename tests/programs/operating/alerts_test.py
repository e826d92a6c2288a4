"""packaging/monitoring on metrics of real nodes: alerts_test.py PROGRAMS BAD_DISK_LIBRARY.

Alerts wait for up to 15 minutes. So a test scrapes the nodes before and after a short fault, and
promtool gets series in which that change repeats every 15 s."""

import contextlib
import json
import random
import re
import signal
import unittest

from support import ROOT, STORES, Cluster, ask_http, given, insist, main, until
from support.certificates import Authority
from support.etcd_json import Gateway
from support.tls_nodes import serving

FOLDER = ROOT / "packaging/monitoring"
RULES = sorted(FOLDER.glob("*.yml"))
USED_WORDS = set(re.findall(r"\w+", "".join(one.read_text("utf-8") for one in FOLDER.iterdir())))
SIZE, IN_USE = "etcd_mvcc_db_total_size_in_bytes", "etcd_mvcc_db_total_size_in_use_in_bytes"
FAILURES = "etcd_network_peer_sent_failures_total"
ALERTS = {
    "bad disk": "MvccSlowCalls MvccSlowLog MvccVerySlowLog MvccSlowTables SlowDisk DiskNearlyFull",
    "full disk": "DiskFull",
    "paused peer": "MvccSlowPeer",
    "elections": "MvccManyElections ManyElections",
    "lost majority": "MvccMemberUnreachable MvccMajorityDown MvccNoLeader NodeDown NoLeader",
    "growth": "MvccFillsUp",
    "quota": "MvccNearlyFull MvccWritesFail MvccCallsFail MvccManyCallsFail RequestsFail",
    "compaction": "MvccUnusedSpace",
    "old certificate": "CertificateExpires",
    "few copies": "PartitionsLackCopies PartitionsLag",
    "lone init": "ClusterWaitsForMembers",
}


def scrape(node):
    """Values by name and labels."""
    if not node.is_running():
        return {("up", ""): 0}
    text = ask_http(node.address, "GET", "/metrics")[1].decode()
    samples = re.findall(r"(?m)^(\w+)(?:\{(.*)\})? (\S+)$", text)
    return {("up", ""): 1} | {(name, labels): float(value) for name, labels, value in samples}


def total(node, name):
    return sum(value for key, value in scrape(node).items() if key[0] == name)


def series_of(node, before, after, growing):
    for (name, labels), value in after.items():
        grows = name.endswith(("_total", "_bucket", *growing))
        step = max(0, value - before.get((name, labels), 0)) if grows else 0
        if name in USED_WORDS:
            yield {"series": f'{name}{{job="plumbd",instance="{node.name}",{labels}}}',
                   "values": f"{value:f}+{step:f}x100"}


class Alerts(unittest.TestCase):
    def start(self, *flags, kind="mvcc", members=(1,)):
        cluster = self.enterContext(Cluster(kind, *flags, members=members))
        cluster.start(variables={"LD_PRELOAD": given.bad_disk})
        insist(cluster.ctl, "put", "k", "v")
        return cluster

    @contextlib.contextmanager
    def expect_results(self, cluster, queries, growing=()):
        before = {node: scrape(node) for node in cluster}
        yield
        test = {"interval": "15s",
                "input_series": [one for node in cluster
                                 for one in series_of(node, before[node], scrape(node), growing)],
                "promql_expr_test": [{"expr": f"group({query})", "eval_time": "25m",
                                      "exp_samples": [{"labels": "{}", "value": 1}]}
                                     for query in queries]}
        content = {"rule_files": [str(one) for one in RULES], "tests": [test]}
        (cluster.path / "test.yml").write_text(json.dumps(content), "utf-8")
        done = cluster.run("promtool", "test", "rules", "test.yml", text=True)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def expect_alerts(self, cluster, fault, **options):
        return self.expect_results(cluster, [f'ALERTS{{alertname="{name}",alertstate="firing"}}'
                                             for name in ALERTS[fault].split()], **options)

    def test_each_alert_has_a_fault(self):
        names = re.findall(r"alert: (\w+)", "".join(one.read_text("utf-8") for one in RULES))
        self.assertCountEqual(names, " ".join(ALERTS.values()).split())

    def test_each_store_fills_the_dashboard(self):
        panels = json.loads((FOLDER / "dashboard.json").read_text("utf-8"))["panels"]
        for kind in STORES:
            cluster = self.start(kind=kind, members=(1, 2, 3))
            queries = [target["expr"].replace("$job", "plumbd").replace("$__rate_interval", "1m")
                       for panel in panels for target in panel["targets"]
                       if kind != "ring" or "not in a ring" not in panel["title"]]
            with self.subTest(kind), self.expect_results(cluster, queries):
                insist(cluster.ctl, "put", "k", "w")
            cluster.kill()

    def test_a_bad_disk(self):
        cluster = self.start()
        store = Gateway(cluster[1].address)
        with self.expect_results(cluster, ['absent(ALERTS{alertname!~".*Slow.*"})']):
            store.call("kv/put", key=b"k")
        with self.expect_alerts(cluster, "bad disk"):
            (cluster.path / "bad-disk").touch()
            store.attempt("kv/put", key=b"k")
            name = "etcd_disk_backend_commit_duration_seconds_sum"
            before = total(cluster[1], name)
            cluster.spawn("curl", "-sd{}", f"http://{store.address}/v3/maintenance/defragment")
            until(lambda: total(cluster[1], name) > before + 1)

    def test_a_full_disk(self):
        cluster = self.start(kind="map")
        cluster.kill()
        (cluster[1].data / "store/log/reserve").unlink()
        (cluster.path / "full-disk").touch()
        cluster.start(variables={"LD_PRELOAD": given.bad_disk})
        with self.expect_alerts(cluster, "full disk"):
            until(lambda: total(cluster[1], "plumbline_log_disk_full"))

    def test_a_certificate_that_expires_soon(self):
        cluster = self.enterContext(Cluster("map", members=(1,)))
        pair = Authority(cluster.path / "ca").issue("peer", days=(-1, 13))
        with self.expect_alerts(cluster, "old certificate"):
            cluster.start(flags=serving(pair, "--peer-"))

    def test_a_cluster_whose_nodes_do_not_join(self):
        cluster = self.enterContext(Cluster("map", "--no-bootstrap"))
        insist(cluster.plumbd, "init", *cluster[1].command()[1:])
        with self.expect_alerts(cluster, "lone init"):
            cluster.start(1)

    def test_partitions_that_lag_and_lack_copies(self):
        cluster = self.start("--split-at=m", kind="partition", members=(1, 2, 3))
        insist(cluster.ctl, "partition", "pause")
        with self.expect_alerts(cluster, "few copies", growing=("_lag_entries",)):
            insist(cluster.ctl, "partition", "move", "2", "--nodes=1")
            insist(cluster.ctl, "partition", "unpin", "2")
            cluster.kill(3)
            for _ in range(50):
                insist(cluster.ctl, "put", "k", "v")

    def test_faults_of_members(self):
        cluster = self.start(members=(1, 2, 3))
        with self.expect_alerts(cluster, "elections"):
            for member in "21":
                insist(cluster.run, "etcdctl", "--endpoints", ",".join(cluster.servers),
                       "move-leader", member)
        with self.expect_alerts(cluster, "paused peer"):
            name = "etcd_network_peer_round_trip_time_seconds_sum"
            before = total(cluster[1], name)
            cluster[3].process.send_signal(signal.SIGSTOP)
            failed = total(cluster[1], FAILURES)
            until(lambda: total(cluster[1], FAILURES) > failed + 1)
            cluster[3].process.send_signal(signal.SIGCONT)
            until(lambda: total(cluster[1], name) > before + 1)
        with self.expect_alerts(cluster, "lost majority"):
            failed = total(cluster[1], FAILURES)
            cluster.kill(2, 3)
            until(lambda: total(cluster[1], FAILURES) > failed)
            until(lambda: not total(cluster[1], "etcd_server_has_leader"))

    def test_a_quota(self):
        cluster = self.start("--quota-backend-bytes=2000000")
        store, value = Gateway(cluster[1].address), random.Random(1).randbytes(10_000)
        with self.expect_alerts(cluster, "growth", growing=[SIZE]):
            store.call("kv/put", key=b"k", value=value)
        with self.expect_alerts(cluster, "quota"):
            for _ in range(400):
                store.attempt("kv/put", key=b"k", value=value)

    def test_a_compaction_of_few_large_values(self):
        """They are too few for the member to rewrite its tables by itself."""
        cluster = self.start()
        store, value = Gateway(cluster[1].address), random.Random(1).randbytes(1 << 20)
        for number in range(240):
            store.call("kv/put", key=b"%d" % (number % 110), value=value)
        store.call("maintenance/defragment")
        with self.expect_alerts(cluster, "compaction"):
            store.call("kv/compaction", revision=store.revision())
            until(lambda: 110 << 20 < total(cluster[1], IN_USE) < 112 << 20)

    def test_the_series_of_etcds_dashboard_count_what_happens(self):
        node = self.start()[1]
        store = Gateway(node.address)
        for lease, ttl in ((1, 3600), (2, 2)):
            store.call("lease/grant", ID=lease, TTL=ttl)
        store.call("lease/keepalive", ID=1)
        store.call("kv/txn", success=[{"request_put": {"key": key}} for key in (b"a", b"b", b"k")])
        store.call("kv/deleterange", key=b"a")
        store.call("kv/range", key=b"a")
        until(lambda: total(node, "etcd_debugging_lease_revoked_total"))
        expected = {"mvcc_put": 4, "mvcc_delete": 1, "mvcc_range": 1, "mvcc_txn": 1,
                    "debugging_mvcc_keys": 2, "debugging_lease_granted": 2,
                    "debugging_lease_renewed": 1, "debugging_server_lease_expired": 1}
        self.assertEqual({name: total(node, f"etcd_{name}_total") for name in expected}, expected)
        for name in ("etcd_server_quota_backend_bytes", "etcd_server_id", "etcd_cluster_version",
                     "etcd_network_client_grpc_sent_bytes_total", "grpc_server_started_total"):
            self.assertGreater(total(node, name), 0, name)


if __name__ == "__main__":
    main("programs", "bad_disk")
