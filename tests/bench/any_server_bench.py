"""Simulated seconds for each second of CPU time under `sim --server`: any_server_bench.py PROGRAMS.

Three nodes get 20 operations a second from the example's clients, without faults. The time is that
of all processes. The first figure includes the preflight, all starts and the report. The second is
the difference between that run and a shorter one. Needs what etcd.sh and redis.sh name."""

import json
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile

EXAMPLES = pathlib.Path(__file__).resolve().parents[2] / "examples/servers"
PROGRAMS = pathlib.Path(sys.argv[1]).resolve()
PLUMBD = f"""
start() {{
  exec "{PROGRAMS}/plumbd" replica --store mvcc --node "$NODE" --data "$DATA" --insecure \\
    --listen "$HOST:2379" --peer 1=n1:2380,2=n2:2380,3=n3:2380
}}
ready() {{ curl --noproxy '*' -fs "http://$HOST:2379/health"; }}
client() {{ exec /usr/bin/python3 "$HERE/etcd_client.py"; }}
"""


def measure(script: pathlib.Path, seconds: int) -> tuple[float, float]:
    with tempfile.TemporaryDirectory() as out:
        before = os.times()
        subprocess.run([PROGRAMS / "plumbline", "sim", "--server", script, "--workload=set",
                        "--rate=20", "--faults=none", f"--time={seconds}", "--seeds=1", "--jobs=1",
                        "--check-determinism=0", f"--out={out}"],
                       check=True, stdout=subprocess.DEVNULL)
        used = sum(os.times()[2:4]) - sum(before[2:4])
        result = json.loads(pathlib.Path(out, "results.jsonl").read_text("utf-8"))
        return int(result["virtual_ms"]) / 1000, used


def main() -> None:
    with tempfile.TemporaryDirectory() as folder:
        plumbd = pathlib.Path(folder, "plumbd.sh")
        plumbd.write_text(PLUMBD, "utf-8")
        shutil.copy(EXAMPLES / "etcd_client.py", folder)
        print("| server | one run of 60 s | each further second |\n|---|--:|--:|")
        for title, script in (("Redis", EXAMPLES / "redis.sh"), ("etcd", EXAMPLES / "etcd.sh"),
                              ("`plumbd`", plumbd)):
            (short, short_cost), (long, cost) = (measure(script, seconds) for seconds in (5, 60))
            print(f"| {title} | {long / cost:.1f} | {(long - short) / (cost - short_cost):.1f} |",
                  flush=True)


main()
