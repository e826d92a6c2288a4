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
                         PLUMBLINE_CONNECTION_THREADS="4", PLUMB_TEST_MOVES_CONNECTIONS="1",
                         TSAN_OPTIONS=f"log_path={folder}/report",
                         LD_LIBRARY_PATH=str(Path("build/rocksdb-tsan/lib").resolve()))
        reports = sorted(Path(folder).iterdir())
        for report in reports:
            print(report.read_text("utf-8", "replace"))
    runner.results.append(Result("no report of ThreadSanitizer", FAILED if reports else PASSED, 0))


def run_sanitizers(runner: Runner) -> None:
    dev("install", "more")
    runner.run_sanitized(labelled(configure("asan"), "sanitized"))


# The first steps mostly wait for processes, so these builds run beside them.
LATER_BUILDS = ("quick plumbline", "plants plumbline", "clang plumbline plumbd plumbctl",
                "asan plumbline plumbd plumbctl fuzzers")
STEPS = {
    "hosts": run_commands("test hosts"),
    "upgrade": run_commands("test upgrade d2b3112e"),  # the previous release
    "manual": run_commands("test manual d2b3112e"),
    "kubernetes": run_commands("test kubernetes"),
    "sources": run_labelled("release", "release"),
    "workflows": run_commands("test workflows"),
    "regressions": run_commands("build release plumbline",
                                "sim scenarios/suites/smoke --seeds 1 --out out/regressions"
                                " --regressions scenarios/regressions"),
    "builds": run_commands("test builds"),
    "clang": run_labelled("clang", "clang"),
    "plants": run_commands("measure plants --starts 1 --seeds 5000"),
    "sanitizers": run_sanitizers,
    "threads": run_threads,
    "lint": run_commands("test lint"),
    "packages": run_commands("test packages"),
    "archive": run_commands("test archive"),
    "conda": run_commands("test conda"),
    "debian": run_commands("test debian trixie"),
    "unstable": run_commands("test unstable"),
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
