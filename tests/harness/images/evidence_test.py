"""evidence_test.py PLUMBLINE: faults, logs, stacks and core files of nodes with an image."""

import pathlib
import re
import shlex
import subprocess

import support
from harness.cores.inspected import USAGE, VIOLATION, Case
from support.images import entry, folder, saved, symlink, tar

BUSYBOX = pathlib.Path("/bin/busybox")
MAIN = "void in_library(); int main() { in_library(); }"
LIBRARY = "void in_library() { NAME(); }"
CRASH = "unsigned sleep(unsigned); static void NAME() { sleep(1); *(volatile int*)0 = 0; }"
KEEPS_DATA = """
NODE_NAMES=a IMAGE_a=own
start() {
  cd /srv
  for file in one.db two.txt /tmp/three /var/log/four; do
    [ -e $file ] || { seq 3000 >$file; sync; }
    [ "$(seq 3000 | md5sum)" = "$(md5sum <$file)" ] || { echo "damage in $file"; rm $file; }
  done
  exec sleep 1000
}
"""


class Evidence(Case):
    def setUp(self):
        super().setUp()
        self.variables["XDG_CACHE_HOME"] = str(self.folder / "cache")

    def image(self, name, *files):
        names = set(subprocess.check_output([BUSYBOX, "--list"], text=True).split()) - {"busybox"}
        layer = tar(*(symlink("bin/" + one, "busybox") for one in sorted(names)),
                    entry("bin/busybox", BUSYBOX.read_bytes(), mode=0o755), folder("tmp"),
                    folder("srv"), *files)
        (self.folder / f"{name}.tar").write_bytes(saved([layer], [name + ":latest"]))

    def crashing_image(self, name):
        """Its program crashes in the function NAME, in a library that the machine lacks."""
        self.write("main.c", MAIN)
        self.write("own.c", CRASH + LIBRARY)
        subprocess.run(f"cc -g -shared -fPIC -DNAME={name} own.c -o libown.so && "
                       "cc -g main.c -L. -lown -o server", shell=True, cwd=self.folder, check=True)
        needs = subprocess.check_output(["ldd", self.folder / "server"], text=True)
        files = {path: pathlib.Path(path) for path in re.findall(r"\s(/\S+) \(", needs)}
        files |= {"bin/server": self.folder / "server", "lib/libown.so": self.folder / "libown.so"}
        self.image(name, *(entry(path, real.read_bytes(), mode=0o755)
                           for path, real in files.items()))

    def damaged_files(self, fault, patterns=""):
        self.write("server.sh", f"FILES_TO_DAMAGE='{patterns}'" + KEEPS_DATA)
        self.sim("--server=server.sh", f"--faults={fault}", "--time=10")
        return set(re.findall("log damage in (.*)", self.replay_seed("--from=0s")))

    def test_damage_reaches_the_files_that_a_node_has_written(self):
        self.image("own", folder("var/log"))
        found = self.damaged_files("truncate-file")
        self.assertTrue(found and found <= {"one.db", "two.txt"}, found)
        self.assertEqual(self.damaged_files("bit-rot", "/tmp/*"), {"/tmp/three"})

    def test_a_stopped_replay_has_the_changed_files_and_the_logs(self):
        self.image("own", symlink("var/log", "/srv"), symlink("srv/out.log", "/dev/stdout"))
        self.write("server.sh", "NODE_NAMES=a IMAGE_a=own EXTRA_LOGS='/var/log/*.log'\n"
                   "start() { echo text >/var/log/own.log; exec sleep 1000; }")
        self.sim("--server=server.sh", "--faults=none", "--time=2")
        self.replay_seed("--until=1s", "--out=files")
        self.assertEqual({path.name: path.read_text() for path in self.folder.glob("files/*/a.*")},
                         {"a.own.log": "text\n"})
        self.assertEqual(self.read("files/nodes/a/changes/srv/own.log"), "text\n")

    def test_stacks_and_cores_have_the_code_of_each_image(self):
        for name in ("first", "second"):
            self.crashing_image(name)
        script = ('NODE_NAMES="a b" IMAGE_a=first IMAGE_b=second START_WITHIN=2\n'
                  "start_a() { sleep 1.5; exec server; }\n"
                  "start_b() { sleep %s; exec server; }\nready() { false; }")
        self.write("server.sh", script % 1.5)
        self.assertRegex(self.sim("--server=server.sh", "--faults=none", code=USAGE),
                         r"(?s)first \(own\.c:1.*second \(own\.c:1")
        self.write("server.sh", script % 0)
        told = self.sim("--server=server.sh", "--faults=none", code=USAGE)
        self.assertRegex(told, r"second .*own\.c:1")
        asked = re.search(r"for its core file, run: \S*plumbline (.* --core b)", told)[1]
        written = self.plumbline(*shlex.split(asked), code=VIOLATION)
        command = re.search(r"gdb .*/b\.core", written)[0]
        shown = subprocess.check_output([*shlex.split(command), "-nx", "-batch", "-ex=bt"],
                                        cwd=self.folder, text=True, stderr=subprocess.STDOUT)
        self.assertRegex(shown, r"(?s)#0 .* second \(.*#1 .* in_library \(.*#2 .* main \(")


support.main("plumbline")
