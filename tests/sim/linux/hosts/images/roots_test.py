"""usage: roots_test.py ON_IMAGES

Hosts with an image as their root, with mounts, and with users. The images have BusyBox.
"""

import json
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

from support.images import entry, folder, hard_link, saved, symlink, tar
from support.program import ROOT, given, main
from support.waiting import SECONDS_MAX

POWER, KILL = {"end": "power"}, {"end": "kill"}
BUSYBOX = pathlib.Path("/bin/busybox")
ACCOUNTS = (entry("etc/passwd", b"root:x:0:0::/top:/bin/sh\ndb:x:70:71::/srv/db:/bin/sh\n"),
            entry("etc/group", b"root:x:0:\ndb:x:71:\nssl:x:72:other,db\nmail:x:8:dbx\n"))
FILES = (folder("srv/db", 0o2750, uid=70, gid=71), entry("srv/db/a", b"old\n", uid=70, gid=71),
         hard_link("srv/db/same", "srv/db/a"), entry("srv/db/sub/b", b"b\n"),
         symlink("srv/link", "/srv/db/a"), entry("srv/su", mode=0o4755, mtime=5),
         folder("srv/closed", 0), entry("srv/closed/c", b"c\n", mode=0),
         folder("run/db", 0o700, uid=70), symlink("var/run", "/run"), folder("tmp", 0o1777))
LISTING = "find /srv | xargs stat -c '%n %a %u %g %s %Y %d %i'; find /srv -type f | xargs cat"


def sh(command, **more):
    return {"run": ["sh", "-ec", command], **more}


class Planned(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.shared = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        names = subprocess.check_output([BUSYBOX, "--list"], text=True).split()
        cls.busybox = tar(*(symlink("bin/" + name, "busybox") for name in names),
                          entry("bin/busybox", BUSYBOX.read_bytes(), mode=0o755))
        cls.host = cls.image("usual", cls.busybox, tar(*ACCOUNTS, *FILES))

    @classmethod
    def image(cls, name, *layers):
        (cls.shared / f"{name}.tar").write_bytes(saved(layers))
        return {"image": str(cls.shared / f"{name}.tar")}

    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def carry_out(self, *steps, hosts=None, cache=None, **more):
        plan = json.dumps({"hosts": hosts or [self.host], "steps": steps, **more})
        run = subprocess.run([given.on_images, plan], text=True, capture_output=True, check=False,
                             env={"XDG_CACHE_HOME": str(cache or self.shared)}, timeout=SECONDS_MAX)
        if run.stderr.startswith("this machine cannot boot a host"):
            self.skipTest(run.stderr)
        self.assertEqual((run.returncode, run.stderr), (0, ""))
        return json.loads(run.stdout)

    def texts(self, *steps, **more):
        """What each step has printed, without those that end a host."""
        results = self.carry_out(*steps, **more)
        self.assertNotIn("stopped", results)
        return [text for step, text in zip(steps, results["texts"]) if "end" not in step]


class Root(Planned):
    def test_files_have_the_owners_modes_and_times_of_the_image(self):
        look = sh("cd /srv; stat -c '%n %a %u %g' db db/a su closed closed/c /run/db; "
                  "stat -c %Y su; cat closed/c")
        expected = ("db 2750 70 71\ndb/a 644 70 71\nsu 4755 0 0\nclosed 0 0 0\nclosed/c 0 0 0\n"
                    "/run/db 700 70 0\n5\nc\n")
        change = sh("cd /srv; touch db/sub/new closed/new; ln su su2; echo >>db/a; sync")
        self.assertEqual(self.texts(look, change, look, POWER, look),
                         [expected, "", expected, expected])

    def test_a_new_file_takes_the_group_of_a_folder_with_setgid(self):
        self.assertEqual(self.texts(sh("cd /srv/db; mkdir d; stat -c '%a %g' d")), ["2755 71\n"])

    def test_changes_last(self):
        change = sh("cd /srv; rm db/same; mv db/sub moved; mv su db/a; ln link hard; rm -r closed; "
                    "mkdir closed; chown -hR 5:6 .; echo new >moved/b; sync")
        _, before, killed, cut = self.texts(change, sh(LISTING), KILL, sh(LISTING), POWER,
                                            sh(LISTING))
        self.assertEqual(sorted(line.split()[0] for line in before.splitlines()), [
            "/srv", "/srv/closed", "/srv/db", "/srv/db/a", "/srv/hard", "/srv/link", "/srv/moved",
            "/srv/moved/b", "new"])
        self.assertIn("/srv/db/a 755 5 6 0 5 ", before)
        self.assertEqual((killed, cut), (before, before))

    def test_a_loss_of_power_undoes_a_change_or_keeps_it(self):
        look = sh("cd /srv/db; cat a sub/b ../b same 2>/dev/null || true; stat -c %u .")
        for change, states in (
                (": >a", {"old\nb\nold\n70\n", "b\nold\n70\n"}),
                ("rm a", {"old\nb\nold\n70\n", "b\nold\n70\n"}),
                ("chown 1 . a", {"old\nb\nold\n70\n", "old\nb\nold\n1\n"}),
                ("mv sub/b a", {"old\nb\nold\n70\n", "b\nold\n70\n"}),
                ("mv sub/b ..; rmdir sub", {"old\nb\nold\n70\n"})):
            found = {self.texts(sh("cd /srv/db; " + change), POWER, look, seed=seed)[1]
                     for seed in range(12)}
            self.assertEqual(found, states, change)

    def test_a_changed_file_keeps_its_number(self):
        look = sh("cd /srv; stat -c '%d %i' . su db; ls -i su")
        before, _, *after = self.texts(look, sh("echo >/srv/su; touch /srv/db/x"), look, KILL, look)
        self.assertEqual(after, [before] * 2)

    def test_nothing_depends_on_the_file_system_of_the_cache(self):
        steps = sh(LISTING + "; ls -ilR /srv /etc /run/db; ls /bin >/tmp/x; find /bin"), POWER
        with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
            self.assertEqual(self.carry_out(*steps), self.carry_out(*steps, cache=memory))

    def test_hosts_share_only_the_folder_of_the_hosts(self):
        write = sh("touch /var/run/db/pid /tmp/x /run/plumbline-hosts/note")
        look = sh("find /run/db /tmp /run/plumbline-hosts/note; hostname; cat /etc/hostname; "
                  "grep n1 /etc/hosts; echo >/dev/null; ls /proc/self/fd/2 /sys", host=2)
        self.assertEqual(self.texts(write, look, hosts=[self.host] * 2)[1].split(), [
            "/run/db", "/tmp", "/run/plumbline-hosts/note", "n2", "n2", "192.0.2.1", "n1",
            "/proc/self/fd/2", "/sys:", "devices"])

    def test_a_link_to_a_standard_stream_leads_to_that_of_the_program(self):
        step = sh("cd /srv; ln -s /dev/stdout one; ln -s /proc/self/fd/2 two; ln -s two three; "
                  "chown db one; echo 1 >one; echo 2 >>three; { echo 3 >one; } >file; cat file")
        self.assertEqual(self.texts(step), ["1\n2\n3\n"])

    def test_the_simulator_finds_the_files(self):
        self.assertEqual(self.texts(sh("echo log >/srv/log"), {"read": "/srv/log"}), ["", "log\n"])

    def test_a_host_that_has_not_started_has_no_files(self):
        self.assertEqual(self.texts(sh(":"), {"read": "/etc/passwd", "host": 2},
                                    hosts=[self.host] * 2), ["", ""])

    def test_a_static_program_needs_nothing_else(self):
        bare = self.image("bare", tar(entry("own/echo", BUSYBOX.read_bytes(), mode=0o755)))
        texts = self.texts({"run": ["echo", "hi"], "env": ["PATH=/own"], "folder": "/new/folder"},
                           {"run": ["sh"]}, hosts=[bare])
        self.assertEqual(texts[0], "hi\n")
        self.assertRegex(texts[1], "cannot start sh: No such file.*\nstatus 127")


class Users(Planned):
    def test_a_command_has_the_ids_of_its_user(self):
        look = "echo $(id -u) $(id -g) $(grep Groups /proc/self/status) $HOME"
        users = {"": "0 0 Groups: 0 /top", "db": "70 71 Groups: 71 72 /srv/db",
                 "70:mail": "70 8 Groups: 8 /srv/db", "5": "5 0 Groups: 0 /",
                 "5:6": "5 6 Groups: 6 /"}
        self.assertEqual(self.texts(*(sh(look, user=user) for user in users)),
                         [text + "\n" for text in users.values()])
        self.assertEqual(self.texts(sh("echo $HOME; touch /x; stat -c %u /x", user="db",
                                       env=["HOME=/own", "PATH=/bin"])), ["/own\n70\n"])

    def test_an_unknown_name_fails_the_command(self):
        texts = self.texts(sh("id", user="nobody"), sh("id", user="db:none"),
                           sh("id", folder="/srv/su"))
        for text, word in zip(texts, ("nobody.*/etc/passwd", "none.*/etc/group", "/srv/su")):
            self.assertRegex(text, word + ".*\nstatus 127")

    def test_an_entrypoint_can_drop_its_rights(self):
        self.assertEqual(self.texts(sh("find /srv/db ! -user db -exec chown db {} +; "
                                       "su db -c 'id -un; stat -c %U /srv/db/sub/b'; "
                                       "mkfifo /p; cat <(echo piped) >/p & cat /p")),
                         ["db\ndb\npiped\n"])


class Mounts(Planned):
    def with_and_without_image(self, *mounts):
        return [{**self.host, "mounts": mounts}, {"mounts": mounts}]

    def test_changes_of_the_machines_files_go_to_the_disk(self):
        for name in ("kept", "gone", "single"):
            (self.folder / name).write_text(name + "\n")
        for host in self.with_and_without_image(
                ["machine", str(self.folder), "/new/place/"],
                ["machine", str(self.folder / "single"), "/new/file"],
                ["machine", str(self.folder / "missing"), "/var/run/empty"]):
            change = sh("cd /new; rm place/gone; echo 1 >>place/kept; echo 2 >>file; "
                        "echo 3 >/run/empty/x; sync")
            look = sh("cd /new; ls place; cat place/kept file /run/empty/x")
            self.assertEqual(self.texts(change, POWER, look, hosts=[host]),
                             ["", "kept\nsingle\nkept\n1\nsingle\n2\n3\n"])
        self.assertEqual([(self.folder / name).read_text() for name in ("kept", "gone", "single")],
                         ["kept\n", "gone\n", "single\n"])

    def test_only_mounted_files_are_inputs(self):
        (self.folder / "read").touch()
        host = {**self.host, "mounts": [["machine", str(self.folder), "/srv/in"]]}
        results = self.carry_out(sh("cat /srv/in/read /srv/db/a"), hosts=[host])
        self.assertEqual(list(results["inputs"]), [str(self.folder / "read")])

    def test_a_read_only_mount_can_have_another_in_it(self):
        (self.folder / "file").touch()
        for host in self.with_and_without_image(
                ["memory", "", "/in/cache"], ["machine", str(self.folder), "/in", True],
                ["machine", str(self.folder / "file"), "/one", True], ["shared", "v", "/v", True]):
            step = sh("for f in /in/file /in/new /in/cache/x /one /v/x; do "
                      "if touch $f 2>/dev/null; then echo $f; fi; done")
            for text in self.texts(step, KILL, step, hosts=[host]):
                self.assertEqual([line for line in text.splitlines() if line[0] == "/"],
                                 ["/in/cache/x"])

    def test_memory_ends_with_the_processes(self):
        for host in self.with_and_without_image(["memory", "", "/run"], ["memory", "", "/srv"]):
            look = sh("ls /srv /run")
            self.assertEqual(self.texts(sh("touch /srv/x /run/x"), KILL, look, hosts=[host])[1],
                             "/run:\nplumbline-hosts\n\n/srv:\n")

    def test_a_shared_volume_begins_with_the_files_of_the_image(self):
        hosts = [{**self.host, "mounts": [["shared", "../a b", "/srv/db"]]},
                 {"mounts": [["shared", "../a b", "/there"]]}]
        look = sh("cd /there; stat -c '%n %a %u' . *; cat sub/b", host=2)
        self.assertEqual(self.texts(sh("cd /srv/db; rm same; touch new"), POWER, sh(":"), look,
                                    hosts=hosts)[2],
                         ". 2750 70\na 644 70\nnew 644 0\nsub 755 0\nb\n")

    def test_an_own_volume_has_the_files_of_the_image_also_within_another_mount(self):
        host = {**self.host, "mounts": [["machine", str(self.folder), "/srv"],
                                        ["own", "", "/srv/db"], ["own", "", "/srv/new"]]}
        look = sh("cd /srv; stat -c '%n %u' * db/*")
        self.assertEqual(self.texts(sh("rm -r /srv/db/s*; sync"), POWER, look, hosts=[host])[1],
                         "db 70\nnew 0\ndb/a 70\n")

    def test_an_impossible_mount_is_named(self):
        for mount, words in ((["memory", "", "/"], "needs that folder"),
                             (["memory", "", "here"], "absolute"),
                             (["memory", "", "/srv/su"], "folder on /srv/su"),
                             (["memory", "", "/srv/su/x"], "/srv/su/x"),
                             (["machine", "/dev/zero", "/x"], "neither a file nor a folder"),
                             (["memory", "", "/x", False, {"options": "huge=always"}], "huge"),
                             (["memory", "", "/x", False, {"options": "uid=db"}], "uid=db"),
                             (["memory", "", "/x", False, {"options": "mode=9"}], "mode=9")):
            results = self.carry_out(sh(":"), hosts=[{**self.host, "mounts": [mount]}])
            self.assertIn(words, results["stopped"])

    def test_a_removal_in_tmp_lasts(self):
        with tempfile.TemporaryDirectory(dir="/tmp") as top:
            shutil.copytree(ROOT / "sim/linux/inputs", top + "/tree")
            change = sh(f"cd {top}; mv tree moved; rm moved/*.*; sync")
            self.assertEqual(self.texts(change, POWER, sh(f"cd {top}; find"), hosts=[{}]),
                             ["", ".\n./moved\n"])


class Volumes(Planned):
    TREE = ("find . | sort | xargs stat -c '%n %a %u %g %i'; "
            "find . -type f | sort | xargs cat; stat -c %Y */deep/c")

    def setUp(self):
        super().setUp()
        self.data = self.image("data", self.busybox, tar(
            folder("v", 0o750, uid=70), folder("v/t", 0o2770, uid=7, gid=8), entry("v/t/a", b"a\n"),
            folder("v/t/deep", 0o700, uid=9), entry("v/t/deep/c", b"c\n", mode=0o600, uid=5),
            symlink("v/t/link", "a"), folder("v/t/empty"), symlink("etc/localtime", "../no/zone"),
            folder("hidden", 0o751, uid=70), entry("conf", b"text\n"), entry("v-not")))

    def with_mounts(self, *mounts, **more):
        return [{**self.data, "mounts": mounts, **more}]

    def test_a_folder_of_a_volume_or_a_bind_mount_keeps_all_when_it_moves(self):
        (self.folder / "t/deep").mkdir(parents=True)
        for name in ("a", "deep/c"):
            (self.folder / "t" / name).write_text(name + "\n")
        look = sh(self.TREE, folder="/v")
        # A copy by mv would have other numbers of inodes.
        for mount in (["own", "", "/v"], ["machine", str(self.folder), "/v"]):
            before, _, moved, killed, _, cut, again = self.texts(
                look, sh("exec 3>>/v/t/a; mv /v/t /v/u; echo more >&3"), look, KILL, look,
                sh("mkdir /v/t; sync"), POWER, sh("rmdir /v/t; cd /v; " + self.TREE),
                sh("cd /v; mv u t; " + self.TREE), hosts=self.with_mounts(mount))
            expected = before.replace("\na\n", "\na\nmore\n")
            self.assertEqual([moved, killed, cut], [expected.replace("./t", "./u")] * 3)
            self.assertEqual(again, expected)

    def test_a_loss_of_power_leaves_a_moved_folder_whole_under_one_name(self):
        look, found = sh(self.TREE, folder="/v"), set()
        for seed in range(8):
            before, _, after = self.texts(look, sh("mv /v/t /v/u"), POWER, look, seed=seed,
                                          hosts=self.with_mounts(["own", "", "/v"]))
            self.assertEqual(after.replace("./u", "./t"), before)
            found.add(after.split()[5])
        self.assertEqual(found, {"./t", "./u"})

    def test_the_process_that_moves_a_folder_keeps_it_open(self):
        (self.folder / "t/deep").mkdir(parents=True)
        (self.folder / "x").mkdir()
        code = ("import ctypes, os; os.chdir('/v/t/deep'); t = os.open('..', 0); "
                "print(ctypes.CDLL(None).renameat2(0, b'/v/t', 0, b'/v/x', 2)); os.fsync(t); "
                "os.mkdir('new', dir_fd=t); print(os.getcwd(), os.get_inheritable(t), "
                "sorted(os.listdir('/v/x')), os.listdir('/v/t'))")
        self.assertEqual(self.texts({"run": ["python3", "-Sc", code]},
                                    hosts=[{"mounts": [["machine", str(self.folder), "/v"]]}]),
                         ["0\n/v/x/deep False ['deep', 'new'] []\n"])

    def test_a_volume_begins_with_its_own_image_or_with_nothing(self):
        look = sh("stat -c '%n %a %u' /v /v/* /srv/db /new; cat /v/t/a; ls /srv/db")
        for kind in ("own", "shared"):
            host = {**self.host, "mounts": [[kind, "a", "/v", False, self.data],
                                            [kind, "b", "/srv/db", False, {"image": ""}],
                                            [kind, "c", "/new"]]}
            self.assertEqual(self.texts(look, hosts=[host]),
                             ["/v 750 70\n/v/t 2770 7\n/srv/db 755 0\n/new 755 0\na\n"])

    def test_a_volume_whose_place_differs_between_two_images_is_refused(self):
        host = {**self.data, "mounts": [["own", "", "/var/run/db", False, self.host]]}
        self.assertIn("links lead elsewhere", self.carry_out(sh(":"), hosts=[host])["stopped"])

    def test_a_folder_in_memory_has_its_options(self):
        hosts = self.with_mounts(*(["memory", "", target, False, {"options": options}]
                                   for target, options in (
            ("/hidden", ""), ("/new", "size=50%"), ("/ro", "ro,nosuid"),
            ("/own", "mode=700,uid=999,gid=5,size=64k,noexec,exec"))))
        step = sh("stat -c '%a %u %g' /hidden /new /own; touch /ro/x || :; for d in new own; do "
                  "echo 'echo runs' >/$d/x; chmod +x /$d/x; /$d/x || :; done; "
                  "stat -c %u /own; dd if=/dev/zero of=/own/y bs=4k count=20 || wc -c </own/y")
        for text in self.texts(step, KILL, step, hosts=hosts):
            self.assertRegex(text, "(?s)^751 0 0\n1777 0 0\n700 999 5\n.*Read-only.*"
                                   "/new/x: Permission denied\nruns\n999\n.*No space.*\n61440\n$")

    def test_a_file_can_cover_a_dangling_link_and_the_null_device_a_file(self):
        (self.folder / "zone").write_text("UTC\n")
        hosts = self.with_mounts(["machine", str(self.folder / "zone"), "/etc/localtime", True],
                                 ["machine", "/dev/null", "/conf"])
        step = sh("echo lost >/conf; cat /etc/localtime /no/zone /conf; test -c /conf")
        self.assertEqual(self.texts(step, POWER, step, hosts=hosts), ["UTC\nUTC\n"] * 2)

    def test_a_read_only_root_leaves_its_mounts_writable(self):
        hosts = self.with_mounts(["own", "", "/v/t"], ["memory", "", "/m"], is_read_only=True)
        step = sh("for f in /conf /v/x x /v/t/x /m/x /dev/shm/x; do "
                  "if touch $f 2>/dev/null; then echo $f; fi; done; sync", folder="/work")
        self.assertEqual(self.texts(step, POWER, step, hosts=hosts),
                         ["/v/t/x\n/m/x\n/dev/shm/x\n"] * 2)


class Long(Planned):
    NAMES = ["payments-db", "payments-cache", "payments-app"]

    def build(self, out, **settings):
        command = [sys.executable, ROOT / "examples/compose/build_images.py", "--out", out]
        told = subprocess.check_output(command + self.NAMES, cwd=self.folder, text=True, **settings)
        return told.split()[1::2]

    def test_the_examples_images_are_reproducible_and_survive_a_loss_of_power(self):
        self.assertEqual(self.build("one"), self.build("two", umask=0o077, env={
            "PATH": "/usr/bin", "LC_ALL": "C.UTF-8", "TZ": "EST5", "PYTHONHASHSEED": "7"}))
        tools = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"))
        own = {"user": "postgres", "env": [f"PATH=/usr/local/bin:/usr/bin:{tools}", "TZ=UTC",
                                           "PGDATA=/var/lib/postgresql/data"]}
        start = ({"run": ["entrypoint", "postgres"], "waits": False, **own},
                 sh("exec redis-server --protected-mode no --appendonly yes --appendfsync always",
                    host=2, user="redis", folder="/data", waits=False),
                 sh("for i in $(seq 20); do sleep 1; ! pg_isready -q || exit 0; done", **own))
        connect = ("import psycopg2, redis; cache = redis.Redis('n2'); "
                   "sql = psycopg2.connect('host=n1 user=postgres').cursor(); ")
        write, read = ({"host": 3, "run": ["python3", "-c", connect + code]} for code in (
            "sql.execute('create table t as select 42; commit'); cache.set('a', 7)",
            "sql.execute('table t'); print(sql.fetchall(), cache.get('a'))"))
        hosts = [{"image": f"{self.folder}/one/{name}.tar"} for name in self.NAMES]
        texts = self.texts(*start, write, POWER, {**POWER, "host": 2}, *start, read, hosts=hosts)
        self.assertEqual(texts[-1], "[(42,)] b'7'\n", texts)


main("on_images")
