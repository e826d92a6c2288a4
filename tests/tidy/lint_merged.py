"""Parses the merged units of the quick build: lint_merged.py BUILD.

Names of two modules can collide there, and only the first command of a new checkout would show it.
So it checks all units, also with --commits: a push may have more commits than CI looks at.
"""

import json
import sys

import lint
import lint_includes
import tree


def main():
    root, build, _ = lint.read_arguments(__doc__)
    entries = json.loads(tree.read(build / "compile_commands.json"))
    jobs = [(entry, entry["file"]) for entry in entries if "/merged_" in entry["file"]]
    return lint_includes.parse_all(root, build, jobs, "units of cmake/quick.cmake")


if __name__ == "__main__":
    sys.exit(main())
