"""A store on three machines, which run it as the Debian package does."""

import json
import pathlib
import sys

from .cluster import KINDS, NODES
from .growing_store import to_lines
from .machines import Machine, Site
from .waiting import PATIENT_CTL, insist, until

SERVERS = ",".join(f"192.0.2.{node}:8001" for node in NODES)
PEERS = ",".join(f"{node}=192.0.2.{node}:7001" for node in NODES)
INITIAL_CLUSTER = ",".join(f"n{node}=http://192.0.2.{node}:7001" for node in NODES)
DISCOVERY = "192.0.2.254:6500"
LISTEN = "PLUMBLINE_LISTEN={host}:8001 PLUMBLINE_LISTEN_PEERS={host}:7001"
ETCD = {"name": "n{node}", "listen-client-urls": "http://{host}:8001",
        "listen-peer-urls": "http://{host}:7001", "initial-cluster": INITIAL_CLUSTER}
# The ways to name the members, with the settings of a node.
NAMINGS = {
    "peer": f"{LISTEN} PLUMBLINE_NODE={{node}} PLUMBLINE_PEER={PEERS}",
    "members-file": f"{LISTEN} PLUMBLINE_NODE={{node}} PLUMBLINE_MEMBERS_FILE=/etc/plumbd/members",
    "join-to": f"{LISTEN} PLUMBLINE_JOIN_TO={SERVERS} PLUMBLINE_NO_BOOTSTRAP=true",
    "grown": f"{LISTEN} PLUMBLINE_JOIN_TO=192.0.2.1:8001",
    "etcd": " ".join(f"ETCD_{name.upper().replace('-', '_')}={value}"
                     for name, value in ETCD.items()),
    "etcd-file": "ETCD_CONFIG_FILE=/etc/plumbd/etcd.yml",
}
# A package is a link to the folder of its programs.
APT = '[ "$1" = install ] && for last; do :; done && ln -sfn "$(readlink -e "$last")" programs'


class Deployment(Site):
    """`nodes[N]` is the Machine of node N. `pairs` has what the store should have."""

    def __init__(self, kind, naming, *flags, programs=None):
        super().__init__(programs)
        self.kind, self.naming, self.flags, self.pairs = kind, naming, flags, {}
        self.space = ["-n", "app"] if kind == "controller" else []
        self.has_discovery = kind == "ring" and naming in ("join-to", "grown")
        self.environment["PLUMBCTL_SERVERS"] = SERVERS
        self.add_command("sudo", 'exec "$@"')
        self.add_command("apt", APT)
        script = pathlib.Path(__file__).with_name("systemctl.py")
        self.add_command("systemctl", f'exec {sys.executable} -BIS {script} "$@"')
        self.nodes = {node: Machine(self, node) for node in NODES}
        for machine in self:
            self.configure(machine)

    def __iter__(self):
        return iter(self.nodes.values())

    def __exit__(self, *error):
        if error[0]:
            print(*map(self.log, self.nodes), sep="\n")
        return super().__exit__(*error)

    def log(self, node):
        journal = self.nodes[node].folder / "run/journal"
        return journal.read_text("utf-8") if journal.exists() else ""

    def configure(self, machine):
        settings = NAMINGS[self.naming]
        if self.naming == "grown" and machine.number == 1:
            settings = LISTEN + " PLUMBLINE_NODE=1" * self.has_discovery
        if self.has_discovery:
            settings += f" PLUMBLINE_DISCOVERY={DISCOVERY}"
        if self.kind == "partition":
            settings += " PLUMBLINE_LISTEN_CONTROL={host}:6001"
        command = " ".join([KINDS[self.kind], "--insecure", *self.flags])
        files = {"one.env": [f"PLUMBD_COMMAND={command}", *settings.split()],
                 "members": PEERS.split(","),
                 "etcd.yml": [*map(": ".join, ETCD.items()), "data-dir: /var/lib/plumbd/one"]}
        folder = machine.folder / "etc/plumbd"
        folder.mkdir()
        for name, lines in files.items():
            text = "\n".join(lines).format(node=machine.number, host=machine.host)
            (folder / name).write_text(text + "\n", "ascii")

    def create(self):
        if self.has_discovery:
            discovery = self.spawn(self.programs / "plumbd", "discovery", "--insecure",
                                   f"--listen={DISCOVERY}", "--log-level=error")
            assert discovery.stdout.readline().startswith(b"ready: ")
        if self.naming in ("join-to", "grown"):
            self.nodes[1].follow("systemctl start plumbd-init@one")
        for machine in self:
            machine.follow("systemctl start plumbd@one")
        return self.await_whole()

    def status(self):
        return self.json("status")[1]

    def is_whole(self):
        """As the manual has it: all members answer, none lags, and no replica is missing."""
        status = self.status()
        members = status.get("members", [])
        if status["outcome"] != "done" or [one["reachable"] for one in members] != [True] * 3:
            return False
        if self.kind == "ring":
            return all((one["status"]["disk"], one["status"]["step"]) == ("ok", "stable")
                       for one in status["servers"] if "status" in one)
        return (all(one.get("lag") == 0 and one["role"] in ("leader", "follower")
                    for one in members) and "missing" not in status and
                all(len(one["nodes"]) == 3 and one["leader"] and not one["change"]
                    for one in status.get("partitions", [])))

    def await_whole(self):
        until(self.is_whole, lambda: self.ctl("status", text=True))
        return self

    def write(self, name):
        new = {f"{first}-{name}": name for first in "az"}
        insist(self.ctl, "import", "-", *self.space, PATIENT_CTL, input=to_lines(new), text=True)
        self.pairs = self.pairs | new

    def read(self):
        lines = insist(self.ctl, "export", *self.space, PATIENT_CTL).stdout.splitlines()
        return {line["key"]: line["value"] for line in map(json.loads, lines)}
