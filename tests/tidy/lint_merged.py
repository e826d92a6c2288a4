"""Parses the merged units of the quick build: lint_merged.py BUILD [--commits N].

Names of two modules can collide there, and only the first command of a new checkout would show it.
With --commits, it checks the units with a folder that the last N commits or the working tree
changed.
"""

import json
import os
import pathlib
import re
import sys

import lint
import lint_includes
import tree

DEFINITION = "cmake/quick.cmake"


def is_affected(root, unit, changed):
    sources = re.findall(r'#include "(.+)"', tree.read(pathlib.Path(unit)))
    folders = {os.path.relpath(os.path.dirname(source), root) for source in sources}
    return DEFINITION in changed or any(
        os.path.dirname(path) in folders for path in changed if path.endswith(tree.CPP))


def main():
    root, build, commits = lint.read_arguments(__doc__)
    changed = {DEFINITION} if commits is None else lint.changed(root, commits)
    entries = json.loads(tree.read(build / "compile_commands.json"))
    jobs = [(entry, entry["file"]) for entry in entries
            if "/merged_" in entry["file"] and is_affected(root, entry["file"], changed)]
    return lint_includes.parse_all(root, build, jobs, f"units of {DEFINITION}")


if __name__ == "__main__":
    sys.exit(main())
