"""Crashes of a server before its file calls, in seeds and by `crash --server`:
crashes_test.py PROGRAMS TINY_STORE [CLASS]."""

import json

from bugs_test import BUGS
from runs import Case, main_with_store

SERVE = 'exec "$TINY_STORE" serve "$ENGINE" "$BUG"'
RUN = "out/runs/server-calls-0x1"


class AtCalls(Case):
    def crash_at(self, engine, *calls, bug="", script=""):
        """Each of `calls` is the `only` and the `amount` of a fault."""
        self.prepare(engine, bug, script)
        faults = [{"id": number, "kind": "crash-at-call", "at_us": 0, "duration_us": 1000,
                   "nodes": [1], "only": only, "amount": amount}
                  for number, (only, amount) in enumerate(calls, 1)]
        (self.place.path / "calls.json").write_text(json.dumps({
            "name": "calls", "duration_ms": 8000, "quiet_ms": 5000, "cluster": {"nodes": 1},
            "workloads": [{"kind": "set", "clients": 1, "keys": 1, "operations": 1000}],
            "faults": faults}), "utf-8")
        [result] = self.campaign("sim", "calls.json", "--seeds=1", "--explain=0",
                                 "--check-determinism=100")
        return f"{result['verdict']}: {result['sentence']}"

    def test_a_failure_names_the_call_and_shrinks_to_its_fault(self):
        self.assertRegex(self.crash_at("small-log", ("", 30), ("first-start", 2),
                                       bug="creates-in-place"), "^crash: .*meta: Bad message")
        call = "lost power before call 2 of its start, a write of 16 bytes at 0 to $DATA/meta"
        self.assertIn(call, (self.place.path / RUN / "report.html").read_text("utf-8"))
        self.assertIn(call, self.tool("replay", RUN).stdout)
        self.tool("shrink", RUN, "--jobs=1")
        shrunk = json.loads((self.place.path / RUN / "shrunk.json").read_text("utf-8"))
        self.assertEqual([one["id"] for one in shrunk["scenario"]["faults"]], [2])

    def test_what_follows_the_call_in_the_same_step_has_no_effect(self):
        script = ("FAIL_ON_LOG=ahead\n"
                  f"start() {{ [ -e a ] || {{ : >a; : >b; : >c; echo ahead; {SERVE}; }}\n"
                  f"  [ ! -e b ] && [ ! -e c ] && {SERVE}; }}")
        self.assertRegex(self.crash_at("log", ("first-start", 2), script=script),
                         r"^pass: .*crash-at-call \(1\)")

    def test_the_first_start_is_repeated_as_such_and_spares_both_setups(self):
        # The temporary file leaves setup() to each seed.
        script = ("setup() { : >$TMPDIR/x; echo a >a; sync; echo b >b; }\n"
                  "setup_cluster() { mkdir /run/once; sync -f $DATA; }\n"
                  f"start() {{ [ $NODE_RESTARTS = 0 ] && grep b b && {SERVE}; }}")
        self.assertRegex(self.crash_at("log", ("first-start", 1), script=script),
                         r"^pass: .*crash-at-call \(1\)")
        # The start has five calls, and the sixth is the sync of setup_cluster().
        self.assertRegex(self.crash_at("log", ("first-start", 6), script=script),
                         "^indeterminate: no fault of kind crash-at-call reached")

    def test_a_recovery_is_crashed_only_after_another_crash(self):
        recovery = "recovery", 2
        self.assertRegex(self.crash_at("small-log", recovery),
                         "^indeterminate: no fault of kind crash-at-call reached")
        self.assertRegex(self.crash_at("small-log", recovery, ("", 30)),
                         r"^pass: tested: 2 restarts; faults: crash-at-call \(2\)")

    def test_the_named_kind_strikes_often_and_real_refuses_it(self):
        [result] = self.sim("log", "--faults=crash-at-call", "--time=5")
        self.assertEqual(result["verdict"], "pass", self.output)
        self.assertGreater(result["faults"]["crash-at-call"]["struck"], 4)
        ran = self.place.plumbline("real", "--server=server.sh", "--faults=crash-at-call")
        self.assertEqual(ran.returncode, 2)
        self.assertRegex(ran.stderr, "not possible with processes: crash-at-call")


class CrashCase(Case):
    def crash(self, engine, *words, bug="", script=""):
        """Returns a sentence for each identity of a failure."""
        self.prepare(engine, bug, script)
        self.results = self.campaign("crash", "--workload=set", "--keys=1", *words)
        self.assertNotIn("indeterminate", [one["verdict"] for one in self.results], self.output)
        return {one["identity"].removeprefix("server/violation/crash-consistency/"): one["sentence"]
                for one in self.results if one["verdict"] != "pass"}


class Points(CrashCase):
    FEW = "--clients=1", "--rate=2"

    def test_a_correct_store_passes_each_point(self):
        self.assertEqual(self.crash("small-log", *self.FEW), {})
        self.assertRegex(self.output, r"checked (\d\d) of \1 crash points")

    def test_a_mistake_of_the_first_start_is_explained_and_its_fix_is_proved(self):
        found = self.crash("small-log", *self.FEW, bug="creates-in-place")
        self.assertEqual(set(found), {"not-atomic-after-creation-of-meta"})
        self.assertRegex(found["not-atomic-after-creation-of-meta"],
                         r"No sync would help.*the creation of \$DATA/meta.*Bad message")
        [run] = ("out/" + one["run"] for one in self.results if one.get("run"))
        self.tool("replay", run, "--disk=disk")
        self.assertEqual((self.place.path / "disk/data/meta").read_bytes().strip(b"\0"), b"")
        self.assertEqual(self.tool("retest", run, "--jobs=1").returncode, 1)
        self.place.environment["BUG"] = ""
        self.assertEqual(self.tool("retest", run, "--jobs=1").returncode, 0)

    def test_a_recovery_is_crashed_again(self):
        found = self.crash("small-log", *self.FEW, "--max-failures=1", bug="recovers-in-place")
        [(identity, sentence)] = found.items()
        self.assertTrue(identity.startswith("in-recovery/"), identity)
        self.assertRegex(sentence, "second loss of power, in the recovery.* lost")

    def test_an_answer_before_its_sync_counts(self):
        found = self.crash("log", *self.FEW, "--max-failures=1", bug="answers-first")
        self.assertRegex(found["lost-write-of-log"], r"an fsync of \$DATA/log after that call")

    def test_mistakes_end_the_command_before_any_disk(self):
        for script, words, told in (
                ("", ["--fail-calls"], "--fail-calls is not possible with --server"),
                ("", ["--run=true"], "excludes"),
                (f"start() {{ mkdir /run/x; cd /run/x; {SERVE}; }}", [],
                 "the server changes no file"),
                (f"FAIL_ON_LOG=oops\nstart() {{ echo oops; {SERVE}; }}", [],
                 "no pass even without a crash: .*oops")):
            with self.subTest(told):
                self.prepare("log", script=script)
                ran = self.place.plumbline("crash", "--server=server.sh", "--workload=set",
                                           "--keys=1", *words)
                self.assertEqual(ran.returncode, 2)
                self.assertRegex(ran.stderr, told)


class Long(CrashCase):
    # A loss of power alone does not show these.
    NEED_OTHER_FAULTS = {"ignores-failed-sync", "repeats-failed-sync", "recovers-from-cache",
                         "ignores-short-write", "ignores-enospc", "stays-read-only",
                         "orders-by-wall-clock"}
    # A record has to cross the end of a page, and the mapped slots have to leave the first one.
    OPTIONS = {"small-log": ("--time=5",), "mapped": ("--time=15",)}

    def test_a_replay_looks_for_the_saved_call(self):
        self.crash("small-log", *Points.FEW, "--max-failures=1", bug="creates-in-place")
        [run] = ("out/" + one["run"] for one in self.results if one.get("run"))
        with (self.place.path / "server.sh").open("a", encoding="utf-8") as script:
            print(f"start() {{ echo a >>other; {SERVE}; }}", file=script, flush=True)
            moved = self.tool("replay", run)
            print(f"start() {{ mkdir -p d; cd d; {SERVE}; }}", file=script, flush=True)
            gone = self.tool("replay", run)
        self.assertEqual((moved.returncode, gone.returncode), (1, 4), (moved, gone))
        self.assertRegex(moved.stdout, r"number 1 of \$DATA/meta is now call")
        self.assertRegex(gone.stdout, "no longer makes .*plumbline crash --server server.sh")

    def test_each_bug_of_crash_consistency_is_found(self):
        for engine, bugs in BUGS.items():
            for bug in sorted(set(bugs) - self.NEED_OTHER_FAULTS):
                with self.subTest(bug):
                    found = self.crash(engine, *self.OPTIONS.get(engine, ()), "--max-failures=1",
                                       bug=bug)
                    print(f"{bug:24} disk {len(self.results):3}  {' '.join(found)}")
                    self.assertTrue(found)

    def test_no_correct_store_fails(self):
        for engine in (*BUGS, "names"):
            with self.subTest(engine):
                self.assertEqual(self.crash(engine), {})
                print(f"{engine:24} {len(self.results):3} disks")


if __name__ == "__main__":
    main_with_store()
