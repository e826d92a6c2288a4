"""Prints the targets, headers and flags of a release: write_interface.py CHECKOUT.

CHECKOUT has that release, after `./dev build`. The output becomes testdata/interface-COMMIT.ini.
"""

import collections
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap

MODULES = ("checker", "network", "nodes", "real", "reports", "scenarios", "sim")


def output_of(*words):
    return subprocess.run(words, capture_output=True, text=True, check=True).stdout


def flags_of(programs, program, *command):
    """By command, the flags and variables that its help names. Subcommands are included."""
    text = output_of(programs / program, *command, "--help")
    if "--help-all" in text:
        text = output_of(programs / program, *command, "--help-all")
    names = re.findall(r"^ {2,4}(-[\w,-]+)", text, re.M) + re.findall(r"\(Env:(\w+)\)", text)
    found = {" ".join([program, *command]): ",".join(names).split(",")}
    for name in re.findall(r"^  (\w[\w-]*)", text.partition("\nSubcommands:\n")[2], re.M):
        found |= flags_of(programs, program, *command, name)
    return found


def all_flags(programs):
    return {command: flags for program in ("plumbctl", "plumbd", "plumbline")
            for command, flags in flags_of(programs, program).items()}


def headers_below(root):
    return {file.relative_to(root) for module in MODULES for file in (root / module).rglob("*.h")}


def by_folder(headers):
    folders = collections.defaultdict(list)
    for header in headers:
        folders[str(header.parent)].append(header.stem)
    return folders


def print_section(name, rows):
    print(f"\n[{name}]")
    for key, words in sorted(rows.items()):
        print(textwrap.fill(f"{key}: {' '.join(sorted(set(words)))}", 140, subsequent_indent="  ",
                            break_on_hyphens=False))


def main(checkout):
    build = checkout / "build/release"
    print("# Written by write_interface.py.")
    with tempfile.TemporaryDirectory() as folder:
        prefix = pathlib.Path(folder)
        output_of("cmake", "--install", build, "--prefix", prefix, "--component", "libraries")
        installed = headers_below(prefix / "include/plumbline")
        print_section("targets", {
            file.stem: names for file in prefix.rglob("*.cmake")
            if (names := re.findall(r"^add_library\(plumbline::(\w+)", file.read_text(), re.M))})
    print_section("installed", by_folder(installed))
    everything = headers_below(checkout) | headers_below(build / "generated")
    print_section("not installed", by_folder(everything - installed))
    print_section("flags", all_flags(build / "bin"))


if __name__ == "__main__":
    main(pathlib.Path(sys.argv[1]))
