"""Runs what the README and the pages under docs/ show: readme_test.py PLUMBLINE [plants].

A fenced block marked `sh test` holds commands (`$ ...`, with `# exit N` when they do not end in 0)
and lines of their output. `./dev plumbline` and `./dev sim` become the program that was built, with
few seeds. Each shown line must appear in the output, in this order; `...` stands for anything,
also a number. A block marked `sh test plants` needs a program with plants. A block marked
`sh` only is too slow or changes the machine: it must name commands and options that exist. Blocks
marked `sh test cluster` are run by tests/programs. Those marked `sh test host`, and the files of a
tutorial, belong to tests/harness/tutorials_test.py.

In the README and under docs/start, some test must run every command.
"""

import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

import tree
from support.pages import FENCE, FILE_MARK, Command, blocks, missing_line

SEEDS = 14  # at least two for each store
SECONDS_MAX = 600
PROGRAM = "plumbline"  # set by main, as is the next
HAS_PLANTS = False
TESTED = ("sh test", "sh test cluster", "sh test cluster new", "sh test host", "sh test host long")
NO_COMMANDS = ("cmake", "cpp", "json", "mermaid", "text")
# These run tests themselves, and `./dev test packages` begins by making the packages.
TEST_COMMAND = re.compile(r"\./dev (?:test|packages)(?: |$)")


def with_few_seeds(words):
    words = list(words)
    if "--seed" in words or words[1:] == ["sim"]:
        return words
    if "--seeds" in words:
        at = words.index("--seeds") + 1
        if words[at].isdigit():
            words[at] = str(min(int(words[at]), SEEDS))
        return words
    return [*words, "--seeds", str(SEEDS)]


def runnable(words, program):
    """The words of a shown command as they are run here."""
    if words[:2] == ["./dev", "sim"]:
        return with_few_seeds([program, *words[1:]])
    if words[:3] == ["./dev", "measure", "plants"]:
        return [program, *words[2:]]
    if words[:2] == ["./dev", "plumbline"] or words[0] == "build/plants/bin/plumbline":
        rest = words[2:] if words[0] == "./dev" else words[1:]
        return with_few_seeds([program, *rest]) if rest[:1] == ["sim"] else [program, *rest]
    if words[0] in ("build/lock-service/lock-service", "build/tickets/tickets"):
        example = pathlib.Path(program).parents[1] / words[0].replace("build/", "examples/")
        return [str(example), *words[1:]]
    if words[0] in ("ls", "cat"):
        return words
    raise ValueError(f"cannot be tested here: {' '.join(words)}")


def run(command, program, folder):
    """What is wrong with running it; "" for nothing."""
    words = runnable(command.words, program)
    result = subprocess.run(words, cwd=folder, capture_output=True, text=True, check=False,
                            timeout=SECONDS_MAX)
    shown = " ".join(command.words)
    if result.returncode != command.exit:
        last = "\n".join((result.stdout + result.stderr).splitlines()[-12:])
        return f"{shown}: exit code {result.returncode}, the page says {command.exit}\n{last}"
    if (line := missing_line(command.shown, result.stdout + result.stderr)) is not None:
        return f"{shown}: no such line in the output: {line}\n{result.stdout}{result.stderr}"
    return ""


def check_usage(command, dev, program):
    """A command that is shown but not run here names things that exist."""
    words = command.words
    if words[0] == "./dev" and not re.search(rf"^  {re.escape(words[1])}\)", dev, re.M):
        return f"./dev has no command {words[1]}"
    if words[:2] == ["./dev", "sim"]:
        subcommand = ["sim"]
    elif words[:2] == ["./dev", "plumbline"] or words[:3] == ["./dev", "measure", "plants"]:
        subcommand = words[2:3]
    else:
        subcommand = words[1:2] if words[0].endswith("plumbline") else []
    if not subcommand:
        return ""
    if subcommand == ["maelstrom"]:
        subcommand = words[words.index("maelstrom"):][:2]
    help_ = subprocess.run([program, *subcommand, "--help-all"], capture_output=True, text=True,
                          check=False, timeout=SECONDS_MAX)
    if help_.returncode != 0:
        return f"plumbline has no command {subcommand[0]}"
    unknown = [word for word in words if word.startswith("--") and
               not re.search(rf"{re.escape(word.partition('=')[0])}\b(?!-)", help_.stdout)]
    return f"{subcommand[0]} has no option {' '.join(unknown)}" if unknown else ""


def check_page(text, dev):
    """(number of commands that were run, findings)."""
    findings = []
    tested = 0
    with tempfile.TemporaryDirectory() as folder:
        for part in ("scenarios", "docs", "examples"):
            (pathlib.Path(folder) / part).symlink_to(tree.ROOT / part)
        for mark, commands in blocks(text):
            is_run = mark == "sh test" or (mark == "sh test plants" and HAS_PLANTS)
            for command in commands:
                tested += is_run
                findings.append(run(command, PROGRAM, folder) if is_run else
                                check_usage(command, dev, PROGRAM))
    return tested, [one for one in findings if one]


def untested_commands(text, is_followed_with_packages=False):
    """The commands of a page that no test runs."""
    found = []
    for fence in FENCE.finditer(text):
        mark, body = fence.groups()
        if mark in NO_COMMANDS or FILE_MARK.fullmatch(mark):
            continue
        if not body.startswith("$ "):
            found.append(body.partition("\n")[0])
        elif mark not in TESTED or fence[0].startswith(" "):
            for line in re.findall(r"^\$ (.*)", body, re.M):
                is_installed = is_followed_with_packages and not line.startswith("./dev")
                if not (mark == "sh" and (is_installed or TEST_COMMAND.match(line))):
                    found.append(line)
    return found


class ThisTree(unittest.TestCase):
    def test_every_command_for_new_users_runs_in_a_test(self):
        self.assertIn("./dev test", tree.read(tree.ROOT / ".ci/run").splitlines())
        followed = re.findall(r'self\.follow\("(.*?)"',
                              tree.read(tree.ROOT / "tests/packaging/debian_test.py"))
        for path in [tree.ROOT / "README.md", *sorted(tree.ROOT.glob("docs/start/*.md"))]:
            page = str(path.relative_to(tree.ROOT))
            with self.subTest(page=page):
                self.assertEqual(untested_commands(tree.read(path), page in followed), [],
                                 "mark the block `sh test` or `sh test cluster`, and write `$ `")

    def test_pages_show_what_commands_do(self):
        dev = tree.read(tree.ROOT / "dev")
        tested = 0
        for path in [tree.ROOT / "README.md", *sorted((tree.ROOT / "docs").rglob("*.md")),
                     *(tree.ROOT / page for page in tree.PAGES_ON_TESTS)]:
            with self.subTest(page=path.name):
                run_here, findings = check_page(tree.read(path), dev)
                tested += run_here
                self.assertFalse(findings, tree.tell(findings))
        self.assertGreaterEqual(tested, 5, "the pages show too little that can be tested")


class BadSamples(unittest.TestCase):
    README = "```sh test\n$ ls\nx  12 seeds\n```\n\n```sh\n$ ./dev \\\n    fly\n```\n"

    def command(self, line, *shown):
        command = Command(line)
        command.shown = list(shown)
        return command

    def test_blocks(self):
        (tested, first), (other, second) = blocks(self.README)
        self.assertEqual((tested, other), ("sh test", "sh"))
        self.assertEqual(first[0].shown, ["x  12 seeds"])
        self.assertEqual(second[0].words, ["./dev", "fly"])

    def test_untested_commands(self):
        for bad in ["sh\n$ ls", "sh test plants\n$ ls", "bash\n$ ls", "sh test\nls", "\nls"]:
            self.assertEqual(untested_commands(f"```{bad}\n```\n"), ["ls"], bad)
        for good in ["sh test\n$ ls", "sh test cluster\n$ ls", "sh\n$ ./dev test", "cmake\nf()",
                     "sh test host\n$ ls", "sh file a.sh\nls"]:
            self.assertEqual(untested_commands(f"```{good}\n```\n"), [], good)
        self.assertEqual(untested_commands("```sh\n$ ls\n$ ./dev sim\n```\n", True), ["./dev sim"])

    def test_commands_are_rewritten(self):
        self.assertEqual(runnable(["./dev", "sim"], "P"), ["P", "sim"])
        self.assertEqual(runnable(["./dev", "sim", "a"], "P")[-2:], ["--seeds", str(SEEDS)])
        self.assertEqual(runnable(["./dev", "sim", "--seeds", "9000"], "P")[-1], str(SEEDS))
        self.assertEqual(runnable(["./dev", "plumbline", "check", "h"], "P"), ["P", "check", "h"])
        self.assertEqual(runnable(["./dev", "plumbline", "sim", "--seed", "3"], "P"),
                         ["P", "sim", "--seed", "3"])
        self.assertEqual(runnable(["./dev", "measure", "plants", "--starts", "1"], "P"),
                         ["P", "plants", "--starts", "1"])
        self.assertEqual(runnable(["build/plants/bin/plumbline", "shrink", "R"], "P"),
                         ["P", "shrink", "R"])
        self.assertRaises(ValueError, runnable, ["./dev", "test"], "P")
        self.assertRaises(ValueError, runnable, ["rm", "-r", "x"], "P")

    def test_a_wrong_exit_code_and_a_missing_line_are_found(self):
        self.assertIn("exit code 0", run(self.command("$ ls . # exit 1"), "P", "/"))
        self.assertIn("no such line", run(self.command("$ ls .", "no such file"), "P", "/"))
        self.assertEqual(run(self.command("$ ls .", "usr"), "P", "/"), "")

    def test_lines(self):
        output = "all   12   0\n12 seeds, 3.5 a second\nhash 0123456789abcdef, same\n"
        self.assertIsNone(missing_line(["all 12 0", "12 seeds, ... a second"], output))
        for wrong in ("all 12 1", "all 1 0", "12 seeds, 3.6 ...", "hash ffffffffffffffff, same"):
            self.assertEqual(missing_line([wrong], output), wrong)
        self.assertIsNone(missing_line(["hash ..., same"], output))
        self.assertEqual(missing_line(["hash ..., other"], output), "hash ..., other")
        self.assertEqual(missing_line(["12 seeds ...", "all 12 0"], output), "12 seeds ...")
        self.assertEqual(missing_line(["hash ..., same", "all 12 0"], output), "all 12 0")

    def test_commands_that_do_not_exist(self):
        dev = "  sim) ;;\n"
        self.assertIn("no command fly", check_usage(self.command("$ ./dev fly"), dev, "true"))
        fast = check_usage(self.command("$ ./dev sim --fast"), dev, "true")
        self.assertIn("no option --fast", fast)
        self.assertIn("no command sim", check_usage(self.command("$ ./dev sim"), dev, "false"))
        self.assertEqual(check_usage(self.command("$ ./dev sim"), dev, "true"), "")


if __name__ == "__main__":
    PROGRAM = str(pathlib.Path(sys.argv.pop(1)).resolve()) if len(sys.argv) > 1 else PROGRAM
    HAS_PLANTS = sys.argv[1:2] == ["plants"]
    unittest.main(argv=[word for word in sys.argv if word != "plants"])
