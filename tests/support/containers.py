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


def forbidding(call, argument=0):
    """The start of a command in which the call fails with EPERM, perhaps for one first argument."""
    return [sys.executable, "-Sc", LAUNCHER.format(call=call, argument=argument)]


def require_hosts(*plumbline):
    """Skips the test unless plumbline, started by these words, can boot a simulated host."""
    doctor = subprocess.run([*plumbline, "doctor", "--server", "--format=json"], text=True,
                            stdout=subprocess.PIPE, check=False)
    report = json.loads(doctor.stdout)
    if not report["healthy"]:
        raise unittest.SkipTest(report["programs"][-1]["advice"])
