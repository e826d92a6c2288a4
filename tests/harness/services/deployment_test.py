"""deployment_test.py PLUMBLINE [CLASS]: the names of containers, and the faults of a deployment."""

import json

import support
from harness.cores.inspected import INDETERMINATE, PASSED, USAGE, VIOLATION
from harness.services.services_test import FAILS, SET_UP, STAYS, WithProject, health, sh
from support.images import entry, symlink

SERVES = "cd /tmp; hostname >name; exec httpd -f"
STOPS = "trap exit TERM; while :; do sleep 99 & wait; done"
DATA = {"type": "volume", "source": "data", "target": "/data"}
ALL = {"type": "volume", "source": "all", "target": "/all"}


class Names(WithProject):
    def test_a_service_has_the_names_that_docker_gives_it(self):
        line = ("for name in own-db-1 db.own_default db. DB outside; do wget -qO- $name/name\n"
                "done; nslookup 10.1.0.9 | grep -o 'own-db.*'\n"
                "grep -v db /etc/hosts; cat /etc/resolv.conf\n"
                f"! nslookup example.org >/dev/null; {FAILS}; {STAYS}")
        self.project(
            app={"command": sh("sleep 1; " + line), "dns": ["1.1.1.1"], "dns_search": ["corp"],
                 "extra_hosts": ["outside=10.1.0.9", "me:127.0.0.1"], "stop_signal": "sigterm",
                 "sysctls": {"net.core.somaxconn": 1024}},
            db={"command": sh(SERVES), "networks": {"default": {"ipv4_address": "10.1.0.9"}}})
        self.run_project(code=VIOLATION)
        self.assertEqual(
            self.log("app"),
            "db\n" * 5 + "own-db-1.own_default\n127.0.0.1\tlocalhost\n"
            "::1\tlocalhost ip6-localhost ip6-loopback\n10.1.0.9\toutside\n127.0.0.1\tme\n"
            "10.1.0.2\tapp\nnameserver 127.0.0.11\noptions ndots:0\nsearch corp\n")

    def test_networks_keep_services_apart(self):
        asks = ("sleep 1; for name in api db 10.1.0.9; do wget -qO- $name/name 2>/dev/null || "
                "echo no $name; done; ")
        self.project(
            front={"command": sh(f"{asks}{FAILS}; {STAYS}"), "networks": {"outer": None}},
            api={"command": sh(f"({asks}) & {SERVES}"), "networks": {"outer": None, "inner": None}},
            db={"command": sh(SERVES), "networks": {"inner": {"ipv4_address": "10.1.0.9"}}})
        self.run_project("--faults=none", "--time=9", code=VIOLATION)
        self.assertEqual(self.log("front"), "api\nno db\nno 10.1.0.9\n")
        self.assertEqual(self.log("api"), "api\ndb\ndb\n")

    def test_a_name_leads_to_the_replicas_that_run(self):
        count = "nslookup -type=a web | grep -c '^Name'"
        self.project(
            app={"command": sh(f"{count}; sleep 5; {count}; wget -qO- own-web-3/name\n"
                               f"{FAILS}; {STAYS}"),
                 "depends_on": {"web": {"condition": "service_started"}}},
            web={"command": sh(f"[ $(hostname) != web-2 ] || exec sleep 3; {SERVES}"),
                 "deploy": {"replicas": 3}})
        self.run_project("--faults=none", "--time=9", code=VIOLATION)
        self.assertEqual(self.log("app"), "3\n2\nweb-3\n")

    def test_a_pass_names_what_it_has_not_tested(self):
        self.project(one={"command": sh(f"$ANTITHESIS_STOP_FAULTS 1; {SET_UP}{STAYS}"),
                          "cpus": 0.5, "cap_drop": ["ALL"]})
        told = self.run_project()
        self.assertIn("cap_drop has no model, so one ran without that limit", told)
        self.assertRegex(told, "one leads the test, .*plumbline.spared")

    def test_the_terminal_only_counts_the_commands_that_no_seed_has_run(self):
        self.image("own", *(entry(f"opt/antithesis/test/v1/t{number}/finally_it", b"#!/bin/sh\n",
                                  mode=0o755) for number in range(5)))
        self.project(one={"image": "own", "command": sh(SET_UP + STAYS)})
        told = self.run_project(code=INDETERMINATE)
        self.assertRegex(told, r"properties: 4 never reached, 1 held\n +held .*t1/finally_it.*\n"
                               r"\.\.\. and 4 more")

    def test_wrong_values_are_named(self):
        for more, text in (({"mem_limit": "lots"}, 'mem_limit: "lots" is no size'),
                           ({"ulimits": {"files": 1}}, '"files" is no limit of Linux'),
                           ({"extra_hosts": ["a=b"]}, '"a=b" is not NAME=ADDRESS'),
                           ({"scale": 65}, "65 is no number from 0 to 64"),
                           ({"labels": {"plumbline.upgrade": "none"}}, "plumbline.upgrade: ")):
            with self.subTest(text):
                self.project(one={"command": sh(STAYS), **more})
                self.assertIn(text, self.run_project(code=USAGE))


class Faults(WithProject):
    def file_of_seed(self, seed, name):
        (scenario,) = (path for path in self.folder.glob("out/*.json") if path.stem != "suite")
        self.plumbline("replay", f"--seed={seed}", f"--scenario={scenario}", f"--out=seed{seed}")
        return self.read(f"seed{seed}/{name}")

    def test_default_faults_send_the_stop_signal(self):
        self.project(one={"command": sh(f"{SET_UP}fail() {{ {FAILS}; }}; " +
                                        STOPS.replace("exit", "fail"))})
        self.run_project("--time=3", code=VIOLATION)

    def test_a_container_has_its_grace_period_and_no_more(self):
        for period, code in (("4s", VIOLATION), ("2s", PASSED)):
            ends = f"{SET_UP}end() {{ sleep 3; {FAILS}; }}; " + STOPS.replace("exit", "end")
            self.project(one={"command": sh(ends), "stop_grace_period": period})
            told = self.run_project("--faults=terminate", "--fault-length=0.1", "--time=3",
                                    code=code)
        self.assertIn("one did not end at its stop signal, and was killed", told)
        self.assertRegex(self.result()["sentence"], r"[1-9]\d* restart")

    def test_a_new_container_has_only_its_volumes_and_another_address(self):
        self.image("own", entry("old", b"of the image\n"), entry("data/gone"), entry("srv/x/seed"),
                   symlink("link", "srv"), Volumes={"/declared": {}})
        line = (f"{SET_UP}hostname -i >>/data/addresses; if [ -e /data/kept ]; then cat /old\n"
                f"ls /data /declared /link/x /tmp; sort -u /data/addresses | wc -l; {FAILS}; fi\n"
                "mkdir -p /tmp/a/b; rm -f /old /data/gone\n"
                f"touch /data/kept /declared/kept /link/x/kept /tmp/a/b/lost; {STOPS}")
        self.project(one={"image": "own", "command": sh(line),
                          "volumes": [DATA, {"type": "volume", "target": "/link/x"}]})
        self.run_project("--faults=replace", "--time=2", code=VIOLATION)
        self.assertRegex(self.log("one"), "^of the image\n/data:\naddresses\nkept\n\n"
                         "/declared:\nkept\n\n/link/x:\nkept\nseed\n\n/tmp:\n2\n")

    def test_an_upgrade_runs_the_job_and_then_replaces_one_replica_at_a_time(self):
        notes = "echo $(hostname) $V $(cat /version /data/version) >>/all/starts"
        for name, version in (("old", "1"), ("new", "2")):
            files = (entry(path, version.encode() + b"\n") for path in ("version", "data/version"))
            self.image(name, *files, Env=["PATH=/bin", "V=" + version])
        two = {"image": "old", "labels": {"plumbline.upgrade": "new"},
               "volumes": [ALL, {"type": "volume", "target": "/data"}]}
        self.project(
            migrate={**two, "command": sh("sleep 1; " + notes)},
            app={**two, "command": sh(f"{notes}; {STOPS}"), "scale": 2,
                 "healthcheck": health("true"),
                 "depends_on": {"migrate": {"condition": "service_completed_successfully"}}},
            tests={"command": sh(f"{SET_UP}exec tail -F /all/starts 2>/dev/null"),
                   "volumes": [ALL]})
        self.run_project("--faults=upgrade", "--time=3")
        orders = set()
        for seed in range(1, 7):
            orders.add(tuple(self.file_of_seed(seed, "nodes/tests.log").splitlines()[3:]))
        onward = ("migrate 2 2 1", "app-1 2 2 1", "app-2 2 2 1")
        back = {(*onward, "app-2 1 1 1", "app-1 1 1 1"), (*onward[:2], "app-1 1 1 1")}
        self.assertIn(onward, orders)
        self.assertTrue(set() < orders - {onward} <= back, orders)

    def test_an_upgrade_needs_a_second_image(self):
        self.project(one={"command": sh(STAYS)})
        self.assertIn("plumbline.upgrade", self.run_project("--faults=upgrade", code=USAGE))

    def test_a_fault_stays_with_its_service_although_only_another_one_syncs(self):
        idle = {"command": sh(SET_UP + STOPS)}
        writes = "while sleep 0.5; do echo >/tmp/a; sync /tmp/a; mv /tmp/a /tmp/b; done"
        self.project(a=idle, b=idle, writer={"command": sh(writes)})
        self.run_project("--faults=kill,pause", "--time=6")
        for seed in range(1, 5):
            began = json.loads(self.file_of_seed(seed, "verdict.json"))["faults"]
            planned = json.loads(self.read(f"seed{seed}/run.json"))["scenario"]["faults"]
            self.assertEqual([one["nodes"] for one in began],
                             [[("a", "b", "writer")[node - 1] for node in one["nodes"]]
                              for one in planned])

    def test_no_fault_waits_for_the_disk_of_a_service_without_files(self):
        self.project(one={"command": sh(SET_UP + STAYS)})
        self.run_project("--faults=disk-sync-error", "--time=2", code=INDETERMINATE)
        self.assertLess(self.result()["virtual_ms"], 10_000)


if __name__ == "__main__":
    support.main("plumbline")
