"""What the user manual shows works with an installation: manual_test.py BUILD [CASE].

With the variable MANUAL_COMMIT, the manual and the examples are those of that commit.
"""

import os
import re
from pathlib import Path

import listings
from support import installed
from support.pages import FENCE

HEADERS_MAX = 200
PROGRAMS = ("plumbctl", "plumbd", "plumbline")
PROJECT = """cmake_minimum_required(VERSION 4.4)
project(manual CXX)
find_package(plumkv 0.3 REQUIRED)
foreach(component checker testbed embed partition)
  find_package(plumbline 0.3 REQUIRED COMPONENTS ${{component}})
endforeach()
foreach(example {examples})
  add_subdirectory(${{example}})
endforeach()
file(GLOB sources *.cc)
add_executable(listings ${{sources}})
target_link_libraries(listings PRIVATE {targets})
"""
FLAG = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*[a-z0-9](?![\w*-])")
# A command of ours, up to a pipe, a comment, another command, or the words for a tested program.
COMMAND = re.compile(r"(?:^| |bin/|\./)(plumbctl|plumbd|plumbline|dev(?= sim )) "
                     r"((?:(?! -- )[^|#;&\n])*)", re.M)
QUOTED = re.compile(r"(?s) (['\"]).*?\1")
# The pages name these in their text, but they belong to other programs.
FOREIGN_FLAGS = {
    "--cap-add", "--privileged", "--security-opt",  # docker
    "--command-timeout",  # etcdctl
    "--etcd-servers", "--etcd-upgrade",  # Kubernetes
    "--junitxml", "--test-reporter",  # pytest and node
    "--kept-build",  # ./dev measure campaign
    "--no-fail-fast", "--nocapture",  # cargo test
}


def read_manual(root: Path) -> dict[str, str]:
    """The text of each page, by its path."""
    files = [root / "README.md", root / "docs/internals/many-groups.md",
             *root.glob("docs/internals/model-checking.md"),  # the manual of a command
             *(file for file in root.glob("docs/**/*.md") if file.parent.name != "internals")]
    # Up to 0.6.0, this section named headers in order to declare them internal.
    return {str(file.relative_to(root)):
            re.sub(r"(?s)## All other headers\n.*?(?=\n## )",
                   lambda section: "\n" * section[0].count("\n"), file.read_text("utf-8"))
            for file in sorted(files)}


def find_flags(text: str) -> set[tuple[str | None, str]]:
    """(program, flag) for our commands, and (None, flag) for code that begins with a flag."""
    blocks = [re.sub(r"\\\n", " ", body) for _, body in FENCE.findall(text)]
    spans = re.findall(r"`([^`]+)`", FENCE.sub("", text))
    found = {(None, flag) for span in spans if span.startswith("--") for flag in FLAG.findall(span)}
    for code in blocks + spans:
        for program, words in COMMAND.findall(QUOTED.sub("", code)):
            found |= {(program.replace("dev", "plumbline"), flag) for flag in FLAG.findall(words)}
    return found


class Manual(installed.Case):
    def setUp(self):
        super().setUp()
        self.root = installed.ROOT
        if commit := os.environ.get("MANUAL_COMMIT"):
            self.root = self.folder
            self.call("git", "archive", "-o", self.folder / "manual.tar", commit, "README.md",
                      "docs", "examples", cwd=installed.ROOT)
            self.call("tar", "-xf", "manual.tar")
        self.pages = read_manual(self.root)

    def find_in_pages(self, pattern: str) -> list[str]:
        return sorted({one for text in self.pages.values() for one in re.findall(pattern, text)})

    def write_project(self, headers: list[str]) -> None:
        project = self.folder / "project"
        project.mkdir()
        (project / "examples").symlink_to(self.root / "examples")
        sources = listings.make_sources(self.pages)
        # After the listings, so that no listing gains from them.
        sources[-1] += "".join(f'#include "{one}"\n' for one in headers) + "int main() {}\n"
        for number, source in enumerate(sources):
            (project / f"listings{number}.cc").write_text(source, "utf-8")
        examples = [f"examples/{file.parent.name}"
                    for file in sorted(self.root.glob("examples/*/CMakeLists.txt"))]
        self.assertTrue(examples)
        targets = self.find_in_pages(r"`(plumb?(?:line|kv)::\w+)`")
        (project / "CMakeLists.txt").write_text(
            PROJECT.format(examples=" ".join(examples), targets=" ".join(targets)), "utf-8")

    def test_examples_listings_and_headers_build(self):
        self.install("libraries", "plumkv")
        folder = self.prefix / "include/plumbline"
        self.assertLessEqual(len(list(folder.rglob("*.h"))), HEADERS_MAX,
                             "replace an include of an installed header by a forward declaration")
        headers = self.find_in_pages(r"(?:\w+/)+\w+\.h\b")
        # Otherwise the compiler could find a header in another installation.
        self.assertEqual([one for one in headers if not (folder / one).exists()], [],
                         "add these to packaging/cmake/headers.txt")
        self.write_project(headers)
        self.call("cmake", "-GNinja", "-S", "project", "-B", "build")
        self.call("cmake", "--build", "build", "-j2")

    def read_help(self, program: str, *command: str) -> str:
        """With that of all subcommands."""
        words = [self.build / "bin" / program, *command]
        text = self.call(*words, "--help").stdout
        if "--help-all" in text:
            text = self.call(*words, "--help-all").stdout
        subcommands = re.findall(r"^  (\w[\w-]*)", text.partition("\nSubcommands:\n")[2], re.M)
        return text + "".join(self.read_help(program, *command, name) for name in subcommands)

    def test_each_flag_is_in_the_help(self):
        known = {program: set(FLAG.findall(self.read_help(program))) for program in PROGRAMS}
        known[None] = FOREIGN_FLAGS.union(*known.values())
        shown = {(page, program, flag) for page, text in self.pages.items()
                 for program, flag in find_flags(text)}
        self.assertEqual({program for _, program, _ in shown}, set(known))
        self.maxDiff = None
        self.assertEqual(sorted(f"{page}: {program or 'any program'} {flag}"
                                for page, program, flag in shown if flag not in known[program]), [])


if __name__ == "__main__":
    installed.main()
