"""The nodes of any store, which a test starts and ends one by one."""

import os
import shutil
import signal

from .place import CONTROL, Place
from .server import Server
from .waiting import PATIENT_ETCDCTL, insist

NODES = (1, 2, 3)
RAFT_STORES = ("map", "mvcc", "controller", "partition")
STORES = (*RAFT_STORES, "ring")

NODE_FLAGS = " --node {node} --data {data} --listen {listen} --peer {peers}"
ETCD_FLAGS = (" --data-dir={data} --listen-client-urls={scheme}://{listen}"
              " --advertise-client-urls={scheme}://{listen} --listen-peer-urls={scheme}://{peer}")
# The words after `plumbd` that choose each store.
KINDS = {"map": "replica", "mvcc": "replica --store mvcc", "controller": "controller",
         "partition": "partition", "ring": "ring", "discovery": "discovery"}
COMMANDS = {kind: "{plumbd} " + words + NODE_FLAGS for kind, words in KINDS.items()} | {
    "partition": "{plumbd} partition --listen-control {control}" + NODE_FLAGS,
    "controller with defaults": "{plumbd} controller --listen {listen}",
    "dkv": "env DKV_NODE_ID=n{node} DKV_DB_PATH={data} DKV_RPC_PORT={port}"
           " DKV_REST_PORT={rest_port} DKV_CLUSTER={dkv_cluster} ./dkv",
    "mvcc as etcd": "{plumbd} replica" + ETCD_FLAGS,
    "etcd": os.environ.get("ETCD", "/usr/bin/etcd") + ETCD_FLAGS,
}


class Node(Server):
    """`flags` are added at each start. `member` is the node as `--peer` and plumbctl name it."""

    def __init__(self, cluster, number):
        super().__init__(cluster, f"n{number}")
        self.number, self.flags = number, ()
        self.address, self.peer = cluster.address(number), cluster.peer(number)
        self.member = f"{number}={self.peer}"
        self.data = cluster.path / self.name

    def command(self, *flags, kind=None, members=None, **fields):
        """`kind` and `members` replace those of the cluster, and `fields` those in COMMANDS."""
        cluster, port = self.place, self.place.base + self.number
        nodes = [cluster[number] for number in members or cluster.members]
        fields = {"plumbd": cluster.programs / "plumbd", "node": self.number, "peer": self.peer,
                  "data": self.data.relative_to(cluster.path), "listen": self.address,
                  "port": port, "rest_port": port + 5, "control": f"127.0.0.1:{port + CONTROL}",
                  "peers": ",".join(node.member for node in nodes),
                  "dkv_cluster": ",".join(f"{node.name}@{node.address}" for node in nodes)} | fields
        words = [word.format(**fields) for word in COMMANDS[kind or cluster.kind].split()]
        return [*words, *cluster.flags, *self.flags, *flags]

    def launch(self, *flags, variables=None, files_max=None, **fields):
        """Unlike `start`, it does not wait until the node is ready."""
        words = self.command(*flags, **fields)
        return self.execute(*words, variables=variables, files_max=files_max)

    def start(self, *flags, **options):
        return self.launch(*flags, **options).await_ready()

    def ctl(self, *words, **options):
        return self.place.ctl(*words, "--servers", self.place.servers_of(self.number), **options)

    def insist(self, *words, **options):
        """Repeats a command of plumbctl while the node runs, and returns the output."""
        def attempt(**options):
            assert self.is_running(), self.log()
            return self.ctl(*words, **options)
        return insist(attempt, **options).stdout

    def etcdctl(self, *words, patient=True, **options):
        patience = PATIENT_ETCDCTL if patient else ()
        return self.place.run("etcdctl", "--endpoints", self.address, *patience, *words, **options)

    def copy_data(self, name):
        """Copies the directory as a snapshot of a running machine does."""
        self.process.send_signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        shutil.copytree(self.data, self.place.path / name)
        self.process.send_signal(signal.SIGCONT)

    def replace_data(self, name):
        self.place.empty(self.number)
        (self.place.path / name).rename(self.data)


class Cluster(Place):
    """`cluster[N]` is node N, from 1 to 9. No node runs at first. Each gets `flags`, and the
    addresses of `members`."""

    def __init__(self, kind, *flags, members=NODES, node_type=Node, **place):
        super().__init__(**place)
        self.kind, self.flags, self.members = kind, flags, members
        self.nodes = {number: node_type(self, number) for number in range(1, 10)}
        self.namespace = "app" if kind == "controller" else None
        self.use_servers(*members)
        if kind == "dkv":
            (self.path / "dkv").symlink_to(self.programs / "plumbd")

    def __getitem__(self, number):
        return self.nodes[number]

    def __iter__(self):
        return (self[number] for number in self.members)

    def __exit__(self, *error):
        if error[0]:
            print(self.logs())
        return super().__exit__(*error)

    def logs(self):
        return "".join(node.log(all_starts=True) for node in self.nodes.values())

    def running(self):
        return [number for number, node in self.nodes.items() if node.is_running()]

    def servers_of(self, *numbers):
        scheme = "http://" if self.kind == "ring" else ""
        return ",".join(scheme + self.address(number) for number in numbers)

    def use_servers(self, *numbers):
        """Clients then call only these nodes."""
        self.servers = [self.address(number) for number in numbers]
        self.environment["PLUMBCTL_SERVERS"] = self.servers_of(*numbers)

    def ctl(self, *words, **options):
        if self.namespace and words[0] in ("put", "get", "delete"):
            words += ("--namespace", self.namespace)
        return super().ctl(*words, **options)

    def launch(self, *numbers, flags=(), **options):
        """Returns the nodes. Without numbers, all members are launched."""
        return [self[number].launch(*flags, **options) for number in numbers or self.members]

    def start(self, *numbers, **options):
        return [node.await_ready() for node in self.launch(*numbers, **options)]

    def confirm(self, number):
        """Lets the nodes that run create their cluster without the other members."""
        insist(self.plumbd, "confirm", self[number].data)

    def kill(self, *numbers):
        """Kills these nodes, or all, at the same time."""
        processes = [self[number].process for number in numbers or self.running()]
        for process in processes:
            process.kill()
        for process in processes:
            process.wait()

    def empty(self, *numbers):
        """Kills these nodes, and removes their directories."""
        self.kill(*numbers)
        for number in numbers:
            shutil.rmtree(self[number].data)
