"""lint.py on small repositories: what it checks, and what it lets pass."""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

import lint_scripts
import tree

GOOD = "int {name}(int x) {{ return x + 1; }}\n"
CARELESS = "int {name}(int x) {{\n  if (x == 0)\n    ;\n  return x;\n}}\n"


class Repository(unittest.TestCase):
    script, source = "lint.py", "a/old.cc"

    def setUp(self):
        self.root = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.root)
        for name in (".clang-format", ".clang-tidy"):
            shutil.copy(tree.ROOT / name, self.root)
        self.write("tests/tidy/unlinted.txt", "a/old.cc\n")
        self.write(".gitignore", "build/\n")
        self.git("init", "-q")

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text, encoding="utf-8")

    def git(self, *arguments):
        subprocess.run(["git", "-c", "user.name=x", "-c", "user.email=x@localhost", *arguments],
                       cwd=self.root, check=True)

    def commit(self, path, text):
        self.write(path, text)
        self.git("add", "-A")
        self.git("commit", "-qm", path)

    def lint(self, *arguments):
        source = self.root / self.source
        entry = {"directory": str(self.root), "file": str(source),
                 "command": f"g++ -I. -Wall -o a/a.dir/old.cc.o -c {source}"}
        self.write("build/compile_commands.json", json.dumps([entry]))
        done = subprocess.run(
            [sys.executable, "-B", f"{tree.ROOT}/{tree.HERE}/{self.script}", f"{self.root}/build",
             "--root", str(self.root), *arguments], capture_output=True, text=True, check=False)
        return done.returncode, done.stdout + done.stderr

    def expect(self, *arguments, found):
        status, text = self.lint(*arguments)
        self.assertEqual(status, 1 if found else 0, text)
        for words in found:
            self.assertIn(words, text)

    def test_old_files_pass_and_new_ones_are_checked(self):
        self.commit("a/old.cc", "int  f( ) ;" + CARELESS.format(name="g"))
        self.expect(found=[])
        self.write("a/new.cc", GOOD.format(name="h"))
        self.write("a/new.h", "#pragma once\n\n#include <string>\n\nstd::string i();\n")
        self.expect(found=[])
        self.write("a/wide.cc", "int  j();\n")
        self.expect(found=["a/wide.cc:1:4: error: code should be clang-formatted"])
        self.write("a/wide.cc", CARELESS.format(name="j"))
        self.expect(found=["a/wide.cc:3:5: error: potentially unintended semicolon"])
        self.write("a/wide.cc", '#include "a/gone.h"\n')
        self.expect(found=["'a/gone.h' file not found"])

    def test_a_changed_file_must_include_what_it_uses(self):
        self.script = "lint_includes.py"
        self.commit("a/first.cc", "#include <cstddef>\n")
        self.commit("a/old.cc", "std::size_t f();\n")
        self.commit("a/one.h", "#pragma once\n#include <cstddef>\nstd::size_t g();\n")
        self.expect("--commits", "1", found=[])
        self.expect("--commits", "3", found=["a/old.cc does not compile by itself"])
        self.expect(found=["a/old.cc does not compile by itself"])
        self.write("a/one.h", "#pragma once\nstd::size_t g();\n")
        self.expect("--commits", "1", found=["a/one.h does not compile by itself"])

    def test_a_name_must_not_collide_in_a_merged_unit(self):
        self.script, self.source = "lint_merged.py", "build/merged_x/unit.cc"
        self.write(self.source, f'#include "{self.root}/a/f.cc"\n#include "{self.root}/b/f.cc"\n')
        self.commit("a/f.cc", "static int twice = 1;\n")
        self.commit("b/f.cc", "static int once = 1;\n")
        self.expect(found=[])
        for folder in "bc":
            self.commit(f"{folder}/f.cc", "static int twice = 1;\n")
        self.expect("--commits", "1", found=["redefinition"])

    def test_clang_tidy_checks_recent_changes(self):
        self.commit("a/old.cc", "")
        self.commit("a/new.cc", CARELESS.format(name="f"))
        self.commit("a/last.cc", GOOD.format(name="g"))
        self.expect("--commits", "2", found=["a/new.cc:3:5"])
        self.expect("--commits", "1", found=[])
        self.write("a/new.cc", CARELESS.format(name="h"))
        self.expect("--commits", "1", found=["a/new.cc:3:5"])

    def test_a_shallow_clone_checks_all(self):
        self.commit("a/old.cc", "")
        self.commit("a/new.cc", CARELESS.format(name="f"))
        self.commit("a/last.cc", GOOD.format(name="g"))
        clone = self.root / "build/clone"
        self.git("clone", "-q", "--depth=1", f"file://{self.root}", str(clone))
        self.root = clone
        self.expect("--commits", "1", found=["a/new.cc:3:5"])


class Scripts(unittest.TestCase):
    def test_only_new_scripts_are_checked_and_only_tools_need_types(self):
        untyped = "def f(x):\n    return x\n"
        for path, text, finding in [("tools/old.py", "import os\n" + untyped, ""),
                                    ("tests/new.py", untyped, ""),
                                    ("tests/new.py", "import os\n", "F401"),
                                    ("tools/new.py", untyped, "no-untyped-def"),
                                    ("tools/new", "#!/bin/sh\nls $1\n", "SC2086")]:
            root = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            for name, content in ((path, text), (lint_scripts.UNLINTED, "tools/old.py\n")):
                (root / name).parent.mkdir(parents=True, exist_ok=True)
                (root / name).write_text(content, encoding="utf-8")
            done = subprocess.run([sys.executable, "-B", lint_scripts.__file__, root],
                                  capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, bool(finding), done)
            self.assertIn(finding, done.stdout)


if __name__ == "__main__":
    unittest.main()
