"""How far `shrink` gets with the findings of examples/servers in 60 s of CPU time each.

shrink_servers_bench.py OUT PROGRAMS... [--only NAME,...] [--cpu-seconds N]: each folder of programs
gets its rows. The first one finds the failures, unless OUT has them already. The last one replays
each shrunk run, which must keep its trace hash.

The history also has the preflight and the final reads, which `shrink` neither counts nor removes.
Needs the packages that the scripts name."""

import argparse
import contextlib
import json
import os
import pathlib
import shutil
import statistics
import subprocess
import sys

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples/servers"
# The words after --server, and the variables.
FINDINGS: dict[str, tuple[str, dict[str, str]]] = {
    "redis-loss": ("redis.sh power-loss.json", {"APPENDFSYNC": "no"}),
    "redis-stale": ("redis.sh partition.json", {}),
    "tickets": ("tickets.sh --nodes 1 --faults power-loss --time 6", {"APPENDFSYNC": "no"}),
    "nats": ("nats.sh --workload log --nodes 1 --faults power-loss --time 10", {}),
    "sentinel": ("sentinel.sh --workload set --faults partition --time 15", {}),
    "etcd-lock": ("etcd.sh --workload lock --faults client-pause --time 30", {}),
    "postgres": ("postgres.sh transactions.json --level serializable",
                 {"ISOLATION": "repeatable read"}),
}
SEEDS_MAX = 10


def find_violation(programs: pathlib.Path, name: str, out: pathlib.Path) -> pathlib.Path:
    """Returns the folder of the first seed that has one."""
    line, variables = FINDINGS[name]
    words = [EXAMPLES / word if (EXAMPLES / word).is_file() else word for word in line.split()]
    for seed in range(1, SEEDS_MAX + 1):
        folder = out / f"seed-{seed}"
        if not (folder / "results.jsonl").exists():
            subprocess.run([programs / "plumbline", "sim", "--server", *words, f"--seed={seed}",
                            "--explain=0", "--check-determinism=0", f"--out={folder}"],
                           env=os.environ | variables, stdout=subprocess.DEVNULL, check=False)
        for verdict in folder.glob("runs/*/verdict.json"):
            if json.loads(verdict.read_bytes())["verdict"] == "violation":
                return verdict.parent
    sys.exit(f"{name}: none of {SEEDS_MAX} seeds has a violation; see {out}")


def cpu_seconds_of_tree(pid: int) -> float:
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text("utf-8").rsplit(")", 1)[1].split()
        children = [int(child) for file in pathlib.Path(f"/proc/{pid}/task").glob("*/children")
                    for child in file.read_text("utf-8").split()]
    except OSError:
        return 0  # It has just ended, and soon counts for its parent.
    return (sum(map(int, fields[11:15])) / os.sysconf("SC_CLK_TCK")
            + sum(map(cpu_seconds_of_tree, children)))


def shrink(programs: pathlib.Path, run: pathlib.Path, cpu_seconds: float) -> dict:
    """After SIGTERM, `shrink` discards the run that is under way, and saves the smallest one."""
    with subprocess.Popen([programs / "plumbline", "shrink", run, "--jobs=1", "--format=json",
                           "--time-budget=86400"], stdout=subprocess.PIPE) as process:
        while process.poll() is None and cpu_seconds_of_tree(process.pid) < cpu_seconds:
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.5)
        process.terminate()
        return dict(json.loads(process.communicate()[0]))


def count_history(run: pathlib.Path) -> int:
    return (run / "history.jsonl").read_text("utf-8").count('"function"')


def replay(programs: pathlib.Path, run: pathlib.Path) -> pathlib.Path:
    told = subprocess.run([programs / "plumbline", "replay", run / "shrunk.json", "--out",
                           run / "replayed"], capture_output=True, text=True, check=False)
    if "identical to the recorded run" not in told.stdout:
        sys.exit(f"{run}/shrunk.json does not repeat:\n{told.stdout}{told.stderr}")
    return run / "replayed"


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("out", type=pathlib.Path)
    parser.add_argument("programs", nargs="+", type=pathlib.Path)
    parser.add_argument("--only", type=lambda text: text.split(","), default=list(FINDINGS))
    parser.add_argument("--cpu-seconds", type=float, default=60)
    given = parser.parse_args()
    if unknown := set(given.only) - set(FINDINGS):
        parser.error(f"--only: unknown {', '.join(unknown)}; choose from {', '.join(FINDINGS)}")
    left: dict[pathlib.Path, list[int]] = {programs: [] for programs in given.programs}
    print("| finding | programs | runs | operations left | history | faults |\n"
          "|---|---|--:|--:|--:|--:|")
    for name in given.only:
        found = find_violation(given.programs[0], name, given.out / name)
        faults = len(json.loads((found / "run.json").read_bytes())["scenario"]["faults"])
        for programs, operations in left.items():
            run = given.out / name / "-".join(programs.resolve().parts[1:])
            shutil.rmtree(run, ignore_errors=True)
            shutil.copytree(found, run)
            told = shrink(programs, run, given.cpu_seconds)
            operations.append(told["after"]["operations"])
            print(f"| {name} | {programs} | {told['runs']} | {operations[-1]} | "
                  f"{count_history(found)} → {count_history(replay(given.programs[-1], run))} | "
                  f"{faults} → {told['after']['faults']} |", flush=True)
    for programs, operations in left.items():
        print(f"{programs}: a median of {statistics.median(operations)} operations left")


if __name__ == "__main__":
    main()
