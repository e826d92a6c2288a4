"""Shows whether recorded runs of the toy server repeat here: repeat.py PROGRAMS [--record].

They were recorded on Debian 12 for x86-64. For a run that differs, `replay` names the inputs that
are not as there. A change of the toy or of the simulator needs --record. CI does not run this."""

import pathlib
import shutil
import subprocess
import sys

HERE = pathlib.Path(__file__).resolve().parent
# Python visits each folder above its script, so that path is an input too.
TOY = pathlib.Path("/tmp/plumbline-toy")
OPTIONS_FOR_BUG = {
    "forgets": "--nodes=1 --workload=set --faults=kill,pause,clock-step",
    "loses-tail": "--nodes=1 --workload=set --faults=power-loss,disk-slow",
    "stale": "--nodes=3 --workload=register --faults=partition,delay,reset-connections",
}


def plumbline(*words: str | pathlib.Path, **variables: str) -> str:
    return subprocess.run([pathlib.Path(sys.argv[1], "plumbline").resolve(), *words], cwd=TOY,
                          env={"PATH": "/usr/bin:/bin", **variables}, text=True, check=False,
                          stdout=subprocess.PIPE).stdout


def record(bug: str) -> None:
    plumbline("sim", "--server=server.sh", *OPTIONS_FOR_BUG[bug].split(), "--time=4", "--clients=3",
              "--seeds=5", "--max-failures=1", "--jobs=1", "--explain=0", f"--out=out/{bug}",
              BUG=bug, FAILOVER_WITHIN="0")
    run = min(TOY.glob(f"out/{bug}/runs/*"))
    (HERE / bug).mkdir(exist_ok=True)
    for name in ("run.json", "inputs.tsv"):
        shutil.copy(run / name, HERE / bug)


def repeats(bug: str) -> bool:
    verdict = plumbline("replay", HERE / bug).rpartition("trace hash ")[2]
    print(f"{bug}: {verdict.strip() or 'did not run'}", flush=True)
    return "identical to the recorded run" in verdict


def main() -> None:
    if len(sys.argv) < 2 or sys.argv[2:] not in ([], ["--record"]):
        sys.exit(__doc__)
    shutil.copytree(HERE.parents[2] / "examples/servers/toy", TOY)
    try:
        (TOY / "out").mkdir()
        for bug in OPTIONS_FOR_BUG if sys.argv[2:] else ():
            record(bug)
        sys.exit(1 if [bug for bug in OPTIONS_FOR_BUG if not repeats(bug)] else 0)
    finally:
        shutil.rmtree(TOY)


main()
