"""Whether `sim --run` and a native loop make test programs fail, with equal CPU time.

races_bench.py PROGRAMS SECONDS COMMAND... [--first-seed N]

Each command is a test program with its arguments, which fails by its status or by a hang. The time
of `sim` has its preflight and the second run of the failure, but no shrinking. That of the loop has
only the program. A program that sleeps would keep a loop waiting, so further loops then join it."""

import argparse
import contextlib
import json
import os
import pathlib
import shlex
import signal
import subprocess
import tempfile
import threading
import time

from boot_once_bench import children_of, cpu_seconds_of_children

HANGS_AFTER_S = 20
LOOPS_MAX = 32
LOOPS_END_AFTER_S = 60
FAILED_PREFLIGHT = 2


def cpu_seconds_of_tree(pid: int) -> float:
    ticks = 0
    with contextlib.suppress(OSError):
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()
        ticks = sum(map(int, fields[11:15]))
    return ticks / os.sysconf("SC_CLK_TCK") + sum(map(cpu_seconds_of_tree, children_of(pid)))


def simulate(given: argparse.Namespace, command: str) -> tuple[str, int, float]:
    """Returns the result, the number of runs and the CPU time."""
    before = cpu_seconds_of_children()
    with tempfile.TemporaryDirectory() as out:
        words = [given.programs / "plumbline", "sim", "--run", command, "--jobs=1", "--explain=0",
                 f"--seeds={given.first_seed}..{given.first_seed + 1_000_000}", "--max-failures=1",
                 f"--out={out}"]
        with subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as sim:
            while sim.poll() is None and cpu_seconds_of_tree(sim.pid) < given.seconds:
                time.sleep(0.1)
            sim.send_signal(signal.SIGINT)
        results = pathlib.Path(out, "results.jsonl")
        lines = results.read_text("utf-8").splitlines() if results.exists() else []
    verdicts = [one["verdict"] for one in map(json.loads, lines) if one["type"] == "seed"]
    result = "found" if {"crash", "violation", "liveness"} & set(verdicts) else "missed"
    if sim.returncode == FAILED_PREFLIGHT:
        result = "failed preflight"
    if "nondeterminism" in verdicts:
        result = "did not repeat"
    return result, len(verdicts), cpu_seconds_of_children() - before


def loop_natively(given: argparse.Namespace, command: str) -> tuple[str, int, float]:
    before, began = cpu_seconds_of_children(), time.monotonic()
    statuses: list[int] = []
    ends = threading.Event()

    def loop() -> None:
        while not ends.is_set():
            with subprocess.Popen(shlex.split(command), stdout=subprocess.DEVNULL,
                                  stderr=subprocess.DEVNULL) as program:
                watchdog = threading.Timer(HANGS_AFTER_S, program.kill)
                watchdog.start()
                statuses.append(program.wait())
                watchdog.cancel()
            if (statuses[-1] != 0 or cpu_seconds_of_children() - before >= given.seconds
                    or time.monotonic() - began > LOOPS_END_AFTER_S):
                ends.set()

    loops: list[threading.Thread] = []
    while not loops or not ends.wait(0.1):
        is_idle = cpu_seconds_of_children() - before < (time.monotonic() - began) / 4
        if not loops or (is_idle and len(loops) < LOOPS_MAX):
            loops.append(threading.Thread(target=loop))
            loops[-1].start()
    for one in loops:
        one.join()
    return "found" if any(statuses) else "missed", len(statuses), cpu_seconds_of_children() - before


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("seconds", type=float)
    parser.add_argument("commands", nargs="+")
    parser.add_argument("--first-seed", type=int, default=1)
    given = parser.parse_args()
    print("| program | sim | seeds | CPU time | loop | runs | CPU time |\n"
          "|---|---|--:|--:|---|--:|--:|")
    for command in given.commands:
        cells = [f"{result} | {runs} | {seconds:.1f} s"
                 for result, runs, seconds in (simulate(given, command),
                                               loop_natively(given, command))]
        print(f"| {command} | {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
