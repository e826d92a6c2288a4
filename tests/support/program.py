"""The command line of a test program."""

import os
import pathlib
import subprocess
import sys
import types
import unittest

ROOT = pathlib.Path(__file__).resolve().parents[2]
SKIPPED = 77  # exit status for ctest
given = types.SimpleNamespace()


def main(*names):
    """The first arguments are paths, which become `given.NAME`. The others go to unittest."""
    if len(sys.argv) <= len(names):
        sys.exit(sys.modules["__main__"].__doc__)
    for name in names:
        setattr(given, name, pathlib.Path(sys.argv.pop(1)).resolve())
    unittest.main()


def enter_namespaces(flags, trial="true"):
    """Restarts this program under `unshare FLAGS`, or skips it if the line `trial` fails there."""
    if "INSIDE_NAMESPACES" in os.environ:
        return
    unshare = f"unshare --map-root-user {flags}"
    if subprocess.run(f"{unshare} sh -c '{trial}'", shell=True, check=False).returncode != 0:
        print("skipped: no namespaces")
        sys.exit(SKIPPED)
    os.environ["INSIDE_NAMESPACES"] = "1"
    os.execvp("unshare", [*unshare.split(), sys.executable, "-B", *sys.argv])
