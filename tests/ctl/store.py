"""A store of three nodes for a test, on free ports and in a folder of its own."""

import json
import os
import pathlib
import random
import socket
import subprocess
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
SECONDS_MAX = 60  # for one command
NODES_MAX = 9
UNKNOWN = 4  # exit code of plumbctl
chosen_bases = set()


def are_free(ports):
    for port in ports:
        with socket.socket() as one:
            one.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            try:
                one.bind(("127.0.0.1", port))
            except OSError:
                return False
    return True


def free_base():
    """Ports base+N and base-1000+N are free, and the kernel gives them to nobody else."""
    while True:
        base = random.randrange(12000, 31000, 10)
        if not chosen_bases.isdisjoint((base - 1000, base, base + 1000)):
            continue  # a server of this test may not have opened them yet
        if are_free([base - at + n for at in (0, 1000) for n in range(1, NODES_MAX + 1)]):
            chosen_bases.add(base)
            return base


class Store:
    """`programs` is the folder of plumbd and plumbctl."""

    def __init__(self, programs):
        self.programs = pathlib.Path(programs).resolve()
        self.folder = tempfile.TemporaryDirectory()
        self.path = pathlib.Path(self.folder.name)
        self.base = free_base()
        self.servers = [f"127.0.0.1:{self.base + n}" for n in (1, 2, 3)]
        # plumbd would take these as options, or warn about them.
        inherited = {name: value for name, value in os.environ.items()
                     if not name.startswith(("PLUMBLINE_", "ETCD_"))}
        self.environment = {**inherited, "CLUSTER_PORT": str(self.base),
                            "PLUMBCTL_SERVERS": ",".join(self.servers)}

    def run(self, *words, **options):
        return subprocess.run([str(word) for word in words], cwd=self.path, env=self.environment,
                              capture_output=True, check=False, timeout=SECONDS_MAX, **options)

    def cluster(self, *words):
        return self.run(ROOT / "real/ctl/cluster", self.programs, *words)

    def ctl(self, *words, **options):
        return self.run(self.programs / "plumbctl", *words, **options)

    def ctl_until_known(self, *words, **options):
        """Repeats a put whose answer was lost, as on a busy machine."""
        while True:
            result = self.ctl(*words, **options)
            if words[0] != "put" or result.returncode != UNKNOWN:
                return result

    def json(self, *words, **options):
        """(exit code, the object that was printed)."""
        result = self.ctl(*words, "--format", "json", **options)
        return result.returncode, json.loads(result.stdout)

    def process_of(self, node):
        return int((self.path / f"out/cluster/n{node}/LOCK").read_text(encoding="ascii"))

    def close(self):
        self.cluster("stop")
        self.folder.cleanup()
