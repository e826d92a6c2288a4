"""Runs the command and the probes of the StatefulSet as processes: stateful_set_test.py PROGRAMS.

In namespaces of the test, each pod gets an address, a name and a folder. No kubelet takes part."""

import contextlib
import shutil
import subprocess
import unittest

import yaml
from support import ROOT, Place, Server, ask_http, enter_namespaces, insist, main, until

MANIFEST = (ROOT / "packaging/kubernetes/plumbd.yaml").read_text("utf-8")
SET, = (one["spec"] for one in yaml.safe_load_all(MANIFEST) if one["kind"] == "StatefulSet")
CONTAINER, = SET["template"]["spec"]["containers"]
PORTS = {port["name"]: port["containerPort"] for port in CONTAINER["ports"]}


class Pod(Server):
    def __init__(self, place, ordinal):
        super().__init__(place, f"plumbd-{ordinal}")
        self.host = f"192.0.2.{10 + ordinal}"
        self.volume = place.path / self.name
        subprocess.run(["ip", "address", "add", self.host, "dev", "lo"], check=True)

    def start(self):
        (self.volume / "lost+found").mkdir(parents=True, exist_ok=True)
        mount = CONTAINER["volumeMounts"][0]["mountPath"]
        variables = {one["name"]: one.get("value", self.name).replace(mount, str(self.volume))
                     for one in CONTAINER["env"]}
        variables.update(HOST=self.host, PATH=f"{self.place.programs}:/usr/bin:/bin")
        return self.execute(*CONTAINER["command"], variables=variables)

    def passes(self, probe):
        get = CONTAINER[f"{probe}Probe"]["httpGet"]
        with contextlib.suppress(ConnectionError):
            return ask_http(f"{self.host}:{PORTS[get['port']]}", "GET", get["path"])[0] == 200
        return False

    def is_ready(self):
        return self.passes("startup") and self.passes("readiness")


class StatefulSet(unittest.TestCase):
    def test_pods_heal_and_scale(self):
        place = self.enterContext(Place())
        pods = [Pod(place, ordinal) for ordinal in range(SET["replicas"] + 1)]
        names = [f"{pod.host} {pod.name}.{SET['serviceName']}\n" for pod in pods]
        (place.path / "hosts").write_text("".join(names) + f"{pods[1].host} plumbd\n", "ascii")
        subprocess.run(["mount", "--bind", place.path / "hosts", "/etc/hosts"], check=True)
        place.environment["PLUMBCTL_SERVERS"] = f"plumbd:{PORTS['clients']}"

        def voters():
            members = place.json("members")[1].get("members", [])
            return [one["replica"] for one in members if one["kind"] == "voter"]

        # Without a majority a pod is not ready, but must not be restarted.
        pods[0].start()
        until(lambda: pods[0].passes("startup"), pods[0].log)
        self.assertFalse(pods[0].passes("readiness"))
        for pod in (pods[1].start(), pods[2].start(), pods[0]):
            pod.await_ready()
        insist(place.ctl, "put", "color", "blue")
        pods[3].start().await_ready()
        for pod, replicas in ((pods[0], [5, 2, 3, 4]), (pods[3], [5, 2, 3, 6])):
            pod.kill()
            shutil.rmtree(pod.volume)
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
