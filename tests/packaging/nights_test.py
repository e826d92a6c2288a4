"""Plays five nights of the templates with a service of `plumbline new`: nights_test.py BUILD."""

import json
import re
import shutil

from recipes_test import shell_lines
from support import installed

FORGETS = ('save_first_(context.scenario.option("save_first") != 0)', "save_first_(false)")
ASSERTS = ("    file_ = std::move(*file);",
           "    PLUMB_ASSERT(holder != 3);\n    file_ = std::move(*file);")
ONE_HOLDER = "lock-service/violation/one-holder/hold-the-lock"
CRASH = "lock-service/crash/assertion-failed:-holder-!=-3-at-main.cc"
TEMPLATE = installed.ROOT / "packaging/ci/nightly.yml"


def variables_of(text):
    return dict(re.findall(r"^  ([A-Z]+): (.*)$", text, re.M))


class Nights(installed.Case):
    def git(self, *words, code=0):
        return self.call("git", "-c", "user.name=t", "-c", "user.email=t@example.org", *words,
                         cwd="project", code=code).stdout.strip()

    def commit(self, *edits):
        """Each commit also moves all lines of the service."""
        source = self.folder / "project/main.cc"
        text = "// One more line.\n" + source.read_text("utf-8")
        for old, new in edits:
            self.assertIn(old, text)
            text = text.replace(old, new)
        source.write_text(text, "utf-8")
        self.git("add", "--all", "--", ":!ledger")
        self.git("commit", "-qm", "A day's work")
        return self.git("rev-parse", "HEAD")

    def accept(self, identities):
        with open(self.folder / "project/accepted.txt", "a", encoding="utf-8") as file:
            file.writelines(f"{identity} 2999-01-01 known\n" for identity in identities)

    def night(self, code, lines=None):
        """Returns the failures by identity. Only the first seed differs from the template."""
        self.nights += 1
        shutil.rmtree(self.folder / "project/out", ignore_errors=True)
        *preparing, seeds = lines or shell_lines(TEMPLATE, "jobs:", None)
        variables = {**variables_of(TEMPLATE.read_text("utf-8")), "SEEDS": "150"}
        for line in preparing:
            self.call("sh", "-c", line, cwd="project", **variables)
        seeds = seeds.replace("--seed-base random", f"--seed-base {1000 * self.nights}")
        self.call("sh", "-c", seeds, code=code, cwd="project", **variables)
        return {one["identity"]: one for one in json.loads(self.read("suite.json"))["failures"]}

    def read(self, name):
        return (self.folder / "project/out/night" / name).read_text("utf-8")

    def assert_listed(self, failure, status, first, last):
        self.assertEqual((failure["status"], failure["first"]["commit"], failure["last"]["commit"]),
                         (status, first, last))
        self.assertRegex(self.read("suite.md"), rf"\| {status}.*{first[:10]}.*{last[:10]}")
        self.assertRegex(self.read("suite.html"), rf">{status}</b>.*{first[:10]}.*<svg")

    def test_a_bug_a_second_bug_a_fix_and_its_return(self):
        self.install("plumbline", "libraries")
        self.call("plumbline", "new", "project")
        self.git("init", "-q")
        self.nights = 0
        clean = self.commit()
        self.assertEqual(self.night(code=0), {})

        self.commit()
        bug = self.commit(FORGETS)
        second = self.commit()
        of_bug = self.night(code=1)
        self.assert_listed(of_bug[ONE_HOLDER], "new", second, second)
        (shrunk,) = (one["explained_run"] for one in json.loads(self.read("suite.json"))["clusters"]
                     if one["identity"] == ONE_HOLDER)
        self.assertIn("The chain of causes", self.read(f"{shrunk}/report.html"))
        (self.folder / "saved.json").write_text(self.read(f"{shrunk}.json"), "utf-8")

        self.accept(of_bug)
        third = self.commit(ASSERTS)
        failures = self.night(code=1)
        self.assert_listed(failures[ONE_HOLDER], "known", second, third)
        self.assert_listed(failures[CRASH], "new", third, third)
        self.assertIn('failures="1"', self.read("junit.xml"))

        self.accept([CRASH])
        fourth = self.commit(FORGETS[::-1])
        recipe = self.folder / "project/.gitlab-ci.yml"
        failures = self.night(0, shell_lines(recipe, "\ndefault:", "\nseeds:"))
        self.assert_listed(failures[ONE_HOLDER], "fixed", second, third)
        self.assertRegex(failures[ONE_HOLDER]["evidence"],
                         r"when it was saved, and in 0 of \d+ now")
        self.assert_listed(failures[CRASH], "known", third, fourth)

        fifth = self.commit(FORGETS)
        failures = self.night(code=1)
        self.assert_listed(failures[ONE_HOLDER], "back again", second, fifth)
        self.assertEqual([rate["failed"] > 0 for rate in failures[ONE_HOLDER]["rates"]],
                         [True, True, False, True])

        self.git("bisect", "start", second, clean)
        told = self.git("bisect", "run", "sh", "-c",
                        "cmake --build build || exit 125; build/lock-service retest ../saved.json")
        self.assertIn(f"{bug} is the first bad commit", told)

    def test_a_bare_image_gets_cmake_and_no_action_needs_node_20(self):
        for name in ("nightly.yml", "github.yml", "gitlab.yml"):
            recipe = TEMPLATE.with_name(name)
            lines = [line for line in shell_lines(recipe, "#", None) if "apt-get" in line]
            told = self.call("sh", "-c", "\n".join(["PATH=/none; alias apt-get=echo", *lines]))
            self.assertRegex(told.stdout, "install .* cmake")
            self.assertNotIn("@v4", recipe.read_text("utf-8"))

    def test_this_project_uses_the_template(self):
        ours = (installed.ROOT / ".github/workflows/nightly.yml").read_text("utf-8")
        template = TEMPLATE.read_text("utf-8")
        for name, value in variables_of(ours).items():
            template = re.sub(f"(?m)^  {name}: .*", f"  {name}: {value}", template)
        self.assertEqual(ours, template)


if __name__ == "__main__":
    installed.main()
