"""plumbctl without --servers, in a network of its own: default_ports_test.py PROGRAMS."""

import subprocess
import sys
import unittest

from support import PATIENT_CTL, Place, Server, enter_namespaces, insist, main, until
from support.cluster import KINDS

PORTS = {"map": 8001, "mvcc": 2379, "controller": 8080, "partition": 6011, "ring": 7000}
USAGE = 2


class DefaultPorts(unittest.TestCase):
    def setUp(self):
        self.place = self.enterContext(Place())
        del self.place.environment["PLUMBCTL_SERVERS"]

    def start(self, kind):
        """All kinds have the same default port for peers, so each names itself as its only one."""
        peers = f"--peer=1={self.place.peer(1 + list(PORTS).index(kind))}"
        words = (self.place.programs / "plumbd", *KINDS[kind].split(), peers, "--node=1",
                 f"--data={kind}", f"--listen=127.0.0.1:{PORTS[kind]}")
        return Server(self.place, kind).execute(*words).await_ready()

    def put(self, *words):
        return insist(self.place.ctl, "put", "color", "blue", PATIENT_CTL, *words, text=True).stderr

    def test_of_two_stores_none_is_chosen_and_the_only_one_is_named(self):
        self.start("map")
        for kind in ("mvcc", "controller", "partition", "ring"):
            with self.subTest(kind):
                other = self.start(kind)
                refused = self.place.ctl("put", "color", "blue", text=True)
                other.kill()
                self.assertEqual(refused.returncode, USAGE, refused.stderr)
                self.assertRegex(refused.stderr, f":8001 and .*:{PORTS[kind]};.* --servers")
        self.assertEqual(insist(self.place.ctl, "get", "color", codes=(0, 1)).returncode, 1)
        self.assertIn("uses the store at 127.0.0.1:8001", self.put())
        self.assertEqual(self.put("--servers=127.0.0.1:8001"), "")

    def test_a_namespace_means_the_controller(self):
        self.start("map")
        self.start("controller")
        self.assertIn(":8080", self.put("--namespace=app"))

    def test_another_program_on_a_default_port_is_no_store(self):
        web = Server(self.place, "web").execute(sys.executable, "-um", "http.server",
                                                "--bind=127.0.0.1", 8080)
        until(lambda: "Serving" in web.log())
        self.start("mvcc")
        self.assertIn(":2379", self.put())


if __name__ == "__main__":
    enter_namespaces("--net", "ip link set lo up")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    main("programs")
