"""A grown store with keys, and the slips of its operator."""

import contextlib
import shutil

from . import ask_http, until
from .growing_store import DISCOVERY, Store

PAIRS = {f"{letter}{n}": str(n) for letter in "az" for n in range(10)}


class SlippingStore(Store):
    def __exit__(self, *error):
        if error[0]:
            print("".join(node.log(all_starts=True) for node in self.nodes.values()))
        return super().__exit__(*error)

    def begin(self, *flags, nodes=3):
        self.found(*flags)
        for n in range(2, nodes + 1):
            self.grow(n)
        self.await_three_copies()
        self.load(PAIRS)
        return self

    def launch_alone(self, peer=1):
        """Node 1 lists only itself, so it creates a cluster on an empty directory."""
        words = self.command(1, *(self.first_flags() or ["--node=1"]), f"--peer=1={self.peer(1)}")
        words = [word.replace(self.peer(1), self.peer(peer)) for word in words]
        return self.nodes[1].execute(self.programs / "plumbd", *words)

    def again(self, n):
        """Starts the node with its last command."""
        return self.nodes[n].execute(*self.nodes[n].process.args)

    def kill(self, *numbers):
        for n in numbers:
            self.nodes[n].kill()

    def signal(self, number, *nodes):
        for n in nodes:
            self.nodes[n].process.send_signal(number)

    def unmount(self, *numbers):
        self.kill(*numbers)
        for n in numbers:
            (self.path / f"n{n}").rename(self.path / f"volume{n}")

    def empty_discovery(self):
        if self.kind == "ring":
            self.kill(DISCOVERY)
            shutil.rmtree(self.path / "plumbd-discovery")
            self.start_discovery()

    def mount(self, n):
        self.kill(n)
        shutil.rmtree(self.path / f"n{n}")
        (self.path / f"volume{n}").rename(self.path / f"n{n}")
        return self.again(n)

    def at(self, *numbers):
        return "--servers=" + ",".join(map(self.address, numbers))

    def is_ready(self, n):
        with contextlib.suppress(ConnectionError):
            return ask_http(self.address(n), "GET", "/readyz")[0] == 200
        return False

    def await_status(self, text, *numbers):
        """Returns the first run of `plumbctl status` that prints this."""
        def run():
            return self.ctl("status", self.at(*numbers or (1, 2, 3)), text=True)
        return until(lambda: text in (done := run()).stdout and done, lambda: str(run()))
