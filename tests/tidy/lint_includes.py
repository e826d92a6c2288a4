"""Parses C++ files one by one, to find a missing #include: lint_includes.py BUILD [--commits N].

The usual builds hide that mistake, because they join the files of a module and precompile headers.
BUILD is as for lint.py. With --commits, it checks the sources and headers that the last N commits
or the working tree changed. Otherwise it checks all sources, and with them their headers.
"""

import concurrent.futures
import os
import re
import shlex
import subprocess
import sys

import lint
import tree


def parse(root, build, entry, path):
    """What the compiler reports about this file, or nothing."""
    words = shlex.split(entry["command"])
    done = subprocess.run(
        [*words[:words.index("-o")], f"-isystem{build}/generated", "-w", "-fsyntax-only", "-xc++",
         root / path], cwd=entry["directory"], capture_output=True, text=True, check=False)
    if done.returncode == 0:
        return ""
    return f"{path} does not compile by itself:\n" + done.stderr.replace(f"{root}/", "")[:2000]


def parse_all(root, build, jobs, noun):
    """Each job has a compile command and a file. Returns the exit status."""
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        reports = list(filter(None, pool.map(lambda job: parse(root, build, *job), jobs)))
    print(*reports, f"{len(jobs) - len(reports)} of {len(jobs)} {noun} compile", sep="\n")
    return int(bool(reports))


def first_includes(root, files):
    """A header that a source includes before all others compiles by itself if that source does."""
    found = (re.search(r'^#include .(.+).$', tree.read(root / path), re.M)
             for path in files if path.endswith(".cc"))
    return {one[1] for one in found if one}


def main():
    root, build, commits = lint.read_arguments(__doc__)
    files = [path for path in tree.listed(root) if path.endswith(tree.CPP)]
    if commits is not None:
        changed = lint.changed(root, commits).intersection(files)
        files = sorted(changed - first_includes(root, changed))
    jobs = [(entry, path) for entry, paths in lint.targets(root, build, files) for path in paths
            if commits is not None or path.endswith(".cc")]
    return parse_all(root, build, jobs, "files")


if __name__ == "__main__":
    sys.exit(main())
