"""The stores of cliffs_bench.py. Each request returns the bytes of its answer."""

import base64
import contextlib
import http.client
import json
import random

import grpc
from etcd3 import etcdrpc as pb

from support import Cluster, ask_http, compile_messages, crowd, until
from support import raw_requests as raw
from support.etcd import Etcd

SECRET = "a-secret-of-enough-letters"
PREFIX = {"key": b"p/", "range_end": b"p0"}
HOUR = 3600
mkv = compile_messages("network/partition")


def b64(data):
    return base64.b64encode(data).decode()


def batches(items, size):
    return (items[first:first + size] for first in range(0, len(items), size))


class Store:
    """The requests that all stores have, by the routes for plumbctl."""

    space = {}
    token = None

    def __init__(self, node, waiters):
        self.node, self.waiters = node, waiters
        self.keys, self.random = [b"p/z"], random.Random()
        self.connect()

    def key(self):
        """One of the state's keys, which may be deleted."""
        return self.random.choice(self.keys)

    def create_and_delete(self):
        key = self.key() + b"new"
        return self.write([key]) + self.write([key], None)

    def connect(self):
        until(lambda: ask_http(self.node.address, "GET", "/health")[0] == 200)
        self.http = http.client.HTTPConnection(self.node.address)
        options = [("grpc.max_receive_message_length", -1), ("grpc.use_local_subchannel_pool", 1)]
        self.channel = self.waiters.enter_context(grpc.insecure_channel(self.node.address, options))

    def restart(self):
        self.node.stop(check=False)
        self.node.start()
        self.connect()

    def ask(self, method, path, body=None, may_lack=False):
        headers = {"Authorization": f"Bearer {self.token}"} if self.token else {}
        self.http.request(method, path, body and json.dumps(body).encode(), headers)
        response = self.http.getresponse()
        answer = response.read()
        assert response.status < 300 or may_lack and response.status == 404, (path, answer)
        return len(answer)

    def browse(self, name, **body):
        return self.ask("POST", f"/plumbctl/v1/{name}", body | self.space, name == "entry")

    def write(self, keys, value=b"v" * 100, batch=100, **more):
        change = {"delete": True} if value is None else {"value": b64(value), **more}
        return sum(self.browse("write", writes=[{"key": b64(key), **change} for key in some])
                   for some in batches(keys, batch))

    def requests(self):
        return {"get": lambda: self.browse("entry", key=b64(self.key())),
                "create and delete": self.create_and_delete,
                "first page": lambda: self.browse("list", prefix=b64(b"p/"), values=True),
                "empty prefix": lambda: self.browse("list", prefix=b64(b"o/")),
                "probe": lambda: self.ask("GET", "/readyz"),
                "metrics": lambda: self.ask("GET", "/metrics")}

    def puts(self):
        """These come last, because they change the state."""
        return {"put": lambda: self.write([self.key()])}


class Expiring(Store):
    def lease(self, keys):
        self.write(keys, ttl=HOUR)


class Partitions(Expiring):
    def requests(self):
        scan = self.channel.unary_unary("/mkv.DataPlane/Scan")
        return super().requests() | {"first key": lambda: len(scan(
            mkv.ScanRequest(start=self.key(), end=b"p0", max_count=1).SerializeToString()))}


class Controller(Expiring):
    space = {"namespace": "app"}

    def watch(self, count):
        for some in batches(range(count), 100):
            self.waiters.add(raw.streams([crowd.watch_space(b"s%d" % n) for n in some]))
        self.waiters.await_value(b"synced", 100)

    def add_users(self, count, keys):
        self.write(keys)
        rights = [{"namespace": "app", "read": True, "write": True}]
        for number in range(count):
            self.ask("PUT", f"/v1/tokens/t{number}",
                     {"secret": f"{SECRET}{number}", "rights": rights})
        self.token = f"{SECRET}{count - 1}"

    def requests(self):
        paths = {"first key": "kv/app?prefix=p/&limit=1",
                 "old first key": "kv/app?prefix=p/&limit=1&revision=1",
                 "first name": "kv/app/keys?prefix=p/&limit=1",
                 "last version": "history/app/p/0000001?limit=1",
                 "poll of a key": "kv/app/quiet?since=1&waitMs=0",
                 "poll of a prefix": "kv/app?prefix=q&since=1&waitMs=0"}
        return super().requests() | {name: lambda path=path: self.ask("GET", f"/v1/{path}")
                                     for name, path in paths.items()}


class Mvcc(Store):
    """By etcd's own protocol."""

    metadata = ()

    def call(self, method, request):
        return self.channel.unary_unary(f"/etcdserverpb.{method}")(
            request.SerializeToString(), metadata=self.metadata, wait_for_ready=True)

    def open(self, method, request):
        return self.channel.stream_stream(f"/etcdserverpb.{method}")(
            iter([request.SerializeToString()]), metadata=self.metadata)

    def txn(self, *steps, compare=()):
        return len(self.call("KV/Txn", pb.TxnRequest(compare=compare, success=steps)))

    def write(self, keys, value=b"v" * 100, batch=100, **more):
        name, fields = (("request_delete_range", {}) if value is None
                        else ("request_put", {"value": value, **more}))
        return sum(self.txn(*({name: {"key": key, **fields}} for key in some))
                   for some in batches(keys, batch))

    def grant(self):
        return pb.LeaseGrantResponse.FromString(
            self.call("Lease/LeaseGrant", pb.LeaseGrantRequest(TTL=HOUR))).ID

    def lease(self, keys):
        for some in batches(keys, 100):
            self.txn(*({"request_put": {"key": key, "lease": self.grant()}} for key in some))

    def watch(self, count):
        keys = [b"w/%d" % number for number in range(count)]
        for some in batches(keys, 100):
            self.waiters.add(raw.streams([crowd.watch(key, revision=1) for key in some]))
        self.write(keys, b"first!")
        self.waiters.await_value(b"first!", 100)

    def add_users(self, count, keys):
        """The last user then makes the requests, with a lease that has all keys."""
        self.write([*keys, b"p/z"], lease=self.grant())
        for name in "root", *map(str, range(count)):
            right = {"permType": "READWRITE", "key": b"a", "range_end": b"z"}
            self.call("Auth/UserAdd", pb.AuthUserAddRequest(name=name, password=SECRET))
            self.call("Auth/RoleAdd", pb.AuthRoleAddRequest(name=name))
            self.call("Auth/RoleGrantPermission",
                      pb.AuthRoleGrantPermissionRequest(name=name, perm=right))
            self.call("Auth/UserGrantRole", pb.AuthUserGrantRoleRequest(user=name, role=name))
        self.call("Auth/AuthEnable", pb.AuthEnableRequest())
        answer = self.call("Auth/Authenticate", pb.AuthenticateRequest(name=name, password=SECRET))
        self.metadata = [("token", pb.AuthenticateResponse.FromString(answer).token)]

    def range(self, **fields):
        return len(self.call("KV/Range", pb.RangeRequest(**fields)))

    def rest(self, **fields):
        return self.range(key=self.key(), range_end=b"p0", **fields)

    def some(self, **fields):
        """A tenth of the keys."""
        first = self.random.randrange(len(self.keys) * 9 // 10)
        end = self.keys[first + len(self.keys) // 10]
        return self.range(key=self.keys[first], range_end=end, **fields)

    def lock(self):
        oldest = PREFIX | {"limit": 1, "sort_target": "CREATE", "sort_order": "ASCEND"}
        key = self.key() + b"me"
        return (self.txn({"request_put": {"key": key}}, {"request_range": oldest})
                + self.write([key], None))

    def catch_up(self, last, **request):
        """Until an event of the revision `last`, or a later one."""
        stream = self.open("Watch/Watch", pb.WatchRequest(create_request=request))
        size = 0
        for message in stream:
            size += len(message)
            events = pb.WatchResponse.FromString(message).events
            if events and events[-1].kv.mod_revision >= last:
                break
        stream.cancel()
        return size

    def read_last(self):
        last = pb.RangeResponse.FromString(self.call("KV/Range", pb.RangeRequest(key=b"p/z")))
        return last.header.revision, last.kvs[0].lease or self.grant()

    def puts(self):
        lease = self.read_last()[1]
        return super().puts() | {
            "put with a lease": lambda: self.write([self.key()], lease=lease),
            "put and count": lambda: self.write([self.key()]) + self.rest(count_only=True)}

    def requests(self):
        self.write([b"p/y"])
        revision, lease = self.read_last()

        def old(first=1):
            return self.random.randint(first, revision)

        return {
            "get": lambda: self.range(key=self.key()),
            "old get": lambda: self.range(key=self.key(), revision=old()),
            "compare": lambda: self.txn(compare=[{"key": self.key(), "version": 1}]),
            "first key": lambda: self.rest(limit=1),
            "old first key": lambda: self.rest(limit=1, revision=old()),
            "last key": lambda: self.some(limit=1, sort_order="DESCEND"),
            "count": lambda: self.some(count_only=True),
            "range": self.some,
            "old range": lambda: self.some(revision=old()),
            "page of names": lambda: self.rest(limit=100, keys_only=True),
            "empty prefix": lambda: self.range(key=b"o/", range_end=b"o0"),
            "old watch": lambda: self.catch_up(1, key=b"p/y", start_revision=old()),
            "old events": lambda: self.catch_up(
                revision, **PREFIX, start_revision=old(revision * 9 // 10 + 1)),
            "create and delete": self.create_and_delete,
            "lock": self.lock,
            "keep-alive": lambda: len(next(self.open(
                "Lease/LeaseKeepAlive", pb.LeaseKeepAliveRequest(ID=lease)))),
            "grant and revoke": lambda: len(self.call(
                "Lease/LeaseRevoke", pb.LeaseRevokeRequest(ID=self.grant()))),
            "probe": lambda: self.ask("GET", "/health"),
            "metrics": lambda: self.ask("GET", "/metrics")}


@contextlib.contextmanager
def open_store(kind, has_users):
    if kind in ("mvcc", "etcd"):
        nodes = Etcd("--bcrypt-cost=4", kind=kind.replace("mvcc", "mvcc as etcd"), members=[1])
    else:
        nodes = Cluster(kind, members=[1])
    needs_token = has_users and kind == "controller"
    with nodes, crowd.Crowd(nodes[1]) as waiters:
        (nodes.path / "secret").write_text(SECRET, "ascii")
        node = nodes[1].start(*(["--admin-token-file=secret"] if needs_token else []))
        make = {"map": Store, "ring": Store, "partition": Partitions, "controller": Controller}
        store = make.get(kind, Mvcc)(node, waiters)
        store.token = SECRET if needs_token else None
        yield store
