"""Builds and tests the sources in a new Debian, as a new user would: build_test.py SOURCES CASE.
The variable DEBIAN_SUITE names the release, such as trixie. MICROMAMBA is as for debian_test.py.

Needs root, for mmdebstrap and chroot, and this machine's sources of Debian.
"""

import os
import re
import shutil
import subprocess

import debian_test
from support import installed


class WithSources(debian_test.InNewDebian):
    suite = os.environ.get("DEBIAN_SUITE", debian_test.OWN_SUITE)

    def setUp(self):
        """With the changes that are not committed yet, and without what Git ignores."""
        super().setUp()
        names = self.call("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard",
                          cwd=self.build).stdout.split("\0")[:-1]
        for name in names:
            if os.path.lexists(self.build / name):
                self.copy_in(self.build / name, f"plumbline/{name}", follow_symlinks=False)
        self.copy_in(debian_test.AUTHORITIES, "authorities.crt")  # for npm; apt rewrites the other

    def expect_success(self, line, user="root"):
        # Paths in this machine's other variables mean nothing in the new system.
        environment = {name: value for name, value in os.environ.items()
                       if name in ("PATH", "TERM", "JOBS") or name.lower().endswith("_proxy")}
        environment |= {"LC_ALL": "C.UTF-8", "NODE_EXTRA_CA_CERTS": "/authorities.crt"}
        print(f"{user}@{self.suite}$ {line}", flush=True)
        words = self.in_root(f"cd /plumbline && {line}", user)
        self.assertEqual(subprocess.run(words, check=False, env=environment).returncode, 0, line)


class WithApt(WithSources):
    def test_the_storage_works_and_seeds_are_deterministic(self):
        self.install_compiler()
        self.expect_success("./dev sim --seeds 100 --check-determinism 100%")
        self.expect_success("./dev plumbd --version && ./dev plumbctl --version")
        self.expect_success("./dev build release test_nodes_storage")
        self.expect_success("ctest --test-dir build/release --output-on-failure --no-tests=error "
                            "-R 'test_nodes_storage|nodes_storage_library'")


class WithLibraries(debian_test.InNewDebian):
    """Builds nothing: this machine's plumbline runs with the C library, the C++ library and the
    allocator of the new system, as after an upgrade. Libraries that it lacks are copied."""

    suite = WithSources.suite

    def test_the_seeds_of_the_readme_have_their_verdicts_and_traces(self):
        self.inside("apt-get install -y libjemalloc2 libstdc++6")
        program = self.build / "build/release/bin/plumbline"
        home = self.root / "empty"
        shutil.copy(program, home)
        shutil.copytree(self.build / "scenarios/suites", home / "scenarios/suites")
        known = self.inside("ldconfig -p").stdout.split()
        for name, path in re.findall(r"(\S+) => (/\S+)", self.call("ldd", program).stdout):
            if name not in known:
                shutil.copy(path, home / name)
        bug = "scenarios/suites/control/drifting-lease.json --seeds 3 --out bug"
        self.inside("LD_LIBRARY_PATH=/empty ./plumbline sim")
        self.inside(f"LD_LIBRARY_PATH=/empty ./plumbline sim {bug}", code=1)
        replayed = self.call(program, "replay", home / "bug/runs/drifting-lease-0x1", code=1)
        self.assertIn("identical to the recorded run", replayed.stdout)


class WithConda(WithSources):
    def test_the_first_command_needs_neither_root_nor_a_compiler(self):
        self.inside("! command -v c++ && ! command -v python3 && ! command -v sudo")
        self.give_micromamba()
        self.inside(f"chown -R {debian_test.USER} /plumbline")
        self.expect_success("./dev sim", debian_test.USER)
        self.assertTrue((self.root / "plumbline/out/suite.html").exists())
        self.expect_success("./dev plumbline doctor", debian_test.USER)


if __name__ == "__main__":
    installed.main()
