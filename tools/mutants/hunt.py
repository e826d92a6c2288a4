"""Hunts each mutant of a draw in the suites, and prints the score.

Repeat the command to continue after an interrupt.
"""

import argparse
import collections
import dataclasses
import hashlib
import itertools
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Iterator

from tools.mutants.runs import MachineError, Run, Runs
from tools.suites import SUITES, markdown_table, passing_suites

KILLED, NEVER_REACHED, SURVIVED = FATES = ("killed", "never reached", "survived")
# `plumbline sim` refuses a campaign of 40 seeds with this number of indeterminate ones.
INDETERMINATE_TO_KILL = 3


@dataclasses.dataclass(frozen=True)
class Outcome:
    fate: str
    detail: str = ""


def runs_to_try(mutant: int, reaching: list[Run], first_new_seed: int) -> Iterator[tuple[str, int]]:
    """The runs that reach the site, and then new seeds of their scenarios.

    The scenarios take turns. The first one reaches the site most often for its CPU time.
    """
    seeds = collections.defaultdict(list)
    for run in sorted(reaching, key=lambda run: run.cpu_seconds / run.reached[mutant]):
        seeds[run.scenario].append((run.scenario, run.seed))
    for turn in itertools.zip_longest(*seeds.values()):
        yield from filter(None, turn)
    for seed in itertools.count(first_new_seed):
        yield from ((scenario, seed) for scenario in seeds)


def hunt(mutant: int, survey: list[Run], runs: Runs, seconds: float) -> Outcome:
    reaching = [run for run in survey if run.verdict == "pass" and run.reached[mutant]]
    if not reaching:
        return Outcome(NEVER_REACHED)
    candidates = runs_to_try(mutant, reaching, max(run.seed for run in survey) + 1)
    tried: list[Run] = []
    indeterminate = 0
    while sum(run.cpu_seconds for run in tried) < seconds:
        run = runs.get(*next(candidates), mutant)
        tried.append(run)
        if run.verdict == "pass" or runs.get(run.scenario, run.seed).verdict != "pass":
            continue
        indeterminate += run.verdict == "indeterminate"
        are_too_many = indeterminate >= max(INDETERMINATE_TO_KILL, len(tried) / 10)
        if run.verdict != "indeterminate" or are_too_many:
            where = f"run {len(tried)}: {run.scenario} --seed {run.seed}"
            return Outcome(KILLED, f"{run.verdict} ({run.check}) in {where}")
    hashes = {(run.scenario, run.seed): run.trace_hash for run in reaching}
    changed = [
        run.trace_hash != hashes[run.scenario, run.seed]
        for run in tried
        if (run.scenario, run.seed) in hashes
    ]
    return Outcome(
        SURVIVED,
        f"{len(tried)} runs; the trace changed in {sum(changed)} of {len(changed)} compared",
    )


def report(mutants: list[dict], outcomes: list[Outcome]) -> str:
    lines = []
    for fate in (NEVER_REACHED, SURVIVED):
        lines += [f"{fate.capitalize()}:", ""]
        for mutant, outcome in sorted(
            zip(mutants, outcomes), key=lambda pair: (pair[0]["file"], pair[0]["line"])
        ):
            if outcome.fate == fate:
                note = "; ".join(filter(None, [f"mutant {mutant['number']}", outcome.detail]))
                lines.append(f"- {mutant['file']}:{mutant['line']}: {mutant['change']} ({note})")
        lines.append("")
    by_module = collections.defaultdict(list)
    for mutant, outcome in zip(mutants, outcomes):
        by_module["`nodes/" + Path(mutant["file"]).parts[1] + "`"].append(outcome.fate)
    groups = [*sorted(by_module.items()), ("all", [outcome.fate for outcome in outcomes])]
    rows = [[name, len(fates), *map(fates.count, FATES)] for name, fates in groups]
    return "\n".join([*lines, markdown_table(["module", "mutants", *FATES], rows)])


def score(options: argparse.Namespace, pool: ThreadPoolExecutor) -> str:
    mutants = json.loads((options.build / "mutants.json").read_text())["mutants"]
    program = options.build / "bin/plumbline"
    scenarios = [file for suite in passing_suites(SUITES) for file in sorted(suite.glob("*.json"))]
    # Results count only for the program and the scenarios that gave them.
    inputs = hashlib.sha256(
        b"".join(file.read_bytes() for file in [program, *scenarios])
    ).hexdigest()
    options.out.mkdir(parents=True, exist_ok=True)
    runs = Runs(program, len(mutants), options.out / f"runs-{inputs[:12]}.jsonl")
    survey: list[Run] = []
    for turn in range(options.survey):
        print(f"survey: seed {turn + 1} of {options.survey} of each scenario", file=sys.stderr)
        # With one seed for all, the scenarios would all draw the same settings.
        survey += pool.map(
            runs.get, map(str, scenarios), itertools.count(1 + turn * len(scenarios))
        )
    for run in survey:
        if run.verdict not in ("pass", "indeterminate"):
            print(
                f"fails without a mutant, and is left out: {run.scenario} --seed {run.seed}",
                file=sys.stderr,
            )
    outcomes = []
    for outcome in pool.map(
        lambda mutant: hunt(mutant["number"], survey, runs, options.seconds), mutants
    ):
        outcomes.append(outcome)
        print(f"mutant {len(outcomes)}: {outcome.fate}  {outcome.detail}".rstrip(), file=sys.stderr)
    return report(mutants, outcomes)


def main() -> None:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("build", type=Path, help="folder of the preset mutants")
    arguments.add_argument(
        "--seconds", type=float, default=5, help="CPU seconds for each mutant (default: 5)"
    )
    arguments.add_argument(
        "--survey", type=int, default=4, help="seeds of each scenario without a mutant (default: 4)"
    )
    arguments.add_argument("--jobs", type=int, default=1, help="seeds that run at the same time")
    arguments.add_argument(
        "--out", type=Path, default=Path("out/mutants"), help="folder for the results of all runs"
    )
    options = arguments.parse_args()
    if min(options.seconds, options.survey, options.jobs) <= 0:
        arguments.error("--seconds, --survey and --jobs must be above 0")
    pool = ThreadPoolExecutor(options.jobs)
    try:
        print(score(options, pool))
    except (MachineError, KeyboardInterrupt) as error:
        sys.exit(f"{error}\nrepeat the command to continue")
    finally:
        pool.shutdown(cancel_futures=True)


if __name__ == "__main__":
    main()
