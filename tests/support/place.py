"""A folder and ports for one test, and the programs that run there."""

import contextlib
import json
import os
import pathlib
import random
import signal
import socket
import subprocess
import tempfile

from .program import ROOT, given
from .waiting import SECONDS_MAX, until

UNKNOWN = 4  # exit status of plumbctl
# Node N, from 1 to 9, serves clients on port base + N. Its other ports have these distances.
PEER, CONTROL, DKV_PEER = -1000, -2000, 10_000
# With these, each test runs its nodes' connections on threads (tests/README.md).
FOR_THREADS = ("PLUMBLINE_CONNECTION_THREADS", "PLUMB_TEST_MOVES_CONNECTIONS")


def bytes_in(folder):
    """A file with several names counts once."""
    sizes = {}
    for parent, _, names in os.walk(folder):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.stat(os.path.join(parent, name))
                sizes[status.st_ino] = status.st_size
    return sum(sizes.values())


class Place(contextlib.ExitStack):
    """`programs` is the folder of plumbd and plumbctl. Closing a place kills its processes.
    With `base`, it waits for those ports, which stored data may name."""

    def __init__(self, programs=None, base=None):
        super().__init__()
        self.programs = pathlib.Path(programs or given.programs).resolve()
        self.path = pathlib.Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.base = until(lambda: self.reserve_ports(base or random.randrange(12_000, 21_000, 10)),
                          lambda: f"ports are in use; asked for {base or 'any'}")
        self.servers = [self.address(node) for node in (1, 2, 3)]
        # The programs would take these as options, or warn about them.
        self.environment = {name: value for name, value in os.environ.items()
                            if not name.startswith(("PLUM", "ETCD_")) or name in FOR_THREADS}
        self.environment.update(CLUSTER_PORT=str(self.base), no_proxy="*", NO_PROXY="*",
                                PLUMBCTL_SERVERS=",".join(self.servers))

    def reserve_ports(self, base):
        """The ports are below those that the kernel assigns. The place listens on those of node 0,
        so that no other test chooses the same ones while a node is down."""
        with contextlib.suppress(OSError), contextlib.ExitStack() as held:
            for first in (base, base + PEER, base + CONTROL, base + DKV_PEER):
                held.enter_context(socket.create_server(("127.0.0.1", first)))
                for port in range(first + 1, first + 10):
                    socket.create_server(("127.0.0.1", port)).close()
            self.enter_context(held.pop_all())
            return base
        return None

    def address(self, node):
        return f"127.0.0.1:{self.base + node}"

    def peer(self, node):
        return self.address(PEER + node)

    def spawn(self, *words, **options):
        """Returns a subprocess.Popen, whose output is a pipe unless `options` differ."""
        options = {"cwd": self.path, "env": self.environment, "stdout": subprocess.PIPE} | options
        process = self.enter_context(subprocess.Popen(list(map(str, words)), **options))
        self.callback(process.kill)
        return process

    def run(self, *words, timeout=SECONDS_MAX, **options):
        return subprocess.run([str(word) for word in words], cwd=self.path, env=self.environment,
                              capture_output=True, check=False, timeout=timeout, **options)

    def plumbd(self, *words, **options):
        return self.run(self.programs / "plumbd", *words, **options)

    def plumbline(self, *words):
        return self.run(self.programs / "plumbline", *words, "--out=out", "--progress=none",
                        text=True, timeout=None)

    def ctl(self, *words, **options):
        return self.run(self.programs / "plumbctl", *words, **options)

    def ctl_until_known(self, *words, **options):
        """Repeats a put whose answer was lost, as on a busy machine."""
        while True:
            result = self.ctl(*words, **options)
            if words[0] != "put" or result.returncode != UNKNOWN:
                return result

    def json(self, *words, **options):
        """Returns the exit status of plumbctl, and the object that it has printed."""
        result = self.ctl(*words, "--format", "json", **options)
        return result.returncode, json.loads(result.stdout)

    def curl(self, node, method, path, body=None, headers=()):
        """Returns (status, body), with status 0 if there is no answer."""
        if isinstance(body, dict):
            body = json.dumps(body).encode()
        answer = self.run("curl", "-s", "-X", method, "-w", "%{http_code}",
                          *(f"-H{line}" for line in headers), f"http://{self.address(node)}{path}",
                          *([] if body is None else ["--data-binary", "@-"]), input=body).stdout
        return int(answer[-3:]), answer[:-3]

    def dev_cluster(self, *words, check=True):
        """Runs `./dev cluster`, which starts three nodes and makes node 1 lead."""
        script = (ROOT / "real/plumbctl/cluster", self.programs)
        self.callback(self.run, *script, "stop")
        done = self.run(*script, *words, text=True)
        assert done.returncode == 0 or not check, done.stderr
        return done

    def kill_dev_node(self, node):
        lock = self.path / f"out/cluster/n{node}/LOCK"
        os.kill(int(lock.read_text("ascii")), signal.SIGKILL)
        self.run("flock", lock, "true")
