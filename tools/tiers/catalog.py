"""The tests of a build, and which of them belong to a path of the tree."""

import dataclasses
import re
from pathlib import Path


@dataclasses.dataclass(frozen=True)
class Test:
    name: str
    path: Path
    labels: list[str]
    targets: list[str]


def read_catalog(build: Path) -> list[Test]:
    """tests/schedule writes this file."""
    rows = (line.split("\t") for line in (build / "tests.tsv").read_text("utf-8").splitlines())
    return [Test(name, Path(path), labels.split(";"), targets.replace(";", " ").split())
            for name, path, labels, targets in rows]


def labelled(tests: list[Test], label: str) -> list[Test]:
    return [test for test in tests if label in test.labels]


def below(tests: list[Test], *folders: str | Path) -> list[Test]:
    return [test for test in tests if any(map(test.path.is_relative_to, folders))]


def tests_of_module(tests: list[Test], module: Path) -> list[Test]:
    """Those in its folder of tests/, otherwise those that its README names. The tests of the first
    tier suffice if there are any."""
    found = below(tests, f"tests/{module}")
    if not found and not below(tests, module) and (module / "README.md").exists():
        readme = (module / "README.md").read_text("utf-8")
        found = below(tests, *re.findall(r"`(tests/[\w./]+|scenarios/suites/[\w-]+)`", readme))
    return labelled(found, "first") or found


def tests_of_path(tests: list[Test], path: Path) -> list[Test]:
    """A file or folder without tests of its own has those of the folder around it."""
    named = [test for test in tests if test.path == path and path.is_file()]
    if named and named == labelled(named, "release"):
        return named
    tests = [test for test in tests if "release" not in test.labels]
    for place in [path, *path.parents]:
        if place != path and place in (Path(), Path("tests")):
            break
        exact = [test for test in tests if test.path == place and path.is_file()]
        own = below(tests, place) if place == path or len(place.parts) > 1 else []
        if found := exact or own + tests_of_module(tests, place):
            return found
    return []
