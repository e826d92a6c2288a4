"""A server process, which a test may start several times."""

import pathlib
import subprocess

from .waiting import SECONDS_MAX, until


class Server:
    """Runs in a Place. The output of each start goes to two files there."""

    def __init__(self, place, name):
        self.place, self.name = place, name
        self.process, self.starts = None, 0

    def execute(self, *words, variables=None, files_max=None):
        """Kills the previous process, and does not wait for the new one."""
        self.kill()
        self.starts += 1
        limit = ["prlimit", f"--nofile={files_max}"] if files_max else []
        stem = self.place.path / f"{self.name}.{self.starts}"
        with open(f"{stem}.out", "wb") as out, open(f"{stem}.err", "wb") as err:
            self.process = self.place.spawn(*limit, *words, stdin=subprocess.DEVNULL, stdout=out,
                                            stderr=err,
                                            env=self.place.environment | (variables or {}))
        return self

    def log(self, streams=("out", "err"), all_starts=False):
        """What the last process has printed, or what all have."""
        starts = range(1, self.starts + 1)
        return "".join((self.place.path / f"{self.name}.{start}.{stream}").read_text("utf-8")
                       for start in (starts if all_starts else starts[-1:]) for stream in streams)

    def await_line(self, *parts):
        """Returns the lines of the log that have all these parts, as soon as there is one."""
        return until(lambda: [line for line in self.log().splitlines()
                              if all(part in line for part in parts)], self.log)

    def is_running(self):
        return self.process is not None and self.process.poll() is None

    def is_ready(self):
        return self.log(["out"]).startswith("ready: ")

    def comes_up(self):
        """Waits until the process is ready or has ended. Returns whether it runs."""
        until(lambda: self.is_ready() or not self.is_running(), self.log)
        return self.is_running()

    def await_ready(self):
        assert self.comes_up(), self.log()
        return self

    def await_exit(self, status):
        """Returns the log."""
        assert self.process.wait(SECONDS_MAX) == status, (self.process.returncode, self.log())
        return self.log()

    def stop(self, check=True):
        """Sends SIGTERM. With `check`, the process must exit with status 0."""
        self.process.terminate()
        assert self.process.wait(SECONDS_MAX) == 0 or not check, self.log()

    def kill(self):
        if self.process:
            self.process.kill()
            self.process.wait()

    def memory_mib(self, name):
        """Reads a line of /proc/PROCESS/status."""
        words = pathlib.Path(f"/proc/{self.process.pid}/status").read_text("ascii").split()
        return int(words[words.index(name + ":") + 1]) / 1024
