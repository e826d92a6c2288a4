"""Builds and runs tests, and keeps their results for a summary."""

import concurrent.futures
import contextlib
import dataclasses
import os
import re
import subprocess
import tempfile
import time
from pathlib import Path
from typing import Iterator
from xml.etree import ElementTree

from tools.tiers.catalog import Test, read_catalog

PASSED, FAILED, SKIPPED = "passed", "failed", "skipped"
# A test that computes takes two of ctest's places, and a test that mostly waits takes one.
PLACES_FOR_EACH_CORE = 3
SLOWEST = 10


@dataclasses.dataclass(frozen=True)
class Result:
    name: str
    outcome: str
    seconds: float


def dev(*words: str) -> None:
    subprocess.run(["./dev", *words], check=True)


def build_meanwhile(*builds: str) -> subprocess.Popen[bytes]:
    """Uses the time that tests spend waiting. Each of `builds` has the arguments of `./dev build`.
    One that fails here fails again when a test needs it."""
    script = "; ".join(f"./dev build {words}" for words in builds)
    return subprocess.Popen(["nice", "-n19", "sh", "-c", script], env=os.environ | {"TERM": "dumb"})


def configure(preset: str) -> list[Test]:
    dev("build", preset, "generated_headers")
    return read_catalog(Path("build", preset))


def targets_of(tests: list[Test]) -> list[str]:
    return sorted({target for test in tests for target in test.targets})


def outcome_of(case: ElementTree.Element) -> str:
    """ctest also reports a test without its program as not run. That is a failure."""
    if case.get("status") == "run":
        return PASSED
    declined = any("SKIP_" in one.get("message", "") for one in case.iter("skipped"))
    return SKIPPED if declined or case.get("status") == "disabled" else FAILED


class Runner:
    def __init__(self) -> None:
        self.results: list[Result] = []
        self.start = time.monotonic()

    def count(self, outcome: str) -> int:
        return sum(result.outcome == outcome for result in self.results)

    def run_tests(self, preset: str, tests: list[Test], **variables: str) -> None:
        if targets := targets_of(tests):
            dev("build", preset, *targets)
        places = PLACES_FOR_EACH_CORE * int(os.environ["JOBS"])
        names = "|".join(re.escape(test.name) for test in tests)
        with tempfile.TemporaryDirectory() as folder:
            report = Path(folder, "junit.xml")
            done = subprocess.run(
                ["ctest", "--test-dir", f"build/{preset}", f"-j{places}", "-R", f"^({names})$",
                 "--no-tests=error", "--output-on-failure", "--no-label-summary", "--progress",
                 "--output-junit", report], env=os.environ | variables, check=False)
            cases = ElementTree.parse(report).findall("testcase") if report.exists() else []
        suffix = "" if preset == "release" else f" ({preset})"
        results = [Result(case.attrib["name"] + suffix, outcome_of(case),
                          float(case.attrib["time"])) for case in cases]
        self.results += results
        if all(result.outcome != FAILED for result in results):
            done.check_returncode()

    def run_sanitized(self, tests: list[Test]) -> None:
        """Few cases of each property: the first tier has tried the others."""
        self.run_tests("asan", tests, RC_PARAMS=os.environ["RC_PARAMS"] + " max_success=20")

    def run_command(self, line: str, niceness: int = 0) -> None:
        """A command of ./dev counts as one test."""
        start = time.monotonic()
        status = subprocess.call(["nice", f"-n{niceness}", "./dev", *line.split()])
        self.results.append(
            Result(f"./dev {line}", FAILED if status else PASSED, time.monotonic() - start))

    @contextlib.contextmanager
    def run_meanwhile(self, *lines: str) -> Iterator[None]:
        """Runs these commands in turn, in the time that tests spend waiting."""
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            runs = [pool.submit(self.run_command, line, 19) for line in lines]
            try:
                yield
                for run in runs:
                    run.result()
            finally:
                pool.shutdown(cancel_futures=True)

    def summary(self) -> str:
        slowest = sorted(self.results, key=lambda result: -result.seconds)[:SLOWEST]
        minutes, seconds = divmod(round(time.monotonic() - self.start), 60)
        return "\n".join([
            f"\nThis took {minutes} min {seconds} s. The slowest tests:",
            *(f"{one.seconds:6.0f} s  {one.name}" for one in slowest),
            *(f"{one.outcome}: {one.name}" for one in self.results if one.outcome != PASSED),
            ", ".join(f"{self.count(outcome)} {outcome}" for outcome in (PASSED, FAILED, SKIPPED))])
