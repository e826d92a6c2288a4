"""Simulated seconds for each second of CPU time under `sim --server`.

any_server_bench.py PROGRAMS... [--rounds N]: each folder of programs gets its rows. The builds take
turns, and the least time of all rounds counts.

Three nodes get 20 operations a second from the example's clients, without faults. The time is that
of all processes. The first figure includes the preflight, all starts and the report. The second is
the difference between that run and a shorter one. Needs what etcd.sh and redis.sh name."""

import argparse
import json
import os
import pathlib
import shutil
import subprocess
import tempfile

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples/servers"
PLUMBD = """
start() {{
  exec "{programs}/plumbd" replica --store mvcc --node "$NODE" --data "$DATA" --insecure \\
    --listen "$HOST:2379" --peer 1=n1:2380,2=n2:2380,3=n3:2380
}}
ready() {{ curl --noproxy '*' -fs "http://$HOST:2379/health"; }}
client() {{ exec /usr/bin/python3 "$HERE/etcd_client.py"; }}
"""


def measure(programs: pathlib.Path, script: pathlib.Path, seconds: int) -> tuple[float, float]:
    with tempfile.TemporaryDirectory() as out:
        before = os.times()
        subprocess.run([programs / "plumbline", "sim", "--server", script, "--workload=set",
                        "--rate=20", "--faults=none", f"--time={seconds}", "--seeds=1", "--jobs=1",
                        "--check-determinism=0", f"--out={out}"],
                       check=True, stdout=subprocess.DEVNULL)
        used = sum(os.times()[2:4]) - sum(before[2:4])
        result = json.loads(pathlib.Path(out, "results.jsonl").read_text("utf-8"))
        return int(result["virtual_ms"]) / 1000, used


def measure_server(programs: pathlib.Path, server: str) -> list[tuple[float, float]]:
    with tempfile.TemporaryDirectory() as folder:
        script = EXAMPLES / f"{server.lower()}.sh"
        if server == "`plumbd`":
            script = pathlib.Path(folder, "plumbd.sh")
            script.write_text(PLUMBD.format(programs=programs), "utf-8")
            shutil.copy(EXAMPLES / "etcd_client.py", folder)
        return [measure(programs, script, seconds) for seconds in (5, 60)]


def main() -> None:
    parser = argparse.ArgumentParser(usage=__doc__)
    parser.add_argument("programs", nargs="+", type=pathlib.Path)
    parser.add_argument("--rounds", type=int, default=1)
    given = parser.parse_args()
    print("| server | programs | one run of 60 s | each further second |\n|---|---|--:|--:|")
    for server in ("Redis", "etcd", "`plumbd`"):
        rounds = [[measure_server(programs.resolve(), server) for programs in given.programs]
                  for _ in range(max(given.rounds, 1))]
        for programs, runs in zip(given.programs, zip(*rounds)):
            (short, short_cost), (long, cost) = (min(same, key=lambda run: run[1])
                                                 for same in zip(*runs))
            print(f"| {server} | {programs} | {long / cost:.1f} "
                  f"| {(long - short) / (cost - short_cost):.1f} |", flush=True)


main()
