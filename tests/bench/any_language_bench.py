"""Simulated seconds for each second of CPU time under `sim --bin`: any_language_bench.py PROGRAMS.

Three nodes get ten operations a second, or 1,000 in the last row, with the default faults. The time
is that of all processes, with their starts and the reports, and without second runs. Needs Node and
Go."""

import json
import os
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
EXAMPLES = ROOT / "examples/programs"
SEEDS = 5
# This workload has no idle ending, which would raise the figure.
BUSY = "-w unique-ids --rate 1000 --concurrency 30"
FIXES = {"node.py": (".clear()", ' -= set(body["messages"])'),
         "node.js": ("unconfirmed.get(src).clear()",
                     "for (const one of body.messages) unconfirmed.get(src).delete(one)"),
         "node.go": ("unconfirmed[src] = set{}",
                     "for _, one := range body.Messages { delete(unconfirmed[src], one) }")}


def measure(folder: pathlib.Path, node: str, options: str, seconds: int) -> float:
    seeds = 1 if options == BUSY else SEEDS
    with tempfile.TemporaryDirectory() as out:
        before = os.times()
        subprocess.run([pathlib.Path(sys.argv[1]).resolve() / "plumbline", "sim", "--bin", node,
                        *options.split(), f"--seeds={seeds}", f"--time-limit={seconds}", "--jobs=1",
                        "--check-determinism=0", f"--out={out}"],
                       cwd=folder, check=True, capture_output=True)
        used = sum(os.times()[2:4]) - sum(before[2:4])
        lines = pathlib.Path(out, "results.jsonl").read_text("utf-8").splitlines()
        return sum(int(json.loads(line)["virtual_ms"]) for line in lines) / 1000 / used


def main() -> None:
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        for file, fix in FIXES.items():
            (folder / file).write_text((EXAMPLES / file).read_text("utf-8").replace(*fix), "utf-8")
        subprocess.run(["go", "build", "-o", "built", "node.go"], cwd=folder, check=True)
        subprocess.run(["go", "build", ROOT / "tests/programs/languages/nodes/race.go"], cwd=folder,
                       check=True)
        raft = f"{sys.executable} {EXAMPLES}/raft.py"
        print("| node | runs of 20 s | runs of 60 s |\n|---|--:|--:|")
        for title, node, options in (
                ("set in Python, unchanged", f"{sys.executable} node.py", "-w broadcast"),
                ("set in Node, unchanged", "node node.js", "-w broadcast"),
                ("set in Go, unchanged", "./built", "-w broadcast"),
                ("Raft in Python, unchanged", raft, "-w lin-kv"),
                ("Raft in Python, lockstep", raft, "-w lin-kv --lockstep"),
                ("ids in Go, 1,000 requests a second", "./race locked", BUSY)):
            short, long = (measure(folder, node, options, seconds) for seconds in (20, 60))
            print(f"| {title} | {short:.1f} | {long:.1f} |", flush=True)


main()
