"""The C++ client on real controllers: sdk_test.py PROGRAMS TEST_PROGRAMS [TEST...]."""

import shutil
import signal
import subprocess

import members
from support import SECONDS_MAX, Nginx, given, main

ADMIN = "the-secret-of-the-administrator"
PRINTED = [
    ("count", "1\n"),
    ("types", "1running01\n100 75.5 1\nID: 123\n1\n"),
    ("batch", "k1 = v1\nk2 = v2\n1\n"),
    ("extensions", "abc123 value\n8080 task3\n1 101\n"),
    ("share", "DEBUG 10 1 unknown\n"),
    ("finish", ""),
    ("change", ""),
    ("count", "2\n"),
]


class Sdk(members.Case):
    def begin(self, program, *words):
        return self.place.spawn(given.built / program, *words, text=True, bufsize=1,
                                stdin=subprocess.PIPE)

    def expect(self, process, *lines):
        self.assertEqual([process.stdout.readline().rstrip("\n") for _ in lines], list(lines))

    def leader(self):
        while len(self.members) > 1:
            if leader := self.place.json("status")[1].get("leader"):
                return self.members[leader - 1]
        return self.members[0]

    def run_examples(self, count):
        """Kills the leader before each example. Of three, it stays down until the next one."""
        self.start(count)
        subscriber = self.begin("sdk_document", "subscribe")
        second_step = self.begin("sdk_document", "begin")
        self.expect(subscriber, "subscribed")
        self.expect(second_step, "waits")
        for example, printed in PRINTED:
            leader = self.leader()
            leader.kill()
            if count == 1:
                leader.start()
            process = self.begin("sdk_document", example)
            self.assertEqual((process.communicate()[0], process.returncode), (printed, 0))
            if count > 1:
                leader.start()
        self.expect(second_step, "42 files")
        self.expect(subscriber, "Key task.status changed to running",
                    "Status changed from  to running", "Key other changed to 1",
                    "Key task.status changed to ", "Status changed from running to ")

    def test_examples_on_one_process(self):
        """R-plum-28, R-plum-29, R-plum-46, R-plum-48, R-plum-56, R-plum-57, R-plum-60"""
        self.run_examples(1)

    def test_examples_on_three_members(self):
        self.run_examples(3)

    def test_only_a_crash_leaves_its_flag(self):
        """R-plum-44"""
        self.start()
        # The program calls exit() in a signal handler, which may have interrupted the allocator.
        self.environment.update(ASAN_OPTIONS="detect_leaks=0", PLUM_INSTANCE_ID="instance-1")
        for example in ["recover-writing", "recover-reading"] * 50:
            with self.begin("sdk_document", example) as crashing:
                found = [crashing.stdout.readline() for _ in range(2)]
                crashing.kill()
            self.assertEqual(found, ["starts\n", "works\n"])
            ending = self.begin("sdk_document", example)
            self.expect(ending, f"resumes from step_{crashing.pid} at {crashing.pid}", "works")
            ending.send_signal(signal.SIGTERM)
            ending.communicate(timeout=SECONDS_MAX)
            self.assertEqual(ending.returncode, 0)
        self.expect(self.begin("sdk_document", "recover-reading"), "starts")

    def obey(self, command):
        member = self.members[0]
        if command in ("kill", "replace"):
            member.kill()
        if command == "replace":
            shutil.rmtree(self.place.path / "n1")
        if command in ("start", "replace"):
            member.start()
        if command in ("grant", "revoke"):
            token = {"secret": "the-secret-of-a-reader", "rights": [{"prefix": "", "read": True}]}
            method, body = ("PUT", token) if command == "grant" else ("DELETE", None)
            with member.open(method, "/v1/tokens/reader", body,
                             {"Authorization": f"Bearer {ADMIN}"}) as response:
                self.assertEqual(response.status, 204)

    def test_client(self):
        (self.place.path / "token").write_text(ADMIN)
        self.start(1, "--admin-token-file", "token")
        self.environment["PLUM_KV_TOKEN"] = ADMIN
        self.run_client("Client.*")

    def test_client_through_nginx(self):
        self.start()
        self.environment["CONTROLLER_BASE"] = Nginx(self.members[0]).address
        self.run_client("*.LoadsAndFollows*:*.AMissDoesNotWait*")

    def test_client_with_tls(self):
        for name in ("own", "other"):
            self.place.run("openssl", "req", "-x509", "-newkey", "ed25519", "-noenc", "-subj",
                           f"/CN={name}", "-addext", "subjectAltName=IP:127.0.0.1",
                           "-keyout", f"{name}.key", "-out", f"{name}.pem").check_returncode()
        self.start(1, "--cert-file=own.pem", "--key-file=own.key", "--trusted-ca-file=own.pem")
        self.environment.update(CONTROLLER_BASE=f"https://{self.members[0].address}",
                                PLUM_KV_CACERT="own.pem", PLUM_KV_CERT="own.pem",
                                PLUM_KV_KEY="own.key")
        self.run_client("*.LoadsAndFollows*:*.AChildContinues*:WithTls.*")

    def run_client(self, names):
        """Runs these tests of client_test.cc, and does to the controller what they ask for."""
        tests = self.begin("sdk_client", f"--gtest_filter={names}")
        for line in tests.stdout:
            print(line, end="", flush=True)
            if line.startswith("controller: "):
                self.obey(line.split()[1])
                tests.stdin.write("\n")
        self.assertEqual(tests.wait(), 0)


if __name__ == "__main__":
    main("programs", "built")
