"""Runs the commands of docs/operating/kubernetes.md: kubernetes_page_test.py PROGRAMS.

A pod is a Machine, and the class Kubectl stands in for kubectl and the kubelet."""

import http.client
import itertools
import shlex
import shutil
import unittest

import yaml
from support import ROOT, ask_http, insist, main, until
from support.machines import Machine, Site, enter_machines, output_of
from support.pages import scripts_in, section, steps_in

FOLDER = ROOT / "packaging/kubernetes"
PAGE = "kubernetes.md"


def stateful_set(file):
    [found] = (one for one in yaml.safe_load_all((FOLDER / file).read_bytes())
               if one["kind"] == "StatefulSet")
    return found


class Pod(Machine):
    def __init__(self, site, name):
        super().__init__(site, next(site.numbers), name)
        self.name, spec = name, site.spec["template"]["spec"]
        [self.container] = spec["containers"]
        mounts = {one["name"]: one["mountPath"] for one in self.container["volumeMounts"]}
        for volume in spec.get("volumes", []):
            shutil.copytree(site.path / volume["secret"]["secretName"],
                            self.folder / mounts[volume["name"]].lstrip("/"))
        # The test cannot make a folder in the root, so it changes this path wherever it occurs.
        self.mount, self.volume = mounts["data"], site.path / f"data-{name}"
        (self.volume / "lost+found").mkdir(parents=True, exist_ok=True)
        fields = {"metadata.name": name, "metadata.namespace": "default"}
        for one in self.container["env"]:
            self.variables[one["name"]] = self.on_volume(
                one.get("value") or fields[one["valueFrom"]["fieldRef"]["fieldPath"]])

    def on_volume(self, word):
        return word.replace(self.mount + "/", f"{self.volume}/")

    def start(self):
        with open(self.site.path / f"{self.name}.log", "ab") as log:
            self.site.spawn(*self.inside(*self.container["command"]), stdout=log, stderr=log)

    def passes(self, probe):
        return self.run(*self.container[f"{probe}Probe"]["exec"]["command"]).returncode == 0


class Kubectl(Site):
    def __init__(self):
        super().__init__()
        self.spec, self.pods, self.numbers = {}, {}, itertools.count(1)

    def logs(self):
        return "".join(file.read_text("utf-8") for file in self.path.glob("*.log"))

    def await_probe(self, probe):
        until(lambda: all(pod.passes(probe) for pod in self.pods.values()), self.logs)

    def kubectl(self, script):
        for line in script.replace("\\\n", "").splitlines():
            program, verb, *words = shlex.split(line)
            assert program == "kubectl", line
            getattr(self, f"do_{verb}")(*words)
            self.reconcile()

    def reconcile(self):
        names = [f"plumbd-{number}" for number in range(self.spec.get("replicas", 0))]
        for name in self.pods.keys() - names:
            self.pods.pop(name).power_off()
        new = {name: Pod(self, name) for name in names if name not in self.pods}
        self.pods |= new
        self.hosts.write_text("".join(f"{pod.host} {name}.plumbd-peers.default.svc\n"
                                      for name, pod in self.pods.items()), "ascii")
        for pod in new.values():
            pod.start()
        self.await_probe("startup")

    def do_apply(self, flag, path):
        assert flag == "-f"
        self.spec = stateful_set(path)["spec"]

    def do_create(self, kind, generic, name, *files):
        assert (kind, generic) == ("secret", "generic")
        (self.path / name).mkdir()
        for file in files:
            shutil.copy(self.path / file.removeprefix("--from-file="), self.path / name)

    def do_exec(self, name, dashes, *words):
        """A command of plumbctl may come before the cluster serves."""
        assert dashes == "--"
        pod = self.pods[name]
        words = map(pod.on_volume, words)
        return output_of(insist(pod.run, *words, codes=(0, 1, 2)))

    def do_scale(self, kind, name, flag, count):
        assert (kind, name, flag) == ("statefulset", "plumbd", "--replicas")
        self.spec["replicas"] = int(count)

    def do_delete(self, *words):
        objects = [word.split("/") for word in words if not word.startswith("--")]
        for kind, name in sorted(objects):  # a claim goes only after its pod
            if kind == "pod":
                self.pods.pop(name).power_off()
            else:
                assert kind == "pvc" and name.removeprefix("data-") not in self.pods
                shutil.rmtree(self.path / name)

    def do_cp(self, file, target):
        name, path = target.split(":")
        shutil.copy(self.path / file, self.pods[name].on_volume(path))

    def plumbctl(self, name, *words):
        return self.do_exec(name, "--", "plumbctl", *words)


class Page(unittest.TestCase):
    def setUp(self):
        self.cluster = self.enterContext(Kubectl())

    def check_repairs(self):
        cluster = self.cluster
        [replace] = scripts_in(section(PAGE, "Replace a lost volume"))
        [empty], [restore] = steps_in(PAGE, "Restore a backup")
        cluster.await_probe("readiness")
        cluster.plumbctl("plumbd-1", "put", "color", "blue")
        cluster.plumbctl("plumbd-1", "backup", str(cluster.path / "monday"))
        cluster.plumbctl("plumbd-1", "put", "color", "red")
        cluster.kubectl(replace)
        cluster.await_probe("readiness")
        self.assertEqual(cluster.plumbctl("plumbd-2", "get", "color"), "red")
        cluster.kubectl(empty)
        # A pod that waits must get no clients, and must not be restarted.
        cluster.await_probe("liveness")
        self.assertFalse(any(pod.passes("readiness") for pod in cluster.pods.values()))
        cluster.kubectl(restore)
        cluster.await_probe("readiness")
        self.assertEqual(cluster.plumbctl("plumbd-2", "get", "color"), "blue")

    def test_the_cluster_demands_certificates_and_can_be_repaired(self):
        [hosts], [for_pods], [create] = steps_in(PAGE, "Create the cluster")
        _, certificates = scripts_in(section("tls.md", "Certificates"))
        self.cluster.follow(hosts + certificates + for_pods)
        self.cluster.kubectl(create)
        self.check_repairs()
        pod = self.cluster.pods["plumbd-0"]
        without_certificate = pod.run("env", "-u", "PLUMBCTL_CERT", "-u", "PLUMBCTL_KEY",
                                      "plumbctl", "probe", "/livez")
        self.assertEqual(without_certificate.returncode, 3, without_certificate)
        with self.assertRaises((ConnectionError, http.client.HTTPException)):
            ask_http(f"{pod.host}:2379", "GET", "/livez")
        self.assertNotIn("--insecure", pod.container["command"][-1])


if __name__ == "__main__":
    enter_machines()
    main("programs")
