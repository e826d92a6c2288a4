"""machine_test.py ON_HOSTS: what the commands of a simulated host see of their machine."""

import fcntl
import os
import shutil
import subprocess
import tempfile

from hosted import Hosted
from support.program import given, main


class Machine(Hosted):
    def test_hosts_know_their_names(self):
        self.assertEqual(self.output("2:uname -n; cat /proc/sys/kernel/hostname;"
                                     "getent hosts n3 | xargs"), ["n2", "n2", "192.0.2.3 n3"])

    def test_no_file_of_the_machine_changes(self):
        for parent in ("/tmp", "/var/tmp", "/dev/shm", os.path.dirname(given.on_hosts)):
            with self.subTest(parent), tempfile.TemporaryDirectory(dir=parent) as folder:
                os.symlink("text", f"{folder}/old")
                run = self.on_hosts(f"1:cd {folder} && readlink old && (rm old; mkdir new)")
                self.assertEqual((run.stdout, os.listdir(folder)), ("text\n", ["old"]))

    def test_temporary_folders_and_shared_memory_are_writable_and_of_one_host(self):
        files = [f"{top}/{self.folder.name}-x" for top in ("/dev/shm", "/run", "/tmp", "/var/tmp")]
        words = " ".join(files)
        run = self.on_hosts(f"1:touch {words}", f"9:sleep 1; ls {words}")
        self.assertEqual((run.stdout.split(), run.stderr.count("\n")), (files[1:2], 3))
        self.assertFalse(any(map(os.path.exists, files)))

    def test_a_lock_on_a_file_of_the_machine_is_of_one_host(self):
        # A host sees this folder as it is, without an overlay.
        with tempfile.TemporaryDirectory(dir="/dev/shm") as folder, \
                open(f"{folder}/file", "w", encoding="utf-8") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            tries = f"sleep 1; flock -n {file.name} echo %s || echo held"
            self.assertEqual(self.output(f"1:flock {file.name} sleep 5", "1:" + tries % "same",
                                         "2:sleep 1; " + tries % "other"), ["held", "other"])

    def test_a_process_changes_its_user_once(self):
        change = "setpriv --reuid 7 --regid 8 --groups 9"
        self.assertEqual(self.output(f"1:{change} sh -c 'id -u; id -G; grep Uid /proc/self/status';"
                                     "id -u"), ["7", "8 9", "Uid:\t7\t7\t7\t7", "0"])
        self.assertIn("not permitted", self.on_hosts(f"1:{change} setpriv --reuid 0 true").stderr)

    def test_signals_and_proc_know_the_users_of_processes(self):
        other = "setpriv --reuid 7 --regid 8 --clear-groups"
        take = ("import os, signal as s; s.pthread_sigmask(s.SIG_BLOCK, [10, 17]); "
                "os.system('kill -10 %d' % os.getpid()); "
                "print(*(s.sigwaitinfo([n]).si_uid for n in (10, 17)))")
        self.assertEqual(
            self.output(f"1:{other} sh -c \"kill -0 $$ 2>&1 | grep -o 'not permitted'\";"
                        f"{other} stat -Lc '%u %g' /proc/self /proc/$$;"
                        f'{other} /usr/bin/python3 -Sc "{take}"'),
            ["not permitted", "7 8", "0 0", "7 7"])

    def test_su_works_without_the_passwords_of_the_machine(self):
        run = self.on_hosts("1:su nobody -s /bin/sh -c 'id -un'")
        self.assertEqual(run.stdout, "nobody\n", run.stderr)

    def test_proc_lists_only_the_processes_of_the_host(self):
        for names in ("/proc/[0-9]*/comm", "[0-9]*/comm"):
            lines = self.output("1:sleep 9 &", "2:sleep 9", f"1:sleep 1; cd /proc; cat {names}; :")
            self.assertCountEqual(lines, ["sh", "sleep"])

    def test_a_file_of_proc_exists_only_if_it_can_be_opened(self):
        shown = ["meminfo", "mounts", "self/mountinfo", "self/status", "self/cmdline",
                 "self/cgroup", "cgroups", "net/tcp6", "self/net/dev"]
        names = " ".join([*shown, "vmstat", "net/snmp", "$$/io", "thread-self/sched"])
        for probe in ("test -e /proc/$f", "test -r /proc/$f", "cat /proc/$f >/dev/null 2>&1"):
            self.assertEqual(self.output(f"1:for f in {names}; do {probe} && echo $f; done; :"),
                             shown, probe)

    def test_a_command_pauses_and_signals_another(self):
        self.assertEqual(self.output(
            "1:echo $$ >id; trap 'echo ends; exit' TERM; while :; do sleep 1; done",
            "1:sleep 1; read id <id; kill -STOP $id; kill $id; sleep 5; echo continues;"
            "kill -CONT $id; sleep 2"), ["continues", "ends"])

    def test_a_seed_decides_all_that_proc_shows(self):
        command = ("1:cat /proc/sys/kernel/random/*id /proc/vmstat /proc/diskstats /proc/mounts "
                   "/proc/self/sched /proc/self/io; ls /proc /proc/$$/task; cd /proc/$$; cat stat")
        one, same, other = (self.on_hosts("--summary", 1, "--seed", seed, command).stdout
                            for seed in (1, 1, 2))
        self.assertEqual(one, same)
        self.assertNotEqual(one[:36], other[:36])

    def test_inputs_name_what_has_changed(self):
        def inputs():
            return set(self.output("--summary", 1, f"1:cd {self.folder}; cat file >/dev/null"))
        (self.folder / "file").write_text("a")
        before = inputs()
        self.assertIn(os.path.realpath(shutil.which("cat")), [line.split()[1] for line in before])
        (self.folder / "file").write_text("b")
        self.assertEqual([line.split()[1] for line in inputs() - before], [f"{self.folder}/file"])

    def test_a_shared_named_pipe_is_refused_and_does_not_block_the_run(self):
        run = self.on_hosts("1:mkfifo /run/pipe; echo >/run/pipe")
        self.assertRegex(run.stderr, "refused: .*named pipe /run/pipe")

    def test_a_mount_in_tmp_is_readable_and_its_changes_stay_on_the_host(self):
        self.output("1:true")
        script = ('mount -t tmpfs own "$1" && echo text >"$1/old" && '
                  '"$0" "1:cat $1/old && touch $1-new $1/new" && ls "$1"')
        with tempfile.TemporaryDirectory(dir="/tmp") as folder:
            run = subprocess.run(["unshare", "-Urm", "sh", "-c", script, given.on_hosts, folder],
                                 text=True, capture_output=True, check=False)
            self.assertEqual((run.returncode, run.stdout), (0, "text\nold\n"), run.stderr)
            self.assertFalse(os.path.exists(f"{folder}-new"))

    def test_a_limit_on_namespaces_is_named(self):
        self.output("1:true")
        # The limit belongs to the new namespace of `unshare`.
        script = 'echo 0 >/proc/sys/user/max_user_namespaces && exec "$0" 1:true'
        run = subprocess.run(["unshare", "-Ur", "sh", "-c", script, given.on_hosts], text=True,
                             capture_output=True, check=False)
        if "Read-only" in run.stderr:
            self.skipTest(run.stderr)
        self.assertIn("sysctl user.max_user_namespaces=", run.stderr)


main("on_hosts")
