"""Runs the benchmarks that the manual cites on one build, and writes their tables and the plot.

The whole output of each stays in out/figures. Repeat the command to continue after an interrupt.
"""

import hashlib
import os
import resource
import shutil
import subprocess
import sys
import time
from pathlib import Path
from typing import Callable

from tools.figures import plot, tables

PAGE = Path("docs/internals/measurements.md")
PICTURE = Path("docs/pictures/beside-etcd.png")
# The packages have these builds.
PROGRAMS = [Path("build/tuned/bin/plumbd"), Path("build/release/bin/plumbctl"),
            Path("build/release/bin/plumbline")]
BUSY_CORES_MAX = 0.2
SECTIONS: dict[str, tuple[str, Callable[[str], str]]] = {
    "mvcc": ("loop_bench", tables.mvcc),
    "threads": ("threads_bench", tables.threads),
    "controller": ("controller_bench", tables.controller),
    "ring": ("ring_bench 3 8", tables.ring),
    "idle-partitions": ("partitions_bench idle", tables.idle_partitions),
    "busy-partitions": ("partitions_bench load", tables.busy_partitions),
    "clients": ("clients_bench.py", tables.clients),
    "memory": ("memory_bench.py", tables.memory),
    "elections": ("elections_bench.py --keys 1000 --busy-loops 0 --rounds 9", tables.elections),
    "languages": ("any_language_bench.py", str),
    "checkers": ("checker_txn_bench", tables.checkers),
}


def output_of(*command: str | Path) -> str:
    return subprocess.run(command, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def busy_seconds() -> float:
    user_nice_system = Path("/proc/stat").read_text("utf-8").split()[1:4]
    return sum(map(int, user_nice_system)) / os.sysconf("SC_CLK_TCK")


def wait_until_quiet() -> None:
    for _ in range(30):
        before = busy_seconds()
        time.sleep(1)
        if (cores := busy_seconds() - before) <= BUSY_CORES_MAX:
            return
    sys.exit(f"other programs use {cores:.1f} cores; stop them, and repeat this command")


def describe_build() -> str:
    cpus = Path("/proc/cpuinfo").read_text("utf-8").splitlines()
    model = next((line.split(": ")[1] for line in cpus if line.startswith("model name")),
                 os.uname().machine)
    system = tables.find_rows(r'^PRETTY_NAME="(.*)"', Path("/etc/os-release").read_text("utf-8"))
    compiler = tables.find_rows(r"COMPILER=(\S+)", Path("build/tuned/configured").read_text())
    memory = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / 2**30
    return (f"- **Build:** {output_of(PROGRAMS[0], '--version')} at commit"
            f" `{output_of('git', 'describe', '--always', '--dirty')}`, as in the packages,"
            f" compiled with {compiler[0][0]}.\n- **Machine:** {os.cpu_count()} cores ({model}),"
            f" {memory:.0f} GiB of memory, {system[0][0]}.")


def keep_build() -> Path:
    """Each build has its own folder, so that one page never has the figures of two."""
    digest = hashlib.sha256(b"".join(map(Path.read_bytes, PROGRAMS))).hexdigest()
    folder = Path("out/figures", digest[:12]).resolve()
    if not (folder / "build.txt").exists():
        folder.mkdir(parents=True, exist_ok=True)
        for program in PROGRAMS:
            shutil.copy(program, folder)
        (folder / "build.txt").write_text(describe_build(), "utf-8")
    return folder


def run_benchmark(line: str, result: Path) -> None:
    name, *arguments = line.split()
    folder, unfinished = result.parent, result.with_suffix(".part")
    command = ([sys.executable, "-B", os.path.abspath(f"tests/bench/{name}"), str(folder)]
               if name.endswith(".py") else [os.path.abspath(f"build/release/tests/bench/{name}")])
    wait_until_quiet()
    print(f"running {line}", flush=True)
    with unfinished.open("w") as output:
        status = subprocess.run([*command, *arguments], cwd=folder, stdout=output, check=False,
                                env=os.environ | {"PLUMBD": str(folder / "plumbd")}).returncode
    if status != 0:
        sys.exit(f"{line} ended with status {status}; see {unfinished}")
    unfinished.rename(result)


def main() -> None:
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))
    folder = keep_build()
    for name, (line, _) in SECTIONS.items():
        if not (folder / f"{name}.txt").exists():
            run_benchmark(line, folder / f"{name}.txt")
    outputs = {file.stem: file.read_text("utf-8") for file in folder.glob("*.txt")}
    page = tables.replace_section(PAGE.read_text("utf-8"), "build", outputs["build"])
    for name, (_, make_tables) in SECTIONS.items():
        page = tables.replace_section(page, name, make_tables(outputs[name]))
    plot.draw(tables.read_loads(outputs["mvcc"]), PICTURE)
    PAGE.write_text(page, "utf-8")
    print(f"wrote {PAGE} and {PICTURE}; now compare the figures in README.md")


main()
