"""The CPU time of the commands for unchanged programs, beside an earlier build.

boot_once_bench.py PROGRAMS [EARLIER_PROGRAMS] [--only NAME,...] [--seeds N] [--scale X] [--out DIR]

Both builds get the same command lines, with one job. The time is user and system time of all their
processes, also of orphans. The memory is the highest sum of their proportional set sizes, sampled
ten times a second. It leaves out files in memory that no process maps, and the pages of other
files, whose share depends on what else runs. Needs what the scripts and examples/compose name, and
mariadb-server."""

import argparse
import collections
import contextlib
import ctypes
import dataclasses
import functools
import json
import os
import pathlib
import re
import resource
import runpy
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples"
SERVERS = EXAMPLES / "servers"
PR_SET_CHILD_SUBREAPER = 36
ORPHANS_END_WITHIN_S = 30

RENAMES = """for n in $(seq {count}); do
  echo "version $n" >$DATA/new; sync $DATA/new; mv $DATA/new $DATA/file; sync $DATA; echo $n
done"""
# Each of the twelve pages of the file can be lost, so one cause has many failures.
CONTENT = "seq 10000"
UNSYNCED_RENAMES = """for n in $(seq {count}); do
  {content} >$DATA/new; mv $DATA/new $DATA/file; sync $DATA
done"""
FIRST_VERSION = "echo 'version 0' >$DATA/file"
SHELL_CHECK = "grep -q version $DATA/file"
PYTHON_CHECK = """/usr/bin/python3 -c '
import os, sys
version = int(open(os.environ["DATA"] + "/file").read().split()[1])
assert version >= len(sys.stdin.readlines())'"""
APPENDS = """/usr/bin/python3 -c '
import os
log = os.open(os.environ["DATA"] + "/log", os.O_WRONLY | os.O_APPEND)
for n in range(1, {count} + 1):
    os.write(log, b"%099d\\n" % n)
    if n % 100 == 0:
        os.fsync(log)
        print(n, flush=True)'"""
APPENDS_CHECK = 'n=$(tail -n 1); [ "$(stat -c %s $DATA/log)" -ge $((${n:-0} * 100)) ]'
LARGE_LOG = "head -c {megabytes}000000 /dev/urandom >$DATA/log; echo >>$DATA/log"
ENTRIES = "for n in $(seq {count}); do echo entry $n >>$DATA/log; sync $DATA/log; echo $n; done"
TAIL_CHECK = 'n=$(tail -n 1); [ -z "$n" ] || tail -c 100 $DATA/log | grep -aq "entry $n"'
MARIADB_ENTRYPOINT = """set -e
options='--no-defaults --datadir=/var/lib/mysql'
[ -d /var/lib/mysql/mysql ] || mariadb-install-db $options --skip-test-db --skip-name-resolve
exec mariadbd $options --socket=/tmp/socket --skip-grant-tables --skip-name-resolve"""


@dataclasses.dataclass
class Cost:
    cpu_seconds: float
    work: str = ""
    peak_mib: float = 0


def children_of(pid: int) -> list[int]:
    with contextlib.suppress(OSError):
        return [int(child) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
                for child in file.read_text("utf-8").split()]
    return []


def descendants_of(pid: int) -> list[int]:
    return [one for child in children_of(pid) for one in (child, *descendants_of(child))]


def sample_mib() -> float:
    """Returns 0 if a process starts or ends meanwhile, because its shared pages may count twice."""
    processes, kib = descendants_of(os.getpid()), 0
    for pid in processes:
        with contextlib.suppress(OSError):
            text = pathlib.Path(f"/proc/{pid}/smaps_rollup").read_text("utf-8")
            kib += sum(map(int, re.findall(r"^Pss_(?:Anon|Shmem): +(\d+)", text, re.M)))
    return kib / 1024 if descendants_of(os.getpid()) == processes else 0


def reap_orphans() -> None:
    limit = time.monotonic() + ORPHANS_END_WITHIN_S
    with contextlib.suppress(ChildProcessError):
        while time.monotonic() < limit:
            if os.waitpid(-1, os.WNOHANG)[0] == 0:
                time.sleep(0.01)
        sys.exit(f"plumbline has left these processes; end them: {children_of(os.getpid())}")


def cpu_seconds_of_children() -> float:
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    return used.ru_utime + used.ru_stime


@dataclasses.dataclass
class Bench:
    """One row for one build. Its commands run in `folder`."""

    programs: pathlib.Path
    folder: pathlib.Path
    shared: pathlib.Path  # for the images, which are the same for both builds
    seeds: int
    scale: float

    def scaled(self, count: int) -> int:
        return max(1, round(count * self.scale))

    def plumbline(self, *words: object, disks_max: int = 0, **variables: str) -> Cost:
        """With `disks_max`, it interrupts the command after so many, and samples the memory."""
        before, peak, sampled_at = cpu_seconds_of_children(), 0.0, 0.0
        results = self.folder / "out/results.jsonl"
        jobs = [] if words[0] == "replay" else ["--jobs=1"]
        with (self.folder / "output").open("w") as output, (self.folder / "log").open("a") as log:
            process = subprocess.Popen([self.programs / "plumbline", *map(str, words), *jobs],
                                       cwd=self.folder, env=os.environ | variables, stdout=output,
                                       stderr=log)
        while disks_max and process.poll() is None:
            if results.exists() and results.read_bytes().count(b"\n") >= disks_max:
                process.terminate()
                break
            if time.monotonic() > sampled_at + 0.1 and (mib := sample_mib()):
                sampled_at, peak = time.monotonic(), max(peak, mib)
            time.sleep(0.01)
        # It has passed, found a failure, tested too little, or was interrupted.
        if process.wait() not in (0, 1, 4, 130):
            sys.exit(f"plumbline {words[0]} of {self.programs} has ended with {process.returncode}:"
                     f"\n{(self.folder / 'log').read_text('utf-8')}")
        reap_orphans()
        return Cost(cpu_seconds_of_children() - before, peak_mib=peak)

    def results(self) -> list[dict]:
        lines = (self.folder / "out/results.jsonl").read_text("utf-8").splitlines()
        return [one for one in map(json.loads, lines) if one["type"] == "seed"]

    def campaign(self, *words: object, disks_max: int = 0, **variables: str) -> Cost:
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        cost = self.plumbline(*words, "--out=out", disks_max=disks_max, **variables)
        results = self.results()
        verdicts = collections.Counter(one["verdict"] for one in results)
        faults: collections.Counter[str] = collections.Counter()
        for one in results:
            faults.update({kind: tally["struck"] for kind, tally in one.get("faults", {}).items()})
        cost.work = ", ".join(f"{count} {verdict}" for verdict, count in sorted(verdicts.items()))
        if words[0] == "sim":
            cost.work += (f"; {sum(one.get('ops', 0) for one in results)} operations; "
                          f"{faults.total()} faults: "
                          + ", ".join(f"{kind} {count}" for kind, count in sorted(faults.items())))
        return cost

    def sim(self, *words: object) -> Cost:
        shorter = [f"--time={self.scaled(20)}"] if self.scale != 1 else []
        return self.campaign("sim", *words, f"--seeds={self.seeds}", "--explain=0", *shorter)

    def crash(self, setup: str, work: str, check: str, *words: str, disks_max: int = 0) -> Cost:
        return self.campaign("crash", "--setup", setup, "--run", work, "--check", check, *words,
                             disks_max=disks_max)

    def link_images(self, *names: str) -> None:
        """Builds each once, from the packages of this machine."""
        tool = runpy.run_path(str(EXAMPLES / "compose/build_images.py"))
        recipes = tool["RECIPES"] | {"mariadb": lambda: tool["Recipe"](
            packages=[*tool["TOOLS"], "mariadb-server-core", "mariadb-client-core"],
            config={"Cmd": ["sh", "-c", MARIADB_ENTRYPOINT], "User": "mysql"},
            users={"mysql": 999}, folders={"var/lib/mysql": "mysql"})}
        for name in names:
            if not (self.shared / f"{name}.tar").exists():
                tool["build"](name, recipes[name](), self.shared)
        (self.folder / "images").symlink_to(self.shared)

    def compose(self, project: dict) -> Cost:
        self.link_images(*(service["image"] for service in project["services"].values()))
        (self.folder / "compose.json").write_text(json.dumps(project), "utf-8")
        return self.sim("compose.json")


def measure_server(script: str, *words: str) -> Callable[[Bench], Cost]:
    return lambda bench: bench.sim("--server", SERVERS / script, *words)


def measure_payments(bench: Bench) -> Cost:
    project = json.loads((EXAMPLES / "compose/compose.json").read_bytes())
    project["services"]["app"]["environment"]["FIXED"] = "yes"
    return bench.compose(project)


def measure_mariadb(bench: Bench) -> Cost:
    check = ["CMD", "mariadb", "--no-defaults", "--host=127.0.0.1", "--execute=select 1"]
    return bench.compose({"name": "mariadb", "services": {"db": {
        "image": "mariadb", "restart": "always",
        "healthcheck": {"test": check, "interval": "1s", "retries": 60}}}})


def measure_disk(setup: str, work: str, check: str, bench: Bench) -> Cost:
    """The difference between a long work and a short one leaves out the start and the report."""
    runs = []
    for count in (1, 1 + bench.scaled(20)):
        cost = bench.crash(setup, work.format(count=count), check, "--time-budget=0")
        runs.append((cost, len(bench.results())))
    (short, few), (long, many) = runs
    return Cost((long.cpu_seconds - short.cpu_seconds) / (many - few),
                f"{long.work}, less {short.work}")


def measure_tail(megabytes: int, bench: Bench) -> Cost:
    """An entry has few disks, and the setup of a large log varies by more than they cost."""
    return measure_disk(LARGE_LOG.format(megabytes=megabytes), ENTRIES, TAIL_CHECK,
                        dataclasses.replace(bench, scale=5 * bench.scale))


def measure_missing_sync(bench: Bench) -> Cost:
    work = UNSYNCED_RENAMES.format(count=bench.scaled(3), content=CONTENT)
    return bench.crash(f"{CONTENT} >$DATA/file", work, f"{CONTENT} | cmp - $DATA/file")


def measure_appends(bench: Bench) -> Cost:
    return bench.crash(": >$DATA/log", APPENDS.format(count=bench.scaled(100_000)), APPENDS_CHECK,
                       "--time-budget=0", disks_max=bench.scaled(100))


def measure_forks(count: int, bench: Bench) -> Cost:
    """Each disk is a fork of the parked check."""
    return bench.crash(FIRST_VERSION, RENAMES.format(count=250), SHELL_CHECK,
                       "--time-budget=0", disks_max=count)


def measure_crash_server(bench: Bench) -> Cost:
    return bench.campaign("crash", "--server", SERVERS / "redis.sh", "--workload=set",
                          f"--rate={bench.scaled(5)}", "--time-budget=0")


def find_failure(bench: Bench) -> dict:
    """Each build works on the first failure that it finds. The search does not count."""
    bench.campaign("sim", "--server", SERVERS / "redis.sh", "--nodes=1", "--workload=set",
                   "--clients=4", "--faults=kill,pause,power-loss", f"--time={bench.scaled(9)}",
                   "--seeds=10", "--max-failures=1", "--explain=0", APPENDFSYNC="no")
    failed = [one for one in bench.results() if one["verdict"] in ("violation", "crash")]
    if not failed:
        sys.exit(f"{bench.programs}: Redis has not failed in ten seeds; see {bench.folder}")
    return failed[0]


def measure_on_failure(command: str, bench: Bench, stops_halfway: bool = False) -> Cost:
    failure = find_failure(bench)
    until = [f"--until={failure['events'] // 2}"] if stops_halfway else []
    cost = bench.plumbline(command, f"out/{failure['run']}", *until)
    cost.work = f"a run of {failure['events']} events and {failure['ops']} operations"
    return cost


def measure_shrink(bench: Bench) -> Cost:
    run = find_failure(bench)["run"]
    budget = 86_400 if bench.scale >= 1 else bench.scaled(60)
    cost = bench.plumbline("shrink", f"out/{run}", "--format=json", f"--time-budget={budget}")
    told = json.loads((bench.folder / "output").read_bytes())
    cuts = [f"{told['before'][what]} → {told['after'][what]} {what}"
            for what in ("operations", "faults")]
    cost.work = f"{told['runs']} runs; {', '.join(cuts)}"
    return cost


ROWS: dict[str, tuple[str, Callable[[Bench], Cost]]] = {
    # Redis refuses to start with a torn log, so a loss of power would end most seeds early.
    "redis": ("seeds of Redis",
              measure_server("redis.sh", "--workload=set", "--faults=partition,kill,pause")),
    "etcd": ("seeds of etcd", measure_server("etcd.sh")),
    "postgres": ("seeds of PostgreSQL",
                 measure_server("postgres.sh", "--workload=list-append", "--nodes=1")),
    "compose": ("seeds of the Compose example, with its bug fixed", measure_payments),
    "mariadb": ("seeds of MariaDB alone, under Compose", measure_mariadb),
    "shell-disk": ("`crash`: a disk with a check in the shell",
                   functools.partial(measure_disk, FIRST_VERSION, RENAMES, SHELL_CHECK)),
    "python-disk": ("`crash`: a disk with a check in Python",
                    functools.partial(measure_disk, FIRST_VERSION, RENAMES, PYTHON_CHECK)),
    "small-log": ("`crash`: a disk whose check reads the end of 1 MB",
                  functools.partial(measure_tail, 1)),
    "large-log": ("`crash`: a disk whose check reads the end of 100 MB",
                  functools.partial(measure_tail, 100)),
    "missing-sync": ("`crash`: renames with one missing sync, to the end", measure_missing_sync),
    "appends": ("`crash`: many appends, to the first disks", measure_appends),
    "ten-forks": ("`crash`: the first 10 disks", functools.partial(measure_forks, 10)),
    "many-forks": ("`crash`: the first 1,000 disks", functools.partial(measure_forks, 1000)),
    "shrink": ("`shrink` of a failure of Redis after a loss of power", measure_shrink),
    "why": ("`why` of that failure", functools.partial(measure_on_failure, "why")),
    "replay": ("`replay` of that failure", functools.partial(measure_on_failure, "replay")),
    "until": ("`replay --until` half of its events",
              functools.partial(measure_on_failure, "replay", stops_halfway=True)),
    "crash-server": ("`crash --server` of Redis", measure_crash_server),
}


def print_row(work: str, unit: str, figures: list[float]) -> None:
    cells = [f"{one:.4g} {unit}" for one in figures]
    ratio = [f"{figures[1] / figures[0]:.1f}"] if figures[1:] and figures[0] > 0 else []
    print("| " + " | ".join([work, *cells, *ratio, "", ""][:4]) + " |", flush=True)


def measure_rows(given: argparse.Namespace, out: pathlib.Path) -> None:
    builds = {"present": given.programs} | ({"earlier": given.earlier} if given.earlier else {})
    works = []
    print("| work | present | earlier | ratio |\n|---|--:|--:|--:|")
    for name in given.only:
        title, measure = ROWS[name]
        title = f"{given.seeds} {title}" if title.startswith("seeds") else title
        costs = []
        for build, programs in builds.items():
            folder = out / name / build
            shutil.rmtree(folder, ignore_errors=True)
            folder.mkdir(parents=True)
            costs.append(measure(
                Bench(programs.resolve(), folder, out / "images", given.seeds, given.scale)))
            works.append(f"{name}, {build}: {costs[-1].work}")
        print_row(title, "s", [one.cpu_seconds for one in costs])
        if costs[0].peak_mib > 0:
            print_row("the same, peak memory", "MiB", [one.peak_mib for one in costs])
    print("", *works, sep="\n")


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("programs", type=pathlib.Path)
    parser.add_argument("earlier", type=pathlib.Path, nargs="?")
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(ROWS),
                        help=", ".join(ROWS))
    parser.add_argument("--seeds", type=int, default=10)
    parser.add_argument("--scale", type=float, default=1,
                        help="factor for the seconds of faults, and the sizes of the works")
    parser.add_argument("--out", type=pathlib.Path, help="keep the results and the images there")
    given = parser.parse_args()
    if unknown := set(given.only) - set(ROWS):
        parser.error(f"--only: unknown {', '.join(unknown)}; choose from {', '.join(ROWS)}")
    if ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) != 0:
        sys.exit("cannot become a subreaper; run this on Linux")
    with tempfile.TemporaryDirectory() as temporary:
        measure_rows(given, (given.out or pathlib.Path(temporary)).resolve())


if __name__ == "__main__":
    main()
