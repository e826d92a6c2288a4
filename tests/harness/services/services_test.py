"""services_test.py PLUMBLINE [CLASS]: nodes that are not alike, from a script or a Compose file."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile

import support
from harness.cores.inspected import INDETERMINATE, PASSED, USAGE, VIOLATION, Case
from support.images import entry, folder, saved, symlink, tar

BUSYBOX = pathlib.Path("/bin/busybox")
EXAMPLE = support.ROOT / "examples/compose"
CALM = ("--faults=none", "--time=2")
STAYS = "exec sleep 1000"
SET_UP = """echo '{"antithesis_setup": {"status": "complete"}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl
"""
FAILS = """echo '{"antithesis_assert": {"id": "shows the logs", "condition": false}}' \
>>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""


def sh(line):
    """As `docker compose config` prints it."""
    return ["sh", "-ec", line.replace("$", "$$")]


def health(line, **more):
    return {"test": ["CMD-SHELL", line], "interval": "1s", **more}


class WithImage(Case):
    def setUp(self):
        super().setUp()
        self.variables["XDG_CACHE_HOME"] = str(self.folder / "cache")
        self.image("box")

    def image(self, name, *files, **config):
        names = subprocess.check_output([BUSYBOX, "--list"], text=True).split()
        layer = tar(*(symlink("bin/" + one, "busybox") for one in names if one != "busybox"),
                    entry("bin/busybox", BUSYBOX.read_bytes(), mode=0o755),
                    entry("etc/passwd", b"root:x:0:0::/:/bin/sh\ndb:x:70:70::/srv:/bin/sh\n"),
                    folder("tmp", 0o1777), *files)
        (self.folder / "images").mkdir(exist_ok=True)
        archive = saved([layer], [name + ":latest"], **config)
        (self.folder / f"images/{name}.tar").write_bytes(archive)

    def log(self, name):
        (path,) = self.folder.glob(f"out/runs/*/nodes/{name}.log")
        return path.read_text("utf-8")


class Scripts(WithImage):
    def test_each_node_has_its_name_functions_and_address(self):
        self.toy('NODE_NAMES="cache web-1" ADDRESS_cache=10.5.0.2 SERVING_NODES=1\n'
                 'start_cache() { HOSTS=$HOST start; }\n'
                 'start_web_1() { echo $NODE_NAME $(hostname) $HOST $(getent hosts cache); '
                 'until bash -c ": </dev/tcp/cache/7000"; do sleep 1; done; sleep 3; exit 3; }\n'
                 "ready_web_1() { true; }")
        told = self.sim("--server=server.sh", "--workload=set", "--faults=none", "--time=5",
                        code=VIOLATION)
        self.assertRegex(told, "web-1 .*exit code 3")
        self.assertIn("web-1 web-1 10.5.0.3 10.5.0.2 cache n1\n", self.log("web-1"))
        (history,) = self.folder.glob("out/runs/*/history.jsonl")
        self.assertIn('"cache"', history.read_text("utf-8"))

    def test_faults_leave_a_spared_node_alone(self):
        self.write("server.sh", 'NODE_NAMES="a b c" SPARED_NODES="a c"\n'
                   f'start() {{ [ $NODE_NAME = b ] || [ $NODE_RESTARTS = 0 ]; {STAYS}; }}\n')
        self.plumbline("sim", "--server=server.sh", "--seeds=4", "--jobs=1", "--time=3",
                       "--faults=kill,kill-all")
        self.assertRegex(self.result()["sentence"], r"[1-9]\d* restarts")

    def test_a_node_has_its_image_and_the_folder_of_the_script(self):
        self.image("own", entry("mark", b"of the image\n"), Env=["PATH=/bin", "SAID=hello"])
        self.write("note", "of the checkout\n")
        self.write("server.sh", 'NODE_NAMES="a b" IMAGE_a=own\n'
                   f'start_a() {{ echo $SAID; cat /mark "$HERE/note"; {FAILS}; {STAYS}; }}\n'
                   f"start_b() {{ [ ! -e /mark ]; {STAYS}; }}\n")
        self.sim("--server=server.sh", *CALM, code=VIOLATION)
        self.assertEqual(self.log("a"), "hello\nof the image\nof the checkout\n")

    def test_mistakes_are_named(self):
        for lines, words, text in (
                ('NODE_NAMES="a a"', (), '"a" appears twice'),
                ('NODE_NAMES="a c1"', (), '"c1" is a name that Plumbline uses'),
                ('NODE_NAMES="a b/c"', (), '"b/c" is no name of a host'),
                ('NODE_NAMES="a b"', ("--nodes=3",), "names 2 nodes, but the run has 3"),
                ('NODE_NAMES="a b" SPARED_NODES=x', (), "x in SPARED_NODES, but its nodes are a,"),
                ('NODE_NAMES="a b" ADDRESS_a=::1', (), "gives a the address ::1; use one of IPv4"),
                ('NODE_NAMES="a b" ADDRESS_a=10.0.0.1 ADDRESS_b=10.0.0.1', (), "that of a"),
                ('NODE_NAMES="a b" IMAGE_b=missing', (), "gives b an image that cannot be used"),
                ('NODE_NAMES="a b"; unset -f start; start_a() { :; }', (), "or start_b()")):
            with self.subTest(lines):
                self.write("server.sh", f"start() {{ {STAYS}; }}\n{lines}\n")
                self.assertIn(text, self.sim("--server=server.sh", *words, code=USAGE))


class WithProject(WithImage):
    def project(self, top=None, **services):
        all_services = {name: {"image": "box", **one} for name, one in services.items()}
        self.write("compose.json",
                   json.dumps({"name": "own", "services": all_services, **(top or {})}))

    def run_project(self, *words, code=PASSED):
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        return self.sim("compose.json", *(words or CALM), code=code)


class Compose(WithProject):
    def test_a_service_completes_its_image_as_docker_does(self):
        show = 'echo "$@" $A ${B-unset} $C $(id -u) $PWD $(hostname) $HOSTNAME; ' + STAYS
        self.image("own", Entrypoint=["sh", "-c", show, "-"], Cmd=["usual"], WorkingDir="/srv",
                   Env=["A=1", "B=2"], User="db")
        self.project(
            plain={"image": "own"},
            changed={"image": "own", "command": ["a $$b"], "user": "0", "working_dir": "/tmp",
                     "hostname": "other", "environment": {"A": "3", "B": None, "C": "$$"}},
            replaced={"image": "own", "entrypoint": sh('echo "[$0]"; ' + FAILS + "; " + STAYS)})
        self.run_project(code=VIOLATION)
        self.assertEqual(self.log("plain"), "usual 1 2 70 /srv plain plain\n")
        self.assertEqual(self.log("changed"), "a $b 3 unset $ 0 /tmp other other\n")
        self.assertEqual(self.log("replaced"), "[sh]\n")

    def test_templates_of_one_name_join_and_each_command_runs_in_its_container(self):
        top = "opt/antithesis/test/v1/main/"
        check = b'#!/bin/sh\n[ "$(hostname) $(id -u) $PWD $A" = "a 70 /srv 1" ]'
        self.image("own", entry("srv/check", check, mode=0o755),
                   symlink(top + "parallel_driver_a", "/srv/check"),
                   WorkingDir="/srv", User="db", Env=["A=1", "PATH=/bin"])
        self.write("finally_b", '#!/bin/sh\n[ "$(hostname)" = b ]')
        (self.folder / "finally_b").chmod(0o755)
        mount = {"type": "bind", "source": str(self.folder / "finally_b"),
                 "target": f"/{top}finally_b"}
        for labels, restarts in (({}, "; 0 restarts"), ({"plumbline.spared": "false"}, "kill")):
            self.project(a={"image": "own", "command": sh(SET_UP + STAYS)},
                         b={"command": sh(STAYS), "volumes": [mount], "labels": labels})
            self.run_project("--faults=kill", "--time=3", "--rate=5",
                             code=PASSED if labels else INDETERMINATE)
            self.assertEqual(set(self.result()["functions"]), {"parallel_driver_a", "finally_b"})
            self.assertIn(restarts, self.result()["sentence"])

    def test_a_service_waits_for_its_dependencies_and_finds_their_names(self):
        shared = [{"type": "volume", "source": "all", "target": "/all"}]
        self.project(
            app={"command": sh("for name in db store primary alias 10.1.0.9; do "
                               f"wget -qO- $name/up; done; cat /all/done; {STAYS}"),
                 "volumes": shared, "links": ["db:alias"],
                 "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
            migrate={"command": sh("wget -qO- db/up; sleep 2; echo >/all/done"), "volumes": shared,
                     "depends_on": {"db": {"condition": "service_healthy"}}},
            db={"command": sh("sleep 3; cd /tmp; echo >up; exec httpd -f"),
                "healthcheck": health("wget -qO- 127.0.0.1/up"), "container_name": "store",
                "networks": {"default": {"ipv4_address": "10.1.0.9", "aliases": ["primary"]}}})
        self.run_project()

    def test_volumes_keep_their_meanings_across_a_loss_of_power(self):
        self.image("own", entry("data/seed", b"of the image\n"))
        self.write("settings", "of the checkout\n")
        self.write("password", "sesame\n")
        line = ("cat /data/seed /etc/settings /run/secrets/key; ! touch /etc/settings 2>/dev/null\n"
                f"if [ -e /data/kept ]; then ls /anonymous /empty /memory; {FAILS}; fi\n"
                "while sleep 0.2; do echo >>/data/kept; touch /anonymous/a /empty/b /memory/c\n"
                "sync; done")
        self.project({"secrets": {"key": {"file": "password"}}}, db={
            "image": "own", "command": sh(line), "tmpfs": ["/memory:size=1m"],
            "secrets": [{"source": "key"}],
            "volumes": [{"type": "volume", "source": "data", "target": "/data"},
                        {"type": "volume", "target": "/anonymous"},
                        {"type": "bind", "source": "./missing", "target": "/empty"},
                        {"type": "bind", "source": "./settings", "target": "/etc/settings",
                         "read_only": True}]})
        self.run_project("--faults=power-loss", "--time=2", code=VIOLATION)
        self.assertIn("of the image\nof the checkout\n${key}\n"
                      "/anonymous:\na\n\n/empty:\nb\n\n/memory:\n", self.log("db"))
        self.assertNotIn("/memory:\nc", self.log("db"))
        self.assertFalse((self.folder / "missing").exists())

    def test_the_policy_decides_what_an_exit_means(self):
        for status, more, failure in (
                (0, {}, None), (3, {}, "exit code 3"), (3, {"restart": "always"}, None),
                (0, {"healthcheck": health("true")}, "exit code 0"),
                (3, {"restart": "on-failure:2"}, None), (3, {"restart": "on-failure:1"}, "code 3")):
            with self.subTest(status=status, **more):
                line = f"echo >>/starts; [ $(wc -l </starts) -le 2 ] || {STAYS}; sleep 2; exit "
                self.project(one={"command": sh(line + str(status)), **more},
                             other={"command": sh(SET_UP + STAYS)})
                told = self.run_project("--faults=none", "--time=9",
                                        code=VIOLATION if failure else PASSED)
                self.assertRegex(told, f"one .*{failure}" if failure else "1 seed")

    def test_default_faults_do_not_demand_that_a_service_writes(self):
        self.project(one={"command": ["sleep", "1000"]})
        told = self.plumbline("sim", "compose.json", "--seeds=15", "--time=1", "--jobs=1",
                              "--check-determinism=0")
        self.assertNotIn("$DATA", told)

    def test_a_start_that_fails_names_the_service_and_not_those_that_wait(self):
        self.variables["START_WITHIN"] = "5"
        waits = {"command": sh(STAYS), "depends_on": {"db": {"condition": "service_healthy"}}}
        self.project(app=waits, db={"command": sh(STAYS), "healthcheck": health("echo why; false")})
        self.assertRegex(self.run_project(code=USAGE),
                         "(?s)within 5 s.*the health check does not succeed for db.*why.*db.log")
        self.project(app=waits, db={"command": sh("echo why; exit 1"), "restart": "always",
                                    "healthcheck": health("false")})
        self.assertRegex(self.run_project(code=USAGE), "(?s)within 5 s.*db.log.*why")

    def test_a_replay_names_a_changed_image(self):
        self.project(one={"command": sh(f"cat /mark || {FAILS}; {STAYS}")})
        self.run_project(code=VIOLATION)
        (run,) = self.folder.glob("out/runs/*")
        self.assertIn("identical", self.plumbline("replay", run, code=VIOLATION))
        self.image("box", entry("mark"))
        self.variables["PATH"] += ":/other"
        changes = self.plumbline("replay", run).partition("since then:")[2]
        self.assertEqual(changes.strip(), "the image of one has changed")

    def test_each_key_without_a_model_is_refused_by_name(self):
        needs = {"depends_on": {"b": {"condition": "service_started"}}}
        self.project(a={"sysctls": {"net.ipv4.tcp_retries2": 3}, "network_mode": "host",
                        "ports": [], "new_key": 1, "deploy": {"restart_policy": {"condition": "x"}},
                        "command": "a string", "restart": "often"})
        told = self.run_project(code=USAGE)
        for key in ("sysctls", "network_mode", "new_key", "deploy", "command", "restart"):
            self.assertIn(f"services.a.{key}: ", told)
        self.assertNotIn("ports", told)
        for services, text in (
                ({"a": needs}, 'depends_on: "b" is no service'),
                ({"b": needs}, "depends_on: leads into a cycle"),
                ({"a": {}}, "services.a.command: is missing"),
                ({"a": {"image": "none:1"}}, "docker save"),
                ({"a": {"command": ["true"], "depends_on": {"b": {"condition": "service_healthy"}}},
                  "b": {"command": ["true"]}}, "b never becomes healthy")):
            with self.subTest(text):
                self.project(**services)
                self.assertIn(text, self.run_project(code=USAGE))

    def test_compose_resolves_yaml_with_the_recorded_variables(self):
        self.project(one={"command": sh(f"echo WORD; {FAILS}; {STAYS}")})
        self.write("Compose.YML", "services: {one: {command: $GREETING}} # such as hello")
        (self.folder / "bin").mkdir()
        self.variables["PATH"] = str(self.folder / "bin")
        for name in ("grep", "sed"):
            (self.folder / "bin" / name).symlink_to(shutil.which(name))
        self.assertIn("config --no-path-resolution --format json >compose.json",
                      self.sim("Compose.YML", code=USAGE))
        self.write("bin/docker", '#!/bin/sh\ncase $* in *--help) echo --format;;\n'
                   '*Compose.YML\\ config\\ --format\\ json)\n'
                   'sed "s/WORD/${GREETING?}/" compose.json;;\nesac')
        (self.folder / "bin/docker").chmod(0o755)
        self.assertIn("GREETING: parameter not set", self.sim("Compose.YML", code=USAGE))
        self.variables["GREETING"] = "hello"
        self.sim("Compose.YML", *CALM, code=VIOLATION)
        self.assertEqual(self.log("one"), "hello\n")
        del self.variables["GREETING"]
        (run,) = self.folder.glob("out/runs/*")
        self.assertIn("identical", self.plumbline("replay", run, code=VIOLATION))

    def test_json_may_be_saved_by_windows(self):
        self.project(one={"command": sh(STAYS)})
        text = json.dumps(json.loads(self.read("compose.json")), indent=2).replace("\n", "\r\n")
        (self.folder / "compose.json").write_text(text, "utf-8-sig")
        self.run_project()
        (self.folder / "compose.json").write_text(text, "utf-16")
        self.run_project()


class WithExample(Case):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.built = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        subprocess.run([sys.executable, EXAMPLE / "build_images.py", "--out", cls.built / "images"],
                       check=True, stdout=subprocess.DEVNULL)

    def setUp(self):
        super().setUp()
        self.variables["XDG_CACHE_HOME"] = str(self.built)
        (self.folder / "images").symlink_to(self.built / "images")
        shutil.copy(EXAMPLE / "compose.json", self.folder)

    def correct(self):
        self.write("compose.json", self.read("compose.json").replace('D": "no"', 'D": "yes"'))


class Example(WithExample):
    def test_the_recorded_run_fails_until_the_application_is_corrected(self):
        shutil.copytree(EXAMPLE / "recorded", self.folder / "recorded")
        self.assertIn('"no payment is booked twice" is false',
                      self.plumbline("replay", "recorded", code=VIOLATION))
        self.correct()
        self.assertIn("the service app has changed", self.plumbline("replay", "recorded"))


class Long(WithExample):
    def test_default_faults_find_the_payment_that_is_booked_twice(self):
        told = self.plumbline("sim", "compose.json", "--seeds=20", "--jobs=1", "--max-failures=1",
                              "--explain=0", "--check-determinism=0", code=VIOLATION)
        self.assertRegex(told, "VIOLATION .*no payment is booked twice")

    def test_the_corrected_application_passes(self):
        self.correct()
        self.plumbline("sim", "compose.json", "--seeds=20")


if __name__ == "__main__":
    support.main("plumbline")
