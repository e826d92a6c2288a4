"""What a server on a host notices of faults, and what hosts leave: hosts_test.py PROGRAMS."""

import contextlib
import glob
import os
import pathlib

from real_runs import (PASSED, SERVERS, USAGE, VIOLATION, Case, fault, main_with_hosts, workload,
                       write_scenario)
from support import until

# A register that nobody writes, beside a node that reports what it notices.
PROBE = """start() { exec /usr/bin/python3 -u "$HERE/probe.py"; }
ready() { [ -e "$HERE/ready-$NODE" ]; }
client() { while read line; do echo '{"type": "ok", "results": [null]}'; done; }
"""
PROBE_HEAD = """import os, socket, threading, time
def rounds():
    yield
    open(f"{os.environ['HERE']}/ready-{os.environ['NODE']}", "w").close()
    while not threading.Event().wait(0.02):
        yield
"""


class Faults(Case):
    def notice(self, program, seconds, faults, nodes=1, code=PASSED):
        (self.place.path / "probe.sh").write_text(PROBE, "ascii")
        (self.place.path / "probe.py").write_text(PROBE_HEAD + program, "ascii")
        reads = workload("register", 1, read_ppm=1_000_000, cas_ppm=0)
        # It stores nothing, but its file for `ready` lies outside of the disk.
        self.real("--server=probe.sh", "--may-lose-writes", write_scenario(
            self.place, seconds, faults, cluster={"nodes": nodes}, workloads=[reads]), code=code)
        return self.read("nodes/n1.log")

    def test_clocks_step_drift_and_freeze(self):
        clocks = ", ".join(f"time.clock_gettime(time.CLOCK_{name})"
                           for name in ("MONOTONIC", "MONOTONIC_RAW", "BOOTTIME", "REALTIME"))
        log = self.notice(f"for _ in rounds(): print(os.times().elapsed, {clocks})", 6,
                          [fault("clock-step", 0, 0, amount=-86_000_000),
                           fault("clock-drift", 0, 5, amount=-500_000),
                           fault("clock-freeze", 1, 3)])
        true, *steadies, wall = zip(*(map(float, line.split()) for line in log.split("\n")[:-1]))
        for steady in steadies:
            self.assertEqual(steady, tuple(sorted(steady)))
            self.assertGreater((true[-1] - true[0]) - (steady[-1] - steady[0]), 1)
        self.assertGreater(wall[0] - wall[-1], 85_000)
        self.assertLess(len(set(wall)), len(wall))

    def test_timed_waits_end_although_the_clock_has_jumped_by_a_day(self):
        log = self.notice("""import ctypes, platform
libc, end, first = ctypes.CDLL(None), (ctypes.c_long * 2)(), time.clock_gettime(time.CLOCK_REALTIME)
mutex, lock, word = (ctypes.create_string_buffer(64) for _ in range(3))
libc.pthread_mutex_lock(mutex), libc.pthread_rwlock_rdlock(lock)
for _ in rounds():
    libc.timespec_get(end, 1)
    libc.pthread_mutex_timedlock(mutex, end), libc.pthread_rwlock_timedwrlock(lock, end)
    if platform.machine() == "x86_64":  # FUTEX_WAIT_BITSET on the wall clock
        libc.syscall(202, word, 9 | 256, 0, end, None, -1)
    print(end[0] > first + 80_000)
""", 3, [fault("clock-step", 0, 0, amount=86_000_000)])
        self.assertIn("True", log)

    def test_a_host_is_like_a_machine(self):
        log = self.notice("""import tempfile
print(socket.gethostname(), socket.gethostbyname("n2"), tempfile.gettempdir()[-6:],
      os.readlink("/proc/self") == str(os.getpid()),
      sorted(os.listdir("/sys/class/net")) == sorted(name for _, name in socket.if_nameindex()))
for _ in rounds(): pass
""", 1, [], nodes=2)
        self.assertEqual(log, "n1 192.0.2.2 n1/tmp True True\n")

    def test_a_node_may_halt_on_a_full_disk_and_starts_again(self):
        log = self.notice("print('starts')\nfile = open('file', 'ab', 0)\n"
                          "for _ in rounds(): file.write(bytes(65536))", 6,
                          [fault("disk-full", 0, 3)])
        self.assertRegex(log, "(?s)No space left on device.*starts")

    def test_a_node_that_ends_for_no_such_reason_fails_the_run(self):
        self.notice("first = time.clock_gettime(0)\n"
                    "for _ in rounds(): assert time.clock_gettime(0) >= first", 60,
                    [fault("clock-step", 0, 0, amount=-1_000_000)], code=VIOLATION)

    def test_a_bit_flips(self):
        log = self.notice("open('file', 'wb', 0).write(b'\\xff' * 100)\nfor _ in rounds():\n"
                          "  print(int.from_bytes(open('file', 'rb').read()).bit_count())", 3,
                          [fault("bit-rot", 0, 0, amount=1)])
        self.assertIn("799\n", log)

    def receive_numbers(self, kind):
        log = self.notice("""udp = socket.socket(type=socket.SOCK_DGRAM)
udp.bind(("", 9))
for n, _ in enumerate(rounds()):
    while n and os.environ["NODE"] == "1":
        print(udp.recv(20).decode())
    udp.sendto(b"%d" % n, (os.environ["HOSTS"].split()[0], 9))
""", 4, [fault(kind, 0, 3, amount=500_000)], nodes=2)
        return list(map(int, log.split()))

    def test_delayed_packets_overtake_each_other(self):
        received = self.receive_numbers("delay")
        self.assertGreater(sum(a > b for a, b in zip(received, received[1:])), 3)

    def test_packets_of_any_protocol_are_lost(self):
        received = set(self.receive_numbers("loss"))
        self.assertGreater(len({n + 1 for n in received} - received), 3)


def read_each(pattern, read=lambda path: pathlib.Path(path).read_text("utf-8", "replace")):
    found = {}
    for path in glob.glob(pattern):
        with contextlib.suppress(OSError):
            found[path] = read(path)
    return found


class Machine(Case):
    def test_nothing_is_left_after_kill_9(self):
        """A namespace ends with its last process, and a mount would keep its loop device."""
        mark = str(self.place.path)

        def count_devices():
            return str(read_each("/sys/block/loop*/loop/backing_file")).count(mark)

        def processes():
            return set(read_each("/proc/[0-9]*/ns/mnt", os.readlink).items())

        scenario = write_scenario(self.place, 1000, [], cluster={"nodes": 1},
                                  workloads=[workload("bank")])
        harness = self.place.spawn(self.place.programs / "plumbline", "real", scenario,
                                   f"--server={SERVERS / 'postgres.sh'}", f"--out={mark}/out")
        until(lambda: self.read("nodes/lines.tsv"))
        children = " ".join(read_each(f"/proc/{harness.pid}/task/*/children").values()).split()
        mounts = {space for path, space in processes() if path.split("/")[2] in children}
        ours = {one for one in processes() if one[1] in mounts}
        self.assertGreater(len(ours), 5)
        self.assertEqual(count_devices(), 1)
        self.assertNotIn("plumbline-hosts", str(read_each("/proc/self/mounts")))
        self.assertNotIn(" n1:", str(read_each("/proc/net/dev")))
        harness.kill()
        harness.communicate()
        until(lambda: count_devices() == 0 and not ours & processes())

    def test_without_root_the_refusal_has_the_reason(self):
        scenario = write_scenario(self.place, 2, [fault("power-loss", 1)],
                                  workloads=[workload("register")])
        for flags in ([], [f"--server={SERVERS / 'redis.sh'}"]):
            refused = self.place.run("unshare", "--user", self.place.programs / "plumbline", "real",
                                     scenario, *flags, text=True)
            self.assertEqual(refused.returncode, USAGE)
            self.assertIn("hosts need root", refused.stderr)


if __name__ == "__main__":
    main_with_hosts("programs")
