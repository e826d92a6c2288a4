"""replays_test.py PLUMBLINE [CLASS]: a replay of a program that has changed, or is missing."""

import json
import shutil

import support
from harness.cores.inspected import INDETERMINATE, PASSED, USAGE, VIOLATION, Case

WORK = "echo 1 >$DATA/n; mv $DATA/n $DATA/s; sync $DATA"
CHECK = "--check=[ ! -e $DATA/s ] || [ -s $DATA/s ]"
NOISE = "echo a >$DATA/log; echo b >>$DATA/log; "
OTHER = "this is not what was recorded: the replay shows "


class Saved(Case):
    def keep(self):
        """Keeps the folder of the failure as `saved`, and returns its run.json."""
        shutil.copytree(min(self.folder.glob("out/runs/*")), self.folder / "saved")
        return json.loads(self.read("saved/run.json"))

    def keep_alone(self, run):
        """As a finding is published: without hashes, inputs and logs."""
        names = ("format", "scenario", "seed", "verdict", "property", "identity")
        self.write("alone.json", json.dumps({name: run[name] for name in names}))

    def search(self, work, *words):
        self.write("w.sh", work)
        self.crash("--run=sh w.sh", "--max-failures=1", *words, code=VIOLATION)
        return self.keep()

    def replay(self, work, *words, code, run="saved"):
        self.write("w.sh", work)
        return self.plumbline("replay", run, *words, code=code)


class Points(Saved):
    def test_the_call_is_found_by_its_kind_and_path(self):
        run = self.search(WORK, CHECK)
        (point,) = run["scenario"]["program"]["server"]["crash"]["points"]
        call = point["after"]
        name = f"{call['kind']} number 1 (of|to) \\{call['path']}"
        told = self.replay(NOISE + WORK, code=VIOLATION)
        self.assertRegex(told, f"{name} is now call {point['calls'] + 3} of the work")
        self.assertNotIn(OTHER, told)
        told = self.replay(NOISE + NOISE, code=INDETERMINATE)
        self.assertRegex(told, f"no longer makes {name}: its call . of 6 is now .*log.*; to search "
                         "again, run: plumbline crash --run 'sh w.sh' --check '")
        self.assertIn(OTHER + "pass, and the record has violation (command/",
                      self.replay(WORK.replace("; mv", "; sync $DATA/n; mv"), code=PASSED))

        # Earlier releases have saved only numbers.
        del point["after"], point["disks"]
        self.keep_alone(run)
        self.assertNotIn(OTHER, self.replay(WORK, run="alone.json", code=VIOLATION))
        self.assertIn("it has only 1 call; to search again",
                      self.replay("mkdir $DATA/d", run="alone.json", code=INDETERMINATE))

    def test_a_generated_name_may_change(self):
        work = "echo 1 >$DATA/t.17; echo 2 >>$DATA/t.17"
        self.search(work, "--check=[ \"$(cat $DATA/t.*)\" != 1 ]")
        self.assertIn("write number 1 of $DATA/t.17 is now call 5",
                      self.replay(NOISE + work.replace("17", "42"), code=VIOLATION))

    def test_a_failing_call_is_found_too(self):
        work = "echo 1 >$DATA/s; sync; echo done"
        self.search(work, "--check=! grep -q done || [ -s $DATA/s ]", "--fail-calls")
        self.assertIn("write number 1 of $DATA/s is now call 5",
                      self.replay(NOISE + work, code=VIOLATION))


class Outcomes(Saved):
    def record(self, work):
        self.write("w.sh", work)
        self.sim("--run=sh w.sh", "--faults=none", code=VIOLATION)
        self.keep_alone(self.keep())

    def test_another_failure_is_named_without_a_hash(self):
        self.record("echo a row is lost; exit 1")
        self.assertNotIn(OTHER, self.plumbline("replay", "alone.json", code=VIOLATION))
        self.assertRegex(self.replay("echo the file is locked; exit 1", run="alone.json",
                                     code=VIOLATION), OTHER + ".*locked.*the record has.*lost")
        told = json.loads(self.replay(":", "--format=json", run="alone.json", code=PASSED))
        self.assertEqual((told["same_outcome"], told["recorded"]["verdict"]), (False, "crash"))

    def test_a_missing_program_confirms_nothing(self):
        (self.folder / "bin").mkdir()
        self.variables["PATH"] = f"{self.folder}/bin:/usr/bin:/bin"
        shutil.copy("/bin/true", self.folder / "bin/rows")
        work = 'optional-tool; [ "$(rows)" = 4 ] || { echo a row is lost; exit 1; }'
        self.record(work)
        self.assertIn("w.sh has changed", self.replay("echo; " + work, code=VIOLATION))
        (self.folder / "bin/rows").unlink()
        for text, run in ((work, "saved"), (work.replace("rows", "rows 2>&-"), "saved"),
                          (work.removeprefix("optional-tool;"), "alone.json")):
            told = self.replay(text, run=run, code=USAGE)
            self.assertIn("the program rows is missing", told)
            self.assertNotIn("a row is lost", told)


if __name__ == "__main__":
    support.main("plumbline")
