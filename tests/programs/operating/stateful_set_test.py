"""Runs the command and the probes of the StatefulSet as processes: stateful_set_test.py PROGRAMS.

In namespaces of the test, each pod gets an address, a name and a folder. No kubelet takes part."""

import itertools
import re
import shutil
import signal
import subprocess
import unittest

import yaml
from support import ROOT, Place, Server, enter_namespaces, insist, main, until
from support.certificates import Authority

MANIFEST = (ROOT / "packaging/kubernetes/plumbd.yaml").read_text("utf-8")
SET, = (one["spec"] for one in yaml.safe_load_all(MANIFEST) if one["kind"] == "StatefulSet")
CONTAINER, = SET["template"]["spec"]["containers"]
PORTS = {port["name"]: port["containerPort"] for port in CONTAINER["ports"]}
ADDRESSES = itertools.count(10)
MOUNTS = {one["name"]: one["mountPath"] for one in CONTAINER["volumeMounts"]}
HOSTS = ",".join(["DNS:*.plumbd-peers.test.svc,DNS:plumbd",
                  *(f"IP:192.0.2.{number}" for number in range(10, 100))])


def make_secret(folder):
    """Returns the variables of the container, with the paths of these files."""
    clients, peers = Authority(folder / "clients"), Authority(folder / "peers")
    shutil.copy(clients.cert, folder / "ca.pem")
    shutil.copy(peers.cert, folder / "peer-ca.pem")
    for name, authority in (("server", clients), ("pod", clients), ("peer", peers)):
        for file, ending in zip(authority.issue(name, hosts=HOSTS), ("pem", "key")):
            shutil.copy(file, folder / f"{name}.{ending}")
    return {one["name"]: one["value"].replace(MOUNTS["tls"], str(folder))
            for one in CONTAINER["env"] if one.get("value", "").startswith(MOUNTS["tls"])}


class Pod(Server):
    def __init__(self, place, ordinal):
        super().__init__(place, f"plumbd-{ordinal}")
        self.volume = place.path / self.name
        self.full_name = f"{self.name}.{SET['serviceName']}.test.svc"
        self.take_address()

    def take_address(self):
        self.host = f"192.0.2.{next(ADDRESSES)}"
        subprocess.run(["ip", "address", "add", self.host, "dev", "lo"], check=True)

    def replace(self):
        """The new pod has an empty volume and another address."""
        self.kill()
        shutil.rmtree(self.volume)
        self.take_address()

    def start(self, hosts=None):
        (self.volume / "lost+found").mkdir(parents=True, exist_ok=True)
        variables = {one["name"]:
                     one.get("value", self.name).replace(MOUNTS["data"], str(self.volume))
                     for one in CONTAINER["env"] if one["name"] not in self.place.environment}
        variables.update(HOST=self.host, NAMESPACE="test",
                         PATH=f"{self.place.programs}:/usr/bin:/bin")
        own_names = ["unshare", "--mount", "sh", "-c",
                     'mount --bind "$0" /etc/hosts && exec "$@"', hosts] if hosts else []
        return self.execute(*own_names, *CONTAINER["command"], variables=variables)

    def init_command(self):
        until(lambda: self.passes("startup"), self.log)
        words = re.search(r"kubectl exec plumbd-0 -- plumbd (.*)", MANIFEST)[1].split()
        return [*words, f"--data={self.volume}/node"]

    def init(self, *flags):
        done = self.place.plumbd(*self.init_command(), *flags)
        assert done.returncode == 0, done.stderr
        return self.await_ready()

    def passes(self, probe):
        _, *words = CONTAINER[f"{probe}Probe"]["exec"]["command"]
        return self.place.ctl(*words, f"--servers={self.host}:{PORTS['clients']}").returncode == 0

    def is_ready(self):
        return self.passes("startup") and self.passes("readiness")


class StatefulSet(unittest.TestCase):
    def setUp(self):
        self.place = place = self.enterContext(Place())
        self.pods = [Pod(place, ordinal) for ordinal in range(5)]
        self.publish_names(self.pods)
        subprocess.run(["mount", "--bind", place.path / "hosts", "/etc/hosts"], check=True)
        self.addCleanup(subprocess.run, ["umount", "/etc/hosts"], check=True)
        place.environment.update(make_secret(place.path / "tls"))
        place.environment["PLUMBCTL_SERVERS"] = f"plumbd:{PORTS['clients']}"

    def publish_names(self, pods):
        names = [f"{pod.host} {pod.full_name}\n" for pod in pods]
        (self.place.path / "hosts").write_text("".join(names) + f"{self.pods[2].host} plumbd\n")

    def start_with_key(self, count):
        self.pods[0].start().init()
        for pod in self.pods[1:count]:
            pod.start().await_ready()
        insist(self.place.ctl, "put", "color", "blue")

    def test_a_new_volume_beside_a_survivor_gets_no_second_cluster(self):
        self.start_with_key(3)
        place, (first, second, third) = self.place, self.pods[:3]
        until(third.is_ready, third.log)
        third.kill()
        first.replace()
        self.publish_names(self.pods)
        first.start().await_line("it has no leader")
        own = f"--servers={first.host}:{PORTS['clients']}"
        self.assertNotIn(b"plumbd init", place.ctl("status", own).stderr)
        self.assertIn(b"its cluster may exist", place.plumbd(*first.init_command()).stderr)
        # Without an answer, the command succeeds. That cluster stays out of the Service.
        second.kill()
        until(lambda: place.plumbd(*first.init_command()).returncode == 0)
        first.await_line("listed nodes have joined")
        second.start()
        until(lambda: not first.passes("readiness"))
        self.assertEqual(place.ctl("put", "color", "red", own, "--timeout=0.5").returncode, 3)

    def test_init_follows_the_pod_and_can_be_repeated(self):
        self.start_with_key(3)
        place, pod = self.place, self.pods[1]
        insist(place.ctl, "backup", "file")
        for one in self.pods[:3]:
            one.replace()
        self.publish_names(self.pods)
        words = pod.start().init_command()
        self.assertIn(b"is of the kind mvcc", place.plumbd(words[0], *words[2:]).stderr)
        # The limit ends the command with a signal, when it writes more than its first small files.
        killed = place.run("prlimit", "--fsize=2048", "--core=0", place.programs / "plumbd", *words,
                           "--restore=file")
        self.assertEqual(killed.returncode, -signal.SIGXFSZ, killed)
        pod.await_line("waits", "was interrupted")
        pod.start().await_line("waits", "was interrupted")
        self.assertIn("ready: node 2 ", pod.init("--restore=file").log())
        self.pods[2].start().await_ready()
        self.assertEqual(insist(place.ctl, "get", "color").stdout, b"blue")

    def test_two_new_pods_with_late_names_found_no_store(self):
        self.start_with_key(5)
        new = self.pods[:2]
        self.pods[2].kill()
        for pod in new:
            pod.replace()
        # Only the new pods know their new addresses.
        own_hosts = self.place.path / "own_hosts"
        own_hosts.write_text("".join(f"{pod.host} {pod.full_name}\n" for pod in self.pods))
        for pod in [pod.start(hosts=own_hosts) for pod in new]:
            pod.await_line("waits to join")
        self.pods[2].start().await_ready()
        self.assertEqual([pod.passes("readiness") for pod in new], [False, False])
        self.publish_names(self.pods)
        for pod in new:
            own = f"--servers={pod.await_ready().host}:{PORTS['clients']}"
            self.assertEqual(insist(self.place.ctl, "get", "color", own).stdout, b"blue")

    def test_a_follower_forwards_when_the_leader_is_out_of_reach(self):
        self.start_with_key(3)
        insist(self.place.ctl, "transfer", "1")
        # Clients reach only the third pod, as through a port forward.
        subprocess.run(["ip", "rule", "add", "pref", "10", "table", "local"], check=True)
        subprocess.run(["ip", "rule", "del", "pref", "0"], check=True)
        for pod in self.pods[:2]:
            subprocess.run(["ip", "rule", "add", "pref", "5", "to", pod.host, "dport",
                            str(PORTS["clients"]), "prohibit"], check=True)
        insist(self.place.ctl, "put", "color", "red")
        self.assertIn(b"color", insist(self.place.ctl, "list").stdout)
        self.assertIn(b"no answer", insist(self.place.ctl, "status").stdout)
        self.assertIn(b"Node 2 leads", insist(self.place.ctl, "transfer", "2").stdout)
        insist(self.place.ctl, "members", "add", "--learner", "4=127.0.0.1:1", codes=(0, 1))
        until(lambda: b"learner" in self.place.ctl("members").stdout)

    def test_pods_heal_and_scale(self):
        place, pods = self.place, self.pods

        def voters():
            members = place.json("members")[1].get("members", [])
            return [one["replica"] for one in members if one["kind"] == "voter"]

        # Without a cluster a pod is not ready, but must not be restarted.
        pods[0].start()
        until(lambda: pods[0].passes("startup"), pods[0].log)
        self.assertFalse(pods[0].passes("readiness"))
        pods[0].init()
        for pod in pods[1:3]:
            pod.start().await_ready()
        insist(place.ctl, "put", "color", "blue")
        pods[3].start().await_ready()
        for pod, replicas in ((pods[0], [5, 2, 3, 4]), (pods[3], [5, 2, 3, 6])):
            pod.replace()
            self.publish_names(pods)
            pod.start().await_ready()
            until(lambda: voters() == replicas, pod.log)
            own = f"--servers={pod.host}:{PORTS['clients']}"
            self.assertEqual(insist(place.ctl, "get", "color", "--stale", own).stdout, b"blue")
        for pod in pods:
            pod.kill()
        pods[0].start()
        until(lambda: pods[0].passes("liveness"), pods[0].log)


if __name__ == "__main__":
    enter_namespaces("--net --mount", "ip link set lo up && mount --bind /etc/hosts /etc/hosts")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main("programs")
