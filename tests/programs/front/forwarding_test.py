"""Members need only each other's peer ports: forwarding_test.py PROGRAMS."""

import contextlib
import pathlib
import unittest

from support import Cluster, insist, main, until


def called_ports(node):
    """The remote ports of the process's TCP connections."""
    process = pathlib.Path(f"/proc/{node.process.pid}")
    sockets = set()
    for descriptor in (process / "fd").iterdir():
        with contextlib.suppress(FileNotFoundError):
            sockets.add(str(descriptor.readlink()))
    rows = [line.split() for line in (process / "net/tcp").read_text("ascii").splitlines()[1:]]
    return {int(row[2].split(":")[1], 16) for row in rows if f"socket:[{row[9]}]" in sockets}


def register(nodes, node):
    """Writes to a discovery. The registered service does not run."""
    url = f"http://{nodes.address(9)}/"
    service = {"ServiceName": node.name, "Hostname": node.name, "HealthEndpoint": url,
               "UpdEndpoint": url}
    until(lambda: nodes.curl(node.number, "POST", "/node", service,
                             ["x-api-key: secret"])[0] == 200)


class Forwarding(unittest.TestCase):
    def test_no_member_calls_a_client_port(self):
        for kind, *flags in (["mvcc"], ["controller"], ["partition", "--gateway"], ["ring"],
                             ["discovery", "--api-key", "secret"]):
            with self.subTest(kind), Cluster(kind, *flags) as nodes:
                for node in nodes.start():
                    if kind == "discovery":
                        register(nodes, node)
                    elif kind == "mvcc":
                        insist(node.etcdctl, "put", "color", "blue")
                    else:
                        node.insist("put", "color", "blue")
                called = {f"127.0.0.1:{port}" for node in nodes for port in called_ports(node)}
                self.assertTrue(called & {node.peer for node in nodes})
                self.assertFalse(called & {node.address for node in nodes})

    def test_advertised_client_urls_need_not_be_reachable(self):
        with Cluster("mvcc as etcd") as nodes:
            members = ",".join(f"{node.name}=http://{node.peer}" for node in nodes)
            for node in nodes:
                words = [word for word in node.command(scheme="http") if "advertise" not in word]
                node.execute(*words, f"--name={node.name}", f"--initial-cluster={members}",
                             f"--initial-advertise-peer-urls=http://{node.peer}",
                             f"--advertise-client-urls=http://{nodes.address(9)}")
            for node in nodes:
                lease = insist(node.await_ready().etcdctl, "lease", "grant", 3600).stdout.split()[1]
                renewed = insist(node.etcdctl, "lease", "keep-alive", "--once", lease.decode())
                self.assertIn(b"TTL(3600)", renewed.stdout)
                # plumbctl reaches only this node, which is a follower in two of three cases.
                node.insist("put", "writer", node.name)
                self.assertEqual(node.insist("get", "writer"), node.name.encode())

    def test_hasleader_holds_for_methods_that_need_no_leader(self):
        with Cluster("mvcc") as nodes:
            nodes.start(1)
            for path in ("/v3/maintenance/status", "/v3/cluster/member/list"):
                until(lambda path=path: nodes.curl(1, "POST", path, {})[0] == 200)
                status, body = nodes.curl(1, "POST", path, {}, ["Grpc-Metadata-Hasleader: true"])
                self.assertEqual(status, 503)
                self.assertIn(b"etcdserver: no leader", body)


main("programs")
