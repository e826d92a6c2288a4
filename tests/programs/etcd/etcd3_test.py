"""Debian's python3-etcd3 shows the same of plumbd and of etcd-server: etcd3_test.py PROGRAMS.

Needs Debian's own Python.
"""

import queue
import threading
import unittest

import etcd3
import grpc

from support import SECONDS_MAX, etcd, main

TTL = 600  # seconds; no lease expires during the test


def shown(pairs):
    return [(value, meta.key, meta.create_revision, meta.mod_revision, meta.version)
            for value, meta in pairs]


def results(answers):
    """Of the operations of a transaction."""
    return [shown(answer) if isinstance(answer, list) else str(answer) for answer in answers]


def refusal(call, *args, **options):
    try:
        return call(*args, **options)
    except grpc.RpcError as error:
        return error.code(), error.details()
    except etcd3.exceptions.Etcd3Exception as error:
        return type(error)


class Watch:
    """Its callback receives events until the test cancels it."""

    def __init__(self, client, key, **options):
        self.client = client
        self.received = queue.SimpleQueue()
        self.number = client.add_watch_callback(key, self.received.put, **options)

    def events(self, count):
        found = []
        while len(found) < count:
            response = self.received.get(timeout=SECONDS_MAX)
            if isinstance(response, Exception):
                raise response
            found += [(type(event), event.key, event.value, event.mod_revision, event.prev_value)
                      for event in response.events]
        return found

    def cancel(self):
        self.client.cancel_watch(self.number)


def keys(client):
    yield client.put("color", "red", prev_kv=True).prev_kv.value
    yield client.put(b"s\0\xff", b"\xfe\0").header.revision
    yield client.put_if_not_exists("color", "black"), client.put_if_not_exists("size", "7")
    yield client.replace("color", "red", "green"), client.replace("color", "red", "grey")
    yield shown([client.get("color"), client.get("color", serializable=True)])
    yield client.get("absent")
    yield shown(client.get_prefix("s", sort_order="descend", sort_target="create"))
    yield shown(client.get_prefix("s", keys_only=True))
    yield shown(client.get_range("a", "d"))
    yield shown(client.get_all(sort_order="ascend", sort_target="value"))


def transactions(client):
    made = client.transactions
    for color in ("green", "black"):
        done, answers = client.transaction(
            compare=[made.value("color") == color, made.version("color") > 0,
                     made.create("absent") == 0, made.mod("size") != 1],
            success=[made.put("color", "white"), made.get("color"), made.delete("size")],
            failure=[made.txn([], [made.get("color"), made.put("size", "8")], [])])
        yield done, [answer for answer in results(answers) if "header" not in answer]


def watches(client, start):
    past = Watch(client, "color", start_revision=start)
    yield past.events(4)
    sizes = Watch(client, "s", range_end="t", start_revision=start, prev_kv=True)
    yield sizes.events(4)
    client.put("size", "9")
    yield sizes.events(1)
    sizes.cancel()
    client.put("size", "10")
    client.put("color", "end")
    yield past.events(1), sizes.received.empty()
    past.cancel()
    found, cancel = client.watch_prefix("c", start_revision=start)
    yield next(found).value
    cancel()


def leases(client):
    lease = client.lease(TTL)
    client.put("lent", "out", lease)
    yield lease.granted_ttl, list(lease.keys), 0 < lease.remaining_ttl <= TTL
    yield [answer.TTL for answer in lease.refresh()]
    lease.revoke()
    yield client.get("lent"), [answer.TTL for answer in lease.refresh()]
    yield refusal(client.put, "lent", "out", lease), refusal(lease.revoke)


def locks(client):
    other = client.lock("mine", ttl=TTL)
    with client.lock("mine", ttl=TTL) as lock:
        yield lock.is_acquired(), other.acquire(timeout=0), other.is_acquired()
        yield [answer.TTL for answer in lock.refresh()]
    yield lock.is_acquired(), other.acquire(timeout=0), other.release()


def removals(client, start):
    yield client.delete("color"), client.delete("color")
    yield client.delete_prefix("s").deleted
    yield client.compact(start + 2), refusal(client.compact, start + 2)
    yield refusal(Watch(client, "color", start_revision=start).events, 1)


def members(client):
    names = sorted(member.name for member in client.members)
    status = client.status()
    yield names, status.version, status.leader.name in names


def session(client):
    """What a user of the library sees, except for ids and terms."""
    start = client.put("color", "blue").header.revision
    yield from keys(client)
    yield from transactions(client)
    yield from watches(client, start)
    yield from leases(client)
    yield from locks(client)
    yield from removals(client, start)
    yield from members(client)


class Etcd3(unittest.TestCase):
    maxDiff = None

    def test_a_session_shows_the_same(self):
        """R-etcd-2, R-etcd-5, R-etcd-14, R-etcd-15, R-etcd-16, R-etcd-18, R-etcd-19"""
        self.compare(etcd.both_stores(self), [{}, {}])

    def test_the_same_with_tls_and_accounts(self):
        stores = etcd.both_by_flags(self, tls=True, accounts=True)
        self.compare(stores, [{"ca_cert": one.authority, "user": etcd.USER,
                               "password": etcd.PASSWORD} for one in stores])

    def compare(self, stores, options):
        for node in (0, 1):  # the leader, then another member
            sessions = []
            for one, own in zip(stores, options):
                host, port = one.servers[node].split(":")
                client = etcd3.client(host, int(port), timeout=SECONDS_MAX, **own)
                self.addCleanup(client.close)
                sessions.append(session(client))
            for step, (expected, found) in enumerate(zip(*sessions, strict=True)):
                self.assertEqual(found, expected, f"server {node + 1}, step {step}")


if __name__ == "__main__":
    # The library's threads for watches end with an exception when their client is closed.
    threading.excepthook = lambda _: None
    main("programs")
