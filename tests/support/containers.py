"""Imitates a container or a processor that lacks a system call, and recognises a real one."""

import json
import subprocess
import sys
import unittest

LAUNCHER = """
import ctypes, os, sys
lib = ctypes.CDLL("libseccomp.so.2")
lib.seccomp_init.restype = ctypes.c_void_p
rules = ctypes.c_void_p(lib.seccomp_init(0x7fff0000))
equals = (ctypes.c_uint * 6)(0, 4, {argument})
number = lib.seccomp_syscall_resolve_name(b"{call}")
assert lib.seccomp_rule_add_array(rules, 0x50001, number, int({argument} != 0), equals) == 0
assert lib.seccomp_load(rules) == 0
os.execv(sys.argv[1], sys.argv[1:])"""
OTHER_FLAGS = """fpu tsc cx8 cmov clflush mmx fxsr sse sse2 syscall nx rdtscp lm pni pclmulqdq ssse3
fma cx16 sse4_1 sse4_2 movbe popcnt aes xsave avx f16c rdrand lahf_lm abm bmi1 avx2 bmi2 erms rtm
avx512f avx512dq avx512cd avx512bw avx512vl xsaveopt xsavec amx_tile"""


def forbidding(call, argument=0):
    """The start of a command in which the call fails with EPERM, perhaps for one first argument."""
    return [sys.executable, "-Sc", LAUNCHER.format(call=call, argument=argument)]


def other_machine(folder, without=""):
    """The start of a command that finds another processor in /proc/cpuinfo, another version of the
    kernel, and other limits. The processor lacks the feature `without`. The instruction cpuid
    itself cannot be changed without a virtual machine."""
    if subprocess.call(["unshare", "-Urm", "mount", "--bind", "/dev/null", "/proc/cpuinfo"]) != 0:
        raise unittest.SkipTest("this machine forbids mounts in a user namespace")
    flags = [flag for flag in OTHER_FLAGS.split() if flag != without]
    cpuinfo = folder / "cpuinfo"
    cpuinfo.write_text(f"vendor_id\t: GenuineIntel\nmodel name\t: Other\nflags\t\t: "
                       f"{' '.join(flags)}\n")
    script = ('mount --bind "$0" /proc/cpuinfo && ulimit -s 4096 && ulimit -l 32 && ulimit -c 0 && '
              'umask 002 && echo 1000 >/proc/self/oom_score_adj && exec "$@"')
    return ["unshare", "-Urm", "setarch", "--uname-2.6", "bash", "-c", script, str(cpuinfo)]


def require_hosts(*plumbline):
    """Skips the test unless plumbline, started by these words, can boot a simulated host."""
    doctor = subprocess.run([*plumbline, "doctor", "--server", "--format=json"], text=True,
                            stdout=subprocess.PIPE, check=False)
    report = json.loads(doctor.stdout)
    if not report["healthy"]:
        raise unittest.SkipTest(report["programs"][-1]["advice"])


def require_loop_devices():
    trial = "unshare --net --mount --pid --fork sh -c ': <>$(losetup --find)'"
    if subprocess.run(trial, shell=True, check=False).returncode != 0:
        raise unittest.SkipTest("this test needs root and loop devices")
