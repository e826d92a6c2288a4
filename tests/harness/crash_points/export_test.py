"""`plumbline export`, and its scripts on a real kernel: export_test.py PROGRAMS [CLASS]."""

import json
import pathlib
import shutil

from harness.crash_points.commands_test import FAILS, POSIX, PYTHON, Case
from support import given, main
from support.containers import require_hosts, require_loop_devices

# It syncs the folder, but not the file.
WORK = """for value in 1 2; do
  echo $value >"$DATA/new" && mv "$DATA/new" "$DATA/state" && sync "$DATA" && echo $value
done"""
CHECK = '[ ! -e "$DATA/state" ] || grep -q "[12]" "$DATA/state" || { echo empty && exit 1; }'
REPRODUCED = "REPRODUCED; the control passes"


class Export(Case):
    def setUp(self):
        super().setUp()
        require_hosts(given.programs / "plumbline")

    def find(self, work, check, *options, cause=""):
        """Returns the folder of the first failure whose identity has this text."""
        shutil.rmtree(self.place.path / "out", ignore_errors=True)
        self.crash(work, check, *options, code=1)
        runs = sorted(self.place.path.glob("out/crash/runs/*/run.json"),
                      key=lambda run: int(json.loads(run.read_bytes())["seed"], 16))
        return next(run.parent for run in runs if cause in json.loads(run.read_bytes())["identity"])

    def find_in_program(self, kind, bug, *options):
        shutil.copy(pathlib.Path(__file__).with_name("programs.py"), self.place.path)
        self.place.environment["BUG"] = bug
        return self.find(f"{PYTHON} programs.py {kind} work", f"{PYTHON} programs.py {kind} check",
                         *options)

    def export(self, run):
        self.plumbline("export", run, "--out=export", code=0)
        self.place.environment.pop("BUG", None)
        return self.place.path / "export/reproduce.sh"

    def reproduce(self, script, *file_systems, code=1):
        """The script starts in its own folder, which has no file of the commands."""
        ran = self.place.run("env", "-C", script.parent, script, *file_systems, text=True,
                             timeout=None)
        self.assertEqual(ran.returncode, code, ran.stdout + ran.stderr)
        return ran.stdout + ran.stderr


class Files(Export):
    def test_the_text_has_the_missing_sync_the_calls_and_the_versions(self):
        self.write("work.sh", WORK)
        run = self.find("sh work.sh", CHECK)
        self.assertIn("the script contains work.sh", self.plumbline("export", run, code=0))
        told = json.loads(self.plumbline("export", run, "--format=json", code=0))
        self.assertEqual(told, {"script": str(run / "reproduce.sh"), "text": str(run / "issue.md"),
                                "needs": []})
        text = (run / "issue.md").read_text("utf-8")
        self.assertIn("an fsync of $DATA/new after that call", " ".join(text.split()))
        self.assertIn("pwrite64(<$DATA/new>, ..., 2, 0)  <- not synced, and lost", text)
        if shutil.which("dpkg"):
            self.assertRegex(text, r"coreutils\s+\d")
        script = (run / "reproduce.sh").read_text("utf-8")
        self.assertNotIn(str(self.place.path), script + text)
        self.assertEqual(self.export(run / "run.json").read_text("utf-8"), script)

    def test_an_absolute_path_in_a_command_is_pointed_out(self):
        self.write("work.sh", WORK)
        run = self.find(f"sh {self.place.path}/work.sh", CHECK, "--max-failures=1")
        self.assertIn("use relative paths", self.plumbline("export", run, code=0))

    def test_a_failure_that_no_script_can_show_is_refused_with_the_reason(self):
        put = "dd of=$DATA/file status=none conv=notrunc,fsync bs=1024"
        for reason, *words in (
                ("tears a page", f"printf %01024d 1 | {put}",
                 "[ $(tr -d 01 <$DATA/file | wc -c) != 512 ]",
                 "--setup=head -c 1024 /dev/zero >$DATA/file"),
                ("keeps a later change", "cd $DATA; mkdir a b", "cd $DATA; [ -e a ] || [ ! -e b ]",
                 POSIX),
                ("a write that fails", "echo a >$DATA/file; echo done",
                 "! grep -q done || [ -s $DATA/file ]", FAILS)):
            with self.subTest(reason):
                run = self.find(*words)
                self.assertIn(reason, self.plumbline("export", run, code=4))
                self.assertFalse((run / "reproduce.sh").exists())

    def test_a_fixed_failure_and_a_run_of_another_command_are_refused(self):
        self.write("work.sh", WORK)
        run = self.find("sh work.sh", CHECK)
        self.write("work.sh", WORK.replace("&& mv", '&& sync "$DATA/new" && mv'))
        self.assertIn("nothing to export", self.plumbline("export", run, code=4))
        self.plumbline("sim", "--run=false", "--seed=1", "--out=other", code=1)
        other = next(self.place.path.glob("other/runs/*/run.json"))
        self.assertIn("no run of `plumbline crash --run`", self.plumbline("export", other, code=2))


class Real(Export):
    def setUp(self):
        require_loop_devices()
        super().setUp()

    def test_the_loss_appears_until_the_program_is_fixed_and_the_machine_is_unchanged(self):
        stray = pathlib.Path("/var") / self.place.path.name
        self.write("work.sh", f"touch beside {stray} 2>/dev/null\n"
                   "cat <<'END_OF_FILE' >/dev/null\nEND_OF_FILE\n" + WORK.replace("1 2", "1"))
        script = self.export(self.find("sh work.sh", CHECK))
        output = self.reproduce(script)
        self.assertIn(f"ext4: {REPRODUCED}\nxfs: {REPRODUCED}\n", output)
        self.assertIn("| empty", output)
        self.assertFalse(stray.exists() or (script.parent / "beside").exists())
        self.assertFalse((script.parent / "work.sh").exists())
        text = script.read_text("utf-8")
        script.write_text(text.replace("&& mv", '&& sync "$DATA/new" && mv'), "utf-8")
        self.assertIn("xfs: the failure does not appear", self.reproduce(script, "xfs", code=0))
        script.write_text(text.replace("[12]", "none"), "utf-8")
        self.assertIn("because the control fails", self.reproduce(script, "xfs", code=2))

    def test_a_sync_fails_because_the_device_rejects_it(self):
        run = self.find("echo new | dd of=$DATA/file status=none conv=notrunc,fdatasync; echo done",
                        "! grep -q done || grep -q new $DATA/file", "--setup=echo old >$DATA/file",
                        FAILS, cause="failed-sync")
        output = self.reproduce(self.export(run), "ext4")
        self.assertRegex(output, r"fdatasync\(\d+<.*/file>\) = -1 EIO")
        self.assertIn(REPRODUCED, output)


class Long(Export):
    def setUp(self):
        require_loop_devices()
        super().setUp()

    def test_each_kind_of_loss_appears(self):
        for words in (("snapshot", "unsynced-rename"), ("header", "header-after-creation"),
                      ("commit", "commits-first"), ("mapped", "prints-before-msync"),
                      ("log", "repeats-failed-sync", FAILS),
                      ("journal", "recovers-from-cache", FAILS)):
            with self.subTest(words[1]):
                self.assertIn(REPRODUCED, self.reproduce(self.export(self.find_in_program(*words))))

    def test_a_loss_in_the_current_folder_appears(self):
        run = self.find("echo a >new && mv new state && sync .", "[ ! -e state ] || [ -s state ]")
        self.assertIn(f"xfs: {REPRODUCED}", self.reproduce(self.export(run)))

    def test_a_page_is_written_back_before_an_earlier_one(self):
        put = "dd of=$DATA/file bs=4096 status=none conv=notrunc"
        run = self.find(f"echo page | {put} seek=1000; echo head | {put},fsync",
                        "! grep -qa head $DATA/file || grep -qa page $DATA/file",
                        "--setup=head -c 5M /dev/zero >$DATA/file")
        self.assertIn(f"ext4: {REPRODUCED}\nxfs: {REPRODUCED}\n", self.reproduce(self.export(run)))

    def test_a_crash_of_a_recovery_is_refused(self):
        run = self.find_in_program("log", "rewrites-in-recovery")
        self.assertIn("a second loss of power", self.plumbline("export", run, code=4))


if __name__ == "__main__":
    main("programs")
