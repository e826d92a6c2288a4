"""`plumbline crash --run` and `plumbline sim --run`: commands_test.py PROGRAMS [CLASS]."""

import json
import pathlib
import re
import shutil
import subprocess
import sys
import unittest
import xml.etree.ElementTree

from harness.crash_points.budget import status_within_budget
from support import ROOT, Place, main
from support.program import SKIPPED

PAGE = (ROOT / "docs/testing/crash-points.md").read_text("utf-8")
PYTHON = "/usr/bin/python3 -SI"
FAILS, POSIX = "--fail-calls", "--file-system=posix"
# The kind of programs.py, its bug, the one failure that this causes, and the options that it needs.
BUGS = (
    ("snapshot", "renames-unsynced-file", "lost-write-of-new"),
    ("snapshot", "unsynced-rename", "lost-rename-to-state"),
    ("header", "header-after-creation", "not-atomic-after-creation-of-meta"),
    ("log", "refuses-torn-end", "lost-write-of-log"),
    ("log", "rewrites-in-recovery", "in-recovery/not-atomic-after-truncation-of-log"),
    ("log", "unsynced-creation", "lost-creation-of-log", POSIX),
    ("commit", "commits-first", "lost-write-of-values"),
    ("mapped", "prints-before-msync", "lost-write-of-state"),
    ("log", "ignores-short-write", "failed-write-of-log", FAILS),
    ("log", "repeats-failed-sync", "failed-sync-of-log", FAILS),
    ("journal", "recovers-from-cache", "failed-sync-of-state", FAILS),
)


class Case(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())
        self.output = ""

    def plumbline(self, *words, code):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.output = ran.stdout + ran.stderr
        self.assertEqual(ran.returncode, code, self.output)
        return self.output

    def crash(self, run, check, *words, code):
        return self.plumbline("crash", "--run", run, "--check", check, "--jobs=1", *words,
                              code=code)

    def causes(self, out="out/crash"):
        suite = json.loads((self.place.path / out / "suite.json").read_text("utf-8"))
        return sorted(one["identity"].split("/", 3)[3] for one in suite["clusters"])

    def write(self, name, text):
        (self.place.path / name).write_text(text, "utf-8")


class Bugs(Case):
    def crash(self, *words, code):
        """The reports would also have the failures of the programs before."""
        shutil.rmtree(self.place.path / "out", ignore_errors=True)
        return super().crash(*words, code=code)

    def crash_program(self, kind, bug, *options, code):
        shutil.copy(pathlib.Path(__file__).with_name("programs.py"), self.place.path)
        self.place.environment["BUG"] = bug
        self.crash(f"{PYTHON} programs.py {kind} work", f"{PYTHON} programs.py {kind} check",
                   *options, code=code)
        self.assertIn("(100.0 %)", self.output)

    def test_each_bug_is_reported_with_its_cause(self):
        for kind, bug, cause, *options in BUGS:
            with self.subTest(bug):
                self.crash_program(kind, bug, *options, code=1)
                self.assertEqual(self.causes(), [cause], self.output)
                self.assertEqual("cope with a torn write" in self.output, "torn" in bug)
                if POSIX in options:
                    self.assertIn("this failure needs --file-system posix", self.output)

    def test_a_missing_sync_between_two_writes_of_one_file_is_named(self):
        put = "dd of=$DATA/file bs=4096 status=none conv=notrunc"
        self.crash(f"echo page | {put} seek=1; echo head | {put},fsync",
                   "! grep -qa head $DATA/file || grep -qa page $DATA/file",
                   "--setup=head -c 8192 /dev/zero >$DATA/file", code=1)
        self.assertIn("from call 1 (a write of 5 bytes at 4,096 to $DATA/file) on", self.output)
        self.assertIn("sync between them", self.output)
        self.assertNotIn("no sync is missing", self.output)

    def test_a_lost_header_is_blamed_on_its_write_and_not_on_a_later_growth(self):
        self.crash("cd $DATA; echo head >new; truncate -s 8192 new; mv new file; sync .",
                   "! [ -e $DATA/file ] || grep -qa head $DATA/file", code=1)
        self.assertEqual(self.causes(), ["lost-write-of-new"], self.output)

    def test_stores_to_a_mapping_come_before_the_rename_of_their_file(self):
        self.write("work.py", "import mmap, os, sys\nos.chdir(os.environ['DATA'])\n"
                   "file = open('a/state', 'r+b')\nmmap.mmap(file.fileno(), 1)[:] = b'1'\n"
                   "os.rename(*sys.argv[1:])\n")
        for names in ("a/state b/state", "a b"):
            self.crash(f"{PYTHON} work.py {names}", "! grep -q 0 $DATA/b/state",
                       "--setup=cd $DATA; mkdir a b; echo 0 >a/state", code=1)
            self.assertEqual(self.causes(), ["lost-write-of-a/state"], self.output)

    def test_no_correct_program_fails(self):
        for kind, *options in sorted({(kind, *options) for kind, _, _, *options in BUGS}):
            with self.subTest(kind, options=options):
                self.crash_program(kind, "", *options, code=0)


class PutOff(Case):
    """The work renames two files that it has not synced."""

    WORK = "cd $DATA; for i in 1 2; do echo x >new; mv new f$i; echo $i; done"
    CHECK = "cd $DATA; for f in f?; do [ ! -e $f ] || [ -s $f ] || exit 1; done"

    def seeds(self, out):
        lines = (self.place.path / out / "results.jsonl").read_text("utf-8").splitlines()
        return [int(json.loads(line)["seed"], 16) for line in lines]

    def test_the_disks_that_a_failure_explains_are_counted_and_come_last(self):
        told = self.crash(self.WORK, self.CHECK, code=1)
        put_off = int(re.search(r"put off and not checked: (\d+) disks .*-budget 0", told)[1])
        first = self.seeds("out/crash")
        self.plumbline("crash", "--run", self.WORK, "--check", self.CHECK, "--jobs=4", "--out=four",
                       code=1)
        self.assertEqual(sorted(self.seeds("four")), first)
        self.assertIn(f"not checked: {put_off} disks", self.crash(self.WORK, self.CHECK, code=1))
        self.assertNotIn("put off", self.crash(self.WORK, self.CHECK, "--time-budget=0", code=1))
        self.assertEqual(sorted(self.seeds("out/crash")), list(range(1, len(first) + put_off + 1)))
        self.assertEqual(self.causes(), ["lost-write-of-new"])

    def test_a_second_bug_is_a_failure_of_its_own(self):
        for out, (more, check, cause) in enumerate((
                ("", "! read first || [ -e f1 ]", "lost-rename-to-*"),
                ("echo a >log; sync .; echo log", "! grep -q log || [ -s log ]",
                 "lost-write-of-log"),
                # This bug is in the same kind of call as the first one.
                ("echo a >new; sync; echo kept; echo b >new; sync",
                 "! grep -q kept || grep -q '[ab]' new", "not-atomic-after-truncation-of-new"))):
            with self.subTest(cause):
                self.crash(f"{self.WORK}; {more}", f"{self.CHECK}; {check}", f"--out={out}", code=1)
                self.assertEqual(self.causes(str(out)), sorted([cause, "lost-write-of-new"]))
                self.assertIn("put off", self.output)


class Tools(Case):
    def test_the_memory_of_the_disks_that_it_has_tried_is_used_again(self):
        """This shard plans all disks of 24 MiB, and runs none."""
        peak = ("import resource, subprocess, sys; status = subprocess.call(sys.argv[1:]);"
                "print(status, resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss >> 10)")
        ran = self.place.run(sys.executable, "-c", peak, self.place.programs / "plumbline", "crash",
                             "--run", "dd if=/dev/zero of=$DATA/f bs=8M count=3", "--check=true",
                             "--shard=1000/1000", "--time-budget=0", text=True, timeout=None)
        status, mebibytes = map(int, ran.stdout.split()[-2:])
        self.assertEqual(status, 6, ran.stderr)
        self.assertLess(mebibytes, 500)

    """With the example of the manual."""

    def setUp(self):
        super().setUp()
        for name, text in re.findall(r"```sh\n# (\w+\.sh)\n(.*?)```", PAGE, re.DOTALL):
            self.write(name, text)

    def crash_example(self, *words, code):
        return self.crash("sh work.sh", "sh check.sh", *words, code=code)

    def fix(self):
        work = (self.place.path / "work.sh").read_text("utf-8")
        self.write("work.sh", work.replace("  mv ", '  sync "$DATA/new"\n  mv '))

    def test_a_failure_is_shown_replayed_and_retested(self):
        told = self.crash_example("--ledger=ledger.db", code=1).replace("; new", "")
        # The frames are those of the machine's shell.
        self.assertIn(re.search(r"```text\n(VIOLATION.*?)```", PAGE, re.DOTALL)[1],
                      re.sub(r"(?m)(^      \S.*\n)+", "      ...\n", told))
        run = "out/crash/runs/crash-0x2"
        junit = xml.etree.ElementTree.parse(self.place.path / "out/crash/junit.xml")
        self.assertIn("lost bytes 0 to 1", next(junit.iter("failure")).get("message"))
        page = (self.place.path / run / "report.html").read_text("utf-8")
        self.assertRegex(page, r'class="call-blamed"[^>]*><title>call 10: a write of 2 bytes')
        self.assertIn("identical to the recorded run", self.plumbline("replay", run, code=1))
        self.plumbline("replay", run, "--disk=disk", code=0)
        self.assertEqual((self.place.path / "disk/data/state").read_bytes(), b"")
        self.assertIn("name a new directory", self.plumbline("replay", run, "--disk=disk", code=2))
        self.assertIn("not fixed", self.plumbline("retest", run, code=1))
        self.fix()
        self.assertIn("fixed: fails on 0 of", self.plumbline("retest", run, code=0))
        self.assertRegex(self.crash_example("--ledger=ledger.db", "--out=later", code=0),
                         "(?i)fixed.*lost-write-of-new")

    def test_shards_add_up_to_the_whole(self):
        self.fix()
        whole = re.search("checked .* disks", self.crash_example(code=0))[0]
        for shard in (1, 2):
            self.assertIn("only the part of 1 of 2 shards",
                          self.crash_example(f"--shard={shard}/2", f"--out=part{shard}", code=0))
        self.assertIn(whole + "\n", self.plumbline("merge", "part1", "part2", "--out=all", code=0))

    def test_a_short_campaign_names_its_share_and_goes_on(self):
        self.assertRegex(self.crash_example("--max-failures=1", code=1),
                         "checked 0 of 13 crash points .* on 2 disks; begun: 1; rare calls")
        self.assertIn("checked 13 of 13", self.crash_example(code=1))
        self.assertIn("skipped 2 seeds", self.output)

    def test_each_point_begins_with_three_disks_at_most(self):
        told = self.crash("for f in a b c d e f; do echo x >$DATA/$f; echo $f; done",
                          '[ "$(cat)" != a ] || [ -s $DATA/a ]', "--max-failures=1", code=1)
        points, disks = map(int, re.search(r"of (\d+) crash points .* on (\d+)", told).groups())
        self.assertLessEqual(disks, 3 * points)

    def test_the_current_folder_is_on_the_simulated_disk(self):
        self.write("a 'b", "old")
        self.crash('echo new >"a \'b"', 'grep -q -e old -e new "a \'b"', code=1)
        self.assertIn("./a 'b", self.output)
        self.assertEqual((self.place.path / "a 'b").read_text("utf-8"), "old")

    def test_the_setup_is_durable_and_variables_reach_the_commands(self):
        self.place.environment["WORD"] = "kept"
        self.crash("echo >$DATA/other", 'grep -q kept $DATA/f && cmp - "$PRINTED"',
                   "--setup=echo $WORD >$DATA/f", code=0)

    def test_a_script_in_another_folder_gets_its_variables(self):
        script = self.enterContext(Place()).path / "work.sh"
        script.write_text('echo "${WORD:?}" >$DATA/f', "utf-8")
        self.place.environment["WORD"] = "given"
        self.crash(f"sh {script}",
                   "! tr -d '\\0' <$DATA/f | grep -qav given", code=0)


class Mistakes(Case):
    def test_each_is_named_before_any_disk_is_checked(self):
        self.write("windows.sh", "cd $DATA\r\nset -e\r\n")
        writes = "echo a >$DATA/f"
        for run, check, told in (
                ("sh missing.sh", "true", "(?s)the work fails without any fault.*missing.sh"),
                ("sh windows.sh", "true", "Windows line ends"),
                ("echo >$TMPDIR/f", "true", "the work changes no file"),
                ("sleep 100", "true", "has not ended after 5 simulated seconds.*raise --time"),
                (writes, "false", "the check fails after the whole work"),
                (writes, "test -e $DATA/f", "the check fails before the work has begun.*--setup"),
                (writes, " ", "--check: is empty")):
            with self.subTest(run, check=check):
                self.assertRegex(self.crash(run, check, "--time=5", code=2), told)
                self.assertFalse((self.place.path / "out/crash/results.jsonl").exists())

    def test_a_recovery_that_never_ends_fails(self):
        self.crash("echo a >$DATA/f", "until [ ! -e $DATA/f ] || [ -s $DATA/f ]; do sleep 1; done",
                   "--time=5", "--max-failures=1", code=1)
        self.assertIn("The check ends with a hang", self.output)

    def test_a_check_that_can_find_little_is_pointed_out(self):
        self.crash("echo a >$DATA/f; echo b >$DATA/f; echo a; echo b",
                   "! tr -d '\\0' <$DATA/f | grep -qav '^[ab]$'", code=0)
        self.assertIn("the work has printed nothing before its last", self.output)
        self.assertIn("the check also passes if the whole work is lost", self.output)


class Tests(Case):
    RACE = """
        #include <pthread.h>
        static volatile int count;
        static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
        static void* add(void* locks) {
          for (int i = 0; i < 100; ++i) {
            if (locks) pthread_mutex_lock(&mutex);
            count = count + 1;
            if (locks) pthread_mutex_unlock(&mutex);
          }
          return 0;
        }
        int main(int argc, char** argv) {
          pthread_t other;
          pthread_create(&other, 0, add, argv[1]);
          add(argv[1]);
          pthread_join(other, 0);
          return count != 200;
        }"""

    def sim(self, line, *words, code):
        return self.plumbline("sim", "--run", line, "--jobs=1", "--max-failures=1", *words,
                              code=code)

    def test_a_race_fails_from_a_seed_and_names_its_function(self):
        self.write("race.c", self.RACE)
        self.assertEqual(self.place.run("g++", "-xc", "-pthread", "race.c", "-orace").returncode, 0)
        self.sim("./race", "--faults=none", "--seeds=5", code=0)
        told = self.sim("./race", "--seeds=200", code=1)
        run = re.search(r"replay:  plumbline replay (\S+)", told)[1]
        self.assertIn("identical to the recorded run", self.plumbline("replay", run, code=1))
        self.assertRegex(self.plumbline("shrink", run, code=0) + self.plumbline(
            "replay", run.replace("run.json", "shrunk.json"), code=1), r"add \(race\+0x")
        self.sim("./race locks", "--seeds=10", code=0)

    def test_a_command_that_cannot_start_or_end_is_named(self):
        self.assertRegex(self.sim("./missing", code=2), "(?s)does not start.*missing: not found")
        self.assertIn("--nodes has no meaning with --run", self.sim("true", "--nodes=3", code=2))
        self.assertIn("hangs", self.sim("sleep 100", "--time=5", "--explain=0", "--seed=1", code=1))


class OurStore(Case):
    def setUp(self):
        super().setUp()
        self.place.environment.update(PATH=f"{self.place.programs}:/usr/bin:/bin", STORE="map")
        shutil.copytree(ROOT / "examples/crash-points/plumbd", self.place.path / "plumbd")


class Backup(OurStore):
    def test_a_saved_backup_survives_a_loss_of_power(self):
        self.crash(". plumbd/store.sh; start first; cd $DATA; plumbctl backup saved",
                   "! grep -q saved || [ -s $DATA/saved ]",
                   "--setup=. plumbd/store.sh; init first", "--time-budget=0", code=0)


class Long(OurStore):
    def test_each_of_our_stores_survives_its_rarest_crash_points(self):
        for store in ("map", "mvcc", "controller", "ring", "partition"):
            with self.subTest(store):
                self.place.environment["STORE"] = store
                ran = self.place.run(self.place.programs / "plumbline", "crash", "--jobs=1",
                                     "--run=sh plumbd/work.sh", "--check=sh plumbd/check.sh",
                                     f"--out={store}", text=True, timeout=None)
                self.assertEqual(ran.returncode, status_within_budget(self.place.path / store),
                                 ran.stdout + ran.stderr)


if __name__ == "__main__":
    if subprocess.run(["unshare", "-Urnm", "true"], check=False).returncode != 0:
        print("skipped: this machine forbids user namespaces")
        sys.exit(SKIPPED)
    main("programs")
