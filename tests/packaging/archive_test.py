"""Uses the archive on systems that have nothing else: archive_test.py FOLDER [CASE], where FOLDER
has the archive.

Needs root, for mmdebstrap and chroot, and this machine's sources of Debian.
"""

import json
import os
import re
import shlex
import shutil
import sys

import debian_test
from recipes_test import shell_lines
from support import PATIENT_CTL, Cluster, installed

PLACE = "opt/my tools"
TOOLCHAIN = installed.ROOT / "build/conda/toolchain"
# A node gets such variables, and their lengths move the points at which it is preempted.
VARIABLES = ["env", "-i", "PATH=/usr/sbin:/usr/bin", "HOME=/"]
# The Go program is static, so it is the same node on each system. It has a bug.
CAMPAIGNS = {"stores": (["--seeds", "10"], 0),
             "program": (["--bin", "/tmp/node", "-w", "broadcast", "--seeds", "3"], 1)}


class WithArchive:
    """A subclass has a system in `root`, and makes commands for it with `words_for`."""

    first_hashes = {}

    def setUp(self):
        super().setUp()
        (self.archive,) = self.build.glob("plumbline-*.tar.gz")
        (self.root / PLACE).mkdir(parents=True)
        self.call("tar", "-xf", self.archive, "-C", self.root / PLACE, "--strip-components=1")

    def check_hashes(self, name, count):
        lines = (self.root / "tmp" / name / "results.jsonl").read_text("utf-8").splitlines()
        hashes = {row["seed"]: row["trace_hash"] for row in map(json.loads, lines)}
        self.assertEqual(len(hashes), count)
        self.assertEqual(hashes, self.first_hashes.setdefault(name, hashes))
        print(f"{type(self).__name__}, {name}: {count} seeds, the first with {hashes['0x1']}")

    def check_seeds(self):
        self.call("go", "build", "-o", self.root / "tmp/node",
                  installed.ROOT / "examples/programs/node.go", CGO_ENABLED="0")
        self.call(*self.words_for(f"/{PLACE}/bin/plumbline", "doctor"))
        for name, (words, code) in CAMPAIGNS.items():
            self.call(*self.words_for(f"/{PLACE}/bin/plumbline", "sim", *words, "--explain=0",
                                      f"--out=/tmp/{name}"), code=code)
            self.check_hashes(name, int(words[-1]))

    def check_cluster(self):
        with Cluster("mvcc", programs=self.root / PLACE / "bin") as nodes:
            for node in nodes:
                node.execute(*self.words_for(*node.command(
                    plumbd=f"/{PLACE}/bin/plumbd", data=f"/tmp/n{node.number}")))
            for node in nodes:
                node.await_ready()
            plumbctl = (f"/{PLACE}/bin/plumbctl", "--servers", ",".join(nodes.servers), PATIENT_CTL)
            self.call(*self.words_for(*plumbctl, "put", "color", "blue"))
            nodes.kill(1)
            self.assertEqual(self.call(*self.words_for(*plumbctl, "get", "color")).stdout, "blue")


class InDebian(WithArchive):
    def words_for(self, *words):
        return self.in_root("cd /; exec " + shlex.join([*VARIABLES, *words]), debian_test.USER)

    def test_it_simulates_and_serves(self):
        self.check_seeds()
        self.check_cluster()


class Debian12(InDebian, debian_test.InNewDebian):
    suite = "bookworm"


class Debian13(InDebian, debian_test.InNewDebian):
    suite = "trixie"


class Debian14(InDebian, debian_test.InNewDebian):
    suite = "forky"

    def test_the_template_for_ci_builds_a_project(self):
        shutil.copy(self.archive, self.root / "archive.tar.gz")
        self.inside(f"'/{PLACE}/bin/plumbline' new project")
        recipe = self.root / "empty/project/.gitlab-ci.yml"
        for line in shell_lines(recipe, "\ndefault:", "\nnight:"):
            self.inside(f"export PLUMBLINE_ARCHIVE=file:///archive.tar.gz; cd project; {line}")
        told = self.inside("project/build/lock-service sim --seeds 10 --out /tmp/own", code=1)
        self.assertIn("VIOLATION  one holder", told.stdout)
        self.check_hashes("own", 10)


class OnlyGlibc(installed.Case):
    def setUp(self):
        super().setUp()
        self.root = self.folder / "root"
        (libc,) = TOOLCHAIN.glob("*/sysroot/lib64/libc-2.28.so")
        shutil.copytree(libc.parent, self.root / "lib64", symlinks=True,
                        ignore=shutil.ignore_patterns("*.a", "gconv", "locale"))
        for name in ("dev", "proc", "tmp"):
            (self.root / name).mkdir()
        self.call("cp", "-a", "/dev/null", "/dev/urandom", self.root / "dev")

    def words_for(self, *words):
        return [*VARIABLES, "unshare", f"--mount-proc={self.root}/proc", "chroot", self.root,
                *words]


class OldestGlibc(WithArchive, OnlyGlibc):
    def test_it_simulates_and_serves(self):
        self.check_seeds()
        self.check_cluster()

    def test_no_program_or_shared_library_looks_into_the_folder_of_its_build(self):
        for file in (self.root / PLACE).rglob("*"):
            if file.parent.name == "bin" or ".so" in file.name:
                self.assertFalse(bytes(TOOLCHAIN) in file.read_bytes(), file)

    def test_each_library_has_its_licence(self):
        folder = self.root / PLACE / "share/doc/plumbline/licenses"
        listed = dict(re.findall(r"^(\S+) [\d.]+: (.+)", (folder / "README.txt").read_text(), re.M))
        self.assertLessEqual({"rocksdb", "openssl", "libstdcxx", "cli11"}, set(listed))
        # SQLite is in the public domain.
        self.assertEqual([name for name in listed if not any(folder.glob(f"{name}/*"))],
                         ["libsqlite"])


class OtherLibraries(installed.Case):
    def test_the_programs_pass_the_tests_of_command_lines_and_protocols(self):
        """Versions of CLI11, nghttp2 and OpenSSL differ in more than their interfaces."""
        self.call("tar", "-xf", *self.build.glob("plumbline-*.tar.gz"), "--strip-components=1")
        for name in ("operating/defaults", "operating/flags_page", "etcd/settings", "etcd/etcdctl",
                     "plumbctl/ctl", "plumbctl/stores", "plumbctl/typed_files", "front/tls"):
            with self.subTest(name):
                self.call(sys.executable, "-B", installed.ROOT / f"tests/programs/{name}_test.py",
                          self.folder / "bin", PYTHONPATH=os.environ["PYTHONPATH"])


if __name__ == "__main__":
    installed.main()
