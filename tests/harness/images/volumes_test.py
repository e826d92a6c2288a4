"""volumes_test.py PLUMBLINE: the mounts of a container in the forks of a snapshot."""

import json
import pathlib
import re
import subprocess

import support
from harness.cores.inspected import Case
from support.images import entry, folder, saved, symlink, tar

BUSYBOX = pathlib.Path("/bin/busybox")
# Forks begin before and after each first rename.
SERVICE = """for top in /v /bound; do sleep 1; exec 3<$top/a/b/file; n=$(stat -c %i $top/a/b)
  mv $top/a $top/z; mkdir $top/a; sleep 1; touch /m/x
  [ "$(cat - $top/z/b/file <&3)$(ls $top/a) $(stat -c %i $top/z/b)" = "oldold $n" ]; done
  [ "$(stat -c '%a %u' /m /v/z/b | xargs) $(cat /null)" = "700 9 750 7 " ]
  if touch /x; then exit 1; fi; exec sleep 999"""


class Forks(Case):
    def test_a_fork_has_moved_folders_and_the_options_of_its_mounts(self):
        names = subprocess.check_output([BUSYBOX, "--list"], text=True).split()
        (self.folder / "box.tar").write_bytes(saved([tar(
            *(symlink("bin/" + one, "busybox") for one in names if one != "busybox"),
            entry("bin/busybox", BUSYBOX.read_bytes(), mode=0o755), entry("null", b"text"),
            folder("v/a/b", 0o750, uid=7), entry("v/a/b/file", b"old"))]))
        (self.folder / "bound/a/b").mkdir(parents=True)
        self.write("bound/a/b/file", "old")
        self.write("compose.json", json.dumps({"name": "own", "services": {"one": {
            "image": "one", "command": ["sh", "-ec", SERVICE.replace("$", "$$")],
            "read_only": True, "working_dir": "/new", "tmpfs": ["/m:mode=700,uid=9"],
            "volumes": [{"type": "volume", "target": "/v"},
                        {"type": "bind", "source": "bound", "target": "/bound"},
                        {"type": "bind", "source": "/dev/null", "target": "/null"}]}}}))
        self.variables.update(XDG_CACHE_HOME=str(self.folder / "cache"), PLUMBLINE_FORKS="0")
        self.sim("compose.json", "--faults=none", "--time=6")
        result = self.result()
        self.variables["PLUMBLINE_FORKS"] = "2"
        told = self.replay_seed("--out=again")
        self.assertIn(f"trace hash {result['trace_hash']}, {result['events']} events", told)
        self.assertNotIn("in its fork", told)
        self.assertGreaterEqual(int(re.findall(r"(\d+) forks", told)[-1]), 5, told)


support.main("plumbline")
