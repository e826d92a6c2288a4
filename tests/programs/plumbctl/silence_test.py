"""Each command of plumbctl works, in its default time, while one machine of three is silent:
silence_test.py PROGRAMS.

A killed node refuses connections at once. A machine that is cut off drops all packets, and one that
hangs accepts connections and never answers."""

import unittest

from support import STORES, UNKNOWN, Server, insist, main, until
from support.deployment import SERVERS, Deployment
from support.machines import enter_machines

UNREACHABLE = 3  # exit status of plumbctl
HISTORY = ("mvcc", "controller")
RAFT = tuple(kind for kind in STORES if kind != "ring")
SNAPSHOT = "machine2/var/lib/plumbd/one/store/exports/one"
# These begin before the silence, and must show the changes after it.
FOLLOW = {kind: "watch --since 0" for kind in HISTORY} | {"partition": "binlog --follow"}
# A command, a part of its output, and the stores that have it.
ABOUT_KEYS = [
    ("put color blue", "stored", STORES),
    ("get color", "blue", STORES),
    ("cas color red --old blue", "", RAFT),
    ("list", "color", STORES),
    ("export", "z-first", STORES),
    ("import lines", "imported", STORES),
    ("history color", "blue", HISTORY),
    ("increment count", "1", ["controller"]),
    ("watch --since 1 --limit 1", "put", HISTORY),
    ("delete color", "deleted", STORES),
    ("delete --prefix z-", "", STORES),
]
ABOUT_THE_STORE = [
    ("status", "no answer", STORES),
    ("members", "3", STORES),
    ("backup saved", "saved", STORES),
    ("binlog", "color", ["partition"]),
    ("partition list", "raft", ["partition"]),
    ("partition plan", "", ["partition"]),
    ("partition snapshot 1 one --node 2", "writes", ["partition"]),
    ("partition split 1 m", "raft", ["partition"]),
    ("partition pause", "paused", ["partition"]),
    ("transfer", "leads now", RAFT),
    (f"partition restore {SNAPSHOT}", "", ["partition"]),
    ("partition move 1 --nodes 2,3", "2,3", ["partition"]),
    ("partition drain 1 --accept-loss", "", ["partition"]),
    ("partition merge 1", "2,3", ["partition"]),
    ("partition unpin --all", "may move", ["partition"]),
    ("members remove 1", "", STORES),
    ("members add --learner 4=192.0.2.4:7001", "is a member", RAFT),
    ("members replace 3 5=192.0.2.5:7001", "is a member", ["map", *HISTORY]),
]


class Silence:
    """Node 1 leads, and then falls silent. Commands name the `servers`."""

    def check(self, kind):
        naming = "join-to" if kind == "ring" else "peer"  # fixed members cannot be removed
        with Deployment(kind, naming, *["--stage=binlog"] * (kind == "partition")) as store:
            store.create().write("first")
            (store.path / "lines").write_text('{"key": "shape", "value": "round"}\n', "ascii")
            if kind != "ring":
                insist(store.ctl, "transfer", 1)
            follower = self.follow_changes(store)
            self.silence(store.nodes[1])
            store.environment["PLUMBCTL_SERVERS"] = self.servers
            for table, space in ((ABOUT_KEYS, store.space), (ABOUT_THE_STORE, [])):
                for command, shown, kinds in table:
                    if kind in kinds:
                        self.check_command(store, shown, *command.split(), *space)
            if follower:
                follower.await_line("shape")

    def follow_changes(self, store):
        if store.kind not in FOLLOW:
            return None
        follower = Server(store, "follower")
        follower.execute(store.programs / "plumbctl", *FOLLOW[store.kind].split(), *store.space)
        follower.await_line("z-first")
        return follower

    def check_command(self, store, shown, *words):
        """A busy machine may need another try, but a command that waits for the silent one never
        succeeds. After a lost answer, the store may refuse to make the change again."""
        if SNAPSHOT in words:
            until((store.path / SNAPSHOT / "manifest.json").exists)
        runs = []

        def has_ended():
            runs.append(store.ctl(*words, text=True))
            return runs[-1].returncode not in (UNREACHABLE, UNKNOWN)

        until(has_ended, runs.pop)
        if runs[-1].returncode == 1 and any(run.returncode == UNKNOWN for run in runs):
            return
        self.assertEqual(runs[-1].returncode, 0, runs)
        self.assertIn(shown, runs[-1].stdout)

    def silence(self, machine):
        machine.set_silent(True)


for name in STORES:
    setattr(Silence, f"test_{name}", lambda self, kind=name: self.check(kind))


class Unnamed(Silence, unittest.TestCase):
    servers = "192.0.2.2:8001,192.0.2.3:8001"


class Named(Silence, unittest.TestCase):
    servers = SERVERS


class HangingAtUrl(Silence, unittest.TestCase):
    servers = ",".join("http://" + server for server in SERVERS.split(","))

    def silence(self, machine):
        machine.follow("kill -STOP $(cat /run/plumbd.pid)")


if __name__ == "__main__":
    enter_machines()
    main("programs")
