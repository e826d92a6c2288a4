"""Probes, metrics, logs and the end of each kind of process: probes_test.py PROGRAMS [CASE].

If promtool is installed, it checks the metrics too.
"""

import json
import re
import shutil
import socket
import unittest

import grpc
from google.protobuf import descriptor_pool

from support import Cluster, main
from support.calls import ask_http, compile_messages
from support.place import CONTROL
from support.waiting import SECONDS_MAX, until

wire = compile_messages("network/grpc")
SERVING, NOT_SERVING = 1, 2
SETTINGS, GOAWAY = 4, 7
COMMON_METRICS = """plumbline_version plumbline_store plumbline_requests_total
    plumbline_request_errors_total plumbline_request_duration_seconds_bucket
    plumbline_requests_in_flight plumbline_client_connections plumbline_client_sent_bytes_total
    plumbline_memory_budget_bytes plumbline_memory_held_bytes process_resident_memory_bytes
    plumbline_disk_free_bytes plumbline_log_disk_full""".split()
RAFT_METRICS = """plumbline_raft_has_leader plumbline_raft_term plumbline_raft_applied_index
    plumbline_raft_leader_changes_total plumbline_log_size_bytes""".split()


def get(address, path, headers=None):
    status, body = ask_http(address, "GET", path, None, headers)
    return status, body.decode()


def await_status(address, path, status, part=""):
    """Returns the body."""
    answers = []
    until(lambda: answers.append(get(address, path)) or
          (answers[-1][0] == status and part in answers[-1][1]), answers.pop)
    return answers[-1][1]


def grpc_health(address, service=""):
    with grpc.insecure_channel(address) as channel:
        request = wire.HealthRequest(service=service.encode()).SerializeToString()
        answer = channel.unary_unary("/grpc.health.v1.Health/Check")(request, SECONDS_MAX)
        return wire.HealthResponse.FromString(answer).status


def reflect(channel, version, **question):
    call = channel.stream_stream(
        f"/grpc.reflection.{version}.ServerReflection/ServerReflectionInfo")
    [answer] = call(iter([wire.ReflectionRequest(**question).SerializeToString()]), SECONDS_MAX)
    return wire.ReflectionResponse.FromString(answer)


def frames_in(stream):
    """Yields the type and payload of each frame of HTTP/2."""
    while head := stream.read(9):
        yield head[3], stream.read(int.from_bytes(head[:3], "big"))


class EachProcess:
    services = [set()]  # for each port, besides health and reflection
    own_metrics = RAFT_METRICS
    no_quorum = "[-]linearizable_read failed: no leader"
    health_without_quorum = (503, NOT_SERVING)  # of /health, and of the whole server by gRPC
    counted_status = 'protocol="frames",method="status",code="OK"'

    def start(self, *flags, members=(1,)):
        self.nodes = self.enterContext(Cluster(self.kind, *flags, members=members))
        self.node = self.nodes.start()[0]
        control = f"127.0.0.1:{self.nodes.base + 1 + CONTROL}"
        self.ports = [self.node.address, control][:len(self.services)]

    def await_ready(self):
        for port in self.ports:
            self.assertIn(get(port, "/readyz")[0], (200, 503))
            self.assertEqual(await_status(port, "/readyz", 200), "ok\n")

    def test_a_node_without_a_quorum_lives_but_is_not_ready(self):
        self.start(members=(1, 2))
        self.await_ready()
        await_status(self.node.address, "/health", 200)
        until(lambda: grpc_health(self.node.address) == SERVING)
        self.nodes.kill(2)
        await_status(self.node.address, "/readyz", 503, self.no_quorum)
        for port in self.ports:
            self.assertEqual(get(port, "/livez"), (200, "ok\n"))
            self.assertEqual(grpc_health(port, "livez"), SERVING)
            self.assertEqual(grpc_health(port, "readyz"), NOT_SERVING)
            self.assertEqual((get(port, "/health")[0], grpc_health(port)),
                             self.health_without_quorum)
        self.assertRegex(get(self.node.address, "/metrics")[1],
                         r'request_errors_total\{protocol="http",method="GET /readyz"\} [1-9]')
        self.nodes.start(2)
        self.await_ready()

    def test_each_port_has_the_version_the_metrics_and_reflection(self):
        self.start()
        self.await_ready()
        self.node.insist("status")
        for port, services in zip(self.ports, self.services):
            self.check_version(json.loads(get(port, "/version")[1]))
            self.check_reflection(port, services)
            get(port, "/invented")
            self.check_metrics(get(port, "/metrics")[1])

    def check_version(self, answer):
        version = self.nodes.plumbd("--version").stdout.split()[1].decode()
        self.assertEqual(answer, {"version": version, "store": self.kind})

    def check_reflection(self, port, services):
        own = {"grpc.health.v1.Health", "grpc.reflection.v1.ServerReflection",
               "grpc.reflection.v1alpha.ServerReflection"}
        with grpc.insecure_channel(port) as channel:
            for version in ("v1", "v1alpha"):
                listed = reflect(channel, version, list_services="").services.service
                self.assertEqual({one.name for one in listed}, services | own)
            for name in services | own:
                pool = descriptor_pool.DescriptorPool()
                for file in reflect(channel, "v1", file_containing_symbol=name).files.file[::-1]:
                    pool.AddSerializedFile(file)
                self.assertTrue(pool.FindServiceByName(name).methods)
            self.assertEqual(reflect(channel, "v1", file_containing_symbol="no").failure.code, 5)

    def check_metrics(self, text):
        lines = [line for line in text.splitlines() if not line.startswith("#")]
        samples = {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines)}
        self.assertEqual(len(samples), len(lines))
        names = {name.split("{")[0] for name in samples}
        self.assertEqual({*COMMON_METRICS, *self.own_metrics} - names, set())
        for labels in (self.counted_status, 'protocol="http",method="GET /version",code="200"',
                       'protocol="grpc",method="/grpc.reflection.v1.ServerReflection/'
                       'ServerReflectionInfo",code="OK"'):
            self.assertGreater(samples[f"plumbline_requests_total{{{labels}}}"], 0)
        self.assertGreater(samples['plumbline_disk_sync_duration_seconds_count{files="log"}'], 0)
        self.assertNotIn("invented", text)
        for name, kind in re.findall(r"# TYPE (\w+) (counter|gauge|histogram)", text):
            self.assertEqual(name.endswith("_total"), kind == "counter", name)
        if shutil.which("promtool"):
            checked = self.nodes.run("promtool", "check", "metrics", input=text.encode())
            self.assertEqual((checked.returncode, checked.stderr), (0, b""))

    def test_sigterm_sends_goaway(self):
        self.start()
        streams = []
        for port in self.ports:
            with socket.create_connection(port.split(":"), SECONDS_MAX) as client:
                client.sendall(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0")
                streams.append(self.enterContext(client.makefile("rb")))
            self.assertEqual(next(frames_in(streams[-1]))[0], SETTINGS)
        self.node.process.terminate()
        for stream in streams:
            payload = next(payload for kind, payload in frames_in(stream) if kind == GOAWAY)
            self.assertEqual(payload[4:8], bytes(4))  # NO_ERROR
            stream.close()
        self.node.await_exit(0)

    def test_the_log_has_a_level_and_a_format(self):
        self.start()
        self.node.stop()
        self.node.start("--log-level=warn").stop()
        self.assertNotIn(" info ", self.node.log(["err"]))
        self.node.start("--log-format=json", variables={"PLUMBLINE_ODD": "1"}).stop()
        lines = [json.loads(line) for line in self.node.log(["err"]).splitlines()]
        self.assertEqual({tuple(line) for line in lines}, {("time", "level", "message")})
        self.assertEqual({line["level"] for line in lines}, {"info", "warning"})
        self.node.start(variables={"PLUMBLINE_LOG_LEVEL": "ERROR", "PLUMBLINE_ODD": "1"}).stop()
        self.assertEqual(self.node.log(["err"]), "")


class Map(EachProcess, unittest.TestCase):
    kind = "map"

    def test_a_common_flag_chooses_no_store(self):
        for flag in "--log-level=warn", "--memory-mib-max=256":
            for store, is_mvcc in ((), False), (["--store=mvcc"], True):
                self.start(flag, *store)
                self.node.stop()
                self.assertEqual((self.node.data / "store/mvcc").exists(), is_mvcc)

    def test_a_foreign_name_gets_probes_but_no_metrics(self):
        self.start("--console=off", "--allow-origin=https://proxy.example")
        self.assertEqual(get(self.node.address, "/metrics", {"Host": "proxy.example"})[0], 200)
        self.assertEqual(get(self.node.address, "/livez", {"Host": "example.org"})[0], 200)
        self.assertEqual(get(self.node.address, "/metrics", {"Host": "example.org"})[0], 403)


class Mvcc(EachProcess, unittest.TestCase):
    kind = "mvcc"
    services = [{*(f"etcdserverpb.{name}" for name in
                   ("KV", "Watch", "Lease", "Cluster", "Maintenance", "Auth")),
                 "v3lockpb.Lock", "v3electionpb.Election", "plumbline.Retries", "dkv.v0.KVStore",
                 "dkv.v0.ClusterService"}]
    no_quorum = "[-]linearizable_read failed: etcdserver: no leader"
    health_without_quorum = (503, SERVING)

    def check_version(self, answer):
        self.assertEqual(set(answer), {"etcdserver", "etcdcluster", "storage"})

    def test_the_log_level_of_etcd_applies_but_does_not_choose_the_store(self):
        self.start()
        self.node.stop()
        level = {"ETCD_LOG_LEVEL": "warn"}
        self.assertIn("--store mvcc", self.node.launch(kind="map", variables=level).await_exit(2))
        self.node.start(variables=level)
        self.check_version(json.loads(get(self.node.address, "/version")[1]))
        self.assertNotIn(" info ", self.node.log())

    def test_a_member_at_its_quota_stays_ready_and_shows_the_alarm(self):
        self.start()
        self.await_ready()
        alarm = {"action": "ACTIVATE", "alarm": "NOSPACE", "memberID": 1}
        until(lambda: ask_http(self.node.address, "POST", "/v3/maintenance/alarm", alarm)[0] == 200)
        self.assertIn("[-]quota failed: alarm activated: NOSPACE",
                      get(self.node.address, "/readyz?include=quota")[1])
        await_status(self.node.address, "/readyz", 200)
        await_status(self.node.address, "/readyz?exclude=quota", 200)


class Controller(EachProcess, unittest.TestCase):
    kind = "controller"
    services = [{"KVService"}]


class Partitions(EachProcess, unittest.TestCase):
    kind = "partition"
    services = [{"mkv.DataPlane"}, {"mkv.ControlPlane"}]
    own_metrics = [*RAFT_METRICS, "plumbline_partitions"]

    def test_an_unavailable_partition_is_named_by_a_node_without_a_replica(self):
        self.start("--split-at=m", members=(1, 2, 3))
        self.await_ready()
        self.assertIn("\nplumbline_partitions 2\n", get(self.node.address, "/metrics")[1])
        self.node.insist("partition", "move", "2", "--nodes=3")
        self.await_ready()
        self.nodes.kill(3)
        await_status(self.node.address, "/readyz", 503, "answers for partition 2\n")
        await_status(self.node.address, "/readyz?exclude=partitions", 200)

    def test_a_url_does_not_make_a_key_absent(self):
        self.start()
        self.node.insist("put", "k", "v")
        until(lambda: self.nodes.ctl("get", "k", f"--servers=http://{self.node.address}").stdout
              == b"v")


class Ring(EachProcess, unittest.TestCase):
    kind = "ring"
    own_metrics = ["ring_requests_total"]
    no_quorum = "[-]quorum failed: keys have no quorum; node 2 does not answer"
    health_without_quorum = (200, NOT_SERVING)
    counted_status = 'protocol="http",method="GET /status",code="200"'

    def test_metrics_need_the_key_and_probes_do_not(self):
        self.start("--api-key=secret")
        self.await_ready()
        self.assertEqual(get(self.node.address, "/metrics")[0], 403)
        self.assertEqual(get(self.node.address, "/metrics", {"X-Api-Key": "secret"})[0], 200)


class Discovery(EachProcess, unittest.TestCase):
    kind = "discovery"
    services = [{"etcdserverpb.Cluster", "etcdserverpb.Maintenance"}]


if __name__ == "__main__":
    main("programs")
