"""A failure of an unchanged program leads to its line of code: stacks_test.py PROGRAMS [CLASS].

The bugs are those of faulty.c and faulty.go."""

import json
import os
import pathlib
import re
import shutil
import sqlite3
import struct
import subprocess
import tempfile
import unittest

from support import ROOT, Place, given, main
from support.containers import require_hosts

HERE = pathlib.Path(__file__).resolve().parent
BUILT = pathlib.Path(tempfile.mkdtemp())
GO = "go", "build", "-o"
COMMANDS = {"c": ("cc", "-g", "-O2", "-pthread", HERE / "faulty.c", "-o", "c"),
            "go": (*GO, "go", HERE / "faulty.go"),
            "stripped-go": (*GO, "stripped-go", "-ldflags=-s -w", HERE / "faulty.go")}
IN_C = "SIGSEGV in touch_entry,update_index,add_element"
IN_GO = "SIGSEGV in main.store.updateIndex,main.store.answer"
IN_LIBC = r"(\s+.*libc.*)*\s+"  # only the page of a run has these frames
SERVER = "--server=server.sh", "--workload=set", "--nodes=1", "--keys=1", "--clients=1", "--time=8"


def built(name):
    if not (BUILT / name).exists():
        subprocess.run(COMMANDS[name], cwd=BUILT, check=True,
                       env={**os.environ, "GOCACHE": str(BUILT / "cache"), "CGO_ENABLED": "0"})
    return BUILT / name


def built_as_by_go_126():
    """From Go 1.26 on, only the section .go.module has the address of the first function. With
    cgo that is not the start of .text, so this program has no section of that name."""
    image, path = bytearray(built("stripped-go").read_bytes()), BUILT / "go-126"
    if b".go.module\0" not in image:
        headers, count = struct.unpack_from("=Q12xH", image, 40)
        start = re.search(rb"[\xf0\xf1]\xff{3}\0\0\x01\x08.{3}\0{5}", image, re.S).start()
        table, info = image[start:], b"\xff Go buildinf:"
        # Two sections get new bytes at the end of the file. What the program loads stays as it is.
        for offset, new in ((image.rindex(info), bytes(176) + table[24:32]),
                            (start, table[:24] + bytes(8) + table[32:])):
            header = image.rindex(struct.pack("Q", offset), headers, headers + 64 * count)
            struct.pack_into("QQ", image, header, len(image), len(new))
            image += new
        image = image.replace(b".go.buildinfo\0", b".go.module\0\0\0\0")
    path.write_bytes(image.replace(b"\0.text\0", b"\0.code\0"))
    path.chmod(0o755)
    return path


def marked_line(source):
    lines = (HERE / source).read_text("utf-8").splitlines()
    return f"{source}:{1 + next(i for i, line in enumerate(lines) if '// the crash' in line)}"


class Case(unittest.TestCase):
    def prepare(self, server="c", **variables):
        self.place = self.enterContext(Place())
        shutil.copy(HERE / "server.sh", self.place.path)
        self.place.environment.update({"SERVER": str(built(server)), "CLIENT": str(built("c")),
                                       **variables})

    def tool(self, *words, code=1):
        ran = self.place.run(self.place.programs / "plumbline", *words, text=True, timeout=None)
        self.output = ran.stdout + ran.stderr
        self.assertEqual(ran.returncode, code, self.output)
        return self.output

    def campaign(self, *words, out="out", code=1):
        """Returns the line of the first failure."""
        self.tool(*words, "--jobs=1", "--max-failures=1", f"--out={out}", "--progress=none",
                  code=code)
        lines = map(json.loads, self.read(f"{out}/results.jsonl").splitlines())
        failure = next(one for one in lines if one["verdict"] != "pass")
        self.folder = f"{out}/{failure['run']}"
        return failure

    def sim(self, *words, faults="none", seeds=1, **more):
        return self.campaign("sim", *SERVER, f"--faults={faults}", f"--seeds={seeds}",
                             "--explain=0", *words, **more)

    def node(self, command):
        return self.campaign("sim", f"--bin={command}", "--workload=echo", "--nodes=1",
                             "--faults=none", "--time=8", "--seeds=1", "--explain=0")

    def read(self, name):
        return (self.place.path / name).read_text("utf-8")

    def assert_reported(self, *patterns):
        """In the terminal, in JUnit, on both pages, and in a replay, which has the same trace."""
        texts = [self.output, self.read("out/junit.xml"), self.read("out/suite.html"),
                 self.read(f"{self.folder}/report.html"), self.tool("replay", self.folder)]
        self.assertIn("identical", self.output)
        for text in texts:
            for pattern in patterns:
                self.assertRegex(text, pattern)


class Crashes(Case):
    def test_the_report_has_the_line_and_a_higher_log_level_keeps_the_fingerprint(self):
        for server, fingerprint in ("c", IN_C), ("go", IN_GO):
            with self.subTest(server):
                self.prepare(server, BUG="crash")
                self.assertEqual(self.sim()["property"], fingerprint)
                line = marked_line(f"faulty.{server}")
                self.assert_reported(rf"(touch_entry|updateIndex) \({line}\)")
                self.prepare(server, BUG="crash", VERBOSE="1")
                self.assertEqual(self.sim()["property"], fingerprint)

    def test_the_cause_is_the_fault_whatever_its_handler_does(self):
        for handler in "abort", "exit", "raise", "crash":
            with self.subTest(handler):
                self.prepare(BUG="crash", HANDLER=handler)
                self.assertEqual(self.sim()["property"], IN_C)
        self.prepare(BUG="wild-call", HANDLER="abort")
        self.assertEqual(self.sim()["property"], "SIGSEGV in update_index,add_element,answer")

    def test_a_fault_that_was_handled_is_no_cause(self):
        self.prepare(BUG="assert")
        self.assertEqual(self.sim()["property"], "SIGABRT in update_index,add_element,answer")
        self.prepare(BUG="exit")
        failure = self.sim()
        self.assertEqual((failure["property"], failure.get("stacks")), ("exit giving-up", None))

    def test_a_shell_may_wait_for_the_server(self):
        self.prepare(BUG="crash")
        script = self.read("server.sh").replace('exec "$SERVER"', '"$SERVER"')
        (self.place.path / "server.sh").write_text(script, "utf-8")
        self.assertEqual(self.sim()["property"], IN_C)

    def test_a_stripped_server_has_offsets_until_its_debug_file_is_there(self):
        self.prepare(BUG="crash")
        self.place.environment["SERVER"] = str(self.place.path / "db")
        self.place.run("objcopy", "--only-keep-debug", built("c"), "db.debug")
        self.place.run("objcopy", "--strip-all", "--add-gnu-debuglink=db.debug", built("c"), "db")
        named = self.sim(out="named")
        self.assertEqual(named["property"], IN_C)
        (self.place.path / "db.debug").unlink()
        bare = self.sim()
        self.assertRegex(bare["property"], r"^SIGSEGV in (db\+0x\w+,?){3}$")
        self.assertEqual(bare["trace_hash"], named["trace_hash"])

    def test_a_node_and_a_command_have_stacks_too(self):
        self.prepare()
        node = self.node(f"env BUG=crash {built('c')} node")
        self.assertEqual(node["property"], "SIGSEGV in touch_entry,update_index,run_node")
        self.assert_reported(marked_line("faulty.c"))
        self.prepare()
        command = self.campaign("sim", f"--run=cd $DATA; BUG=crash {built('c')} work 20",
                                "--seed=1", "--explain=0")
        self.assertEqual(command["property"], IN_C)

    def test_names_of_a_program_stay_text(self):
        self.prepare(BUG="crash")
        server = shutil.copy(built("c"), self.place.path / "<b>\x1b[2J&")
        self.place.environment["SERVER"] = str(server)
        self.sim()
        for text in self.output, self.read("out/junit.xml"), self.read("out/suite.html"):
            self.assertNotIn("\x1b", text)
        self.assertIn("&lt;b&gt;", self.read(f"{self.folder}/report.html"))
        self.assertNotIn('"<b>', self.read(f"{self.folder}/report.html"))


class Hangs(Case):
    def test_a_deadlock_shows_both_threads(self):
        self.prepare(BUG="deadlock")
        self.assertEqual(self.sim()["verdict"], "liveness")
        self.assert_reported(rf"waits for a mutex that thread .* holds{IN_LIBC}update_index",
                             rf"waits for a mutex that thread .* holds{IN_LIBC}flush_index")

    def test_a_deadlock_of_goroutines_shows_both(self):
        self.prepare("go", BUG="deadlock")
        self.assertEqual(self.sim()["verdict"], "liveness")
        self.assert_reported(r"updateIndex \(faulty.go:\d+\)", r"flushIndex \(faulty.go:\d+\)")

    def test_a_spin_shows_its_function(self):
        self.prepare(BUG="spin")
        self.assertEqual(self.sim()["property"], "hang")
        self.assert_reported(r"spins\s+update_index")

    def test_a_server_that_is_never_ready_shows_where_it_waits(self):
        self.prepare(BUG="never-ready")
        self.assertRegex(self.tool("sim", *SERVER, "--out=out", code=2), r"sleeps\s+wait_for_peer")

    def test_a_node_and_a_command_show_their_threads(self):
        self.prepare()
        self.node(f"env BUG=sleep {built('c')} node")
        self.assert_reported(rf"sleeps{IN_LIBC}update_index")
        self.prepare()
        self.campaign("sim", f"--run=cd $DATA; BUG=sleep {built('c')} work 20", "--seed=1",
                      "--time=5", "--explain=0")
        self.assert_reported(rf"sleeps{IN_LIBC}update_index")


class Writers(Case):
    def test_lost_bytes_have_the_stack_of_their_write(self):
        for server, function in ("c", "append_record"), ("go", "appendRecord"):
            with self.subTest(server):
                self.prepare(server, BUG="no-sync")
                self.assertEqual(self.sim(faults="power-loss", seeds=10)["verdict"], "violation")
                self.assert_reported(rf"data/journal .*written by\s+\S*{function} \(faulty")

    def test_a_stripped_server_in_go_still_has_names(self):
        self.prepare("stripped-go", BUG="no-sync")
        self.sim(faults="power-loss", seeds=10)
        self.assertRegex(self.output, r"written by\s+main.\(\*store\).answer \(\w+.go:\d+\)")

    def test_a_stripped_server_of_go_126_has_the_right_names(self):
        self.prepare(BUG="no-sync", SERVER=str(built_as_by_go_126()))
        self.sim(faults="power-loss", seeds=10)
        self.assertRegex(self.output, r"written by\s+main.\(\*store\).answer \(\w+.go:\d+\)")

    def test_a_lost_name_has_the_stack_of_its_call(self):
        self.prepare(BUG="no-folder-sync")
        self.sim("--file-system=posix", faults="power-loss", seeds=10)
        self.assert_reported(r"loses data/journal.*changed by\s+create_journal")

    def test_the_cause_of_a_crash_point_has_its_stack(self):
        check = 'cd $DATA; for one in $(cat); do grep -qx "$one" journal || exit 1; done'
        self.prepare()
        self.campaign("crash", f"--run=cd $DATA; BUG=no-sync {built('c')} work 3",
                      f"--check={check}")
        self.assert_reported(r"comes from\s+append_record \(faulty.c:\d+\)")
        self.prepare("go", BUG="no-sync")
        self.campaign("crash", *SERVER[:2], "--keys=1")
        self.assertRegex(self.output, r"comes from\s+main.\(\*store\).appendRecord")


class History(Case):
    FORMER = "server/crash/exit-started/node"  # from the last line of the log, as up to 0.5.0

    def save_as_released(self):
        self.prepare(BUG="crash")
        identity = self.sim("--ledger=ledger.db")["identity"]
        path = self.place.path / self.folder / "run.json"
        saved = path.read_text("utf-8").replace(identity, self.FORMER).replace(IN_C, "exit started")
        path.write_text(saved, "utf-8")
        with sqlite3.connect(self.place.path / "ledger.db") as ledger:
            ledger.execute("UPDATE failures SET identity = ?, signature = 'crash/exit started', "
                           "saved_run = ?", (self.FORMER, saved))
            ledger.execute("UPDATE results SET identity = ?", (self.FORMER,))
        return identity

    def test_a_ledger_keeps_the_history_of_a_former_identity(self):
        identity = self.save_as_released()
        (self.place.path / "accepted").write_text(f"{self.FORMER} 2999-01-01\n", "utf-8")
        for night, words, code in (2, (), 1), (3, ("--accept=accepted",), 0):
            self.sim("--ledger=ledger.db", *words, seeds=night, out=str(night), code=code)
            (failure,) = json.loads(self.read(f"{night}/suite.json"))["failures"]
            self.assertEqual((failure["identity"], failure["status"], len(failure["rates"])),
                             (identity, "known", night))

    def test_retest_recognises_a_run_with_a_former_identity(self):
        self.save_as_released()
        self.assertIn("not fixed", self.tool("retest", self.folder, "--neighbours=1", "--jobs=1"))

    def test_retest_recognises_the_crash_after_one_more_line_in_the_log(self):
        self.prepare(BUG="crash")
        self.sim()
        script = self.read("server.sh").replace('exec "$SERVER"', 'VERBOSE=1 exec "$SERVER"')
        (self.place.path / "server.sh").write_text(script, "utf-8")
        self.assertIn("not fixed", self.tool("retest", self.folder, "--neighbours=1", "--jobs=1"))


class Long(Case):
    def test_the_crash_of_tarantool_is_in_txn_limbo_ack(self):
        servers = ROOT / "examples/servers"
        for level in "5", "7":
            self.prepare(LOG_LEVEL=level)
            failure = self.campaign("sim", f"--server={servers}/tarantool.sh", "--seeds=5",
                                    servers / "unconfirmed-write.json", "--explain=0")
            self.assertEqual(failure["property"],
                             "SIGSEGV in fiber_wakeup,txn_limbo_ack,tx_status_update")

    def test_an_endless_computation_shows_its_function(self):
        self.prepare()
        self.assertEqual(self.node(f"env BUG=count {built('c')} node")["property"], "hang")
        self.assertRegex(self.output, r"runs\s+update_index")

    def test_a_deadlock_in_java_shows_its_methods(self):
        self.prepare()
        subprocess.run(["javac", "-d", self.place.path, HERE / "Faulty.java"], check=True)
        self.campaign("sim", "--run=java -Xint -cp . Faulty", "--seed=1", "--time=5",
                      "--explain=0")
        self.assertRegex(self.output, r"BLOCKED.*\s+Faulty.lockBoth \(Faulty.java:\d+\)")


def setUpModule():
    unittest.addModuleCleanup(shutil.rmtree, BUILT)
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
