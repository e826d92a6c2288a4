"""containers_test.py PLUMBLINE [CLASS]: a service of a Compose file is a container."""

import json
import shutil

from harness.cores.inspected import USAGE, VIOLATION
from harness.services.services_test import CALM, FAILS, STAYS, WithImage, health, sh
from support.images import entry, symlink
from support.program import main

KILLS = ("--faults=kill", "--time=4", "--fault-interval=1", "--fault-length=0.1")
HOLDS_4_MIB = "dd if=/dev/urandom bs=4M count=1 | sleep 1000 &"
KILLED = r"a was killed, because it had at least [123]\d.0 MiB of memory, and its limit is 16.0 MiB"


class Services(WithImage):
    def project(self, services):
        all_services = {name: {"image": "box", **one} for name, one in services.items()}
        self.write("compose.json", json.dumps({"name": "own", "services": all_services}))

    def run_project(self, services, *words, code):
        self.project(services)
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        return self.sim("compose.json", *(words or CALM), code=code)

    def lines(self, script, *words, **keys):
        """What a service prints."""
        self.run_project({"a": {"command": sh(f"{script}\n{FAILS}\n{STAYS}"), **keys}}, *words,
                         code=VIOLATION)
        return [" ".join(line.split()) for line in self.log("a").splitlines()]


class Containers(Services):
    def test_it_has_a_control_group_and_the_mark_of_docker(self):
        self.assertEqual(self.lines(
            "cat /proc/self/cgroup /.dockerenv; grep -c ' /sys/fs/cgroup ro.* cgroup2 ' "
            "/proc/1/mountinfo; cd /sys/fs/cgroup; cat cgroup.controllers cpu.max memory.max; "
            "ls memory.c*; stat -fc%t .; ! echo 1 2>/dev/null >memory.max", mem_limit="50000000"),
            ["0::/", "1", "cpuset cpu io memory pids", "max 100000", "50000000", "memory.current",
             "63677270"])

    def test_netstat_and_route_read_its_network(self):
        self.assertEqual(self.lines(
            "httpd -p 127.0.0.1:80; httpd -p 81; sleep 9 | nc 127.0.0.1 80 & sleep 1\n"
            "netstat -tan | awk 'NR > 2 && $5 !~ /:80$/ {print $4, $6}'\n"
            "route -n | grep -c '255.255.255.0 .* eth0'; grep -o '[a-z0]*:' /proc/net/dev"),
            ["127.0.0.1:80 LISTEN", "127.0.0.1:80 ESTABLISHED", ":::81 LISTEN", "1", "lo:",
             "eth0:"])

    def test_its_mounts_have_the_devices_of_their_files(self):
        self.image("box", symlink("etc/mtab", "/proc/mounts"))
        self.assertEqual(self.lines(
            "touch /srv/f; df /srv/f /dev/shm | awk 'NR > 1 {print $6}'; cmp /etc/mtab /proc/mounts"
            "\ngrep -c \" 0:$(stat -c%d /srv/f) / /srv rw\" /proc/self/mountinfo\n"
            "grep -o '/a.*b' /proc/mounts", tmpfs=["/a b"],
            volumes=[{"type": "volume", "source": "data", "target": "/srv"}]),
            ["/srv", "/dev/shm", "1", r"/a\040b"])

    def test_it_has_its_limits_groups_and_shared_memory(self):
        self.assertEqual(self.lines("ulimit -n 65536; ulimit -n; id -G"), ["65536", "0"])
        self.image("box", entry("etc/group", b"mail:x:8:\n"))
        self.assertEqual(self.lines(
            "ulimit -Sn; ulimit -Hn; id -G; dd if=/dev/zero of=/dev/shm/f bs=1M count=2 "
            "2>/dev/null || wc -c </dev/shm/f", ulimits={"nofile": {"soft": 50, "hard": 60}},
            group_add=["mail", "9"], shm_size="1048576"), ["50", "60", "0 8 9", "1048576"])

    def test_each_start_has_the_same_ids_new_shared_memory_and_other_random_numbers(self):
        script = ("mkdir /dev/shm/lock; sleep 1000 & echo $$ $! $PPID >>/ids\n"
                  "od -An -N8 -tx8 /dev/urandom >>/random\n"
                  f"if [ $(wc -l </ids) = 2 ]; then cat /ids /random; {FAILS}; fi; wait")
        one = {"command": sh(script), "healthcheck": health("true")}
        self.run_project({"a": one}, *KILLS, code=VIOLATION)
        first, second, *numbers = self.log("a").splitlines()
        self.assertEqual((first, second, len(set(numbers))), ("1 3 0", "1 3 0", 2))

    def test_process_1_gets_only_the_signals_that_it_handles_and_adopts_orphans(self):
        self.assertEqual(self.lines(
            "trap 'echo handled' USR1; sh -c 'for s in 0 TERM KILL STOP ABRT USR1; do "
            "kill -$s 1; done'; (sleep 9 & echo $! >/id); grep PPid /proc/$(cat /id)/status\n"
            "kill -9 -1; sleep 1; kill -0 $(cat /id) 2>/dev/null || echo reaped"),
            ["handled", "PPid: 1", "reaped"])

    def test_an_init_passes_signals_to_the_server(self):
        self.assertEqual(self.lines("trap 'echo handled' TERM; echo $$ $PPID; kill -9 1; kill 1; "
                                    "echo logged >/proc/1/fd/1", init=True),
                         ["2 1", "handled", "logged"])

    def test_a_health_check_reaches_the_log_of_process_1(self):
        self.image("box", symlink("log", "/proc/1/fd/2"))
        check = health("kill -0 1 && echo $$PPID >/proc/1/fd/1 && echo link >/log && touch /done")
        self.assertEqual(self.lines("until [ -e /done ]; do sleep 0.1; done",
                                    healthcheck=check)[:2], ["0", "link"])

    def test_the_end_of_process_1_ends_the_others(self):
        shared = [{"type": "volume", "source": "all", "target": "/all"}]
        self.run_project({
            "job": {"command": sh("(sleep 1; touch /all/late) & touch /all/done"),
                    "volumes": shared},
            "a": {"command": sh(f"sleep 2; ls /all; {FAILS}; {STAYS}"), "volumes": shared,
                  "depends_on": {"job": {"condition": "service_completed_successfully"}}}},
            "--faults=none", "--time=3", code=VIOLATION)
        self.assertEqual(self.log("a"), "done\n")


class Memory(Services):
    def limit(self, script):
        self.project({"a": {"command": sh(script), "mem_limit": str(16 << 20)}})

    def test_a_leak_is_killed_at_the_same_moment_in_each_replay(self):
        self.limit(f"while [ -e /ran ] && sleep 0.01; do {HOLDS_4_MIB} done; >/ran; {STAYS}")
        told = self.plumbline("sim", "compose.json", *KILLS, "--seed=1", "--jobs=1", "--explain=0",
                              code=VIOLATION)
        self.assertRegex(told, KILLED)
        (run,) = self.folder.glob("out/runs/*")
        for words in ((), ("--strace=a",)):
            self.assertIn("identical", self.plumbline("replay", run, *words, code=VIOLATION))

    def test_memory_that_grows_without_a_wait_or_only_for_a_moment_is_seen(self):
        for line in ("""awk 'BEGIN { for (;;) a[i++] = sprintf("%9999d", i) }'""",
                     "dd if=/dev/zero of=/dev/null bs=20M count=1"):
            with self.subTest(line):
                self.limit(f"{line}; {STAYS}")
                self.assertRegex(self.sim("compose.json", *CALM, code=USAGE), KILLED)

    def test_memory_that_is_released_or_shared_after_a_fork_counts_once(self):
        self.limit("for i in 1 2 3; do dd if=/dev/zero of=/dev/null bs=10M count=1; done\n"
                   "a=$(seq 300000); for i in 1 2 3 4 5 6 7 8 9; do (sleep 1000; :) & done\n"
                   "sleep 1; [ $(cat /sys/fs/cgroup/memory.current) -gt 2000000 ]; wait")
        self.sim("compose.json", *CALM)


if __name__ == "__main__":
    main("plumbline")
