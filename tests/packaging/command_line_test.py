"""Help, man page and completion of each installed program agree: command_line_test.py BUILD."""

import json
import re

from support import installed

EXIT_CODES = {"plumbline": [0, 1, 2, 3, 4, 5, 6, 125, 130], "plumbd": [0, 1, 2, 3],
              "plumbctl": [0, 1, 2, 3, 4]}
COMPLETE = """source "$1"; shift; COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1))
_$1 "$1" "${COMP_WORDS[-1]}" "${COMP_WORDS[-2]}"; printf '%s\\n' "${COMPREPLY[@]}"
"""


class CommandLine(installed.Case):
    def setUp(self):
        super().setUp()
        self.install("plumbline", "plumbd")

    def commands(self, *path):
        """(path, options, subcommands) of the command and of all below it, as --help shows them."""
        text = self.call(*path, "--help").stdout
        if "--help-all" in text:
            text = self.call(*path, "--help-all").stdout
        own, _, below = text.partition("\nSubcommands:\n")
        options = [name for names in re.findall(r"^  (-\S+)", own, re.M)
                   for name in re.findall(r"--?\w[\w-]*", re.sub(r"\{.*?\}", "", names))]
        subcommands = re.findall(r"^  (\w[\w-]*)", below, re.M)
        yield path, options, subcommands
        for name in subcommands:
            yield from self.commands(*path, name)

    def completion(self, program):
        return self.prefix / "share/bash-completion/completions" / program

    def complete(self, *words):
        return self.call("bash", "-c", COMPLETE, "-", self.completion(words[0]),
                         *words).stdout.split()

    def test_the_man_page_has_each_option_and_exit_code(self):
        for program, codes in EXIT_CODES.items():
            page = self.call("man", "--warnings", "-l",
                             self.prefix / f"share/man/man1/{program}.1.gz", MANWIDTH="80")
            self.assertEqual(page.stderr, "")
            parts = re.split(r"^(?:   )?(\S.*)\n", page.stdout, flags=re.M)
            sections = dict(zip(parts[1::2], parts[2::2]))
            for path, options, _ in self.commands(program):
                section = sections[" ".join(path) if path[1:] else "OPTIONS"]
                self.assertIn("--help", options)
                for option in options:
                    self.assertRegex(section, rf"(?m)^ {{7}}(?:\S+, )*{option}\b(?!-)", path)
            self.assertEqual(re.findall(r"^ {7}(\d+) ", sections["EXIT STATUS"], re.M),
                             [str(code) for code in codes])

    def test_the_completion_has_each_command_and_option(self):
        for program in EXIT_CODES:
            self.call("bash", "-n", self.completion(program))
            for path, options, subcommands in self.commands(program):
                self.assertCountEqual(self.complete(*path, "-"), options, path)
                self.assertCountEqual(self.complete(*path, ""), subcommands, path)
        self.assertEqual(self.complete("plumbline", "sim", "--search", "g"), ["guided"])
        self.assertEqual(self.complete("plumbline", "sim", "--out", "-"), [])

    def test_without_arguments_a_program_shows_three_commands(self):
        for program in EXIT_CODES:
            shown = re.findall(rf"^  ({program} .*)", self.call(program, code=2).stderr, re.M)
            self.assertEqual(len(shown), 3)
            known = {path: options for path, options, _ in self.commands(program)}
            for words in (command.split() for command in shown):
                self.assertLessEqual({word for word in words if word.startswith("--")},
                                     set(known[tuple(words[:2])]))

    def test_each_command_that_answers_has_json(self):
        for program in ("plumbline", "plumbctl"):
            for path, options, subcommands in self.commands(program):
                self.assertTrue(subcommands or "--format" in options, path)
        control = "scenarios/suites/control/lying-disk.json"
        run = "out/runs/lying-disk-0x1"
        for words, code, member in [(["sim", control, "--seed", 1], 1, "clusters"),
                                    (["replay", run], 1, "last_events"),
                                    (["replay", run, "--until", "1s"], 0, "nodes"),
                                    (["shrink", run, "--time-budget", 0], 0, "after"),
                                    (["merge", "out", "--out", "all"], 1, "clusters"),
                                    (["report", "all"], 1, "clusters"),
                                    (["explain"], 0, "topics"),
                                    (["explain", "stale-read"], 0, "text"),
                                    (["doctor"], None, "checks"), (["version"], 0, "build"),
                                    (["new", "service"], 0, "files")]:
            told = self.call("plumbline", *words, "--format", "json", code=code).stdout
            self.assertTrue(json.loads(told)[member], words)

    def test_new_refuses_what_is_not_an_empty_folder(self):
        (self.folder / "used").mkdir()
        (self.folder / "used/.hidden").touch()
        for name in ("used", "used/.hidden"):
            self.assertEqual(self.call("plumbline", "new", name, code=2).stderr,
                             f"plumbline: {name} is not an empty folder; name a new one\n")
        self.assertEqual([path.name for path in (self.folder / "used").iterdir()], [".hidden"])

    def test_new_leaves_nothing_when_a_file_is_not_installed(self):
        (self.prefix / "share/plumbline/packaging/ci/gitlab.yml").unlink()
        self.assertIn("packaging/ci/gitlab.yml is not installed",
                      self.call("plumbline", "new", "service", code=3).stderr)
        self.assertFalse((self.folder / "service").exists())


if __name__ == "__main__":
    installed.main()
