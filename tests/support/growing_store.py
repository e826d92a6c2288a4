"""Nodes of each store with the fewest flags that let several of them share a machine."""

import json

from . import PATIENT_CTL, Place, Server, insist, until
from .cluster import KINDS
from .place import CONTROL

SECRET = "a-secret-of-enough-letters"
DISCOVERY = 9
SECRET_FLAGS = {"controller": ["--admin-token-file=secret"],
                "partition": ["--admin-token-file=secret"], "ring": [f"--api-key={SECRET}"]}


def to_lines(pairs):
    return "".join(json.dumps({"key": key, "value": value}) + "\n" for key, value in pairs.items())


class Store(Place):
    """plumbctl knows only node 1."""

    def __init__(self, kind, base=None, programs=None):
        super().__init__(programs=programs, base=base)
        self.kind = kind
        self.nodes = {n: Server(self, f"n{n}") for n in range(1, 10)}
        self.space = ["-n", "app"] if kind == "controller" else []
        (self.path / "secret").write_text(SECRET, "ascii")
        self.environment["PLUMBCTL_SERVERS"] = self.address(1)
        if kind in SECRET_FLAGS:
            self.environment["PLUMBCTL_TOKEN"] = SECRET

    def command(self, n, *flags, data=None):
        command, secret = KINDS[self.kind].split(), SECRET_FLAGS.get(self.kind, [])
        if self.kind == "partition":
            flags += (f"--listen-control={self.address(CONTROL + n)}",)
        return [*command, *secret, f"--data={data or f'n{n}'}", f"--listen={self.address(n)}",
                f"--listen-peers={self.peer(n)}", *flags]

    def launch(self, n, *flags, data=None):
        return self.nodes[n].execute(self.programs / "plumbd", *self.command(n, *flags, data=data))

    def start_discovery(self):
        if not self.nodes[DISCOVERY].is_running():
            self.nodes[DISCOVERY].execute(self.programs / "plumbd", "discovery",
                                          f"--listen={self.address(DISCOVERY)}").await_ready()

    def first_flags(self):
        """A ring that is to grow needs a discovery."""
        if self.kind != "ring":
            return ()
        self.start_discovery()
        return ("--node=1", f"--discovery={self.address(DISCOVERY)}")

    def launch_first(self, *flags, data=None):
        return self.launch(1, *flags, *self.first_flags(), data=data)

    def init_first(self, *flags, data=None):
        words = self.command(1, *flags, *self.first_flags(), data=data)
        done = self.plumbd("init", *words, text=True)
        assert done.returncode == 0, done.stderr

    def found(self, *flags, data=None):
        """Starts node 1, after `plumbd init` if it has neither data nor a backup."""
        restores = any(str(flag).startswith("--restore") for flag in flags)
        if not restores and not (self.path / (data or "n1") / "store").exists():
            self.init_first(*flags, data=data)
        self.launch_first(*flags, data=data).await_ready()
        return self.await_members(1)

    def grow(self, *numbers, flags=(), prefix="n"):
        for n in numbers:
            self.launch(n, f"--join-to={self.address(1)}", *flags, data=f"{prefix}{n}")
        for n in numbers:
            self.nodes[n].await_ready()
        return self.await_members(max(numbers))

    def await_members(self, count):
        def are_settled():
            code, status = self.json("status")
            members = self.json("members")[1].get("members", [])
            return (code == 0 and len(members) == count
                    and all(one.get("kind", one.get("state")) in ("voter", "member")
                            for one in members)
                    and all("release" in one for one in status["members"]))

        until(are_settled, lambda: f"{self.ctl('status', text=True)}\n" + "".join(
            node.log() for node in self.nodes.values()))
        return self

    def await_three_copies(self):
        """The planner of partitions adds them."""
        if self.kind != "partition":
            return
        until(lambda: {(len(one["nodes"]), one["change"])
                       for one in self.json("status")[1].get("partitions", [])} == {(3, "")})

    def do(self, *words, **options):
        """Returns the output of a command about keys."""
        return insist(self.ctl, *words, *self.space, PATIENT_CTL, text=True, **options).stdout

    def load(self, pairs):
        self.do("import", "-", input=to_lines(pairs))

    def pairs(self, *words):
        lines = map(json.loads, self.do("export", *words).splitlines())
        return {line["key"]: line["value"] for line in lines}
