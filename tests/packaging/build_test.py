"""Builds and tests the sources in a new Debian, as a new user would: build_test.py SOURCES.
The variable DEBIAN_SUITE names the release, such as trixie.

Needs root, for mmdebstrap and chroot, and this machine's sources of Debian.
"""

import os
import shutil
import subprocess

import debian_test
from support import installed

AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"


class Build(debian_test.InNewDebian):
    suite = os.environ["DEBIAN_SUITE"]

    def copy_sources(self):
        """With the changes that are not committed yet, and without what Git ignores."""
        names = self.call("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard",
                          cwd=self.build).stdout.split("\0")[:-1]
        for name in names:
            if os.path.lexists(self.build / name):
                copy = self.root / "plumbline" / name
                copy.parent.mkdir(parents=True, exist_ok=True)
                shutil.copy(self.build / name, copy, follow_symlinks=False)

    def test_the_storage_works_and_seeds_are_deterministic(self):
        self.copy_sources()
        # Paths in this machine's other variables mean nothing in the new system.
        environment = {name: value for name, value in os.environ.items()
                       if name in ("PATH", "TERM", "JOBS") or name.lower().endswith("_proxy")}
        if os.path.exists(AUTHORITIES):
            # Behind a proxy, npm must trust what this machine trusts.
            shutil.copy(AUTHORITIES, self.root / "authorities.crt")
            environment["NODE_EXTRA_CA_CERTS"] = "/authorities.crt"
        for line in (
                "./dev build release plumbline plumbd plumbctl test_nodes_storage",
                "ctest --test-dir build/release --output-on-failure --no-tests=error "
                "-R nodes_storage",
                "./dev sim --seeds 250 --check-determinism 100%"):
            print(f"{self.suite}$ {line}", flush=True)
            result = subprocess.run(self.in_root(f"cd /plumbline && {line}"), check=False,
                                    env={**environment, "HOME": "/root", "LC_ALL": "C.UTF-8"})
            self.assertEqual(result.returncode, 0, line)


if __name__ == "__main__":
    installed.main()
