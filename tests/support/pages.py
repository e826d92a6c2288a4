"""Reads the commands that a page shows, and compares their output with the shown lines."""

import re
import shlex
import textwrap

from .program import ROOT

BLOCK = re.compile(r"^```(sh(?: test(?: plants| host(?: long)?)?)?)\n(.*?)^```$", re.M | re.S)
FENCE = re.compile(r"^ *```(.*?)\n(.*?)^ *```$", re.M | re.S)
FILE_MARK = re.compile(r"(\w+) file (\S+)")  # the language, and the path


class Command:
    def __init__(self, line):
        line, _, comment = line.removeprefix("$ ").partition("#")
        found = re.search(r"exit (\d+)", comment)
        self.line = line.strip()
        self.words = shlex.split(line)
        self.exit = int(found.group(1)) if found else 0
        self.shown = []


def blocks(text):
    """(its mark, its commands)."""
    for mark, body in BLOCK.findall(text):
        commands = []
        for line in re.sub(r"\\\n\s*", " ", body).splitlines():
            if line.startswith("$ "):
                commands.append(Command(line))
            elif line.strip() and line.strip() != "..." and commands:
                commands[-1].shown.append(line)
        yield mark, commands


def patched(text, diff):
    """Applies a block of the language `diff`, which has one hunk and no header."""
    old, new = ("".join(line[1:] for line in diff.splitlines(True) if line[0] != left_out)
                for left_out in "+-")
    if text.count(old) != 1:
        raise ValueError(f"the file has these lines {text.count(old)} times:\n{old}")
    return text.replace(old, new)


def commands_in(page):
    text = (ROOT / page).read_text(encoding="utf-8")
    return [command for _, commands in blocks(text) for command in commands]


def pattern_of(line):
    """What a line of output must look like: gaps have any width, and `...` stands for anything."""
    parts = [".*" if part == "..." else r"\s+" if part.isspace() else re.escape(part)
             for part in re.split(r"(\.\.\.|\s+)", line.strip())]
    return re.compile(r"\s*" + "".join(parts) + r"\s*")


def missing_line(shown, output):
    """The first shown line that the output lacks, in their order; None when all are there."""
    lines = iter(output.splitlines())
    for line in shown:
        pattern = pattern_of(line)
        if not any(pattern.fullmatch(one) for one in lines):
            return line
    return None


def section(page, heading):
    """The text after this heading of a page in docs/operating, up to the next heading."""
    text = (ROOT / "docs/operating" / page).read_text(encoding="utf-8")
    return re.search(rf"^#+ {re.escape(heading)}\n(.*?)(?=^#+ |\Z)", text, re.M | re.S)[1]


def scripts_in(text):
    """Each block of commands, as lines for a shell."""
    return [re.sub(r"^\$ ", "", textwrap.dedent(body), flags=re.M)
            for body in re.findall(r"^ *```sh\n(.*?)^ *```$", text, re.M | re.S)]


def steps_in(page, heading):
    """For each numbered step of a section, its scripts."""
    return list(map(scripts_in, re.split(r"^\d+\. ", section(page, heading), flags=re.M)[1:]))
