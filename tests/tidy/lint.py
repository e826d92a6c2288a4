"""clang-format and clang-tidy for the C++ files of this tree that unlinted.txt does not list.

lint.py BUILD [--commits N]: BUILD has the compile_commands.json of a preset that compiles each file
by itself. With --commits, clang-tidy checks only files that the last N commits or the working tree
changed; in a clone without that history, it checks all of them.

clang-tidy sees the files of a target as one, like the compiler in most presets: it then spends its
time on them and not on the same headers again for each of them.
"""

import argparse
import collections
import concurrent.futures
import json
import os
import pathlib
import re
import subprocess
import sys

import tree

UNLINTED = "tests/tidy/unlinted.txt"


def lines_of(root, *command):
    done = subprocess.run(command, cwd=root, capture_output=True, text=True, check=True)
    return done.stdout.splitlines()


def linted(root):
    old = set((root / UNLINTED).read_text(encoding="utf-8").splitlines())
    return [path for path in tree.listed(root) if path.endswith(tree.CPP) and path not in old]


def changed(root, commits):
    """At the end of a shallow history, git lists all files as added."""
    log = lines_of(root, "git", "log", f"-{commits}", "--format=", "--name-only")
    status = lines_of(root, "git", "status", "--porcelain", "--untracked-files=all")
    return set(log) | {line[3:].split(" -> ")[-1] for line in status}


def targets(root, build, files):
    """[(compile command, its source, files)] for each target. A header belongs to the target whose
    sources have the longest path in common with it."""
    commands = {}
    for entry in json.loads((build / "compile_commands.json").read_text(encoding="utf-8")):
        source = os.path.relpath(entry["file"], root)
        commands.setdefault(source, entry)
    groups = collections.defaultdict(list)
    for path in files:
        near = path if path in commands else max(
            sorted(commands), key=lambda source: len(os.path.commonprefix([source, path])))
        target = re.search(r" -o (\S+)\.dir/", commands[near]["command"]).group(1)
        if path.endswith(".cc") and path != near:
            target = path  # a program that this build leaves out, as tests/fuzz
        groups[target].append((path, commands[near]))
    return [(members[0][1], [path for path, _ in members]) for members in groups.values()]


def tidy(root, build, number, entry, files):
    """What clang-tidy reports about these files, or nothing."""
    folder = build / "lint" / str(number)
    folder.mkdir(parents=True, exist_ok=True)
    source = folder / "all.cc"
    source.write_text("".join(f'#include "{root}/{path}"  // NOLINT\n' for path in files),
                      encoding="utf-8")
    command = entry["command"].replace(entry["file"], str(source))
    entry = {**entry, "file": str(source), "command": command}
    (folder / "compile_commands.json").write_text(json.dumps([entry]), encoding="utf-8")
    wanted = "|".join(re.escape(path) for path in files)
    done = subprocess.run(
        ["clang-tidy-22", "--quiet", f"-p={folder}", f"--config-file={root}/.clang-tidy",
         f"--header-filter=^{re.escape(str(root))}/({wanted})$",
         "--extra-arg=-Wno-unknown-warning-option", "--extra-arg=-Qunused-arguments",
         f"--extra-arg=-isystem{build}/generated", str(source)],
        capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else done.stdout.replace(f"{root}/", "") or done.stderr


def read_arguments(description):
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("build", type=pathlib.Path)
    parser.add_argument("--commits", type=int)
    parser.add_argument("--root", type=pathlib.Path, default=tree.ROOT)
    options = parser.parse_args()
    return options.root.resolve(), options.build.resolve(), options.commits


def main():
    root, build, commits = read_arguments(__doc__)
    files = linted(root)
    if not files:
        return 0
    failed = subprocess.run(["clang-format-22", "--dry-run", "-Werror", *files], cwd=root,
                            check=False).returncode != 0
    if commits is not None:
        recent = changed(root, commits)
        files = [path for path in files if path in recent]
    with concurrent.futures.ThreadPoolExecutor(int(os.environ.get("JOBS", os.cpu_count()))) as pool:
        for report in pool.map(lambda job: tidy(root, build, job[0], *job[1]),
                               enumerate(targets(root, build, files))):
            if report:
                print(report)
                failed = True
    return int(failed)


if __name__ == "__main__":
    sys.exit(main())
