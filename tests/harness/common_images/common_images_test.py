"""common_images_test.py PLUMBLINE [CLASS]: the services of docs/testing/images.md.

With UNSYNCED=1 in the environment, no entrypoint syncs the files that its service leaves unsynced.
"""

import json
import os
import pathlib
import re
import shlex
import subprocess

import support
from examples.compose import build_images
from harness.common_images.services import SERVICES
from harness.cores.inspected import Case
from harness.real_runs import fault
from support.images import saved

SHORT = ("nginx", "redis", "mosquitto")
TOOLS = [*build_images.TOOLS, "bash", "busybox-static", "gosu", "hostname", "libc-bin", "tzdata"]
LEFT_OUT = re.compile(build_images.PACKAGES_LEFT_OUT.pattern +
                      "|systemd.*|perl.*|ucf|logrotate|default-jre")
ENTRYPOINT = """#!/bin/bash
set -e
if {drops_rights} && [ "$(id -u)" = 0 ]; then
  find {folders} ! -user {user} -exec chown {user} {{}} +
  exec gosu {user} "$0" "$@"
fi
{setup}
{sync}
echo >>/tmp/starts  # a run has tested a loss of power only if the service has written something
exec "$@"
"""
# It ends only after three answers, with an outage after each of the first two.
DRIVER = """#!/bin/sh
for start in 1 2 3; do
  until timeout 5 request $start; do sleep 1; done
  while [ $start != 3 ] && {probe}; do sleep 0.5; done
done
"""


def files_from_conda(name, paths):
    prefix = (support.ROOT / "build/conda" / name).resolve()
    files = {}
    for path in paths.split():
        if not (prefix / path).exists():
            raise FileNotFoundError(f"{prefix / path} is missing; run ./dev install release")
        files["usr/local/" + path] = (prefix / path).resolve()
        needs = subprocess.run(["ldd", prefix / path], text=True, capture_output=True, check=False)
        for library in map(pathlib.Path, re.findall(r"=> (/\S+)", needs.stdout)):
            if library.is_relative_to(prefix):
                files["usr/local/lib/" + library.name] = library.resolve()
    return files


def probe_of(service):
    return f"busybox nc -w 1 server {service.port} -e true"


def image_of(name, service):
    folders = (service.volumes + " " + service.folders).split()
    recipe = build_images.Recipe(
        [], {}, users={"www-data": 33, service.user: 0 if service.user == "root" else 999},
        folders=dict.fromkeys(folders, service.user),
        files=service.copies | files_from_conda(name, service.conda))
    packages = build_images.with_dependencies(TOOLS + service.packages.split(), LEFT_OUT)
    entries = build_images.files_of(recipe, list(packages))
    entrypoint = ENTRYPOINT.format(
        drops_rights=json.dumps(service.drops_rights), user=service.user, setup=service.setup,
        folders=" ".join("/" + one for one in folders),
        sync="sync" if service.unsynced and "UNSYNCED" not in os.environ else "")
    texts = {"usr/local/bin/entrypoint": entrypoint, "srv/page": "hello",
             "usr/local/bin/request": "#!/bin/sh\n" + service.request, **service.texts}
    for path, text in texts.items():
        entries[path] = build_images.Entry(b"0", 0o755, text.encode() + b"\n")
    for path, target in {"usr/bin/awk": "busybox", **service.links}.items():
        entries[path] = build_images.Entry(b"2", 0o777, target.encode())
    for path in folders:
        entries[path].mode = 0o755
    home = "/" + "".join(folders[:1])
    return saved([build_images.pack(entries)], [name + ":latest"], Entrypoint=["entrypoint"],
                 Cmd=shlex.split(service.command), StopSignal=service.stop_signal, WorkingDir=home,
                 User="" if service.drops_rights else service.user,
                 Volumes={"/" + one: {} for one in service.volumes.split()},
                 Env=["PATH=" + build_images.PATH, "LANG=C.UTF-8", *service.variables.split()])


def write_project(folder, name):
    service = SERVICES[name]
    (folder / "images").mkdir()
    (folder / "images/service.tar").write_bytes(image_of(name, service))
    driver = folder / "singleton_driver_requests"
    driver.write_text(DRIVER.format(probe=probe_of(service)))
    driver.chmod(0o755)
    (folder / "compose.json").write_text(json.dumps({"name": name, "services": {
        "client": {"image": name, "user": "root",
                   "entrypoint": ["busybox", "httpd", "-f", "-h", "/srv"],
                   "volumes": [{"type": "bind", "source": str(driver),
                                "target": "/opt/antithesis/test/v1/main/" + driver.name}]},
        "server": {"image": name, "healthcheck": {
            "test": ["CMD", *probe_of(service).split()], "interval": "1s"}}}}))
    faults = [{**fault(kind, at, 3), "id": at, "nodes": [2], "await_recovery_ms": 30_000}
              for kind, at in (("kill", 3), ("power-loss", 6 + service.calm_seconds))]
    (folder / "restarts.json").write_text(json.dumps({
        "name": "restarts", "duration_ms": (26 + service.calm_seconds) * 1000, "quiet_ms": 15_000,
        "cluster": {"nodes": 2}, "system": "server", "mode": "liveness",
        "program": {"command": ["compose.json"], "folder": str(folder),
                    "node_names": ["client", "server"], "server": {"compose": True}},
        "faults": faults, "workloads": [{"kind": "commands", "clients": 1, "operations": 1}]}))


def cpu_seconds():
    return os.times().children_user + os.times().children_system


class Started(Case):
    def check(self, name):
        self.variables["XDG_CACHE_HOME"] = str(self.folder / "cache")
        write_project(self.folder, name)
        before = cpu_seconds()
        self.sim("restarts.json", "--no-coverage")
        result = self.result()
        print(f"{name}: seed {result['cpu_us'] / 1e6:.1f} s, all {cpu_seconds() - before:.1f} s")
        self.assertEqual(result["functions"]["singleton_driver_requests"]["ok"], 1)
        self.assertIn("faults: kill (1), power-loss (1)", result["sentence"])
        self.assertIn("trace hash " + result["trace_hash"],
                      self.plumbline("replay", "--seed=1", "--scenario=restarts.json"))


class Short(Started):
    pass


class Long(Started):
    pass


for one in SERVICES:
    setattr(Short if one in SHORT else Long, "test_" + one, lambda self, name=one: self.check(name))

if __name__ == "__main__":
    support.main("plumbline")
