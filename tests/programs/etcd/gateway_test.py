"""curl and etcdctl show the same of plumbd and of etcd-server: gateway_test.py PROGRAMS."""

import base64
import hashlib
import json
import re
import signal
import subprocess
import unittest

from support import PATIENT_ETCDCTL, SECONDS_MAX, Cluster, etcd, main, until

DIFFERENT = {"cluster_id", "member_id", "raft_term", "fencing_token", "dbSize", "dbSizeInUse",
             "raftIndex", "raftTerm", "raftAppliedIndex", "hash", "memberID"}
NO_PROXY = ["--noproxy", "*"]
AUTHORITIES = {}  # the file to trust, for each server with TLS

# Each line is a path and a body, in which <text> stands for its Base64.
REQUESTS = """
kv/put {"key":<a>,"value":<1>}
kv/put {"key":<a>,"value":<2>,"prevKv":true,"unknown":[1]}
kv/put {"key":<b>,"value":null}
kv/range {"key":<a>}
kv/range {"key":<absent>}
kv/range {"key":<a>,"range_end":<z>,"limit":1,"sort_order":"DESCEND","sort_target":2}
kv/range {"key":<a>,"revision":"2","keys_only":true}
kv/range {"key":"AA==","range_end":"AA==","count_only":true}
kv/txn {"compare":[{"key":<a>,"target":3,"value":<2>}],"success":[{"requestRange":{"key":<b>}}]}
kv/txn {"compare":[{"key":<a>}],"failure":[{"requestPut":{"key":<c>}},{"requestTxn":{}}]}
kv/txn {"success":[{"request_put":{"key":<c>}},{"request_put":{"key":<c>}}]}
kv/txn {"compare":[{"key":<absent>,"target":"CREATE","create_revision":0}]}
kv/deleterange {"key":<b>,"range_end":<d>,"prev_kv":true}
kv/compaction {"revision":3}
kv/range {"key":<a>,"revision":2}
kv/range {"key":<a>,"revision":99}
kv/range {"key":<a>}} ignored
kv/put {}
kv/put
kv/put {"key":<a>,"lease":9}
lease/grant {"TTL":600,"ID":-9}
lease/grant {"TTL":600,"ID":"-9"}
kv/put {"key":<d>,"lease":-9}
lease/keepalive {"ID":-9} {"ID":8}
lease/leases {}
kv/lease/leases
lease/timetolive {"ID":8}
kv/lease/revoke {"ID":-9}
lease/revoke {"ID":-9}
lease/grant {"TTL":600,"ID":26}
lock/lock {"name":<l>,"lease":26}
lock/lock {"name":<l>,"lease":26}
lock/lock {"name":<l>,"lease":27}
kv/range {"key":<l/1a>}
lock/unlock {"key":<l/1a>}
lock/unlock {"key":<l/1a>}
lock/unlock {}
election/leader {"name":<e>}
election/campaign {"name":<e>,"lease":26,"value":<1>}
election/campaign {"name":<e>,"lease":26,"value":<2>}
election/campaign {"name":<e>,"lease":27}
election/proclaim {"leader":{"name":<e>,"key":<e/1a>,"rev":11,"lease":26},"value":<3>}
election/proclaim {"leader":{"name":<e>,"key":<e/1a>,"rev":5,"lease":26},"value":<4>}
election/proclaim {"value":<4>}
election/resign {"leader":{"name":<e>,"key":<e/1a>,"rev":5,"lease":26}}
election/leader {"name":<e>}
election/resign {"leader":{"name":<e>,"key":<e/1a>,"rev":11,"lease":26}}
election/resign {}
election/leader {"name":<e>}
"""
ACCOUNTS = """
auth/user/add {"name":"root","password":"r"}
auth/role/add {"name":"root"}
auth/user/grant {"user":"root","role":"root"}
auth/user/add {"name":"ann","password":"a"}
auth/role/add {"name":"own"}
auth/role/grant {"name":"own","perm":{"permType":"READWRITE","key":<own/>,"range_end":<own0>}}
auth/user/grant {"user":"ann","role":"own"}
auth/user/list
auth/role/get {"role":"own"}
auth/enable
auth/authenticate {"name":"ann","password":"wrong"}
"""
OF_ANN = """
auth/user/get {"name":"ann"}
auth/user/list
kv/put {"key":<a>}
lease/grant {"TTL":600,"ID":7}
lock/lock {"name":<l>,"lease":7}
lock/lock {"name":<own>,"lease":7}
lock/unlock {"key":<own/7>}
election/leader {"name":<n>}
"""
# The texts of these errors are those of a JSON library.
MALFORMED = ["{", "[]", '{"key":"hello"}', '{"key":7}', '{"key":<a>,"limit":1.5}',
             '{"key":<a>,"sort_order":"UP"}']
# What etcd's dashboard and `etcdctl check` read.
METRICS = """
    etcd_server_has_leader etcd_server_leader_changes_seen_total etcd_server_proposals_pending
    etcd_server_proposals_committed_total etcd_server_proposals_applied_total
    etcd_server_proposals_failed_total etcd_mvcc_db_total_size_in_bytes grpc_server_started_total
    grpc_server_handled_total etcd_disk_wal_fsync_duration_seconds_bucket
    etcd_disk_backend_commit_duration_seconds_bucket etcd_network_peer_sent_bytes_total
    etcd_network_peer_received_bytes_total etcd_network_client_grpc_sent_bytes_total
    etcd_network_client_grpc_received_bytes_total process_resident_memory_bytes
    process_cpu_seconds_total process_start_time_seconds process_open_fds process_max_fds""".split()


def encoded(body):
    return re.sub("<(.*?)>", lambda text: f'"{base64.b64encode(text[1].encode()).decode()}"', body)


def parsed(line):
    return json.loads(line, object_hook=lambda found: {
        name: value for name, value in found.items() if name not in DIFFERENT})


def trust(server):
    """The flags of curl and etcdctl for a server."""
    return ["--cacert", AUTHORITIES[server]] if server in AUTHORITIES else []


def target(server, path):
    scheme = "https" if server in AUTHORITIES else "http"
    return [*NO_PROXY, *trust(server), f"{scheme}://{server}{path}"]


def curl(server, path, *options):
    """(status, body)"""
    printed = subprocess.run(
        ["curl", "-sS", "-w", "%{http_code}", *options, *target(server, path)],
        capture_output=True, text=True, check=True, timeout=SECONDS_MAX).stdout
    return int(printed[-3:]), printed[:-3]


def post(server, path, body="", prefix="/v3/", token=""):
    status, text = curl(server, prefix + path, "-d", encoded(body), "-H", f"Authorization:{token}")
    return status, [parsed(line) for line in text.splitlines()]


def post_to_leader(server, path, body):
    """The answer of the member that leads the cluster of `server`, or None."""
    members = json.loads(curl(server, "/v3/cluster/member/list", "-d", "")[1])["members"]
    answers = (post(one["clientURLs"][0].partition("//")[2], path, body) for one in members)
    return next((answer for answer in answers if "not leader" not in str(answer)), None)


class Gateway(unittest.TestCase):
    maxDiff = None

    def setUp(self):
        self.place = self.enterContext(Cluster("mvcc", members=[1]))

    def start(self, *words):
        return self.place.spawn(*words, text=True)

    def begin(self, server, path, body):
        return self.start("curl", "-sN", "--max-time", str(SECONDS_MAX),
                          "-d", encoded(body), *target(server, f"/v3/{path}"))

    def requests(self, server):
        for line in REQUESTS.strip().splitlines():
            yield line, post(server, *line.split(" ", 1))
        for body in MALFORMED:
            status, [error] = post(server, "kv/range", body)
            yield body, status, error["code"], sorted(error)
        yield post(server, "kv/range", '{"key":<a>}', prefix="/v3beta/")
        yield curl(server, "/v3/kv/other", "-d", "{}"), curl(server, "/v3/kv/range")[0]
        yield curl(server, "/health"), curl(server, "/version")
        _, [members] = post(server, "cluster/member/list")
        yield sorted((member["name"], sorted(member)) for member in members["members"])
        _, [status] = post(server, "maintenance/status")
        yield status["version"], sorted(status)

    def streams(self, server):
        watch = self.begin(server, "watch", '{"create_request":{"key":<w>,"prev_kv":true}}')
        observe = self.begin(server, "election/observe", '{"name":<o>}')
        yield parsed(watch.stdout.readline())
        for path in ("kv/put", "kv/deleterange"):
            post(server, path, '{"key":<w>}')
            yield parsed(watch.stdout.readline())
        for value in "12":
            post(server, "election/campaign", f'{{"name":<o>,"lease":26,"value":<{value}>}}')
            yield parsed(observe.stdout.readline())
        old = self.begin(server, "watch", '{"create_request":{"key":<a>,"start_revision":1}}')
        yield parsed(old.stdout.readline())
        yield {**parsed(old.stdout.readline())["result"], "header": "etcd's has no revision"}

    def recipes(self, server):
        """etcdctl and the services wait for each other."""
        def wait_for_keys(name, count):
            body = f'{{"key":<{name}/>,"range_end":<{name}0>}}'
            until(lambda: len(post(server, "kv/range", body)[1][0].get("kvs", [])) == count)

        for command, path in ((["lock", "m"], "lock/lock"),
                              (["elect", "n", "v"], "election/campaign")):
            name = command[1]
            etcdctl = ["etcdctl", "--endpoints", server, *PATIENT_ETCDCTL, *trust(server),
                       *command]
            first = self.start(*etcdctl)
            self.assertRegex(first.stdout.readline(), f"^{name}/")
            request = f'{{"name":<{name}>,"lease":26}}'
            leaving = self.begin(server, path, request)
            wait_for_keys(name, 2)
            leaving.kill()
            wait_for_keys(name, 1)
            second = self.begin(server, path, request)
            wait_for_keys(name, 2)
            third = self.start(*etcdctl)
            wait_for_keys(name, 3)
            self.assertIsNone(second.poll())
            first.send_signal(signal.SIGINT)
            yield {**parsed(second.stdout.readline()), "header": "etcd's is of an earlier read"}
            post(server, "lock/unlock", f'{{"key":<{name}/1a>}}')
            self.assertRegex(third.stdout.readline(), f"^{name}/")
            # Once accounts are enabled, only etcd 3.4 would renew this session, which has no user.
            third.send_signal(signal.SIGINT)
            wait_for_keys(name, 0)

    def operations(self, server):
        member = json.loads(curl(server, "/v3/maintenance/status", "-d", "")[1])["leader"]

        def alarm(action):
            """etcd 3.4 leaves out the header of this response."""
            body = f'{{"action":"{action}","memberID":"{member}","alarm":"NOSPACE"}}'
            return post(server, "maintenance/alarm", body)[1][0]["alarms"]

        yield alarm("ACTIVATE"), alarm("GET"), post(server, "kv/put", '{"key":<a>}')
        yield curl(server, "/health"), curl(server, "/health?exclude=NOSPACE")
        yield alarm("DEACTIVATE")
        yield curl(server, "/health"), post(server, "maintenance/hash")
        yield post(server, "maintenance/defragment")[0]
        yield until(lambda: post_to_leader(server, "maintenance/transfer-leadership",
                                           '{"targetID":99}'))
        for path, body in (("cluster/member/add", '{"peerURLs":["no URL"]}'),
                           ("cluster/member/remove", '{"ID":99}')):
            yield post(server, path, body)
        _, lines = post(server, "maintenance/snapshot")
        image = b"".join(base64.b64decode(line["result"]["blob"]) for line in lines)
        self.assertEqual(hashlib.sha256(image[:-32]).digest(), image[-32:])

    def accounts(self, server):
        for line in ACCOUNTS.strip().splitlines():
            yield line, post(server, *line.split(" ", 1))
        _, [login] = post(server, "auth/authenticate", '{"name":"ann","password":"a"}')
        for line in OF_ANN.strip().splitlines():
            yield line, post(server, *line.split(" ", 1), token=login["token"])
        for token in ("", "forged.1"):
            yield post(server, "kv/range", '{"key":<own/a>}', token=token)
        yield curl(server, "/health")

    def metrics(self, server):
        _, text = curl(server, "/metrics")
        samples = re.findall(r'^(\w+)(?:\{(?:\w+="[^"]*",?)+\})? (\S+)$', text, re.MULTILINE)
        self.assertEqual(len(samples), len(re.findall("^[^#]", text, re.MULTILINE)))
        values = {name: float(value) for name, value in samples}
        self.assertEqual(set(METRICS) - set(values), set())
        for name in ("process_resident_memory_bytes", "etcd_disk_wal_fsync_duration_seconds_sum",
                     "etcd_network_peer_sent_bytes_total", "process_open_fds"):
            yield name, values[name] > 0

    def test_both_stores_answer_alike(self):
        """R-etcd-10, R-etcd-22"""
        self.compare(*(one.servers[0] for one in etcd.both_stores(self)))

    def test_the_same_with_tls(self):
        stores = etcd.both_by_flags(self, tls=True)
        self.addCleanup(AUTHORITIES.clear)
        AUTHORITIES.update({server: one.authority for one in stores for server in one.servers})
        self.compare(*(one.servers[0] for one in stores))

    def compare(self, theirs, ours):
        until(lambda: curl(ours, "/v3/cluster/member/list", "-d", "")[1].count('"name"') == 3)
        until(lambda: "3.4.0" in curl(theirs, "/version")[1])
        for part in (self.requests, self.streams, self.recipes, self.operations, self.accounts,
                     self.metrics):
            for expected, answer in zip(part(theirs), part(ours), strict=True):
                with self.subTest(part.__name__):
                    self.assertEqual(answer, expected)

    def test_the_flags_for_metrics_and_large_requests(self):
        clients, metrics = self.place.address(1), self.place.address(2)
        node = self.place[1].start(f"--listen-metrics-urls=http://{metrics}",
                                   "--max-request-bytes=3100000", "--quota-backend-bytes=500000000")
        self.assertRegex(node.log(["out"]), f"^ready: .* on {clients}$")
        until(lambda: curl(metrics, "/readyz") == (200, "ok\n"))
        self.assertIn("\netcd_server_quota_backend_bytes 500000000\n", curl(metrics, "/metrics")[1])
        self.assertEqual(curl(metrics, "/v3/kv/put", "-d", encoded('{"key":<a>}'))[0], 404)
        large = self.place.path / "large.json"
        large.write_text(encoded(f'{{"key":<a>,"value":<{"v" * 3_000_000}>}}'), encoding="ascii")
        self.assertEqual(curl(clients, "/v3/kv/put", "-d", f"@{large}")[0], 200)
        # The check takes a minute, so it is stopped when its puts arrive.
        self.start("etcdctl", "--endpoints", clients, *PATIENT_ETCDCTL, "check", "perf")
        until(lambda: re.search(r'"OK",grpc_method="Put".* \d{3,}\n',
                                curl(metrics, "/metrics")[1]))


if __name__ == "__main__":
    main("programs")
