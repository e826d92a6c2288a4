"""One process of any kind of store, for tests that change its disk."""

import base64
import random
import subprocess
import time

import store

PROGRAM_OF = {"map": ["replica"], "mvcc": ["replica", "--store=mvcc"],
              "controller": ["controller"], "partition": ["partition"], "ring": ["ring"]}


def value_of(key, size):
    """Text that compresses badly."""
    return base64.b64encode(random.Random(key).randbytes(size))[:size]


def wait_until(condition, explain):
    until = time.monotonic() + store.SECONDS_MAX
    while not condition():
        assert time.monotonic() < until, explain()
        time.sleep(0.02)


class DiskNode:
    """Runs in the folder of the store.Store `place`, as one of `nodes` nodes."""

    def __init__(self, place, kind, flags=(), node=1, nodes=1):
        self.place, self.kind, self.process = place, kind, None
        self.address = place.servers[node - 1]
        self.data = place.path / f"volume{node}/data"
        self.files = self.data / "store"
        self.log = place.path / f"n{node}.log"
        peers = ",".join(f"{n}=127.0.0.1:{place.base - 1000 + n}" for n in range(1, nodes + 1))
        self.command = [place.programs / "plumbd", *PROGRAM_OF[kind], f"--node={node}", "--data",
                        self.data, "--listen", self.address, "--peer", peers, *flags]
        if kind == "partition":
            self.command.append(f"--listen-control=127.0.0.1:{place.base + 5 + node}")

    def launch(self, **options):
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(self.command, env=self.place.environment, stdout=log,
                                            stderr=log, **options)

    def start(self, **options):
        """False: the process has ended instead."""
        self.launch(**options)
        wait_until(lambda: "ready: " in self.said() or self.process.poll() is not None, self.said)
        return self.process.poll() is None

    def said(self):
        return self.log.read_text()

    def wait_for(self, words):
        wait_until(lambda: words in self.said(), self.said)

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def ctl(self, command, *words, seconds=30, **options):
        server = ("http://" if self.kind == "ring" else "") + self.address
        space = ["-n", "app"] if self.kind == "controller" else []
        return self.place.ctl(command, *space, "--servers", server, "--timeout", seconds, *words,
                              **options)

    def insist(self, *words, **options):
        """Repeats a command until it is done."""
        def is_done():
            assert self.process.poll() is None, self.said()
            return self.ctl(*words, seconds=5, **options).returncode == 0
        wait_until(is_done, lambda: (words, self.said()))

    def put(self, keys, size):
        for key in keys:
            self.insist("put", key, "-", input=value_of(key, size))

    def expect(self, keys, size):
        for key in keys:
            result = self.ctl("get", key)
            assert result.stdout == value_of(key, size), (key, result.stderr, self.said())
