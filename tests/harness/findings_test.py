"""The folders of examples/findings: findings_test.py PROGRAMS [CLASS].

Those that Debian 12's programs show are replayed, and three run their scripts. Its etcd also runs
the search for one."""

import json
import re
import shutil
import unittest

from support import ROOT, Place, given, main
from support.containers import require_hosts, require_loop_devices

FINDINGS = ROOT / "examples/findings"


class Folders(unittest.TestCase):
    def test_the_page_lists_each_finding(self):
        page = (ROOT / "docs/testing/findings.md").read_text("utf-8")
        self.assertEqual(set(re.findall(r"examples/findings/(\w+-[\w-]+)/README.md", page)),
                         {file.parent.name for file in FINDINGS.glob("*-*/README.md")})

    def test_each_saved_run_has_its_files_and_nothing_of_the_machine_that_made_it(self):
        runs = list(FINDINGS.glob("*/run.json"))
        self.assertTrue(runs)
        for run in runs:
            with self.subTest(run.parent.name):
                self.assertTrue((run.parent / "README.md").exists())
                self.assertNotRegex(run.read_text("utf-8"), "/(work|root|home)/")
                for name in json.loads(run.read_bytes())["scenario"]["program"]["files"]:
                    self.assertTrue(any((folder / name).exists() for folder in run.parents), name)

    def test_each_finding_has_a_program_to_fetch_in_the_version_of_its_page(self):
        rows = list(map(str.split, (FINDINGS / "programs.txt").read_text("utf-8").splitlines()))
        for run in FINDINGS.glob("*/run.json"):
            with self.subTest(run.parent.name):
                version = next(row[3] for row in rows if row[0] == run.parent.name.split("-")[0])
                self.assertIn(version, (run.parent / "README.md").read_text("utf-8"))

    def test_each_crash_has_a_script_with_the_present_functions_and_files(self):
        functions = (ROOT / "scenarios/subjects/command/reproducer/functions.sh").read_text("utf-8")
        for run in FINDINGS.glob("*/run.json"):
            program = json.loads(run.read_bytes())["scenario"]["program"]
            if "crash" not in program["server"]:
                continue
            name = run.parent.name
            advice = f"run ./dev finding {name} plumbline export {name}, and remove its issue.md"
            script = (run.parent / "reproduce.sh").read_text("utf-8")
            self.assertNotRegex(script, "/(work|root|home)/")
            self.assertTrue(script.endswith(functions.partition("\n")[2]), advice)
            for file in program["files"]:
                self.assertTrue((FINDINGS / file).read_text("utf-8") in script, advice)

    def test_a_program_is_prepared_again_only_after_a_change_or_a_failure(self):
        with Place() as place:
            folder = place.path / "examples/findings/pool-close"
            folder.mkdir(parents=True)
            (folder.parent / "programs.txt").write_text("pool nowhere pool 1.0\n")
            (folder / "run.json").touch()
            (folder / "prepare").touch(0o755)
            (folder / "prepare").write_text('#!/bin/sh\necho compiles\n'
                                            'install pool-close/source "$FETCHED/path/race"\n')

            def run():
                ran = place.run("bash", "-euc", 'refuse() { exit 2; }; PATH_FOR_PROGRAMS=$PATH; '
                                'source "$0"; run_finding pool-close race',
                                ROOT / "tools/findings.sh", text=True)
                return ran.returncode, ran.stdout, "compiles" in ran.stderr

            self.assertEqual([run(), run()], [(2, "", True)] * 2)
            for word in ("first", "second"):
                (folder / "source").write_text(f"#!/bin/sh\nprintf {word}\n")
                self.assertEqual([run(), run()], [(0, word, True), (0, word, False)])


class Scripts(unittest.TestCase):
    def test_a_kill_a_failed_sync_and_a_loss_of_power_show_on_a_real_kernel(self):
        require_loop_devices()
        for name, proof in (("beanstalkd-compaction", "job 1 is lost"),
                            ("tdb-failed-sync", "is rolled back"),
                            ("xapian-commit", "Block overwritten")):
            with self.subTest(name), Place() as place:
                place.environment["PATH"] = "/usr/bin:/bin"
                ran = place.run(FINDINGS / name / "reproduce.sh", text=True, timeout=None)
                self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
                self.assertEqual(ran.stdout.count("REPRODUCED"), 2, ran.stdout)
                self.assertIn(proof, ran.stdout)


class Replays(unittest.TestCase):
    def replay(self, name, code, path="/usr/bin:/usr/sbin:/bin"):
        require_hosts(given.programs / "plumbline")
        with Place() as place:
            place.environment["PATH"] = path
            ran = place.run(given.programs / "plumbline", "replay", FINDINGS / name / "run.json",
                            "--format=json", text=True, timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran

    def assert_recorded(self, name, proof):
        """The page of the finding quotes the same proof."""
        self.assertIn(proof, (FINDINGS / name / "README.md").read_text("utf-8"))
        result = json.loads(self.replay(name, 1).stdout)
        self.assertTrue(result["same_outcome"], result)
        self.assertIn(proof, result["sentence"])

    def test_beanstalkd(self):
        self.assert_recorded("beanstalkd-compaction", "job 1 is lost")

    def test_etcd(self):
        self.assert_recorded("etcd-transaction", "the key of the failed transaction has appeared")

    def test_influxdb(self):
        self.assert_recorded("influxdb-series", "the server does not become ready")

    def test_knot(self):
        self.assert_recorded("knot-zone-file", "the server does not become ready")

    def test_tdb(self):
        self.assert_recorded("tdb-failed-sync", "the commit has succeeded, but is rolled back")

    def test_xapian(self):
        self.assert_recorded("xapian-commit", "Block overwritten")

    def test_a_missing_program_confirms_no_finding(self):
        self.assertIn("doltlite: not found", self.replay("doltlite-commit", 2, "/nowhere").stderr)


class Etcd(unittest.TestCase):
    def test_the_search_finds_the_write_of_a_failed_transaction(self):
        require_hosts(given.programs / "plumbline")
        with Place() as place:
            place.environment["PLUMBLINE"] = str(place.programs / "plumbline")
            self.assertTrue(shutil.which("etcd"), "install etcd-server")
            version = place.run("etcd", "--version", text=True).stdout
            if not re.search(r"Version: 3\.[45]\.", version):
                self.skipTest("a later etcd may have the fix")
            ran = place.run(FINDINGS / "servers/search", "etcd-transaction/steps.py", "--jobs=1",
                            "--max-failures=1", "--time-budget=0", text=True, timeout=None)
        self.assertEqual(ran.returncode, 1, ran.stdout + ran.stderr)
        self.assertIn("the key of the failed transaction has appeared", ran.stdout)


if __name__ == "__main__":
    main("programs")
