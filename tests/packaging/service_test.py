"""plumbd as a service of systemd: service_test.py BUILD.

The test takes the place of systemd: it starts the unit's command with the unit's variables.
"""

import re
import signal
import socket
import subprocess

from support import SECONDS_MAX, Place, installed


class Service(installed.Case):
    def setUp(self):
        super().setUp()
        self.install("plumbd")
        self.unit = self.prefix / "lib/systemd/system/plumbd@.service"
        self.place = self.enterContext(Place(self.prefix / "bin"))
        self.base = self.place.base
        self.clients = f"127.0.0.1:{self.base + 1}"
        self.manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(self.manager.close)
        self.manager.bind(str(self.folder / "notify"))
        self.manager.settimeout(SECONDS_MAX)

    def setting(self, name, unit="plumbd"):
        text = self.unit.with_name(f"{unit}@.service").read_text(encoding="utf-8")
        text = text.replace("%S/plumbd/%i", f"{self.folder}/data")
        return re.search(rf"^{name}=(.*)$", text, re.M)[1]

    def start(self, without=(), **changes):
        example = (self.prefix / "share/plumbd/example.env").read_text(encoding="utf-8")
        example = example.replace(":8001", f":{self.base + 1}")
        example = example.replace(":7001", f":{self.base - 999}")
        lines = self.setting("Environment").split() + re.findall(r"^\w.*", example, re.M)
        variables = {**dict(line.split("=", 1) for line in lines), **changes,
                     "NOTIFY_SOCKET": self.manager.getsockname()}
        for name in without:
            del variables[name]
        self.place.spawn("sh", "-c", self.setting("ExecStart", "plumbd-init"), env=variables,
                         stderr=subprocess.DEVNULL).wait(SECONDS_MAX)
        return self.place.spawn("sh", "-c", "exec " + self.setting("ExecStart"), env=variables,
                                stderr=subprocess.PIPE, text=True)

    def await_ready(self):
        self.assertRegex(self.manager.recv(1000).decode(), rf"^READY=1\nSTATUS=.*{self.clients}")
        # No second attempt: the node listens by now.
        socket.create_connection(("127.0.0.1", self.base + 1)).close()

    def reload(self, node):
        self.call("sh", "-c", self.setting("ExecReload"), MAINPID=str(node.pid))

    def stop(self, node):
        node.send_signal(signal.SIGTERM)
        self.assertEqual(node.wait(SECONDS_MAX), 0)
        self.assertEqual(self.manager.recv(1000), b"STOPPING=1")

    def assert_no_notification(self):
        self.manager.setblocking(False)
        self.assertRaises(BlockingIOError, self.manager.recv, 1000)

    def test_the_unit_is_valid(self):
        told = self.call("systemd-analyze", "verify", self.unit.with_name("plumbd@one.service"),
                         self.unit.with_name("plumbd-init@one.service"),
                         MANPATH=f"{self.prefix}/share/man")
        self.assertNotIn("plumbd", told.stdout + told.stderr)

    def test_each_store_is_ready_survives_a_reload_and_stops(self):
        for command in ("replica", "controller", "ring", "discovery", "partition"):
            with self.subTest(command):
                control = {"PLUMBLINE_LISTEN_CONTROL": f"127.0.0.1:{self.base + 2}"}
                node = self.start(["PLUMBLINE_STORE"], PLUMBD_COMMAND=command,
                                  PLUMBLINE_DATA=f"{self.folder}/{command}",
                                  **(control if command == "partition" else {}))
                self.await_ready()
                self.reload(node)
                self.stop(node)

    def test_ready_comes_after_recovery_and_not_before(self):
        node = self.start()
        self.await_ready()
        self.call("plumbctl", "put", "color", "blue", "--servers", self.clients)
        node.kill()
        node.wait()
        node = self.start()
        self.await_ready()
        self.assertEqual(self.call("plumbctl", "get", "color", "--servers", self.clients).stdout,
                         "blue")
        self.stop(node)
        for segment in self.folder.glob("data/store/log/*"):
            segment.write_bytes(b"x" * segment.stat().st_size)
        self.assertEqual(self.start().wait(SECONDS_MAX), 1)
        self.assert_no_notification()

    def test_a_reload_reads_the_peers_again(self):
        peers = self.folder / "peers"
        peers.touch()
        node = self.start(PLUMBLINE_PEERS_FILE=str(peers))
        self.await_ready()
        peers.write_text("nonsense\n", encoding="utf-8")
        self.reload(node)
        self.assertTrue(any(str(peers) in line for line in node.stderr))
        self.stop(node)

    def test_a_wrong_setting_ends_with_the_code_that_is_not_restarted(self):
        node = self.start(["PLUMBLINE_NODE"])
        self.assertEqual(str(node.wait(SECONDS_MAX)),
                         self.setting("RestartPreventExitStatus"))
        self.assertIn("--node is required", node.stderr.read())
        self.assert_no_notification()


if __name__ == "__main__":
    installed.main()
