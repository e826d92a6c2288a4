"""cores_test.py PLUMBLINE [CLASS]: gdb opens the cores of `replay --core` and of crashes, and
`replay --exec` runs a command on a host."""

import json
import os
import re
import shlex
import shutil
import subprocess

import support
from inspected import (ALONE, ECHO, HERE, INDETERMINATE, INFRASTRUCTURE, PASSED, USAGE, VIOLATION,
                       Case)

BUILD = (f"cc -g -shared -fPIC -DLIBRARY {HERE}/ticker.c -o libticker.so && "
         f"cc -g -pthread {HERE}/ticker.c -L. -lticker -o ticker")
TICKER = "env LD_LIBRARY_PATH=. ./ticker"
HASH = "trace_hash_so_far"
TOY = 'python3 "$HERE/toy_server.py"'


class Debugged(Case):
    def build(self, line=BUILD):
        subprocess.run(line, shell=True, cwd=self.folder, check=True)

    def gdb(self, command, *lines):
        """Runs the gdb command as it was printed."""
        words = [*shlex.split(command), "-nx", "-batch", "-iex=set auto-load python-scripts off"]
        done = subprocess.run([*words, *(f"-ex={line}" for line in lines)], cwd=self.folder,
                              env={**self.variables, "HOME": self.folder}, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        # gdb also complains about the sources of the C library.
        self.assertNotRegex(done.stdout, r"warning: (?!\d+\t)|Cannot |Can't ")
        return done.stdout

    def values(self, command, *expressions):
        printed = self.gdb(command, *(f"p {one}" for one in expressions))
        return re.findall(r"^\$\d+ = (.*)", printed, re.M)

    def stop(self, *words, code=PASSED):
        return json.loads(self.replay_seed("--format=json", *words, code=code).splitlines()[0])

    def core_of(self, program, stopped):
        (core,) = (one for one in stopped["cores"] if re.match(program, one["command"]))
        return core

    def assert_ticker(self, command, ticks):
        self.assertEqual(
            self.values(command, "ticks", "zeroed", "of_library", "own", "own_of_library",
                        "*shared@6", "untouched[1 << 29]", "untouched[1 << 28]"),
            [str(ticks), "0", "77", "1", "77", '"to all"', "117 'u'", "0 '\\000'"])
        threads = self.gdb(command, "thread apply all -ascending -q p own",
                           "thread apply all -ascending bt")
        self.assertRegex(threads, r"(?s) = 1\n.* = 2\n.* = 3\n.* = 4\n.* in main .*"
                         r" in wait_in_read .* in wait_in_poll .* in wait_for_lock ")
        self.assertNotIn("??", threads)


class Cores(Debugged):
    def test_each_process_of_a_server_has_a_core_with_the_values_of_that_moment(self):
        self.build()
        self.toy(f'start() {{ (cd "$HERE"; exec {TICKER}) & exec {TOY}; }}')
        self.sim(*ALONE, "--faults=none")
        for until, ticks in (("450ms", 4), ("1.25s", 12)):
            stopped = self.stop(f"--until={until}", "--core=n1")
            self.assertEqual(len(stopped["cores"]), 2)
            core = self.core_of("./ticker", stopped)
            self.assert_ticker(core["gdb"], ticks)
            self.assertLess(os.stat(core["file"]).st_size, 2 << 20)
            with open(core["file"], "rb") as file:
                self.assertFalse(b"~" * 4096 in file.read(), "it has a page with MADV_DONTDUMP")
        self.assertEqual(stopped[HASH], self.stop("--until=1.25s")[HASH])
        self.assertIn("Py_RunMain", self.gdb(self.core_of("python3", stopped)["gdb"], "bt"))
        # A command lets the run go on, so it shows what the writing of the cores has changed.
        later = ("--until=1s", "--exec", "n1", "sleep 1")
        self.assertEqual(self.stop(*later, "--core=n1")["exec"], self.stop(*later)["exec"])

    def test_a_maelstrom_node_has_cores(self):
        self.build()
        self.node(start=f"import subprocess; subprocess.Popen({TICKER.split()})")
        self.sim(*ECHO)
        stopped = self.stop("--until=750ms", "--core=n0")
        self.assert_ticker(self.core_of("./ticker", stopped)["gdb"], 7)
        self.assertEqual(self.stop("--core=n0")["trace_hash"], self.result()["trace_hash"])
        self.assertIn("--exec needs a host",
                      self.replay_seed("--until=1s", "--exec", "n0", "ls", code=USAGE))

    def test_a_program_that_only_the_host_has_is_copied(self):
        self.build()
        self.sim(f"--run=cp *ticker* $DATA; cd $DATA; {TICKER} & sleep 1", "--faults=none")
        told = self.replay_seed("--until=550ms", "--core=n1")
        self.assert_ticker(re.search(r"\./ticker\n  (gdb .*)", told)[1], 5)

    def test_a_deadlock_has_cores_at_the_end_of_its_run(self):
        self.node(start="import threading; lock = threading.Lock()", on_echo="lock.acquire()")
        self.sim(*ECHO, code=VIOLATION)
        run = f"out/{self.result()['run']}"
        self.assertFalse((self.folder / run / "cores").exists())
        told = self.plumbline("replay", run, "--core=n0", code=VIOLATION)
        self.assertIn("identical to the recorded run", told)
        command = re.search(f"gdb .* {run}/cores/end/.*", told)[0]
        self.assertIn("PyThread_acquire_lock", self.gdb(command, "bt"))

    def test_mistakes_are_named(self):
        self.sim("--run=sleep 1", "--faults=none")
        self.write("file", "")
        for words, told in ((["--core=n7"], "only the nodes n1"),
                            (["--core="], "--core"),
                            (["--core=n1"], "no process at 1.0"),
                            (["--exec", "n1", "ls"], "--until"),
                            (["--until=1ms", "--exec", "n1"], "--exec"),
                            (["--until=1ms", "--exec", "n1", ""], "--exec"),
                            (["--until=1ms", "--exec", "ls", "n1"], "only the nodes n1"),
                            (["--until=5s", "--exec", "n1", "ls"], "down at 1.0")):
            with self.subTest(words):
                self.assertIn(told, self.replay_seed(*words, code=USAGE))
        (self.folder / "out/cores").write_text("no folder", "utf-8")
        self.assertIn("cannot create",
                      self.replay_seed("--until=0.5s", "--core=n1", code=INFRASTRUCTURE))
        self.assertIn("start the replay itself in a debugger",
                      self.plumbline("replay", "--seed=1", "--core=n1", code=USAGE))


class Crashes(Debugged):
    def fail_seed(self, *words):
        told = self.sim(*words, code=VIOLATION)
        self.run_folder = f"out/{self.result()['run']}"
        return told

    def assert_crashed(self, told, ticks):
        self.assertEqual(list(self.folder.glob("out/**/*.core")), [])
        asked = re.search(r"for its core file, run: \S*plumbline (.* --core n\d)", told)[1]
        written = self.plumbline(*shlex.split(asked), code=VIOLATION)
        command = re.search(r"fatal signal 11.*\n  (gdb .*)", written)[1]
        self.assertRegex(self.gdb(command, "bt", "p ticks", "p $_siginfo.si_signo"),
                         rf"(?s)SIGSEGV.*write_through \(pointer=0x0.* main .*= {ticks}\n.*= 11\n")
        return command

    def test_a_server_has_a_core_on_request(self):
        self.build()
        self.toy(f'start() {{ {TOY} & cd "$HERE"; {TICKER} 15; }}')
        self.assert_ticker(self.assert_crashed(self.fail_seed(*ALONE, "--faults=none"), 15), 15)
        self.assertIn("--core n1", self.read(f"{self.run_folder}/report.html"))

    def test_a_maelstrom_node_has_a_core_on_request(self):
        self.build()
        self.node(on_echo=f"os.execvp('env', {TICKER.split()} + ['2'])")
        self.assert_crashed(self.fail_seed(*ECHO), 2)

    def test_a_check_and_a_preflight_have_a_core_on_request(self):
        self.build()
        work = "--run=echo a >$DATA/a; echo b >$DATA/b"
        told = self.crash(work, f"--check={TICKER} 1", code=USAGE)
        self.assert_crashed(told, 1)
        shutil.rmtree(self.folder / "out")
        check = f"--check=[ ! -e $DATA/a ] || [ -s $DATA/a ] || {TICKER} 3"
        self.assert_crashed(self.crash(work, check, code=VIOLATION), 3)

    def test_a_large_core_is_whole(self):
        self.build()
        command = self.assert_crashed(self.fail_seed(f"--run={TICKER} 1 80", "--faults=none"), 1)
        self.assertEqual(self.values(command, "ballast[(80 << 20) - 1]"), ["98 'b'"])

    def test_a_pass_offers_none(self):
        self.build()
        self.assertNotIn("--core", self.sim(f"--run={TICKER} 1; true", "--faults=none"))
        self.assertEqual(list(self.folder.glob("**/cores")), [])


class Exec(Debugged):
    def test_a_command_has_the_variables_and_the_functions_of_the_script(self):
        self.toy("COLOR=blue")
        self.sim(*ALONE, "--faults=none")
        line = 'false; ready && echo $NODE $COLOR $(hostname) j*; echo bad >&2; exit 3'
        stopped = self.stop("--until=1s", "--exec", "n1", line)
        self.assertEqual((stopped["exec"]["output"], stopped["exec"]["status"]),
                         ("1 blue n1 journal\nbad\n", 3))
        self.assertEqual(stopped[HASH], self.stop("--until=1s")[HASH])

    def test_a_signal_shows_what_the_server_logs_and_how_the_run_ends(self):
        self.toy(f"start() {{ echo $$ >$TMPDIR/pid; PYTHONFAULTHANDLER=1 exec {TOY}; }}")
        self.sim(*ALONE, "--faults=none")
        told = self.replay_seed("--until=1s", "--exec", "n1", "kill -ABRT $(cat $TMPDIR/pid)")
        self.assertRegex(told, r"(?s)stopped at.*n1 logged meanwhile:.*toy_server.py.*exit code 0.*"
                         "the run ended at 1.0.*n1 has ended")

    def test_a_command_that_does_not_end_is_reported(self):
        self.sim("--run=echo 1 >$DATA/a; sleep 70; echo 2 >$DATA/a; sleep 9", "--faults=none",
                 "--time=99")
        for until, told in (("1s", "1\nthe command did not end: it still ran after 60"),
                            ("71s", "2\nthe command did not end: its host went down at 79")):
            self.assertIn(told, self.replay_seed(f"--until={until}", "--exec", "n1",
                                                 "cat $DATA/a; sleep 999", code=INDETERMINATE))
        self.assertIn("\\x1b[2J",
                      self.replay_seed("--until=1s", "--exec", "n1", r"printf '\033[2J'"))


class Long(Debugged):
    def test_gdb_prints_a_variable_of_go_and_a_signal_prints_its_goroutines(self):
        self.build(f"go build -o ticker {HERE}/ticker.go")
        self.toy(f'start() {{ "$HERE/ticker" & echo $! >$TMPDIR/pid; exec {TOY}; }}')
        self.sim(*ALONE, "--faults=none")
        stopped = self.stop("--until=1.25s", "--core=n1",
                            "--exec", "n1", "kill -QUIT $(cat $TMPDIR/pid)")
        command = self.core_of(".*/ticker", stopped)["gdb"]
        self.assertEqual(self.values(command, "'main.ticks'"), ["12"])
        self.assertIn("runtime.futex", self.gdb(command, "thread apply all bt"))
        self.assertIn("main.main()", stopped["exec"]["log"])

    def test_an_endless_loop_has_a_core(self):
        self.node(on_echo="sum(range(1 << 60))")
        self.sim(*ECHO, code=VIOLATION)
        told = self.replay_seed("--core=n0", code=VIOLATION)
        self.assertIn("Py_RunMain", self.gdb(re.search("gdb .*", told)[0], "bt"))

    def test_postgres_has_a_core_for_each_process_and_answers_its_client(self):
        for name in ("postgres.sh", "postgres_client.py"):
            shutil.copy(support.ROOT / "examples/servers" / name, self.folder)
        self.sim("--server=postgres.sh", "--workload=bank", "--nodes=1", "--time=2",
                 "--faults=none")
        stopped = self.stop("--until=3s", "--core=n1",
                            "--exec", "n1", "psql -h $HOST -U postgres -Atc 'select 6 * 7'")
        self.assertEqual(stopped["exec"]["output"], "42\n")
        core = self.core_of("postgres: checkpointer", stopped)
        self.assertIn("CheckpointerMain", self.gdb(core["gdb"], "bt"))
        self.assertEqual(self.values(core["gdb"], "(int)MyProcPid"), [str(core["process"])])


if __name__ == "__main__":
    support.main("plumbline")
