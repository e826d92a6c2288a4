"""Runs the same number of seeds of every suite on one build, and prints a table.

The first seed comes from the commit, so each commit tests new seeds.
Repeat the command to continue after an interrupt, or with more seeds.
The exit status is that of `plumbline sim`.
"""

import argparse
import dataclasses
import fcntl
import json
import re
import secrets
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import NoReturn, Optional

from suites import CONTROL, SUITES, markdown_table, passing_suites

PASSED, VIOLATION, USAGE, INFRASTRUCTURE, INDETERMINATE, NONDETERMINISM = range(6)
INTERRUPTED = 130
WORST_FIRST = (VIOLATION, NONDETERMINISM, INFRASTRUCTURE, INDETERMINATE, INTERRUPTED, PASSED)
PROBLEMS = {
    VIOLATION: "has failures",
    NONDETERMINISM: "is not deterministic",
    INDETERMINATE: "has tested too little",
    INFRASTRUCTURE: "has seeds that this machine could not run",
}
FAILURES = ("violation", "crash", "liveness", "nondeterminism")
FIRST_ROUND, ROUND = 20, 100  # seeds of each suite
FIXED_SEED = "0x1"  # the first of the controls, and of campaigns that 0.3.0 began
CONTROL_SEEDS = 10  # few, because each failure leaves a run directory


@dataclasses.dataclass(frozen=True)
class Result:
    status: int
    totals: dict  # of suite.json


def stop(status: int, message: str) -> NoReturn:
    print(message, file=sys.stderr)
    sys.exit(status)


def contents(program: Path, suites: Path) -> tuple[bytes, dict[Path, bytes]]:
    return program.read_bytes(), {
        file.relative_to(suites): file.read_bytes() for file in suites.rglob("*.json")
    }


def first_seed_of(base: str) -> str:
    """Each round must get the same seed, even if the checkout has another commit by then."""
    if base == "random":
        return hex(secrets.randbits(63))
    if base == "commit":
        git = subprocess.run(
            ["git", "rev-parse", "--verify", "HEAD"], capture_output=True, text=True, check=False
        )
        if git.returncode != 0:
            stop(USAGE, "this folder has no commit; pass --seed-base with a number or `random`")
        base = git.stdout.strip()
    if re.fullmatch(r"[0-9a-f]{40}", base):
        base = "0x" + base[:16]
    if not re.fullmatch(r"0x[0-9a-fA-F]{1,16}|[0-9]{1,19}", base):
        stop(USAGE, f"--seed-base {base} is no seed; write a number, `commit` or `random`")
    return hex(int(base, 16 if "x" in base else 10))


class Campaign:
    """A folder with copies of the program and the suites, and the results of each suite."""

    def __init__(self, folder: Path, jobs: int) -> None:
        self.folder = folder
        self.jobs = jobs
        self.program = folder / "plumbline"
        self.suites = folder / "suites"
        self.first_seed = FIXED_SEED
        self.is_interrupted = False
        self.process: Optional[subprocess.Popen] = None
        folder.mkdir(parents=True, exist_ok=True)
        self.lock = (folder / "lock").open("w")
        try:
            fcntl.flock(self.lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            stop(USAGE, f"a campaign still runs in {folder}; wait, or use another --out")

    def adopt(self, program: Path) -> None:
        if not self.program.exists():
            shutil.copytree(SUITES, self.suites, dirs_exist_ok=True)
            Path(shutil.copy(program, self.folder / "plumbline.part")).rename(self.program)
        elif contents(program, SUITES) != contents(self.program, self.suites):
            stop(
                USAGE,
                f"{self.folder} has a campaign of another build or of other scenarios; "
                "finish that with --kept-build, or remove the folder, or use another --out",
            )

    def choose_seeds(self, base: Optional[str]) -> None:
        """A campaign keeps the seeds with which it began."""
        file = self.folder / "first-seed"
        if not (self.folder / "results").exists():
            file.write_text(first_seed_of(base or "commit"))
        if file.exists():
            self.first_seed = file.read_text()
        if base and base != "random" and first_seed_of(base) != self.first_seed:
            stop(
                USAGE,
                f"{self.folder} has a campaign from seed {self.first_seed}; "
                "leave out --seed-base to continue it, or use another --out",
            )

    def interrupt(self, *_: object) -> None:
        self.is_interrupted = True
        if self.process:
            self.process.terminate()

    def controls(self) -> list[Path]:
        return sorted((self.suites / CONTROL).glob("*.json"))

    def out_of(self, scenarios: Path) -> Path:
        return self.folder / "results" / scenarios.relative_to(self.suites).with_suffix("")

    def result_of(self, scenarios: Path) -> Optional[Result]:
        file = self.out_of(scenarios) / "round.json"
        return Result(**json.loads(file.read_text())) if file.exists() else None

    def simulate(self, scenarios: Path, seeds: int) -> None:
        before, out = self.result_of(scenarios), self.out_of(scenarios)
        is_done = (
            before
            and before.totals["seeds"] >= seeds
            and not before.totals["verdicts"]["infrastructure"]
        )
        if is_done or self.is_interrupted:
            return
        # The child inherits the lock, because it outlives a SIGKILL of this process.
        self.process = subprocess.Popen(
            [
                self.program.resolve(),
                "sim",
                scenarios,
                "--seeds",
                str(seeds),
                "--seed-base",
                self.first_seed if scenarios.is_dir() else FIXED_SEED,
                "--jobs",
                str(self.jobs),
                "--out",
                out,
                "--format",
                "json",
                "--progress",
                "none",
            ],
            stdout=subprocess.PIPE,
            pass_fds=[self.lock.fileno()],
        )
        summary, status = self.process.communicate()[0], self.process.returncode
        self.is_interrupted |= status == INTERRUPTED
        if self.is_interrupted:
            return
        if not summary or status not in WORST_FIRST:
            stop(
                INFRASTRUCTURE,
                f"plumbline sim {scenarios} ended with status {status}, and without a summary",
            )
        (out / "round.part").write_text(
            json.dumps({"status": status, "totals": json.loads(summary)["totals"]})
        )
        (out / "round.part").rename(out / "round.json")
        if scenarios.is_dir():
            print(
                f"{scenarios.name} {PROBLEMS.get(status, 'passes')} after {seeds} seeds",
                file=sys.stderr,
            )

    def run(self, seeds: int) -> None:
        for control in self.controls():
            self.simulate(control, CONTROL_SEEDS)
        for count in sorted({min(FIRST_ROUND, seeds), *range(ROUND, seeds, ROUND), seeds}):
            for suite in passing_suites(self.suites):
                self.simulate(suite, count)


def row(name: str, results: list[Result]) -> list[object]:
    def total(key: str) -> int:
        return sum(result.totals[key] for result in results)

    def count(*verdicts: str) -> int:
        return sum(result.totals["verdicts"][verdict] for result in results for verdict in verdicts)

    operations = sum(sum(result.totals["operations"].values()) for result in results)
    return [
        name,
        total("seeds"),
        count("pass"),
        count(*FAILURES),
        count("indeterminate"),
        operations,
        f"{total('virtual_ms') / 3.6e6:,.1f} h",
        f"{total('cpu_us') / 6e7:,.1f} min",
    ]


def problems_of(campaign: Campaign) -> list[tuple[int, str]]:
    problems = []
    for suite in passing_suites(campaign.suites):
        if (result := campaign.result_of(suite)) and result.status != PASSED:
            page = campaign.out_of(suite) / "suite.html"
            problems.append((result.status, f"`{suite.name}` {PROBLEMS[result.status]}: {page}"))
    for control in campaign.controls():
        # A crash does not show that a checker works.
        if (result := campaign.result_of(control)) and result.totals["verdicts"]["violation"] == 0:
            problems.append(
                (VIOLATION, f"The control `{control.stem}` must have a violation, but has none.")
            )
    if campaign.is_interrupted:
        problems.append(
            (INTERRUPTED, "The campaign is incomplete. Repeat the command to continue.")
        )
    return problems


def unmet_pairs(campaign: Campaign) -> list[str]:
    """The options and faults of each store that were in some seed, but never in the same one."""
    met: dict[str, dict[str, set[str]]] = {}
    for suite in passing_suites(campaign.suites):
        if not campaign.result_of(suite):
            continue
        scenarios = [json.loads(file.read_text()) for file in suite.rglob("*.json")]
        stores = {one.get("name"): one.get("system", "map") for one in scenarios}
        lines = (campaign.out_of(suite) / "results.jsonl").read_text().split("\n")[:-1]
        for seed in map(json.loads, lines):
            struck = {kind for kind, tally in seed.get("faults", {}).items() if tally["struck"]}
            for option, value in seed.get("options", {}).items():
                if value:
                    store = stores.get(seed["scenario"], suite.name)
                    met.setdefault(store, {}).setdefault(option, set()).update(struck)
    return [
        f"{store}: {option} never met {fault}\n"
        for store, options in sorted(met.items())
        for option, struck in sorted(options.items())
        for fault in sorted(set().union(*options.values()) - struck)
    ]


def report(campaign: Campaign) -> int:
    results = {
        suite.name: result
        for suite in passing_suites(campaign.suites)
        if (result := campaign.result_of(suite))
    }
    rows = [row(f"`{name}`", [result]) for name, result in results.items()]
    rows.append(row(f"all {len(results)} suites", list(results.values())))
    counts = ["seeds", "passed", "failed", "indeterminate", "operations"]
    print(markdown_table(["suite", *counts, "simulated time", "CPU time"], rows))
    print(f"\nThe first seed is {campaign.first_seed}.")
    unmet, file = unmet_pairs(campaign), campaign.folder / "unmet.txt"
    file.write_text("".join(unmet))
    print(f"Pairs of an option and a fault that never met: {len(unmet)}, in {file}")
    problems = problems_of(campaign)
    passed = f"All suites pass, and the {len(campaign.controls())} controls fail as they must."
    print("\n" + ("\n".join(text for _, text in problems) or passed))
    return min((status for status, _ in problems), key=WORST_FIRST.index, default=PASSED)


def main() -> int:
    arguments = argparse.ArgumentParser(prog="./dev measure campaign", description=__doc__)
    arguments.add_argument(
        "seeds", type=int, nargs="?", default=1000, help="of each suite (default: 1000)"
    )
    arguments.add_argument(
        "--program",
        type=Path,
        default=Path("build/release/bin/plumbline"),
        help="the build to test",
    )
    arguments.add_argument(
        "--kept-build", action="store_true", help="continue with the copies in the output directory"
    )
    arguments.add_argument(
        "--seed-base", help="the first seed: a number, `random`, or `commit` (the default)"
    )
    arguments.add_argument("--jobs", type=int, default=1, help="seeds that run at the same time")
    arguments.add_argument(
        "--out",
        type=Path,
        default=Path("out/campaign"),
        help="output directory (default: out/campaign)",
    )
    options = arguments.parse_args()
    if min(options.seeds, options.jobs) <= 0:
        arguments.error("the seeds and --jobs must be above 0")
    campaign = Campaign(options.out, options.jobs)
    program = campaign.program if options.kept_build else options.program
    if not program.is_file():
        arguments.error(f"there is no program {program}")
    if not options.kept_build:
        campaign.adopt(options.program)
    campaign.choose_seeds(options.seed_base)
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, campaign.interrupt)
    campaign.run(options.seeds)
    return report(campaign)


if __name__ == "__main__":
    sys.exit(main())
