"""usage: ./dev test [PATH... | more | release [STEP...] | NAME]

Without an argument, it runs the main tests. tests/README.md says what each tier has, and
./dev help all lists the names of the single tests.
"""

import os
import subprocess
import sys
from pathlib import Path

from tools.tiers import release
from tools.tiers.catalog import Test, labelled, tests_of_path
from tools.tiers.runner import FAILED, Runner, build_meanwhile, configure, dev, targets_of

USAGE, INTERRUPTED = 2, 130


class UsageError(Exception):
    pass


def run_first(runner: Runner) -> None:
    tests = configure("release")
    runner.run_tests("release", labelled(tests, "tidy"))
    if runner.count(FAILED):
        print("The checks of the tree have failed, so the other tests were not built.")
        return
    runner.run_tests("release", labelled(tests, "first"))


def run_more(runner: Runner) -> None:
    dev("install", "more")
    dev("build", "release")
    sanitized = labelled(configure("asan"), "sanitized_in_ci")
    with build_meanwhile(" ".join(["asan", *targets_of(sanitized)])):
        with runner.run_meanwhile("test lint --commits 5", "test includes --commits 5"):
            runner.run_tests("release", labelled(configure("release"), "more"))
    runner.run_sanitized(sanitized)


def run_release(runner: Runner, names: list[str]) -> None:
    for name in names:
        if name not in release.STEPS:
            raise UsageError(f"there is no step {name}; the steps are {', '.join(release.STEPS)}")
    if names:
        release.run_steps(runner, {name: release.STEPS[name] for name in names})
        return
    dev("install", "release")
    with build_meanwhile(*release.LATER_BUILDS):
        release.run_steps(runner, release.STEPS)


def run_paths(runner: Runner, paths: list[str]) -> None:
    for path in paths:
        if not os.path.exists(path):
            raise UsageError(f"{path} is no tier, and no path from the root of the tree\n{__doc__}")
    tests = configure("release")
    chosen: list[Test] = []
    for path in paths:
        found = tests_of_path(tests, Path(os.path.relpath(os.path.realpath(path))))
        if not found:
            raise UsageError(f"{path} has no tests of its own; name a folder of tests/, or no path")
        chosen += found
    if labelled(chosen, "more"):
        dev("install", "more")
    runner.run_tests("release", chosen)


def main(words: list[str]) -> int:
    runner = Runner()
    try:
        if {"-h", "--help"} & set(words):
            print(__doc__, end="")
            return 0
        if not words:
            run_first(runner)
        elif words == ["more"]:
            run_more(runner)
        elif words[0] == "release":
            run_release(runner, words[1:])
        else:
            run_paths(runner, words)
    except UsageError as error:
        print(str(error).strip(), file=sys.stderr)
        return USAGE
    except subprocess.CalledProcessError as error:  # the command has printed its reason
        return error.returncode
    except KeyboardInterrupt:
        return INTERRUPTED
    print(runner.summary())
    return int(runner.count(FAILED) > 0)


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
