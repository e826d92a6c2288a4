"""Removes the results of a build that Ninja would wrongly keep: outdated.py BUILD.

Ninja compares the dates of files. But a package gives its files the date on which it was made, so
an upgraded header, library or compiler looks older than the objects. The time at which an inode
last changed cannot be set back, so this program compares that time.
"""

import functools
import os
import re
import subprocess
import sys
from pathlib import Path

CONFIGURED = Path("configured")  # without it, tools/build.sh configures from the beginning
INPUTS = Path("inputs")  # lists the files that the build has read; its date is the last check


@functools.cache
def changed_at(file: str) -> float:
    """A missing file has changed later than anything was built."""
    try:
        return max(os.lstat(file).st_ctime, os.stat(file).st_ctime)
    except OSError:
        return float("inf")


def written_at(file: Path) -> float:
    return file.stat().st_mtime if file.exists() else 0


def ask_ninja(*words: str) -> str:
    return subprocess.run(["ninja", "-t", *words], capture_output=True, text=True,
                          check=False).stdout


def list_toolchain() -> set[str]:
    """The compiler and the libraries that CMake has found."""
    files = set(re.findall(r"^/.*\.(?:a|so[.\d]*)$", ask_ninja("targets", "rule"), re.M))
    for found in Path("CMakeFiles").glob("*/CMakeCXXCompiler.cmake"):
        files.update(re.findall(r'set\(CMAKE_CXX_COMPILER "(.+)"\)', found.read_text("utf-8")))
    return files


def list_sources() -> dict[str, list[str]]:
    """The sources and headers of each object and precompiled header. Generated ones are left
    out: their dates are right, and CMake sets their permissions each time that it runs."""
    build = os.getcwd() + "/"
    blocks = (block.split("\n    ") for block in ask_ninja("deps").split("\n\n") if block)
    return {head.partition(": #deps")[0]:
            [file for file in files if file.startswith(("/", "../")) and not file.startswith(build)]
            for head, *files in blocks}


def is_unchanged() -> bool:
    """The usual case, which must not delay each command of ./dev."""
    checked = written_at(INPUTS)
    if checked <= max(written_at(Path(".ninja_deps")), written_at(Path("build.ninja"))):
        return False
    return all(changed_at(file) < checked for file in INPUTS.read_text("utf-8").splitlines())


def remove_outdated() -> None:
    toolchain, sources = list_toolchain(), list_sources()
    for file in sorted(toolchain):
        if changed_at(file) > written_at(CONFIGURED):
            print(f"{file} has changed; building everything again", file=sys.stderr)
            ask_ninja("clean")
            CONFIGURED.unlink()
            return
    for name, files in sources.items():
        if max(map(changed_at, files), default=0) > written_at(Path(name)):
            Path(name).unlink(missing_ok=True)
    inputs = toolchain.union(*(files for name, files in sources.items() if Path(name).exists()))
    INPUTS.write_text("\n".join(inputs), "utf-8")


if __name__ == "__main__":
    os.chdir(sys.argv[1])
    if not is_unchanged():
        remove_outdated()
