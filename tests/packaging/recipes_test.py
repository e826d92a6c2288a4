"""Follows docs/start/first-run.md, the recipes for CI and a job file: recipes_test.py BUILD."""

import json
import re
import shlex
import shutil
import xml.etree.ElementTree

from support import installed
from support.pages import commands_in, missing_line

SEEDS = "200"
SUMMARY_BYTES_MAX = 900 * 1024
FIRST_COMMANDS_MAX = 8


def shell_lines(recipe, begin, end):
    """Of the part of a recipe between two lines. Each is one line in these files."""
    text = recipe.read_text(encoding="utf-8")
    part = text[text.index(begin):text.index(end) if end else None]
    return re.findall(r"^ +- (?:run: )?(?!uses:)(.*)$", part, re.M)


class Recipes(installed.Case):
    def setUp(self):
        super().setUp()
        self.install("plumbline", "libraries")

    def test_the_first_run(self):
        installing, *commands = commands_in("docs/start/first-run.md")
        self.assertEqual(installing.words[:3], ["sudo", "apt", "install"])
        self.assertLess(len(commands), FIRST_COMMANDS_MAX)
        for command in commands:
            told = self.call(*command.words, code=command.exit)
            self.assertIsNone(missing_line(command.shown, told.stdout + told.stderr), told.stdout)
        self.call("ctest", "--test-dir", "my-service/build", "--no-tests=error")

    def failing_project(self):
        """Returns its commit. One regression and many seeds fail, in different ways."""
        self.call("plumbline", "new", "project")
        scenario = self.folder / "project/scenarios/corrected.json"
        text = scenario.read_text(encoding="utf-8")
        scenario.write_text(text.replace('"save_first": 1', '"save_first": 0'), encoding="utf-8")
        for words in (["init", "-q"], ["add", "."], ["commit", "-qm", "A service with a bug"]):
            self.call("git", "-c", "user.name=t", "-c", "user.email=t@example.org", *words,
                      cwd="project", GIT_AUTHOR_DATE="2026-01-01T00:00Z",
                      GIT_COMMITTER_DATE="2026-01-01T00:00Z")
        return self.call("git", "rev-parse", "HEAD", cwd="project").stdout.strip()

    def run_job(self, lines, **variables):
        """Only the last line fails: it reports the failures."""
        for number, line in enumerate(lines, 1):
            self.call("sh", "-c", line, code=int(number == len(lines)), cwd="project",
                      PROGRAM="build/lock-service", SEEDS=SEEDS, **variables)

    def assert_report(self, commit, summary):
        out = self.folder / "project/out/all"
        failures = [case.get("name") for case in
                    xml.etree.ElementTree.parse(out / "junit.xml").iter("testcase")
                    if case.find("failure") is not None]
        self.assertEqual(failures.count("violation/one holder"), 1)
        self.assertLess(len(summary.encode()), SUMMARY_BYTES_MAX)
        self.assertIn(f"{SEEDS} seeds", summary)
        line = re.search(r"^```\n(.*)\n```$", summary, re.M)[1]
        self.assertIn(f"# at commit {commit}", line)
        words = shlex.split(line, comments=True)
        self.call("git", "clone", "-q", "project", "elsewhere")
        (self.folder / "elsewhere/build").mkdir()
        shutil.copy(self.folder / "project" / words[0], self.folder / "elsewhere/build")
        told = self.call("sh", "-c", line, code=1, cwd="elsewhere").stdout
        results = map(json.loads, (out / "results.jsonl").read_text("utf-8").splitlines())
        recorded = next(one for one in results if one["seed"] == words[words.index("--seed") + 1])
        self.assertIn(f"trace hash {recorded['trace_hash']}", told)
        self.assertGreaterEqual(int(recorded["seed"], 16), int(commit[:16], 16))

    def test_github(self):
        commit = self.failing_project()
        recipe = self.folder / "project/.github/workflows/plumbline.yml"
        for shard in range(1, 5):
            given = re.findall(r"^      (PLUMBLINE_SHARD|OUT): (.*)$",
                               recipe.read_text(encoding="utf-8"), re.M)
            self.run_job(shell_lines(recipe, "  seeds:", "  report:"), GITHUB_SHA=commit,
                         **{name: value.replace("${{ matrix.shard }}", str(shard))
                            for name, value in given})
        summary = self.folder / "summary.md"
        summary.write_text("Earlier steps\n", encoding="utf-8")
        self.run_job(shell_lines(recipe, "  report:", None), GITHUB_STEP_SUMMARY=str(summary))
        self.assertTrue(summary.read_text(encoding="utf-8").startswith("Earlier steps\n## Plumb"))
        self.assert_report(commit, summary.read_text(encoding="utf-8"))

    def test_gitlab(self):
        commit = self.failing_project()
        recipe = self.folder / "project/.gitlab-ci.yml"
        before = shell_lines(recipe, "\ndefault:", "\nnight:")
        for shard in range(1, 5):
            self.run_job(before + shell_lines(recipe, "\nseeds:", "\nreport:"),
                         CI_COMMIT_SHA=commit, CI_NODE_INDEX=str(shard), CI_NODE_TOTAL="4")
        report = before + shell_lines(recipe, "\nreport:", None)
        self.run_job(report)
        self.assert_report(commit, (self.folder / "project/out/all/suite.md").read_text("utf-8"))
        self.assert_a_shrunk_run_is_named_by_its_artifact(recipe, commit, report)

    def assert_a_shrunk_run_is_named_by_its_artifact(self, recipe, commit, report):
        project = self.folder / "project"
        self.call("build/lock-service", "shrink", min((project / "out/all/runs").iterdir()),
                  "--out", "regressions/kept.json", cwd="project")
        shutil.copy(installed.ROOT / "examples/lock-service/corrected.json", project / "scenarios")
        shutil.rmtree(project / "out")
        self.run_job(shell_lines(recipe, "\nseeds:", "\nreport:"), CI_COMMIT_SHA=commit,
                     CI_NODE_INDEX="1", CI_NODE_TOTAL="1")
        self.run_job(report)
        summary = (project / "out/all/suite.md").read_text(encoding="utf-8")
        line = re.search(r".* in the artifact plumbline-report, unpacked as out/all", summary)[0]
        told = self.call("sh", "-c", line, code=1, cwd="project")
        self.assertIn("identical to the recorded run", told.stdout)

    def test_gnu_parallel(self):
        self.call(self.prefix / "share/plumbline/packaging/jobs/parallel.sh", "plumbline", "sim",
                  "scenarios/suites/default/power.json", "--seeds", 8)
        told = self.call("sh", "-c", "plumbline merge out/shard-* --out out/all").stdout
        self.assertIn("8 seeds", told)


if __name__ == "__main__":
    installed.main()
