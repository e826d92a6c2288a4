"""fallbacks_test.py PLUMBLINE ALLOCATOR PROBES [CLASS]: no property of the machine weakens a test
or changes a run in silence."""

import json
import pathlib
import re
import subprocess
import sys
import tempfile
import unittest

from support.containers import forbidding, require_hosts
from support.images import entry, saved, symlink, tar
from support.program import given, main

PASSED, VIOLATION, USAGE = range(3)
QUICK = ("--jobs=1", "--check-determinism=0", "--explain=0")
ECHO = ("--bin", f"{sys.executable} -S node.py", "--workload=echo", "--nodes=1", "--time-limit=1")
NODE = """import json, os, sys
{start}
for message in map(json.loads, sys.stdin):
    if body := message.get("body"):
        body.update(type=body["type"] + "_ok", in_reply_to=body.pop("msg_id"))
        print(json.dumps(dict(src=message["dest"], dest=message["src"], body=body)), flush=True)
    if "now_ns" in message:
        print('{{"done":true}}', flush=True)
"""


class Case(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.runs = 0

    def plumbline(self, *words, code=PASSED, under=(), **variables):
        done = subprocess.run([*under, given.plumbline, *words], cwd=self.folder, text=True,
                              env={"PATH": "/usr/bin:/bin", **variables}, capture_output=True,
                              check=False)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def campaign(self, command, *words, **options):
        self.runs += 1
        return self.plumbline(command, f"--out=out{self.runs}", *words, **options)

    def sim(self, *words, seeds=1, **options):
        return self.campaign("sim", *QUICK, f"--seeds={seeds}", *words, **options)

    def crash(self, work, check, **options):
        return self.campaign("crash", "--jobs=1", f"--run={work}", f"--check={check}", **options)

    def hashes(self):
        lines = (self.folder / f"out{self.runs}/results.jsonl").read_text("utf-8").splitlines()
        return [row["trace_hash"] for row in map(json.loads, lines) if "trace_hash" in row]

    def node(self, start=""):
        (self.folder / "node.py").write_text(NODE.format(start=start), "utf-8")


class OnHosts(Case):
    @classmethod
    def setUpClass(cls):
        require_hosts(given.plumbline)


class WithMounts(OnHosts):
    """The runs get a /var/tmp of their own, so the machine's files there do not matter."""

    FILL = """mount -t tmpfs own /var/tmp; cd /var/tmp; mkdir -p old/sub way/mount
              echo 0 | tee small old/file way/small >/dev/null; truncate -s 2M large"""
    MOUNT = "mount -t tmpfs inner way/mount; echo 0 >way/mount/file"

    def machine(self, more=""):
        script = f'({self.FILL}\n{more}); exec "$@"'
        return ["unshare", "-Urm", "sh", "-ec", script, "-"]


class Mounts(WithMounts):
    def test_a_mount_below_a_temporary_folder_changes_no_run(self):
        work = "cd /var/tmp; echo 1 >new; mv new small; sync ."
        results = []
        for under in (self.machine(), self.machine(self.MOUNT)):
            told = self.crash(work, "test -s /var/tmp/small", code=VIOLATION, under=under)
            results.append((re.findall(r"checked \d+ of \d+", told), self.hashes()))
        self.assertTrue(all(results[0]))
        self.assertEqual(results[0], results[1])

    def test_what_the_mount_prevents_is_refused_and_doctor_names_it(self):
        under = self.machine(self.MOUNT)
        for work in ("mv small old", "ln small old/link", "echo >large", "touch large",
                     "rm -r old"):
            told = self.sim(f"--run=cd /var/tmp; {work} || true", code=USAGE, under=under)
            self.assertIn("has a mount on /var/tmp/way/mount", told)
        self.sim("--run=cd /var/tmp; mv small $DATA; cat large >/dev/null", under=under)
        self.assertRegex(self.plumbline("doctor", "--server", under=under),
                         "lacks temporary folders without mounts.*/var/tmp/way/mount")

    def test_a_temporary_folder_may_be_a_link(self):
        link = "mount -t tmpfs own /var; mkdir /var/real; ln -s real /var/tmp"
        self.crash("cd /var/tmp; echo 1 >new; mv new file; sync .",
                   "test ! -e /var/tmp/file || test -s /var/tmp/file", code=VIOLATION,
                   under=self.machine(link))


class Long(WithMounts):
    def test_the_old_folders_and_the_mount_are_on_the_disk_too(self):
        for folder in ("old", "way/mount"):
            work = f"cd /var/tmp/{folder}; echo 1 >new; {{}} mv new file; sync ."
            for sync, code in (("", VIOLATION), ("sync new;", PASSED)):
                self.crash(work.format(sync), f"test -s /var/tmp/{folder}/file", code=code,
                           under=self.machine(self.MOUNT))


class Allocator(Case):
    def test_its_own_calls_neither_trip_nor_change_a_trace(self):
        workload = {"kind": "append-session", "clients": 2, "operations": 100}
        (self.folder / "short.json").write_text(json.dumps(
            {"name": "short", "duration_ms": 9000, "workloads": [workload]}), "utf-8")
        hashes = []
        for variables in ({}, {"LD_PRELOAD": str(given.allocator)}):
            self.sim("short.json", **variables)
            hashes.append(self.hashes())
        self.assertEqual(len(hashes[0]), 1)
        self.assertEqual(hashes[0], hashes[1])


class ReadOnly(Case):
    TRIES = """
for path in ("/dev/null", os.environ["ANTITHESIS_SDK_LOCAL_OUTPUT"]):
    open(path, "a").close()
for change in (lambda: open("state", "w"), lambda: open("node.py", "a"), lambda: os.mkdir("state")):
    try:
        change()
        sys.exit("has changed a file")
    except OSError:
        pass"""

    def test_a_lockstep_node_changes_no_file(self):
        self.node(self.TRIES)
        self.sim(*ECHO, "--lockstep")

    def test_without_mounts_landlock_protects_the_files_or_the_node_is_refused(self):
        self.node(self.TRIES)
        docker = forbidding("unshare")
        neither = [*docker, *forbidding("landlock_create_ruleset")]
        advice = "lacks a read-only view of the files.*seccomp=unconfined"
        self.assertRegex(self.sim(*ECHO, "--lockstep", code=USAGE, under=neither), advice)
        self.assertRegex(self.plumbline("doctor", "--server", code=3, under=neither), advice)
        if re.search(advice, self.plumbline("doctor", "--server", code=3, under=docker)):
            self.skipTest("this kernel has no Landlock")
        self.sim(*ECHO, "--lockstep", under=docker)

    def test_the_check_of_a_script_writes_only_to_its_temporary_folder(self):
        require_hosts(given.plumbline)
        (self.folder / "server.sh").write_text("""
FAILOVER_WITHIN=0 RECOVER_WITHIN=1
start() { exec sleep 1000; }
ready() { true; }
generate() { for n in $(seq 50); do echo '{"function": "put", "arguments": [1]}'; done; }
client() { while read -r line; do echo '{"type": "ok", "results": []}'; done; }
check() { touch "$HERE/state" 2>&- || true
  cat >"$(mktemp)" && echo '{"message": "has judged"}'; }
""")
        self.assertIn("has judged", self.sim("--server=server.sh", "--nodes=1", "--clients=1",
                                             "--time=1", "--rate=5", "--faults=none",
                                             code=VIOLATION))
        self.assertFalse((self.folder / "state").exists())


class Preemption(Case):
    THREAD = "import _thread, time; _thread.start_new_thread(time.sleep, (1000,))"
    # The thread calls its argument with 10,000, again and again.
    GENERATED_CODE = (
        "import _thread, ctypes as c, mmap; code = mmap.mmap(-1, 4096, mmap.MAP_PRIVATE, 7); "
        "code.write(bytes.fromhex('53 4889fb bf10270000 ffd3 ebf7')); "
        "run = c.CFUNCTYPE(None, c.c_void_p)(c.addressof(c.c_char.from_buffer(code))); "
        "_thread.start_new_thread(run, (c.CDLL(None).usleep,))")
    PTRACE_POKEUSER = 6

    def test_the_default_faults_are_not_reduced_without_fixed_addresses(self):
        docker = forbidding("personality")
        self.node(self.THREAD)
        self.assertRegex(self.sim(*ECHO, seeds=4, code=USAGE, under=docker),
                         "preempt needs fixed addresses.*seccomp=unconfined.*--faults")
        self.sim(*ECHO, "--faults=none", under=docker)
        self.node()
        self.sim(*ECHO, seeds=4, under=docker)

    def test_missing_breakpoints_are_refused_and_doctor_names_them(self):
        require_hosts(given.plumbline)
        under = forbidding("ptrace", self.PTRACE_POKEUSER)
        self.node(self.THREAD)
        self.sim(*ECHO, "--faults=preempt", under=under)
        self.node(self.GENERATED_CODE)
        self.assertIn("preempt needs breakpoints",
                      self.sim(*ECHO, "--faults=preempt", code=USAGE, under=under))
        self.assertIn("lacks breakpoints", self.plumbline("doctor", "--server", under=under))


class Kernel(OnHosts):
    def test_options_of_later_kernels_fail_as_on_the_fixed_one(self):
        self.sim(f"--run={given.probes} options", "--faults=none")
        self.node(f"assert os.system('{given.probes} options') == 0")
        self.sim(*ECHO, "--faults=none")

    def test_bytes_stored_through_a_mapping_that_became_writable_are_durable(self):
        for way in ("mremap", "pkey_mprotect"):
            self.crash(f"{given.probes} {way} $DATA/new; mv $DATA/new $DATA/file; sync $DATA",
                       "test ! -e $DATA/file || grep -q ok $DATA/file")


class Volumes(OnHosts):
    def compose(self, mounts, to="/data", sync="", code=PASSED):
        busybox = pathlib.Path("/bin/busybox")
        names = ("sh", "cmp", "mv", "sync", "sleep")
        layer = tar(entry("bin/busybox", busybox.read_bytes(), mode=0o755),
                    entry("data/old", b"1\n"),
                    *(symlink(f"bin/{name}", "busybox") for name in names))
        (self.folder / "images").mkdir(exist_ok=True)
        (self.folder / "images/one.tar").write_bytes(saved([layer]))
        line = ("cmp /also/old /data/old || exit 6; for f in /data/f* /also/f*; do "
                "[ ! -e $f ] || cmp $f /data/old || exit 7; done; while sleep 1; do "
                f"echo 1 >{to}/new; {sync} mv {to}/new {to}/f$((n += 1)); sync {to}; done")
        volumes = [{"type": "volume", "source": source, "target": target, "read_only": bool(flags)}
                   for source, target, *flags in (mount.split(":") for mount in mounts)]
        service = {"image": "one", "volumes": volumes, "command": ["sh", "-c", line]}
        (self.folder / "compose.json").write_text(
            json.dumps({"services": {"db": service}, "volumes": {"d": {}, "e": {}}}))
        return self.sim("compose.json", "--time=5", "--faults=power-loss", code=code,
                        seeds=4 if code == VIOLATION else 2, XDG_CACHE_HOME=str(self.folder))

    def test_a_volume_that_one_service_mounts_twice_is_on_its_disk(self):
        twice = ["d:/data", "d:/also"]
        self.assertRegex(self.compose(twice, to="/also", code=VIOLATION), "(code|status) 7")
        self.compose(twice, to="/also", sync="sync /also/new;")
        self.compose(["d:/data", "d:/also:ro"], sync="sync /data/new;")

    def test_a_mount_inside_such_a_volume_is_refused(self):
        self.assertIn("inside the volume",
                      self.compose(["d:/data", "d:/also", "e:/data/inner"], code=USAGE))


main("plumbline", "allocator", "probes")
