"""What scripts and clients can do and get wrong: scripts_test.py PROGRAMS [CLASS]."""

import json

from real_runs import (INDETERMINATE, PASSED, USAGE, VIOLATION, Case, fault, main_with_hosts,
                       workload, write_scenario)

LOOP = "for line in sys.stdin:\n"


class ToyCase(Case):
    def scenario(self, faults=(), seconds=2, nodes=1, load=None, **more):
        return write_scenario(self.place, seconds, faults, cluster={"nodes": nodes},
                              workloads=[load or workload("set", nodes)], **more)


class Rehearsal(ToyCase):
    def refusal(self, more="", **edits):
        return self.real(self.toy(more, **edits), self.scenario(), code=USAGE)

    def test_a_client_that_does_not_flush(self):
        self.assertIn("flush each answer",
                      self.refusal("unset PYTHONUNBUFFERED", client=(", flush=True", "")))

    def test_a_client_that_throws_on_reads(self):
        self.assertRegex(self.refusal(client=(LOOP, LOOP + "    assert 'read' not in line\n")),
                         "(?s)no read succeeds at n1 .the client has ended.*AssertionError")

    def test_a_client_that_returns_text_for_numbers(self):
        self.assertIn("must be an integer", self.refusal(
            client=("return results", "return [list(map(str, one)) for one in results]")))

    def test_a_misspelt_command_in_ready(self):
        self.assertRegex(self.refusal("ready() { pingg | grep PONG; }"),
                         r"(?s)ready\(\) does not succeed for n1.*pingg: not found")

    def test_a_server_in_the_background(self):
        self.assertRegex(self.refusal("start() { sleep 100 & }"), "foreground.*n1.log")

    def test_a_client_may_start_slowly_and_open_its_input_by_name(self):
        slow = "import time\ntime.sleep(3)\nfor line in open('/dev/stdin'):\n"
        self.real(self.toy(client=(LOOP, slow)),
                  self.scenario(load=workload("set", 1, timeout_ms=2000)), code=PASSED)

    def test_the_ends_of_a_client_are_counted(self):
        throws = "for n, line in enumerate(sys.stdin):\n    assert n < 2\n"
        self.assertRegex(self.real(self.toy(client=(LOOP, throws)), self.scenario(), code=PASSED),
                         r"(?s)\d  the client has ended with exit code 1.*ended by themselves")


class Untested(ToyCase):
    def test_settings_without_effect_are_refused(self):
        scenario = self.scenario(disk={"capacity_kib": 4}, network={"loss_ppm": 5},
                                 load=workload("set", value_bytes=9, served_within_ms=9))
        self.assertRegex(self.real(self.toy(), scenario, code=USAGE),
                         "loss_ppm.*capacity_kib.*value_bytes.*served_within_ms")

    def test_wrong_options_are_refused_before_the_run(self):
        for option, reason in (("--level=serializable", "does not fit the workload register"),
                               ("--level=convergence", "never sends"),
                               ("--level=long-fork", "never sends"),
                               ("--level=counter-bounds", "the check of another one"),
                               ("--workload=sett", "nearest known one is 'set'"),
                               ("--faults=partiton", "nearest known one is 'partition'"),
                               ("--faults=remove-member", "add_member()"),
                               ("--faults=disk-slow", "choose others")):
            self.assertIn(reason, self.real(self.toy(), option, code=USAGE))

    def test_a_clock_that_only_a_helper_reads(self):
        script = self.toy("""start() { (while sleep 0.2; do date; done) &
                             exec env -u LD_PRELOAD python3 "$HERE/toy_server.py"; }""")
        self.assertIn("do not read their clocks", self.real(
            script, self.scenario([fault("clock-step", 1, amount=9000)]), code=INDETERMINATE))


class Ends(ToyCase):
    def test_sigterm_reaches_a_server_without_exec_and_it_may_exit_with_143(self):
        handler = ("store = Store()", "import signal\nstore = Store()\n"
                   "signal.signal(15, lambda *_: [os.write(1, b'bye'), os._exit(143)])")
        for more in ("", 'start() { python3 "$HERE/toy_server.py"; echo ended; }'):
            self.real(self.toy(more, toy_server=handler),
                      self.scenario([fault("terminate", 0, 2)]), code=PASSED)
            self.assertIn("bye", self.read("nodes/n1.log"))

    def test_a_replica_may_abort_over_a_damaged_file(self):
        script = self.toy('FILES_TO_DAMAGE="$DATA/s?al"\n'
                          "setup() { touch journal; echo good | tee a b c >seal; }",
                          toy_server=("store = Store()", "store = Store()\n"
                                      "open('seal', 'rb').read() == b'good\\n' or os.abort()"))
        for faults in ([fault("bit-rot", 0, 0, [2], amount=1), fault("kill", 1, nodes=[2])],
                       [fault("truncate-file", 1, nodes=[2], amount=2)]):
            told = self.real(script, self.scenario(faults, nodes=2), code=PASSED)
            self.assertIn("n2 was out of service", told)
            self.assertRegex(self.read("report.html"), r"at byte \d of seal")


class Features(ToyCase):
    def test_new_writes_a_pair_that_runs_with_one_report(self):
        self.place.run(self.place.programs / "plumbline", "new", "--server", "my server")
        told = self.real("--server=my server/server.sh", "--workload=set", "--nodes=2", "--time=3",
                         "--faults=partition,power-loss,client-pause", "--seeds=2", code=PASSED)
        self.assertRegex(told, r"(?s)2 hosts for 3 s.*first write from end.*server +2 +2 .*suite")

    def test_a_loss_is_found_at_a_weak_level_and_is_on_the_page(self):
        run = (self.toy(), "--level=read-committed", self.scenario(
            [fault("power-loss", 1.5)], quiet_ms=30_000, load=workload("rw-register", keys=50)))
        self.real(*run, code=VIOLATION, BUG="loses-tail")
        self.assertRegex(self.read("report.html"),
                         r"(?s)<h1>[^\n]*\d+ of \d+ acknowledged transactions were lost, all at n1"
                         r".*server.sh.*BUG=loses-tail.*>leader<.*>down<.*mark-lost")
        self.assertRegex(self.real(*run, "--may-lose-writes", code=PASSED), "note: .* were lost")

    def test_the_functions_of_a_script_run_in_their_places(self):
        script = self.toy("""folder=$DATA
note() { echo "$@" >>"$HERE/notes"; }
setup_cluster() { note up; }
fault_crash() { note crash "$(uname -n)"; [ "$folder" = "$PWD" ]; kill -KILL -1; }
cure_crash() { note cure; }
remove_member() { note remove "$NODE" "$OTHER_MEMBERS"; }
add_member() { note add "$NODE" "$JOINS"; }""")
        faults = [fault("own", 0, 2, [2], only="crash"), fault("remove-member", 4, 1, [3])]
        self.real(script, self.scenario(faults, 6, 3), code=PASSED)
        self.assertEqual((self.place.path / "notes").read_text("utf-8").splitlines(),
                         ["up", "crash n2", "cure", "remove 3 192.0.2.1 192.0.2.2", "add 3 yes"])

    def test_readers_only_read(self):
        self.real(self.toy(), self.scenario(load=workload("register", 2), options={"readers": 1}),
                  code=PASSED)
        events = map(json.loads, self.read("history.jsonl").splitlines())
        self.assertEqual({one["function"] for one in events
                          if one.get("type") == "call" and one["process"] == 2}, {"read"})


if __name__ == "__main__":
    main_with_hosts("programs")
