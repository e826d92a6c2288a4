"""tracing_test.py SUPERVISE: plays the simulator for small programs under the supervisor."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import textwrap

from supervised import SECOND, WALL, Supervised
from support.containers import forbidding
from support.program import given, main
from support.waiting import until

DONE = {"done": True, "supervised": True}


def python(code):
    imports = "import ctypes, os, select, signal, socket, subprocess, sys, threading, time\n"
    return [sys.executable, "-uSc", imports + textwrap.dedent(code)]


def live_processes():
    """pid -> the pid of its tracer."""
    found = {}
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        try:
            text = (path / "status").read_bytes()
        except OSError:
            continue
        if b"State:\tZ" not in text:
            found[int(path.name)] = int(text.split(b"TracerPid:")[1].split()[0])
    return found


class Streams(Supervised):
    def test_the_program_gets_plain_messages_and_no_wakes(self):
        node = self.start(["cat"])
        node.step()
        self.assertEqual((node.lines, node.last), (['{"dest":"n0","body":0}'], DONE))

    def test_messages_and_logs_may_be_larger_than_a_pipe(self):
        node = self.start(["sh", "-c", "cat | tee /dev/stderr"], {"body": "x" * 10**6})
        self.assertEqual([json.loads(line)["body"] for line in node.lines], ["x" * 10**6])
        self.assertEqual(node.log(), node.lines[0] + "\n")

    def test_a_write_to_a_full_pipe_is_short_only_if_it_must_not_block(self):
        lines = self.output(python("""
            r, w = os.pipe()
            data = os.urandom(300000)
            reader = threading.Thread(target=lambda: got.append(open(r, "rb").read(len(data))))
            got = []
            reader.start()
            print(os.write(w, data), reader.join() or got == [data])
            print(0 < os.write(os.pipe2(os.O_NONBLOCK)[1], data) < len(data))"""))
        self.assertEqual(lines, ["300000 True", "True"])

    def test_part_of_a_line_is_unfinished_until_its_newline(self):
        node = self.start(["sh", "-c", "read a; printf half; read a; echo way; read a"])
        self.assertEqual((node.lines, node.last["unfinished"]), ([], "half"))
        node.step(body=1)
        self.assertEqual((node.lines, node.last), (["halfway"], DONE))

    def test_an_endless_line_is_refused(self):
        self.assert_stops(["cat", "/dev/zero"], "refused", "more than 64 MiB")


class Time(Supervised):
    def test_each_wait_takes_its_timeout_while_other_files_change(self):
        lines = self.output(python("""
            def disturb():
                while not time.sleep(7):
                    os.close(os.dup(0))
            threading.Thread(target=disturb, daemon=True).start()
            silent = os.pipe()[0]
            for wait in (time.sleep, threading.Event().wait, select.epoll().poll,
                         lambda s: select.poll().poll(s * 1000),
                         lambda s: select.select([silent], [], [], s)[0],
                         lambda s: signal.sigtimedwait([signal.SIGUSR1], s)):
                assert not wait(100)
                print(round(time.time()))"""))
        self.assertEqual(lines, [str(1_700_000_000 + i * 100) for i in range(1, 7)])

    def test_the_wall_clock_jumps_and_the_monotonic_clock_does_not(self):
        node = self.start(python("""
            for line in sys.stdin:
                print(round(time.time()), round(time.monotonic()))"""))
        node.step(body=1, wall_ns=WALL - 5 * SECOND)
        self.assertEqual(node.lines, ["1700000000 86400", "1699999995 86400"])

    def test_a_wait_for_a_time_of_the_wall_clock_follows_its_jump(self):
        node = self.start(python("""
            ctypes.CDLL(None).clock_nanosleep(0, 1, (ctypes.c_long * 2)(1700000100, 0), None)
            print(round(time.monotonic()))"""), seconds=1)
        node.step(wall_ns=WALL + 101 * SECOND)
        self.assertEqual(node.lines, ["86400"])

    def test_clocks_are_read_without_a_stop_and_show_the_same_with_one(self):
        command = python("""
            print(sum(time.time_ns() - time.monotonic_ns() * 2 for _ in range(5000)))
            # The supervisor has no model for the file under this name.
            print(open("/proc/self/./status").read().split("ctxt_switches:")[1].split()[0])""")
        for init in ({}, {"timed": True}):
            times, stops = self.output(command, init=init)
            slow = self.output(command, init=init, under=forbidding("memfd_create"))
            self.assertEqual(times, slow[0])
            self.assertLess(int(stops) * 2, int(slow[1]))

    def test_a_loop_that_polls_lets_time_pass_and_answers_at_once(self):
        node = self.start(python("""
            while True:
                if select.select([0], [], [], 0)[0]:
                    print(input())"""), seconds=3)
        self.assertGreater(node.now, 2 * SECOND)
        node.step(body=1)
        self.assertEqual(node.lines[1:], ['{"body":1}'])

    def test_a_busy_loop_takes_naps_while_work_takes_time(self):
        for body in ("time.sleep(0)", "open(sys.executable, 'rb').read(1)"):
            lines = self.output(python(f"""
                input()
                for _ in range(4000):
                    {body}
                print(time.process_time() > 0.1)"""), init={"timed": True})
            self.assertEqual(lines, ["True"], body)

    def test_a_series_of_tiny_sleeps_takes_few_steps(self):
        lines = self.output(python("""
            sleep, count, end = ctypes.CDLL(None).usleep, 0, time.monotonic() + 0.01
            while time.monotonic() < end: sleep(20); count += 1
            print(count)"""), init={"timed": True})
        self.assertLess(int(lines[0]), 25)

    def test_a_timer_sends_its_signal_until_it_is_stopped(self):
        lines = self.output(python("""
            libc, timer, Times = ctypes.CDLL(None), ctypes.c_void_p(), ctypes.c_long * 4
            signal.signal(signal.SIGALRM, lambda *_: print(round(time.time()) % 100))
            libc.timer_create(time.CLOCK_MONOTONIC, None, ctypes.byref(timer))
            for times in (Times(3, 0, 2, 0), Times()):
                libc.timer_settime(timer, 0, times, None)
                time.sleep(10)"""))
        self.assertEqual(lines, ["2", "5", "8"])

    def test_a_loop_that_reads_the_clock_ends(self):
        lines = self.output(python("""
            while time.time() < 1700000001:
                pass
            print(round(time.time(), 1))"""))
        self.assertEqual(lines, ["1700000001.0"])

    def test_a_spin_is_a_hang_with_or_without_system_calls(self):
        for body in (":", "kill -0 $$", "(:)"):
            self.assert_stops(["sh", "-c", f"while :; do {body}; done"], "hang",
                              '200 ms of CPU.*thread "', hang_ms=200)


class Chance(Supervised):
    SOURCES = python("""
        print(os.urandom(8), open("/dev/urandom", "rb").read(8), os.getpid(), hash("a"), sep="\\n")
        libc = ctypes.CDLL(None)
        libc.getauxval.restype = ctypes.c_void_p
        print(ctypes.string_at(libc.getauxval(25), 16))
        order = []
        threads = [threading.Thread(target=lambda i=i: [order.append(i) or os.sched_yield()
                                                        for _ in range(20)]) for i in range(4)]
        [thread.start() for thread in threads]
        [thread.join() for thread in threads]
        print(order)
        print(threads[0].native_id, id(order), time.process_time(), os.times(), os.environ)""")

    def test_a_seed_repeats_in_another_environment(self):
        self.assertEqual(self.output(self.SOURCES), self.output(
            self.SOURCES, env={**os.environ, "OTHER": "x" * 999, "TZ": "EST5"},
            under=["sh", "-c", 'ulimit -Ss 4000; trap "" TERM; exec "$@" 7</dev/null', "sh"]))

    def test_each_source_differs_between_seeds_nodes_and_starts(self):
        first = set(self.output(self.SOURCES))
        self.assertEqual(len(first), 7)
        for init in ({"seed": 2}, {"dest": "n1"}, {"start": 1}):
            self.assertEqual(first & set(self.output(self.SOURCES, init=init)), set())

    def test_the_machine_has_four_processors_and_repeats(self):
        command = ["sh", "-c", """getconf _NPROCESSORS_ONLN; getconf _NPROCESSORS_CONF; nproc
            grep -c ^processor /proc/cpuinfo
            for name in stat meminfo uptime loadavg $$/stat $$/statm $$/status; do
              cat /proc/$name || exit; done"""]
        lines = self.output(command)
        self.assertEqual(lines[:4], ["4"] * 4)
        self.assertEqual(lines, self.output(command))

    def test_a_new_seed_changes_only_the_future(self):
        nodes = [self.start(python("while input(): print(os.urandom(8))")) for _ in range(2)]
        nodes[0].step(body=1)
        nodes[1].step(body=1, seed=2)
        self.assertEqual([a == b for a, b in zip(nodes[0].lines, nodes[1].lines)], [True, False])

    def test_rdtsc_is_simulated_and_generated_code_has_no_rdrand_where_cpuid_traps(self):
        flags = pathlib.Path("/proc/cpuinfo").read_text().split()
        lines = self.output(python("""
            import mmap
            def function(code):
                pages.append(mmap.mmap(-1, 4096, prot=7))
                pages[-1].write(bytes.fromhex(code))
                address = ctypes.addressof(ctypes.c_char.from_buffer(pages[-1]))
                return ctypes.CFUNCTYPE(ctypes.c_uint)(address)
            pages = []
            rdtsc, rdtscp = function("0f31 c3"), function("0f01f9 c3")
            features = function("53 b801000000 0fa2 89c8 5b c3")  # ecx of cpuid(1)
            time.sleep(1)
            print(-rdtsc() + rdtscp(), features() >> 30 & 1)"""))
        self.assertEqual(lines, [f"200 {int('rdrand' in flags and 'cpuid_fault' not in flags)}"])


class Processes(Supervised):
    def test_start_scripts_work_and_repeat(self):
        script = """dir=$(cd "$(dirname /usr/bin)" && pwd | tr a-z A-Z); yes | head -n 1
            (sleep 50; exit 3) & echo $$ $! $RANDOM; wait $!; echo $dir $? $(date +%s); """
        for shell in ("bash", "sh"):
            for last in ("exec head -n 1", "head -n 1 | cat; true"):
                lines = self.output([shell, "-c", script + last])
                self.assertEqual(lines[2:], ["/USR 3 1700000050", '{"dest":"n0","body":0}'])
                self.assertEqual(lines, self.output([shell, "-c", script + last]))

    def test_a_program_can_signal_its_children(self):
        lines = self.output(python("""
            for number in (signal.SIGTERM, signal.SIGKILL):
                child = subprocess.Popen(["sleep", "5000"])
                time.sleep(1)
                child.send_signal(number)
                info = os.waitid(os.P_PID, child.pid, os.WEXITED | os.WNOWAIT)
                print(info.si_pid == child.pid, child.wait())"""))
        self.assertEqual(lines, ["True -15", "True -9"])

    def test_a_program_cannot_reach_other_processes(self):
        self.assertEqual(self.output(["sh", "-c", f"kill -0 {os.getpid()} || echo no"]), ["no"])

    def test_a_signal_interrupts_each_kind_of_wait(self):
        lines = self.output(python("""
            for wait in (lambda: time.sleep(50), threading.Event().wait, select.epoll().poll,
                         lambda: os.read(os.pipe()[0], 1), signal.pause):
                threading.Timer(1, signal.pthread_kill, (threading.get_ident(), 2)).start()
                try:
                    wait()
                except KeyboardInterrupt:
                    print(round(time.time()) % 100)"""))
        self.assertEqual(lines, list("12345"))

    def test_threads_outlive_the_main_thread(self):
        lines = self.output(python("""
            threading.Timer(1, print, ["late"]).start()
            ctypes.CDLL(None).pthread_exit(0)"""))
        self.assertEqual(lines, ["late"])

    def test_exec_ends_the_other_threads(self):
        lines = self.output(python("""
            threading.Timer(1, print, ["old"]).start()
            os.execvp("sh", ["sh", "-c", "sleep 2; echo new"])"""))
        self.assertEqual(lines, ["new"])

    def test_an_end_in_any_thread_is_reported(self):
        for end, text in (("os._exit(3)", "status 3"), ("os.abort()", "signal 6"),
                          ("ctypes.string_at(8)", "signal 11"),
                          ("os.kill(os.getpid(), 9)", "signal 9")):
            self.assert_stops(python(f"threading.Timer(1, lambda: {end}).start()"), "exit", text)

    def test_no_process_outlives_the_supervisor(self):
        for end in (lambda process: process.stdin.close(), subprocess.Popen.kill):
            process = self.start(["sh", "-c", "(sleep 5000 &); cat | cat"]).process
            traced = {pid for pid, tracer in live_processes().items() if tracer == process.pid}
            self.assertEqual(len(traced), 4)
            end(process)
            until(lambda: not traced & live_processes().keys())

    def test_it_needs_no_root(self):
        self.folder.chmod(0o755)
        user = os.getuid() or 65534
        copy = shutil.copy(given.supervise, self.folder)
        self.assertEqual(self.output(["/bin/sh", "-c", "id -u | cat"], executable=copy, user=user),
                         [str(user)])


class Refusals(Supervised):
    def test_a_call_without_a_model_is_named(self):
        os.mkfifo(self.folder / "fifo")
        for code, text in (("socket.socket().bind(('127.0.0.1', 0))", "bind.*on stdout"),
                           ("open('fifo')", "named pipe fifo.*socketpair"),
                           ("ctypes.CDLL(None).unshare(0)", "unshare.*lockstep")):
            self.assert_stops(python(code), "refused", text)

    def test_a_run_changes_no_file(self):
        (self.folder / "part.py").write_text("print('imported')")
        node = self.start(["sh", "-c", f"""echo >new; echo >part.py; mkdir made; mv part.py moved
                           rm -f part.py; {sys.executable} -Ec 'import part' 2>/dev/null"""])
        self.assertEqual(node.lines, ["imported"])
        self.assertEqual(os.listdir(self.folder), ["part.py"])
        self.assertRegex(node.log(), "openat to change new.*the service `disk`")

    def test_a_bad_pointer_is_an_error_of_the_call(self):
        lines = self.output(python("""
            print(ctypes.CDLL(None, use_errno=True).write(1, 8, 1), ctypes.get_errno())"""))
        self.assertEqual(lines, ["-1 14"])

    def test_a_program_that_cannot_start_is_named(self):
        (self.folder / "plain").touch()
        self.assert_stops(["./absent"], "cannot-start", "absent: No such file.*#!")
        self.assert_stops(["./plain"], "cannot-start", r"plain: .*chmod \+x")

    def test_forbidden_tracing_points_to_lockstep(self):
        # LeakSanitizer needs ptrace as well.
        env = {**os.environ, "ASAN_OPTIONS": "detect_leaks=0"}
        for call in ("ptrace", "prctl", "process_vm_readv"):
            self.assert_stops(["cat"], "cannot-trace", "lockstep", under=forbidding(call), env=env)

    def test_forbidden_fixed_addresses_leave_the_log_alone(self):
        node = self.start(["echo", "runs"], under=forbidding("personality"))
        self.assertEqual(node.lines, ["runs"])
        self.assertEqual(node.log(), "")


main("supervise")
