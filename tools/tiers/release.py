"""The tests before a release. They take hours, so a step that has passed is not run again."""

import hashlib
import subprocess
import tempfile
from pathlib import Path
from typing import Callable

from tools.tiers.catalog import labelled
from tools.tiers.runner import FAILED, PASSED, Result, Runner, configure, dev

Step = Callable[[Runner], None]
PASSED_STEPS = Path("build/passed-steps")


def run_commands(*lines: str) -> Step:
    def run(runner: Runner) -> None:
        for line in lines:
            runner.run_command(line)
    return run


def run_labelled(preset: str, label: str) -> Step:
    def run(runner: Runner) -> None:
        dev("install", "release")
        runner.run_tests(preset, labelled(configure(preset), label))
    return run


def run_threads(runner: Runner) -> None:
    """Tests kill their nodes, so an exit status would not show a race. Each report is a file."""
    dev("build", "rocksdb-tsan")
    with tempfile.TemporaryDirectory() as folder:
        runner.run_tests("tsan", labelled(configure("tsan"), "threads"),
                         TSAN_OPTIONS=f"log_path={folder}/report",
                         LD_LIBRARY_PATH=str(Path("build/rocksdb-tsan/lib").resolve()))
        reports = sorted(Path(folder).iterdir())
        for report in reports:
            print(report.read_text("utf-8", "replace"))
    runner.results.append(Result("no report of ThreadSanitizer", FAILED if reports else PASSED, 0))


STEPS = {
    "threads": run_threads,
    "sources": run_labelled("release", "release"),
    "gcc": run_labelled("gcc", "first"),
    "lint": run_commands("lint"),
    "builds": run_commands("builds"),
    "upgrade": run_commands("test-upgrade ce5c361", "test-upgrade 1ec4098"),
    "hosts": run_commands("test-hosts"),
    "kubernetes": run_commands("test-kubernetes"),
    "workflows": run_commands("test-workflows"),
    "regressions": run_commands("sim scenarios/suites/smoke --seeds 1 --out out/regressions"
                                " --regressions scenarios/regressions"),
    "packages": run_commands("test-packages"),
    "debian": run_commands("test-debian trixie"),
    "plants": run_commands("plants --starts 1 --seeds 5000"),
}


def hash_tree() -> str:
    """Of all files that Git does not ignore, whether or not they are committed."""
    names = subprocess.run(["git", "ls-files", "-zco", "--exclude-standard"], check=True,
                           stdout=subprocess.PIPE, text=True).stdout.split("\0")
    digest = hashlib.sha256()
    for file in filter(Path.is_file, map(Path, sorted(names))):
        digest.update(bytes(file) + hashlib.sha256(file.read_bytes()).digest())
    return digest.hexdigest()


def run_steps(runner: Runner, steps: dict[str, Step]) -> None:
    PASSED_STEPS.mkdir(parents=True, exist_ok=True)
    for number, (name, step) in enumerate(steps.items(), 1):
        print(f"== step {number} of {len(steps)}: {name}", flush=True)
        tree, record, before = hash_tree(), PASSED_STEPS / name, len(runner.results)
        if record.exists() and record.read_text("utf-8") == tree:
            print(f"It has passed with these files; remove {record} to run it again.")
            runner.results.append(Result(f"{name}, in an earlier run", PASSED, 0))
            continue
        try:
            step(runner)
        except subprocess.CalledProcessError:
            runner.results.append(Result(f"the build for {name}", FAILED, 0))
        if all(result.outcome == PASSED for result in runner.results[before:]):
            record.write_text(tree, "utf-8")
