"""Known answers about other servers, and mistakes with --server: servers_test.py PROGRAMS."""

import json

from real_runs import (INDETERMINATE, PASSED, SERVERS, USAGE, VIOLATION, Case, fault,
                       main_with_hosts, workload, write_scenario)
from support import until

REDIS, POSTGRES, ETCD = (f"--server={SERVERS / name}.sh" for name in ("redis", "postgres", "etcd"))
ONE = {"nodes": 1}


class Redis(Case):
    def test_without_syncs_only_a_loss_of_power_loses_writes(self):
        told = self.real(REDIS, SERVERS / "power-loss.json", code=VIOLATION, APPENDFSYNC="no")
        self.assertRegex(told, r"violation \(set")
        self.assertRegex(self.read("report.html"), "(?s)power-loss of n1 begins.*Ready to accept")
        self.assertIn("<failure", (self.place.path / "out/junit.xml").read_text("utf-8"))
        shrunk = self.place.run(self.place.programs / "plumbline", "shrink",
                                "out/runs/power-loss-0x1", text=True, timeout=None)
        self.assertRegex(shrunk.stdout, "2 faults -> 1 fault; the rest fails in [1-5] of 5 runs")
        self.assertEqual(json.loads(self.read("shrunk.json"))["faults"][0]["kind"], "power-loss")

    def test_with_syncs_nothing_is_lost(self):
        self.real(REDIS, SERVERS / "power-loss.json", "--keep-data", code=PASSED)
        self.assertIn("SADD", self.read("nodes/n1/**/*.aof"))
        counts = write_scenario(self.place, 4, [fault("power-loss", 3)], cluster=ONE,
                                workloads=[workload("counter")])
        self.real(REDIS, counts, code=PASSED)

    def test_an_own_workload(self):
        run = (f"--server={SERVERS}/tickets.sh", "--nodes=1", "--faults=power-loss", "--time=6")
        self.real(*run, code=PASSED)
        self.assertIn("violation (own-check)", self.real(*run, code=VIOLATION, APPENDFSYNC="no"))

    def test_a_replica_that_is_cut_off_gives_stale_reads(self):
        self.assertIn("not linearizable",
                      self.real(REDIS, SERVERS / "partition.json", code=VIOLATION))


class Postgres(Case):
    def test_repeatable_read_is_snapshot_isolation_with_write_skew(self):
        self.place.environment["ISOLATION"] = "repeatable read"
        run = ("real", POSTGRES, SERVERS / "transactions.json", "--seed=1", "--level=serializable")
        until(lambda: self.place.plumbline(*run).returncode != PASSED)
        self.assertIn("G2-item", self.read("verdict.json"))
        weaker = self.place.run(self.place.programs / "plumbline", "check",
                                "out/runs/transactions-0x1/history.jsonl",
                                "--level=snapshot-isolation")
        self.assertEqual(weaker.returncode, PASSED, weaker.stdout)

    def test_serializable_passes(self):
        self.real(POSTGRES, SERVERS / "transactions.json", "--level=serializable", code=PASSED)
        faults = [fault("clock-step", 1, amount=-3_600_000), fault("pause", 2), fault("kill", 4)]
        bank = write_scenario(self.place, 5, faults, cluster=ONE, workloads=[workload("bank")])
        self.real(POSTGRES, bank, code=PASSED)


class Etcd(Case):
    def test_it_passes_but_its_clock_cannot_be_reached(self):
        faults = [fault("clock-step", 1, amount=5000), fault("kill", 3, at_leader=True),
                  fault("power-loss", 6)]
        scenario = write_scenario(self.place, 8, faults, workloads=[workload("register")])
        self.assertIn("cannot make clock-step; its servers do not read their clocks",
                      self.real(ETCD, scenario, code=INDETERMINATE))


class Mistakes(Case):
    IDLE = "start() { exec sleep 1000; }\nready() { true; }\n"

    def refusal(self, text, *flags, encoding="utf-8"):
        (self.place.path / "my server's.sh").write_text(text, encoding)
        return self.real("--server=my server's.sh", SERVERS / "power-loss.json", *flags, code=USAGE)

    def test_in_the_file(self):
        self.assertIn("must define ready() client()", self.refusal("start() { true; }"))
        self.assertIn("is no script of sh", self.refusal("start() {"))
        self.assertIn("must define client()", self.refusal(self.IDLE, encoding="utf-16"))
        self.assertIn("serializable", self.refusal(self.IDLE, "--level=serialisable"))
        self.assertIn("no-such-server: not found", self.refusal(
            "start() { no-such-server; }\nready() { false; }\nclient() { true; }"))

    def test_the_first_line_chooses_the_shell(self):
        rest = "start() { [[ $NODE ]] && no-such-server; }\nready() { false; }\nclient() { true; }"
        self.assertIn("no-such-server: command not found", self.refusal("#!/bin/bash\n" + rest))
        self.assertIn("begins with #!/bin/zsh", self.refusal("#!/bin/zsh\n" + rest))

    def test_a_client_that_cannot_run_is_no_failure_of_the_server(self):
        self.assertRegex(self.refusal(self.IDLE + "client() { no-such-client; }"),
                         r"has never answered; .*/c\d.log")

    def test_of_the_client_also_with_a_byte_order_mark_and_cr_lf(self):
        for answer, reason in (("hello", "no JSON object"), ('{"type": "OK"}', "must be ok, fail"),
                               ('{"type": "ok", "results": 1}', "must be a list")):
            text = f"{self.IDLE}client() {{ while read line; do echo '{answer}'; done; }}\n"
            self.assertIn(reason, self.refusal(text.replace("\n", "\r\n"), encoding="utf-8-sig"))


if __name__ == "__main__":
    main_with_hosts("programs")
