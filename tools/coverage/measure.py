#!/usr/bin/env python3
"""Runs the suites in an instrumented build, and lists the branches that seeds rarely take.

A branch of nodes/ is rare if fewer than one seed in a hundred takes it. This prints a table of the
modules, and writes the rare branches to OUT/rare.txt, and the sources to OUT/index.html.
"""

import argparse
import collections
import concurrent.futures
import functools
import itertools
import operator
import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
from typing import Iterator

from tools.coverage.branches import Branch, RawProfile, read_mapping, read_text_profile
from tools.suites import markdown_table, passing_suites

ROOT = pathlib.Path(__file__).resolve().parents[2]
MEASURED = "nodes"
SHOWN = (MEASURED, "network")
SEEDS = 1500
RARE_BELOW_ONE_IN = 100
PASSED, FAILED, INDETERMINATE = 0, 1, 4

Counts = dict[Branch, int]  # the seeds that took each


class Build:
    def __init__(self, folder: pathlib.Path) -> None:
        self.program = folder / "bin/plumbline"
        cache = (folder / "CMakeCache.txt").read_text(encoding="utf-8")
        version = re.search(r"^CMAKE_CXX_COMPILER:.*?(-\d+)?$", cache, re.MULTILINE)
        self.suffix = version and version[1] or ""

    def call(self, tool: str, *arguments: object) -> bytes:
        """The tool of the compiler's version, because others cannot read its counters."""
        return subprocess.check_output([tool + self.suffix, *map(str, arguments)])

    def read_section(self, name: str) -> bytes:
        return self.call("llvm-objcopy", f"--dump-section=__llvm_{name}=-", self.program,
                         os.devnull)

    def convert(self, raw: bytes, *flags: object) -> bytes:
        with tempfile.NamedTemporaryFile() as file:
            pathlib.Path(file.name).write_bytes(raw)
            return self.call("llvm-profdata", "merge", *flags, file.name)

    def run_seed(self, seed: int, scenario: pathlib.Path) -> bytes:
        """Returns its raw profile."""
        with tempfile.TemporaryDirectory() as work:
            # A seed's process ends without writing anything. With %c it counts in a mapped file.
            variables = {"LLVM_PROFILE_FILE": f"{work}/%ccounts", "PLUMBLINE_EXPLAIN": "0"}
            done = subprocess.run(
                [self.program, "sim", scenario, f"--seeds={seed}..{seed}", f"--out={work}/out"],
                env=os.environ | variables, capture_output=True, text=True, check=False)
            if done.returncode not in (PASSED, FAILED, INDETERMINATE):
                sys.exit(f"{scenario} did not run (status {done.returncode}): {done.stderr}")
            if done.returncode == FAILED:
                print(f"fails: ./dev sim {os.path.relpath(scenario)} --seed {seed}",
                      file=sys.stderr)
            return pathlib.Path(work, "counts").read_bytes()


def count_seeds(build: Build, profiles: Iterator[bytes], total: pathlib.Path) -> Counts:
    """Also adds the raw profiles up, in the file `total`."""
    layout = RawProfile(next(profiles), build.read_section("prf_names"))
    # If each counter holds its position, LLVM's own reader shows where those of a function lie.
    numbered = build.convert(layout.write(range(layout.size)), "-text", "-o", "-")
    mapping = read_mapping(build.read_section("covmap"), build.read_section("covfun"),
                           read_text_profile(numbered))
    counts = {branch: 0 for branch in mapping if branch.source.startswith(f"{MEASURED}/")}
    sums = [0] * layout.size
    for seeds, profile in enumerate(itertools.chain([layout.sample], profiles), 1):
        counters = layout.read(profile)
        sums = list(map(operator.add, sums, counters))
        for branch in counts:
            if sum([counters[index] * factor for index, factor in mapping[branch]]) > 0:
                counts[branch] += 1
        if seeds % 100 == 0:
            print(f"{seeds:,} seeds", file=sys.stderr)
    build.convert(layout.write(sums), "-sparse", "-o", total)
    return counts


@functools.cache
def module_of(source: str) -> str:
    return next(str(folder) for folder in pathlib.Path(source).parents
                if (ROOT / folder / "CMakeLists.txt").exists())


def by_module(counts: Counts) -> dict[str, Counts]:
    modules: dict[str, Counts] = collections.defaultdict(dict)
    for branch, count in sorted(counts.items()):
        modules[module_of(branch.source)][branch] = count
    return dict(sorted(modules.items()))


def rare_of(counts: Counts, seeds: int) -> Counts:
    return {branch: count for branch, count in counts.items() if count * RARE_BELOW_ONE_IN < seeds}


def table(counts: Counts, seeds: int) -> str:
    def row(name: str, own: Counts) -> list[object]:
        rare = list(rare_of(own, seeds).values())
        # The share is rounded down, so that 100 % means all.
        return [name, len(own), len(rare), rare.count(0),
                f"{1000 * (len(own) - len(rare)) // len(own) / 10} %"]

    rows = [row(f"`{name}`", own) for name, own in by_module(counts).items()]
    return markdown_table(["module", "branches", "rare", "of those, never taken", "not rare"],
                          [*rows, row(f"all of `{MEASURED}`", counts)])


def condition_of(branch: Branch) -> str:
    lines = (ROOT / branch.source).read_bytes().split(b"\n")[branch.line - 1:branch.end_line]
    lines[-1] = lines[-1][:branch.end_column - 1]
    return " ".join(b" ".join(lines)[branch.column - 1:].decode(errors="replace").split())


def rare_list(counts: Counts, seeds: int) -> str:
    lines = []
    for name, own in by_module(rare_of(counts, seeds)).items():
        lines.append(f"# {name}\n")
        lines += [f"{branch.source}:{branch.line}:{branch.column}: {str(branch.outcome).lower()} "
                  f"in {count} of {seeds} seeds: {condition_of(branch)}\n"
                  for branch, count in own.items()]
    return "".join(lines)


def write_pages(build: Build, total: pathlib.Path, out: pathlib.Path) -> None:
    shutil.rmtree(out / "coverage", ignore_errors=True)
    build.call("llvm-cov", "show", "-format=html", "-show-instantiations=false",
               "-show-branches=count", f"-output-dir={out}", f"-instr-profile={total}",
               f"-compilation-dir={ROOT}", build.program, *(ROOT / top for top in SHOWN))


def main() -> None:
    parser = argparse.ArgumentParser(prog="./dev measure coverage", description=__doc__)
    parser.add_argument("suites", nargs="*", type=pathlib.Path, metavar="SUITE",
                        help="folders or scenario files (default: all but real and control)")
    parser.add_argument("--seeds", type=int,
                        help=f"of each scenario (default: they share {SEEDS:,} seeds)")
    parser.add_argument("--jobs", type=int, default=len(os.sched_getaffinity(0)))
    parser.add_argument("--build", type=pathlib.Path, default=ROOT / "build/coverage")
    parser.add_argument("--out", type=pathlib.Path, default=ROOT / "out/coverage")
    arguments = parser.parse_args()
    scenarios = [scenario for suite in arguments.suites or passing_suites(ROOT / "scenarios/suites")
                 for scenario in (sorted(suite.rglob("*.json")) if suite.is_dir() else [suite])]
    seeds = SEEDS if arguments.seeds is None else arguments.seeds * len(scenarios)
    if not scenarios or min(seeds, arguments.jobs) <= 0:
        parser.error("name at least one scenario, and give --seeds and --jobs a number above 0")
    build, out = Build(arguments.build), arguments.out
    out.mkdir(parents=True, exist_ok=True)
    with concurrent.futures.ThreadPoolExecutor(arguments.jobs) as pool:
        try:
            profiles = pool.map(build.run_seed, range(1, seeds + 1), itertools.cycle(scenarios))
            counts = count_seeds(build, profiles, out / "all.profdata")
        finally:
            pool.shutdown(cancel_futures=True)
    (out / "rare.txt").write_text(rare_list(counts, seeds), encoding="utf-8")
    write_pages(build, out / "all.profdata", out)
    print(table(counts, seeds))
    print(f"\nrare branches: {out / 'rare.txt'}\nsources: {out / 'index.html'}")


if __name__ == "__main__":
    main()
