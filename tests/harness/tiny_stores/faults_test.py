"""What a fault of `sim --server` must meet, and what a server may do after it:
faults_test.py PROGRAMS TINY_STORE."""

import json

from runs import Case, main_with_store

SERVE = 'exec "$TINY_STORE" serve "$ENGINE" "$BUG"'
SHORT = "--time=3"


class Faults(Case):
    def expect(self, pattern, *words, **more):
        """`pattern` is for "verdict: sentence" of the last seed."""
        result = self.sim(*words, **more)[-1]
        self.assertRegex(f"{result['verdict']}: {result['sentence']}", "^" + pattern)
        return result


class Evidence(Faults):
    def test_an_error_of_the_disk_counts_only_if_a_call_fails(self):
        for kind, engine in (("disk-full", "mapped"), ("disk-write-error", "mapped"),
                             ("disk-read-error", "log")):
            with self.subTest(kind):
                self.expect(f"indeterminate: no fault of kind {kind} reached", engine,
                            f"--faults={kind}", SHORT)
        self.expect(r"pass: .*disk-full \(\d\); they caused \d+ failed call", "log",
                    "--faults=disk-full", SHORT)

    def test_a_partition_counts_only_if_it_meets_a_packet(self):
        def calls_n1(times):
            return ("SERVING_NODES=1\n"
                    f"start() {{ for _ in $(seq {times}); do sleep 0.1\n"
                    f'  HOST=${{HOSTS%% *}} "$TINY_STORE" ready || true; done & {SERVE}; }}\n'
                    "FAILOVER_WITHIN=0")
        self.expect("indeterminate: .*no packet met it", "log", "--faults=partition", SHORT,
                    nodes=2, script=calls_n1(1))
        self.expect(r"pass: .*they caused \d+ disturbed packet", "log", "--faults=partition", SHORT,
                    nodes=2, script=calls_n1(100))

    def test_a_step_of_the_clock_counts_only_if_the_wall_clock_is_read(self):
        self.expect("indeterminate: .*read no clock", "log", "--faults=clock-step", SHORT)
        self.expect(r"pass: .*clock-step \(", "log", "--faults=clock-step", SHORT,
                    script=f"start() {{ while sleep 0.3; do date; done & {SERVE}; }}")

    def test_damage_counts_only_if_it_is_read(self):
        script = "FILES_TO_DAMAGE=spare\nsetup() { printf %4096s x >spare; }\n"
        self.expect("indeterminate: .*the damage was not read", "log", "--faults=bit-rot", SHORT,
                    script=script + f"start() {{ head -c 1 spare; {SERVE}; }}")
        self.expect(r"pass: .*they caused \d+ damaged read", "log", "--faults=bit-rot", SHORT,
                    script=script + f"start() {{ cksum spare; {SERVE}; }}")

    def test_a_node_restarts_so_that_it_reads_a_lost_write(self):
        self.expect("violation: .* lost", "log", "--faults=lost-write", SHORT)

    def test_a_loss_of_power_counts_for_writes_to_a_mapping_and_for_names(self):
        for engine in ("mapped", "names"):
            with self.subTest(engine):
                self.expect(r"pass: .*power-loss \(", engine, "--faults=power-loss", SHORT)

    def test_an_error_of_the_disk_lasts_until_a_call_meets_it(self):
        self.expect("liveness: ", "refusing-log", "--faults=disk-full", "--fault-length=0.1",
                    "--rate=1", SHORT, bug="stays-read-only", seeds=4, script="RECOVER_WITHIN=5")


class Reactions(Faults):
    def test_a_server_may_refuse_writes_after_a_failed_sync_until_it_is_restarted(self):
        self.expect(r"pass: .* restarts?; faults: disk-sync-error", "refusing-log",
                    "--faults=disk-sync-error", SHORT, script="RECOVER_WITHIN=10")

    def test_a_segmentation_fault_must_name_the_error(self):
        def crashes(redirection):
            return f"start() {{ ({SERVE}) {redirection} || kill -SEGV $$; }}"
        self.expect("pass", "log", "--faults=disk-sync-error", SHORT, script=crashes(""))
        self.expect("crash", "log", "--faults=disk-sync-error", SHORT,
                    script=crashes("2>/dev/null"))

    def test_an_error_that_no_call_has_met_is_no_cause_for_an_exit(self):
        self.expect("crash", "log", "--faults=disk-read-error", SHORT,
                    script=f"start() {{ [ $NODE_RESTARTS = 0 ] || {SERVE}; ({SERVE}) & sleep 6; }}")

    def test_the_only_node_may_stay_down_after_corruption_but_not_answer_wrongly(self):
        result = self.expect("pass: .*no node served its damaged files", "files",
                             "--faults=bit-rot,kill", SHORT)
        self.assertIn("durability is not established", " ".join(result["notes"]))
        self.assertNotRegex(self.output, "checked for.*durability")
        self.expect("violation", "files", "--faults=bit-rot", SHORT, bug="no-checksum")


class FileSystem(Faults):
    def saved(self, name):
        [path] = self.place.path.glob(f"out/runs/*/{name}")
        return path.read_text("utf-8")

    def test_a_failure_says_whether_it_needs_posix(self):
        words = "--file-system=posix", "--faults=power-loss", SHORT
        for engine, bug, note in (("log", "no-sync", "also fails with what ext4 and XFS can leave"),
                                  ("names", "unsynced-create", "passed with what ext4 and XFS")):
            with self.subTest(bug):
                self.expect("violation", engine, *words, bug=bug, seeds=5)
                for text in (self.output, self.saved("report.html"), self.saved("verdict.json")):
                    self.assertIn(note, text)
                run = json.loads(self.saved("run.json"))
                self.assertEqual(run["scenario"]["disk"]["file_system"], "posix")

    def test_other_commands_refuse_the_option(self):
        self.sim("log", "--faults=none", "--time=1")
        for words, told in ((("real", "--server=server.sh"), "use sim --server"),
                            (("sim",), "requires --server or --launch")):
            ran = self.place.plumbline(*words, "--file-system=posix")
            self.assertEqual(ran.returncode, 2)
            self.assertIn(told, ran.stderr)


if __name__ == "__main__":
    main_with_store()
