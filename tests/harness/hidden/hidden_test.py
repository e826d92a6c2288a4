"""hidden_test.py PLUMBLINE [CLASS]: no policy, odd record or second program hides a failure."""

import json
import os
import pathlib
import shutil
import subprocess
from xml.etree import ElementTree

import support
from harness.cores.inspected import ALONE, ECHO, PASSED, USAGE, VIOLATION, Case
from harness.services.services_test import SET_UP, STAYS, WithImage, sh
from support.images import entry

HERE = pathlib.Path(__file__).parent
CALLS = ["writev", "pwrite", "pwritev2", "sendfile", "mapping"]
DETAILS = ["bytes", "nan", "newline", "quote", "escape", "nothing", "deep", "nested"]
SAYS_FALSE = """echo '{"antithesis_assert": {"id": "kept", "condition": false}}' \
>>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
SAYS_TRUE = SAYS_FALSE.replace("false", "true")


class Signals(WithImage):
    def serve(self, line, code):
        """The service runs the line in its first start, after the preflight."""
        shutil.rmtree(self.folder / "out", ignore_errors=True)
        command = sh(f"{SET_UP} [ ! -e /ran ] || {STAYS}; : >/ran; sleep 2; {line}")
        service = {"image": "box", "restart": "unless-stopped", "command": command}
        self.write("compose.json", json.dumps({"name": "own", "services": {"app": service}}))
        self.sim("compose.json", "--faults=none", "--time=4", code=code)
        return self.result()

    def test_a_fatal_signal_is_a_crash_under_a_restart_policy(self):
        for name in "SEGV", "ABRT", "BUS", "ILL", "FPE", "SYS", "TRAP":
            with self.subTest(name):
                result = self.serve(f"kill -{name} $$", VIOLATION)
                self.assertIn(f"/crash/SIG{name}", result["identity"])

    def test_so_is_that_of_a_child_whatever_its_parent_does(self):
        child = "sh -c 'kill -SEGV $$'"
        for line in (f"{child}; exit $?", f"{child} || exit 0",
                     f"while sleep 1; do {child} || :; done"):
            with self.subTest(line):
                self.assertRegex(self.serve(line, VIOLATION)["sentence"], "of app .*SIGSEGV")

    def test_another_exit_is_allowed_and_counted_apart(self):
        self.assertIn("0 restarts, 1 exit without a fault",
                      self.serve("sh -c 'kill $$' || exit 3", PASSED)["sentence"])

    def test_a_script_that_restarts_on_exit_still_crashes(self):
        self.write("server.sh", "RESTART_ON_EXIT=yes DEFAULT_NODES=1; ready() { :; }\n"
                   f"start() {{ [ $NODE_RESTARTS = 0 ] || {STAYS}; {SET_UP} sleep 2; exit 134; }}")
        self.assertIn("exit code 134", self.sim("--server=server.sh", "--faults=none", "--time=4",
                                                code=VIOLATION))


class Catalogs(WithImage):
    def test_a_note_names_each_host_whose_unreached_assertions_are_unknown(self):
        self.image("java", entry("opt/antithesis/catalog/app.jar", b""))
        declares = SAYS_TRUE.replace("}}", ', "hit": false}}') + "; " + SAYS_TRUE
        announces = """echo '{"antithesis_sdk": {}}' >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
        services = {name: {"image": image, "command": sh(f"{SET_UP} {line}; {STAYS}")}
                    for name, image, line in (("silent", "java", ":"), ("known", "java", declares),
                                              ("sdk", "box", announces), ("plain", "box", ":"))}
        self.write("compose.json", json.dumps({"name": "own", "services": services}))
        self.sim("compose.json", "--faults=none", "--time=1")
        notes = [note.split(",")[0] for note in self.result()["notes"] if "declared" in note]
        self.assertEqual(notes, ["sdk uses an SDK", "silent has /opt/antithesis/catalog"])


class Writing(Case):
    def setUp(self):
        super().setUp()
        shutil.copy(HERE / "writer.py", self.folder)

    def assert_failed(self, ways):
        self.assertEqual({one["id"]: one["outcome"] for one in self.result()["assertions"]},
                         dict.fromkeys(ways, "failed"))

    @staticmethod
    def writer(ways):
        return "python3 -S writer.py " + " ".join(ways)


class Records(Writing):
    def test_a_false_assertion_counts_however_it_was_written(self):
        ways = [*CALLS, "symlink", "rename", "library", "unended"]
        self.sim("--run", self.writer(ways), "--faults=none", code=VIOLATION)
        self.assert_failed(ways)

    def test_a_false_assertion_counts_whatever_its_details_are(self):
        told = self.sim("--run", self.writer([*DETAILS, "long"]), "--faults=none", code=VIOLATION)
        self.assertIn(r'details: {"k":"\\xff', told)
        self.assert_failed([*DETAILS, "long"])

    def test_a_true_assertion_with_odd_details_passes(self):
        line = SAYS_TRUE.replace("}}", ', "details": {"mean": NaN}}}')
        self.assertIn("1 held", self.sim("--run", line, "--faults=none"))

    def test_the_library_has_the_functions_of_the_second_interface(self):
        self.write("test.py", "import ctypes as c\nl = c.CDLL('/usr/lib/libvoidstar.so')\n"
                   "l.coverage_lease_generation_addr.restype = c.POINTER(c.c_uint64)\n"
                   "l.notify_coverage_v2.restype = c.c_uint64\n"
                   "assert l.instrumentation_max_abi_version() == 2\n"
                   "assert l.instrumentation_request_abi_version(2) == 2\n"
                   "assert l.coverage_lease_generation_addr()[0] == 0\n"
                   "assert l.notify_coverage_v2(1, 0) == 2**40 - 1\n")
        self.sim("--run=python3 -S test.py", "--faults=none")


class Modes(Writing):
    def test_a_node_asserts(self):
        ways = [*CALLS, "bytes", "library"]
        self.node(on_echo=f"sys.argv[1:] = {ways}; import writer")
        self.sim(*ECHO, code=VIOLATION)
        self.assert_failed(ways)
        self.assertIn("identical", self.plumbline("replay", "out/runs/echo-0x1", code=VIOLATION))

    def test_a_lockstep_node_asserts(self):
        ways = [*CALLS, "bytes"]
        self.node(on_echo=f"sys.argv[1:] = {ways}; import writer")
        self.write("node.py", self.read("node.py") + """    print('{"done":true}', flush=True)\n""")
        (self.folder / "tmp").mkdir()
        self.variables["TMPDIR"] = str(self.folder / "tmp")
        self.sim(*ECHO, "--lockstep", code=VIOLATION)
        self.assert_failed(ways)
        self.assertEqual(os.listdir(self.folder / "tmp"), [])

    def test_the_check_of_a_crash_fails_by_an_assertion(self):
        check = f'--check=[ ! -s $PRINTED ] || [ -s $DATA/state ] || {SAYS_FALSE}'
        self.assertIn('the failed assertion "kept"',
                      self.crash("--run=echo 1 >$DATA/state; echo 1", check, code=VIOLATION))
        self.crash("--run=echo 1 >$DATA/state; sync; echo 1", check, code=PASSED)

    def test_the_work_of_a_crash_fails_by_an_assertion(self):
        work = "echo 1 >$DATA/state && sync $DATA/state $DATA && echo 1"
        check = "--check=[ ! -s $PRINTED ] || [ -s $DATA/state ]"
        self.assertIn('without any fault, with the failed assertion "kept"',
                      self.crash(f"--run={work}; {SAYS_FALSE}", check, code=USAGE))
        self.assertIn('"kept" is false', self.crash(f"--run={work} || {SAYS_FALSE}", check,
                                                    "--fail-calls", code=VIOLATION))

    def test_the_setup_and_the_check_of_a_script_assert(self):
        for function, first, text in (("setup", "touch journal", '"kept" is false'),
                                      ("check", "cat >/dev/null", "check() has written")):
            with self.subTest(function):
                self.toy(f"{function}() {{ {first}; {SAYS_FALSE}; }}")
                self.assertIn(text, self.sim(*ALONE, "--faults=none", code=VIOLATION))


class Results(Case):
    def failures(self):
        return len(ElementTree.parse(self.folder / "out/junit.xml").findall(".//failure"))

    def test_scripts_of_one_name_keep_their_results_until_they_change(self):
        def run(folder, line, code):
            (self.folder / folder).mkdir(exist_ok=True)
            self.write(f"{folder}/s.sh", "DEFAULT_NODES=1; ready() { :; }\n"
                       f"start() {{ {SET_UP} {line}; {STAYS}; }}")
            return self.sim(f"--server={folder}/s.sh", "--faults=none", "--time=1", code=code)
        run("a", SAYS_FALSE, VIOLATION)
        run("b", SAYS_FALSE.replace("kept", "other"), VIOLATION)
        self.assertNotIn("kept", run("c", SAYS_TRUE.replace("kept", "good"), PASSED))
        self.assertEqual(self.failures(), 2)
        self.plumbline("report", "out", "--explain=0", code=VIOLATION)
        self.assertEqual(self.failures(), 2)
        self.assertIn("1 result", run("b", ":", PASSED))
        self.assertEqual(self.failures(), 1)
        self.assertIn("skipped 1 seed", run("a", SAYS_FALSE, VIOLATION))

    def test_commands_keep_their_results_and_their_runs(self):
        for name in "first", "second":
            self.sim("--run", SAYS_FALSE.replace("kept", name), "--faults=none", code=VIOLATION)
        self.sim("--run=true", "--faults=none")
        self.plumbline("report", "out", "--explain=0", code=VIOLATION)
        groups = json.loads(self.read("out/suite.json"))["clusters"]
        self.assertEqual(len(groups), 2)
        for group in groups:
            self.assertIn(f'"{group["identity"].split("/")[-1]}" is false',
                          self.plumbline(*group["replay"].split()[1:], code=VIOLATION))


class Real(Writing):
    def setUp(self):
        super().setUp()
        trial = "unshare --net --mount --pid --fork sh -c 'nft list tables && : <>$(losetup -f)'"
        if subprocess.run(trial, shell=True, check=False, capture_output=True).returncode != 0:
            self.skipTest("hosts need root, loop devices and nftables")

    def real(self, script, code):
        return self.plumbline("real", f"--server={script}", *ALONE[1:-1], "--time=1", "--seed=1",
                              "--faults=none", "--out=out", code=code)

    def test_a_server_and_a_client_assert_and_another_script_displaces_nothing(self):
        ways = [*CALLS, "bytes", "unended"]
        self.toy("")
        shutil.copy(self.folder / "server.sh", self.folder / "good.sh")
        self.toy(f'setup() {{ touch journal; (cd "$HERE"; {self.writer(ways)}); }}\n'
                 f'client() {{ {SAYS_FALSE}; exec python3 "$HERE/client.py"; }}')
        self.real("good.sh", PASSED)
        self.real("server.sh", VIOLATION)
        last = json.loads(self.read("out/results.jsonl").splitlines()[-1])
        self.assertEqual({one["id"] for one in last["assertions"] if one["outcome"] == "failed"},
                         {*ways, "kept"})
        self.assertIn("2 seeds", self.plumbline("report", "out", "--explain=0", code=VIOLATION))


if __name__ == "__main__":
    support.main("plumbline")
