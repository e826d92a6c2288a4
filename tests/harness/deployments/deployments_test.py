"""The default faults find the classic bugs of deployed applications, and blame no correct one:
deployments_test.py PLUMBLINE TINY_APPLICATION [CLASS]. README.md has the variables."""

import json
import os
import pathlib
import re
import shutil
import subprocess

import support
from harness.cores.inspected import PASSED, VIOLATION, Case
from support.images import entry, folder, saved, symlink, tar

# The failure that each bug is meant to cause.
INTENDED = {
    "retry-without-key": "no order is stored twice",
    "lease-without-fencing": "no two invoices have the same number",
    "work-lost-at-stop": "no accepted order is lost",
    # Each request then waits for the old address, and the health check may wait behind them.
    "cached-address": "the API answers after the faults|api is not ready",
    "stale-pid-file": "another instance is running",
    "forgotten-volume": "no accepted order is lost",
    "never-reconnects": "the API answers after the faults",
    "schema-change": "each version finds its tables",
    "worker-gives-up": "the worker ships orders after the faults",
    "timeout-as-failure": "no declined order is stored",
}
CHOSEN = os.environ.get("APPLICATIONS", "").split() or list(INTENDED)


def compose_file(name, fixed):
    def service(role, **more):
        return {"image": "shop", "command": ["/shop", role], "restart": "unless-stopped",
                "environment": {"APPLICATION": name, "FIXED": "yes" if fixed else ""}, **more}

    def after(other):
        return {other: {"condition": "service_healthy"}}

    health = {"test": ["CMD", "/shop", "health"], "interval": "1s", "timeout": "3s"}
    volume = {"type": "volume", "source": "data", "target": "/data"}
    services = {"db": service("db", healthcheck=health, volumes=[volume]),
                "api": service("api", healthcheck=health, depends_on=after("db")),
                "tests": service("idle", image="shop-tests", depends_on=after("api"))}
    if name in ("work-lost-at-stop", "worker-gives-up"):
        services["worker"] = service("worker", depends_on=after("db"))
    if name in ("lease-without-fencing", "schema-change"):
        services["api"]["deploy"] = {"replicas": 2}
    if name == "schema-change":
        services["api"]["labels"] = {"plumbline.upgrade": "shop-2"}
    if name == "forgotten-volume" and not fixed:
        del services["db"]["volumes"]
    return {"name": name, "services": services, "volumes": {"data": {}}}


def write_images(images):
    program = support.given.tiny_application
    libraries = re.findall(r"(/\S+) \(0x", subprocess.check_output(["ldd", program], text=True))
    files = {"shop": program, **{path[1:]: pathlib.Path(path) for path in libraries}}
    base = tar(*map(folder, ("data", "run", "tmp")),
               *(entry(name, path.read_bytes(), mode=0o755) for name, path in files.items()))
    commands = tar(*(symlink("opt/antithesis/test/v1/shop/" + name, "/shop")
                     for name in ("parallel_driver_order", "finally_check")))
    images.mkdir(parents=True)
    for name, layers, version in (("shop", [base], 1), ("shop-2", [base], 2),
                                  ("shop-tests", [base, commands], 1)):
        archive = saved(layers, [name + ":latest"], Env=[f"VERSION={version}"])
        (images / f"{name}.tar").write_bytes(archive)


class Long(Case):
    def setUp(self):
        super().setUp()
        self.top = pathlib.Path(os.environ.get("KEEP_IN", self.folder)).resolve()
        self.variables["XDG_CACHE_HOME"] = str(self.top / "cache")

    def campaign(self, name, seeds, fixed):
        """Returns the finished command, and the results of its seeds."""
        self.folder = self.top / (name + ("-fixed" if fixed else ""))
        shutil.rmtree(self.folder, ignore_errors=True)
        write_images(self.folder / "images")
        self.write("compose.json", json.dumps(compose_file(name, fixed), indent=2))
        done = subprocess.run(
            [support.given.plumbline, "sim", "compose.json", f"--seeds={seeds}", "--jobs=1",
             "--max-failures=1", "--explain=0", "--check-determinism=0", "--progress=none"],
            cwd=self.folder, env=self.variables, text=True, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT, check=False)
        self.assertTrue((self.folder / "out/results.jsonl").exists(), done.stdout)
        results = map(json.loads, self.read("out/results.jsonl").splitlines())
        return done, [one for one in results if one["type"] == "seed"]

    def test_nine_of_ten_bugs_are_found_within_20_seeds(self):
        missed = []
        for name in CHOSEN:
            missed.append(name)
            with self.subTest(name):
                done, results = self.campaign(name, 20, fixed=False)
                if done.returncode != VIOLATION:
                    print(f"{name:22} not found in {len(results)} seeds; status {done.returncode}")
                    continue
                sentence = results[-1]["sentence"]
                print(f"{name:22} seed {len(results):2}  {sentence[:150]}", flush=True)
                # An API that refuses to start gives its reason only in its log.
                logs = self.folder.glob("out/runs/*/nodes/api.log")
                ends = [line for log in logs for line in log.read_text("utf-8").splitlines()[-1:]]
                self.assertRegex("\n".join([sentence, *ends]), INTENDED[name])
                missed.remove(name)
        self.assertLessEqual(len(missed), len(CHOSEN) // 10, missed)

    def test_no_corrected_application_fails_in_50_seeds(self):
        for name in CHOSEN:
            with self.subTest(name):
                done, results = self.campaign(name, 50, fixed=True)
                verdicts = [one["verdict"] for one in results]
                print(f"{name:22} {verdicts.count('pass')} of {len(results)} passed", flush=True)
                self.assertEqual((done.returncode, verdicts), (PASSED, ["pass"] * 50), done.stdout)


if __name__ == "__main__":
    support.main("plumbline", "tiny_application")
