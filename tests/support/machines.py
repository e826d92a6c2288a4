"""Machines for a test that runs under `enter_machines()`. Each has its own network, processes,
/etc and /var/lib, so that commands of the manual run unchanged."""

import pathlib
import shutil
import subprocess

from .place import Place
from .program import enter_namespaces
from .waiting import SECONDS_MAX

OWN_FOLDERS = ("etc", "var/lib", "run")
# Root is the only user of the namespace, so it is also the user of the package.
ACCOUNTS = {"passwd": "root:x:0:0::/:/bin/sh\nplumbd:x:0:0::/:/bin/sh\n", "group": "root:x:0:\n",
            "nsswitch.conf": "hosts: files\n"}


def shell(lines):
    subprocess.run(["sh", "-ec", lines], check=True)


def enter_machines():
    """Restarts this program in a network of its own, in which it has the address 192.0.2.254."""
    enter_namespaces("--net --mount", "ip link add name lan type bridge && "
                     "ip link add name one type veth && unshare --pid --fork true")
    shell("""ip link set lo up
             ip link add name lan address 02:00:00:00:00:fe up type bridge
             ip address add 192.0.2.254/24 dev lan""")


class Site(Place):
    """A place for machines. They share the file `hosts`, and find `bin` first in their PATH."""

    def __init__(self, programs=None):
        super().__init__(programs)
        self.hosts, self.bin = self.path / "hosts", self.path / "bin"
        self.hosts.write_text("127.0.0.1 localhost\n", "ascii")
        self.bin.mkdir()
        del self.environment["PLUMBCTL_SERVERS"]
        self.environment["PATH"] = f"{self.programs}:/usr/bin:/bin"

    def add_command(self, name, lines):
        (self.bin / name).write_text(f"#!/bin/sh\n{lines}\n", "ascii")
        (self.bin / name).chmod(0o755)

    def follow(self, lines):
        """Runs lines of a shell outside of the machines, and returns their output."""
        return output_of(self.run("bash", "-ec", lines, text=True))


def output_of(done):
    assert done.returncode == 0, f"{done.args[-1]}\n{done.returncode}: {done.stdout}{done.stderr}"
    return done.stdout


class Machine:
    """Has the address 192.0.2.NUMBER. Commands run in `folder`, and find `folder/programs`."""

    def __init__(self, site, number, name=None):
        self.site, self.number, self.host = site, number, f"192.0.2.{number}"
        self.folder = site.path / f"machine{number}"
        self.link = f"link{number}"
        for own in OWN_FOLDERS:
            (self.folder / own).mkdir(parents=True)
        etc = self.folder / "etc"
        for file, text in ACCOUNTS.items():
            (etc / file).write_text(text, "ascii")
        shutil.copy("/etc/ld.so.cache", etc)
        (etc / "hosts").symlink_to(site.hosts)
        (self.folder / "programs").symlink_to(site.programs)
        self.variables = {"PATH": f"{site.bin}:{self.folder}/programs:/usr/bin:/bin"}
        self.first = self.boot(name or self.folder.name)
        site.callback(self.power_off)

    def boot(self, name):
        """All processes of the machine end with the first one."""
        mounts = "".join(f"mount --bind {self.folder}/{own} /{own}\n" for own in OWN_FOLDERS)
        first = self.site.spawn(
            "unshare", "--net", "--mount", "--uts", "--pid", "--kill-child", "bash", "-ec",
            f"{mounts} hostname {name}; echo up; while sleep 1000; do :; done")
        assert first.stdout.readline() == b"up\n"
        # With a fixed neighbour, the kernel never reports that a silent machine is unreachable.
        hardware = f"02:00:00:00:00:{self.number:02x}"
        shell(f"""ip link add name {self.link} master lan up type veth \
                    peer name eth0 address {hardware} netns {first.pid}
                  ip neighbour replace {self.host} lladdr {hardware} dev lan
                  nsenter --net --target {first.pid} sh -ec 'ip link set lo up
                    ip address add {self.host}/24 dev eth0; ip link set eth0 up'""")
        return first

    def power_off(self):
        if self.first.poll() is not None:
            return
        shell(f"ip link delete {self.link}")
        self.first.kill()
        self.first.communicate()

    def set_silent(self, is_silent):
        """The network drops all packets from and to a silent machine."""
        shell(f"ip link set {self.link} {'nomaster' if is_silent else 'master lan'}")

    def inside(self, *words):
        """The words of a command that runs these words on the machine."""
        own = pathlib.Path(f"/proc/{self.first.pid}/ns")
        return ["nsenter", f"--net={own}/net", f"--mount={own}/mnt", f"--uts={own}/uts",
                f"--pid={own}/pid_for_children", "env", f"--chdir={self.folder}",
                *map("=".join, self.variables.items()), *words]

    def run(self, *words, timeout=SECONDS_MAX):
        return self.site.run(*self.inside(*words), text=True, timeout=timeout)

    def follow(self, lines):
        """Runs lines of a shell, and returns their output."""
        return output_of(self.run("bash", "-ec", lines))
