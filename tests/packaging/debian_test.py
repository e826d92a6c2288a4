"""Installs, uses, upgrades and purges the packages in a new Debian of this machine's release:
debian_test.py PACKAGES [CASE], where PACKAGES is the folder of the .deb files.

Needs root, for mmdebstrap and chroot, and this machine's sources of Debian. `Upgrade` takes the
packages of an earlier commit from the folder in the variable EARLIER_PACKAGES. The compiler comes
from conda-forge, through the program that the variable MICROMAMBA names.
"""

import atexit
import os
import pathlib
import platform
import re
import shlex
import shutil
import subprocess
import tempfile
import time

from support import Cluster, installed
from support.pages import commands_in, missing_line

OWN_SUITE = platform.freedesktop_os_release()["VERSION_CODENAME"]
USER = "newcomer"
AUTHORITIES = "/etc/ssl/certs/ca-certificates.crt"


def debian_sources(suite):
    """The texts of this machine's sources for the release `suite`, without those of others."""
    files = [pathlib.Path("/etc/apt/sources.list"),
             pathlib.Path("/etc/apt/sources.list.d/debian.sources")]
    texts = {file.name: file.read_text() for file in files if file.exists()}
    if suite in ("forky", "unstable"):  # which have no suites for updates or security
        mirror = re.search(r"(?m)^(?:URIs:|deb) .*?(\w+://\S+)", "".join(texts.values()))[1]
        return {"sources.list": f"deb {mirror} {suite} main\n"}
    return {name: text.replace(OWN_SUITE, suite) for name, text in texts.items()}


class Lintian(installed.Case):
    def test_it_finds_no_error(self):
        packages = sorted(self.build.glob("*.deb"))
        self.assertEqual([package.name.split("_")[0] for package in packages],
                         ["libplumbline-dev", "plumbd", "plumbline"])
        print(self.call("lintian", "--fail-on", "error", *packages).stdout)


class InNewDebian(installed.Case):
    suite = OWN_SUITE

    def setUp(self):
        super().setUp()
        self.environment = {**os.environ, "DEBIAN_FRONTEND": "noninteractive", "TMPDIR": "/tmp"}
        self.root = pathlib.Path(tempfile.mkdtemp(prefix="plumbline-debian-"))
        self.addCleanup(subprocess.run, ["rm", "-rf", "--one-file-system", self.root], check=True)
        atexit.register(self.doCleanups)  # unittest skips them after Ctrl-C
        self.root.chmod(0o755)
        sources = debian_sources(self.suite)
        for name, text in sources.items():
            (self.folder / name).write_text(text)
        # It uses this machine's mirror, and so needs the settings for that, such as a proxy.
        settings = self.folder / "apt.conf"
        settings.write_text(self.call("apt-config", "dump", "Acquire::http", "Acquire::https",
                                      "Acquire::Check-Date", "Acquire::Check-Valid-Until").stdout)
        # Without syncs, because this system need not survive a crash.
        self.call("unshare", "--mount", "mmdebstrap", "--variant=apt", "--dpkgopt=force-unsafe-io",
                  f"--aptopt={settings}", self.suite, self.root,
                  *(self.folder / name for name in sources))
        (self.root / "empty").mkdir()
        self.inside(f"echo {USER}:x:1500:100::/home/{USER}:/bin/sh >>/etc/passwd && "
                    f"install -d -o {USER} /home/{USER} && apt-get update")

    def in_root(self, line, user="root"):
        """The words of a command that runs the line in the new system, with a /proc of its own."""
        return ["unshare", f"--mount-proc={self.root}/proc", "chroot", f"--userspec={user}",
                self.root, "sh", "-c",
                f"export PATH=/usr/local/bin:/usr/sbin:/usr/bin HOME=~{user}; cd /empty; {line}"]

    def inside(self, line, code=0):
        return self.call(*self.in_root(line), code=code)

    def copy_in(self, source, name, **options):
        copy = self.root / name.lstrip("/")
        copy.parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(source, copy, **options)

    def give_micromamba(self):
        self.assertTrue(os.environ["MICROMAMBA"], "this test needs micromamba on the PATH")
        self.copy_in(os.environ["MICROMAMBA"], "usr/bin/micromamba")
        # Behind a proxy, downloads must trust what this machine trusts.
        self.copy_in(AUTHORITIES, AUTHORITIES)

    def install_compiler(self):
        self.give_micromamba()
        for name in ("install_compiler", "toolchain.txt"):
            self.copy_in(installed.ROOT / "tools" / name, f"tools/{name}")
        self.inside("/tools/install_compiler && apt-get install -y libc6-dev make")

    def install_packages(self, folder, *names):
        shutil.rmtree(self.root / "packages", ignore_errors=True)
        shutil.copytree(folder, self.root / "packages")
        self.inside("cd /packages; apt install -y " + " ".join(f"./{one}_*.deb" for one in names))

    def purge(self, *names):
        listed = self.inside("dpkg --listfiles " + " ".join(names)).stdout.split()
        self.inside("apt purge -y " + " ".join(names))
        own = [path for path in listed if re.search("plumb|dkv", path)]
        self.assertTrue(own)
        self.assertEqual([path for path in own if os.path.lexists(f"{self.root}{path}")], [])


class FirstRun(InNewDebian):
    def follow(self, page, packages_in):
        """Runs the page's commands as root. `./dev` has already made the packages."""
        shutil.copytree(self.build, self.root / "empty" / packages_in, dirs_exist_ok=True)
        (self.root / "etc/apt/apt.conf.d/90yes").write_text('APT::Get::Assume-Yes "true";\n')
        for command in commands_in(page):
            if command.words[0] != "./dev":
                told = self.inside(command.line.removeprefix("sudo "), code=command.exit)
                self.assertIsNone(missing_line(command.shown, told.stdout + told.stderr))

    def test_a_node_is_installed_as_a_service(self):
        """In a chroot, systemctl enables a unit but does not start it; see service_test.py."""
        self.environment["SYSTEMD_OFFLINE"] = "1"
        self.inside("apt-get install -y --no-install-recommends systemd")
        self.follow("docs/start/installing.md", packages_in="out/packages")
        self.assertEqual(self.inside("systemctl is-enabled plumbd@one").stdout, "enabled\n")

    def test_the_testbed_works_and_leaves_nothing(self):
        self.install_packages(self.build, "plumbline")
        began = time.monotonic()
        told = self.inside("plumbline sim --seeds 100").stdout
        print(f"plumbline sim --seeds 100: {time.monotonic() - began:.0f} s")
        self.assertRegex(told, r"\nall +\d+")
        self.assertRegex(told, r"\nring +20 +20 ")
        self.purge("plumbline")

        self.install_compiler()
        began = time.monotonic()
        self.inside("rm -r out")
        self.follow("docs/start/first-run.md", packages_in=".")
        print(f"docs/start/first-run.md, with the installation: {time.monotonic() - began:.0f} s")
        self.purge("plumbline", "libplumbline-dev")


class Upgrade(InNewDebian):
    def start(self, node):
        data = f"/var/lib/plumbd/{node.number}"
        self.inside(f"install -d -o plumbd {data}")
        line = shlex.join(node.command(plumbd="plumbd", data=data))
        node.execute(*self.in_root(
            f"exec setpriv --reuid plumbd --regid plumbd --clear-groups {line}")).await_ready()

    def test_no_acknowledged_write_is_lost(self):
        self.install_packages(os.environ["EARLIER_PACKAGES"], "plumbd", "plumbline")
        version = "dpkg-query -W plumbd"
        before = self.inside(version).stdout
        nodes = self.enterContext(Cluster("mvcc", programs=self.root / "usr/bin"))
        for node in nodes:
            self.start(node)
        servers = ",".join(nodes.servers)
        line = ("exec plumbline real scenarios/suites/real/mvcc.json --no-faults --seed 1 "
                f"--duration 70 --progress plain --out out --target {servers}")
        load = nodes.spawn(*self.in_root(line), stderr=subprocess.PIPE, text=True)
        # It prints a line every ten seconds.
        load.stderr.readline()
        self.install_packages(self.build, "plumbd", "plumbline")
        print(before, "->", self.inside(version).stdout)
        self.assertNotEqual(self.inside(version).stdout, before)
        for node in nodes:
            load.stderr.readline()
            self.assertTrue(node.is_running(), "the upgrade has stopped a node")
            node.stop()
            self.start(node)
        self.assertIsNone(load.poll(), "the clients have ended before the last restart")
        told, _ = load.communicate()
        self.assertEqual(load.returncode, 0, told)
        print(self.inside("plumbline check out/runs/*/history.jsonl").stdout)
        for node in nodes:
            node.stop()
        self.purge("plumbd")
        self.assertTrue(any((self.root / "var/lib/plumbd/1/store/log").iterdir()))


if __name__ == "__main__":
    installed.main()
