"""What clients see of Debian's etcd-server: history_test.py PROGRAMS.

`plumbline real` starts it, or finds it running. The history must be valid.
Otherwise a checker or a workload is wrong.
"""

import json
import shlex
import unittest
from concurrent import futures

from support import ROOT, Place, etcd, given, main

SCENARIO = ROOT / "scenarios/suites/real/mvcc.json"
FAILOVER = SCENARIO.with_name("failover.json")
LOAD_MS = 3000
# Lease clients wait until all leases have expired, up to 5 s. The run ends with the last client.
QUIET_MS = 60_000
FLAGS = ("--name {name} --data-dir {data} --initial-cluster {initial_cluster}"
         " --listen-client-urls {client_url} --advertise-client-urls {client_url}"
         " --listen-peer-urls {listen_peer_url} --initial-advertise-peer-urls {advertise_peer_url}"
         " --heartbeat-interval 30 --election-timeout 300")


def real(scenario, *words):
    with Place() as place:
        (place.path / "short.json").write_text(json.dumps(scenario), encoding="utf-8")
        return place.plumbline("real", "short.json", *words, "--seed", 1)


def shortened(path, load_ms):
    scenario = json.loads(path.read_text(encoding="utf-8"))
    scenario.update(duration_ms=load_ms + QUIET_MS, quiet_ms=QUIET_MS, faults=[])
    return scenario


def fault(number, kind, at_ms, ms):
    return {"id": number, "kind": kind, "at_us": at_ms * 1000, "duration_us": ms * 1000,
            "nodes": [1], "at_leader": True}


class OnEtcdServer(unittest.TestCase):
    def test_the_history_is_valid(self):
        server = self.enterContext(etcd.Etcd(kind="etcd")).found()
        scenario = shortened(SCENARIO, LOAD_MS)
        scenario["options"]["past_writes"] = 0
        scenario["faults"] = [fault(1, "kill", 1000, 1000)]
        refused = real(scenario, "--target", ",".join(server.servers))
        self.assertEqual(refused.returncode, 2, refused.stdout)
        self.assertIn("has faults, which are refused for the servers of --target", refused.stderr)
        run = real(scenario, "--target", ",".join(server.servers), "--no-faults")
        self.assertEqual(run.returncode, 0, run.stdout + run.stderr)

    def test_launched_servers_lose_their_leader_by_each_fault(self):
        scenario = shortened(FAILOVER, 8000)
        scenario["workloads"][0].update(think_ms=[0, 100], attempt_ms=1000)
        kinds = ("partition", "kill", "pause", "terminate")
        scenario["faults"] = [fault(n + 1, kind, 500 + 2000 * n, 1400)
                              for n, kind in enumerate(kinds)]
        commands = ("/usr/bin/etcd", f"{shlex.quote(str(given.programs))}/plumbd replica")
        with futures.ThreadPoolExecutor() as together:
            runs = together.map(lambda one: real(scenario, "--launch", f"{one} {FLAGS}"), commands)
        for run in runs:
            self.assertEqual(run.returncode, 0, run.stdout + run.stderr)
            for kind in kinds:
                self.assertRegex(run.stdout, rf"(?m)^{kind} +1 +1$")
            self.assertRegex(run.stdout, r"per second, [1-9]\d* changes of the leader")

    def test_a_wrong_command_is_refused(self):
        scenario = shortened(FAILOVER, 1000)
        for command, line in (("etcd {nam}", "--launch has no placeholder {nam}; use"),
                              ("no-such-program {name}", "not found")):
            run = real(scenario, "--launch", command)
            self.assertEqual(run.returncode, 2, run.stdout)
            self.assertIn(line, run.stderr)


if __name__ == "__main__":
    main("programs")
