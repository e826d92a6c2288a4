"""Runs the manual's steps to upgrade, replace a disk, restore and roll back, for each way to name
the members: recipes_test.py PROGRAMS.

The commands come from the pages. Each function unpacks all steps of its section, so it fails if
one gains a command. FORMER names the programs of the previous release; by default, PROGRAMS."""

import os
import pathlib
import re
import shutil
import unittest

from support import NODES, STORES, Server, given, insist, main, until
from support.deployment import Deployment
from support.machines import Machine, Site, enter_machines
from support.pages import scripts_in, section, steps_in

WAYS = {"Peer": [(kind, "peer") for kind in STORES] + [("ring", "members-file")],
        "JoinTo": [(kind, "join-to") for kind in STORES],
        "Grown": [(kind, "grown") for kind in STORES],
        "Etcd": [("mvcc", "etcd"), ("mvcc", "etcd-file")]}


def upgrade(store):
    [], [check], [backup], [install], [], [] = steps_in("upgrading.md", "Upgrade")
    store.follow(check + backup)
    store.programs = given.programs
    for machine in store:
        machine.follow(install)
        assert (machine.folder / "programs").resolve() == given.programs
        store.await_whole().write(f"upgraded{machine.number}")


def prepare(store):
    [forbid], [list_all], [restart] = steps_in("backups.md", "Prepare the nodes for a restore")
    for machine in store if store.naming != "join-to" else ():
        machine.follow(forbid + list_all * (store.naming == "grown") + restart)
        store.await_whole()


def replace_disk(store):
    [check], [stop], [own], [heal, start], [] = steps_in("disks.md", "Replace a disk")
    machine = store.nodes[1]
    machine.set_silent(True)
    insist(store.run, "bash", "-ec", check)
    store.write("silent")
    machine.follow(stop)
    machine.follow("mkdir -p new/lost+found && mount --bind new /var/lib/plumbd/one")
    machine.set_silent(False)
    machine.follow(own + heal * store.naming.startswith("etcd") + start)
    if store.kind != "ring":
        until(lambda: "is whole again" in store.log(1))
    store.await_whole()


def restore(store):
    [stop, rename], [init], [start] = steps_in("backups.md", "Restore a cluster")
    [], [start_restored], [reset] = steps_in("backups.md", "Restore with etcd's flags")
    insist(store.ctl, "backup", "monday")
    saved = store.pairs
    store.write("after-the-backup")
    store.pairs = saved
    for machine in store:
        shutil.copy(store.path / "monday", machine.folder)
        machine.follow(stop + rename * store.has_discovery)
    if store.naming.startswith("etcd"):
        for machine in store:
            machine.follow(start_restored)
        store.await_whole()
        for machine in store:
            machine.follow(reset)
    else:
        store.nodes[2].follow(init)
        for machine in store:
            machine.follow(start)
    store.await_whole()


def roll_back(store):
    [install], [] = steps_in("upgrading.md", "Rollback")
    for machine in store:
        machine.follow(install)
        store.await_whole().write(f"rolled-back{machine.number}")


def upgrade_together(store):
    [], [stop], [copy], [install], [] = steps_in(
        "upgrading.md", "Stop all nodes and upgrade them together")
    for script in (stop, copy, install):
        for machine in store:
            machine.follow(script)
    store.await_whole().write("upgraded-together")


class Recipes:
    def check(self, kind, naming):
        former = pathlib.Path(os.environ.get("FORMER") or given.programs).resolve()
        with Deployment(kind, naming, programs=former) as store:
            for machine in store:
                (machine.folder / "plumbd_0.6.0_amd64.deb").symlink_to(former)
                (machine.folder / "plumbd_0.7.0_amd64.deb").symlink_to(given.programs)
            store.create().write("first")
            for recipe in (upgrade, prepare, replace_disk, restore, roll_back, upgrade_together):
                recipe(store)
                self.assertEqual(store.read(), store.pairs, recipe.__name__)


for group, ways in WAYS.items():
    cases = {"_".join(["test", *way]).replace("-", "_"): lambda self, way=way: self.check(*way)
             for way in ways}
    globals()[group] = type(group, (Recipes, unittest.TestCase), cases)


class NoBootstrap(unittest.TestCase):
    """Of members with etcd's flags."""

    def test_empty_members_create_no_cluster(self):
        with Deployment("mvcc", "etcd", "--no-bootstrap") as store:
            for machine in store:
                store.spawn(*machine.inside("systemctl", "start", "plumbd@one"))
            until(lambda: all("waits for the leader" in store.log(node) for node in NODES))
            self.assertEqual(store.ctl("put", "color", "blue").returncode, 3)

    def test_a_member_with_defaults_keeps_its_directory_and_needs_it(self):
        for flag, data in (("--name=a", "a.etcd"), ("--store=mvcc", "default.etcd")):
            with self.subTest(flag), Site() as site:
                site.environment["PLUMBCTL_SERVERS"] = "127.0.0.1:2379"
                member, command = Server(site, "a"), (site.programs / "plumbd", "replica", flag)
                member.execute(*command).await_ready()
                insist(site.ctl, "put", "color", "blue")
                member.execute(*command, "--no-bootstrap").await_ready()
                self.assertEqual(insist(site.ctl, "get", "color").stdout, b"blue")
                member.stop()
                shutil.rmtree(site.path / data)
                member.execute(*command, "--no-bootstrap", f"--data-dir={data}")
                self.assertIn("leave out --no-bootstrap", member.await_exit(2))


class Tls(unittest.TestCase):
    def test_the_certificates_of_the_page_fit_its_commands(self):
        site = self.enterContext(Site())
        [example] = scripts_in(section("tls.md", "TLS and mTLS"))
        start, *clients = example.replace("\\\n", "").splitlines()
        site.follow("".join(scripts_in(section("tls.md", "Certificates"))))
        for node in NODES:
            machine = Machine(site, node)
            for pattern in ("ca.pem", "peer-ca.pem", "server.*", "peer.*"):
                for file in site.path.glob(pattern):
                    shutil.copy(file, machine.folder)
            own = re.sub(r"(--node |--listen 192\.0\.2\.)1", rf"\g<1>{node}", start)
            if node == 1:
                machine.follow(own.replace("plumbd", "plumbd init", 1))
            process = site.spawn(*machine.inside("bash", "-c", f"{own} 2>log"))
            self.assertIn(b"ready: ", process.stdout.readline())
        stored, color, status = (insist(site.run, "bash", "-c", line).stdout for line in clients)
        self.assertEqual((stored, color), (b"OK\n", b"blue"))
        self.assertIn(b"leader", status)
        stranger = site.run("bash", "-c", clients[-1].replace("alice", "peer"))
        self.assertNotEqual(stranger.returncode, 0)


if __name__ == "__main__":
    enter_machines()
    main("programs")
