#!/usr/bin/env python3
"""Runs the suites in an instrumented build, and reports the lines of the stores that no seed ran.

It prints a table of the modules, and writes OUT/index.html, where each source can be browsed.
"""

import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
SUITES = ROOT / "scenarios/suites"
MEASURED = ("nodes", "network")
# A campaign with these statuses has run its seeds. Those of the controls must fail.
STATUSES_OF_A_CAMPAIGN = (0, 1, 4)

Lines = dict[pathlib.Path, tuple[int, int]]  # of a file or folder: those that ran, and all


def llvm_tool(build: pathlib.Path, name: str) -> str:
    """The tool of the compiler's version, because others cannot read its counters."""
    cache = (build / "CMakeCache.txt").read_text(encoding="utf-8")
    version = re.search(r"^CMAKE_CXX_COMPILER:.*?(-\d+)?$", cache, re.MULTILINE)
    return name + (version and version[1] or "")


def run_suite(program: pathlib.Path, suite: pathlib.Path, seeds: int, work: pathlib.Path) -> None:
    # A seed's process ends without writing anything. With %c it counts directly in a mapped file,
    # which it shares with its parent. One job at a time keeps the counts exact.
    environment = {**os.environ, "LLVM_PROFILE_FILE": str(work / "%c%p.profraw")}
    scenarios = len(list(suite.glob("*.json"))) if suite.is_dir() else 1
    saved = ["--regressions", ROOT / "scenarios/regressions"] if suite == SUITES / "default" else []
    with tempfile.TemporaryDirectory(dir=work) as out:
        done = subprocess.run(
            [program, "sim", suite, "--seeds", str(seeds * scenarios), "--jobs", "1", "--out", out,
             "--progress", "none", *saved],
            env=environment, capture_output=True, text=True, check=False)
    if done.returncode not in STATUSES_OF_A_CAMPAIGN:
        sys.exit(f"{suite} did not run (status {done.returncode}): {done.stderr.strip()}")
    note = "; some failed" if done.returncode == 1 else ""
    print(f"{suite.name}: {seeds * scenarios} seeds{note}", file=sys.stderr)


def module_of(root: pathlib.Path, source: pathlib.Path) -> pathlib.Path:
    return next(folder for folder in source.parents if (root / folder / "CMakeLists.txt").exists())


def lines_by_module(root: pathlib.Path, files: Lines) -> Lines:
    """With a sum for each folder at the top."""
    modules: Lines = collections.defaultdict(lambda: (0, 0))
    for source, (ran, count) in files.items():
        for folder in {module_of(root, source), pathlib.Path(source.parts[0])}:
            modules[folder] = (modules[folder][0] + ran, modules[folder][1] + count)
    return modules


def table(modules: Lines) -> str:
    rows = ["| module | lines | never ran | ran |", "|---|--:|--:|--:|"]
    for folder, (ran, count) in sorted(modules.items()):
        name = f"all of `{folder}`" if len(folder.parts) == 1 else f"`{folder}`"
        if count > 0:  # rounded down, so that 100 % means all
            rows.append(f"| {name} | {count:,} | {count - ran:,} | {1000 * ran // count / 10} % |")
    return "\n".join(rows)


def write_report(build: pathlib.Path, work: pathlib.Path, out: pathlib.Path) -> Lines:
    profile = work / "all.profdata"
    subprocess.run([llvm_tool(build, "llvm-profdata"), "merge", "-sparse", "-o", profile,
                    *work.glob("*.profraw")], check=True)
    tool = llvm_tool(build, "llvm-cov")
    inputs = [f"-instr-profile={profile}", f"-compilation-dir={ROOT}", build / "bin/plumbline",
              *(ROOT / top for top in MEASURED)]
    shutil.rmtree(out / "coverage", ignore_errors=True)
    subprocess.run([tool, "show", "-format=html", "-show-instantiations=false",
                    f"-output-dir={out}", *inputs], check=True)
    summary = json.loads(subprocess.check_output([tool, "export", "-summary-only", *inputs]))
    return {pathlib.Path(file["filename"]).relative_to(ROOT):
            (file["summary"]["lines"]["covered"], file["summary"]["lines"]["count"])
            for file in summary["data"][0]["files"]}


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev coverage", description=__doc__)
    parser.add_argument("suites", nargs="*", type=pathlib.Path, metavar="SUITE",
                        help="folders or scenario files (default: all suites except real)")
    parser.add_argument("--seeds", type=int, default=8, help="of each scenario (default: 8)")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/coverage")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "out/coverage")
    arguments = parser.parse_args()
    suites = arguments.suites or sorted(
        suite for suite in SUITES.iterdir() if suite.is_dir() and suite.name != "real")
    program = arguments.build / "bin/plumbline"
    with tempfile.TemporaryDirectory() as folder:
        work = pathlib.Path(folder)
        with concurrent.futures.ThreadPoolExecutor(max(1, arguments.jobs)) as pool:
            list(pool.map(lambda suite: run_suite(program, suite, arguments.seeds, work), suites))
        files = write_report(arguments.build, work, arguments.out)
    print(table(lines_by_module(ROOT, files)))
    for source in sorted(path for top in MEASURED for path in (ROOT / top).rglob("*.cc")):
        if source.relative_to(ROOT) not in files:
            print(f"not counted, because plumbline does not contain it: {source.relative_to(ROOT)}")
    print(f"\nreport: {arguments.out / 'index.html'}")


if __name__ == "__main__":
    main()
