"""Assertions inside the programs, as a user meets them: assertions_test.py PROGRAMS [CLASS]."""

import json
import re
from xml.etree import ElementTree

from real_runs import INDETERMINATE, PASSED, USAGE, VIOLATION, fault
from simulated_test import QUICK, Simulated
from support import given, main
from support.containers import require_hosts

SAY = 'say() { echo "{\\"antithesis_assert\\": {$1}}" >>"$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"; }\n'
WRONG = """say '"id": "always wrong", "condition": false'\n"""


def say(**fields):
    return f"say '{json.dumps(fields)[1:-1]}'\n"


class Asserting(Simulated):
    def command(self, text):
        (self.place.path / "test.sh").write_text(SAY + text, "utf-8")
        return "--run=sh test.sh"

    def suite(self, out="out"):
        return json.loads((self.place.path / out / "suite.json").read_text("utf-8"))

    def groups(self, out="out"):
        return {one["identity"].split("/", 2)[2]: one for one in self.suite(out)["clusters"]}

    def accept(self, *groups):
        lines = "".join(f"{one['identity']} 2999-01-01\n" for one in groups)
        (self.place.path / "accepted").write_text(lines, "utf-8")
        return "--accept=accepted"

    def know_wrong(self):
        """The command is known to fail, so it has findings. This line accepts nothing any more."""
        line = "command/violation/assertion/always-wrong 2020-01-01\n"
        (self.place.path / "expired").write_text(line, "utf-8")
        return "--accept=expired"


class Campaigns(Asserting):
    def test_each_kind_fails_a_run_or_a_campaign_as_the_convention_says(self):
        declared, met, missed = {"hit": False}, {"condition": True}, {"condition": False}
        for kind, must_hit, record, status, code in (
                ("always", True, met, "held", PASSED),
                ("always", True, missed, "failed", VIOLATION),
                ("always", True, declared, "never reached", INDETERMINATE),
                ("always", False, missed, "failed", VIOLATION),
                ("always", False, declared, "never reached", PASSED),
                ("sometimes", True, met, "held", PASSED),
                ("sometimes", True, missed, "never true", INDETERMINATE),
                ("reachability", True, {}, "held", PASSED),
                ("reachability", True, declared, "never reached", INDETERMINATE),
                ("reachability", False, met, "failed", VIOLATION),
                ("reachability", False, declared, "held", PASSED)):
            with self.subTest(kind=kind, must_hit=must_hit, record=record):
                test = self.command(say(id="it", assert_type=kind, must_hit=must_hit, **record))
                self.assertRegex(self.sim(test, "--faults=none", "--seed=1", code=code),
                                 rf"(?m)^properties: 1 {status}\n  {status}.* it$")

    def test_one_that_always_fails_hides_neither_another_one_nor_a_crash(self):
        name = "<b>\x1b[2J"
        test = self.command(WRONG + say(id=name, condition=False, details={"sum": 7}) +
                            say(id="right", condition=True) + "exit 3")
        told = self.sim(test, "--faults=none", "--jobs=1", self.know_wrong(), seeds=6,
                        code=VIOLATION)
        self.assertIn("properties: 2 failed, 1 held", told)
        self.assertIn('details: {"sum":7}', told)
        self.assertNotIn("\x1b", told)
        self.assertNotIn("<b>\\x1b", (self.place.path / "out/suite.html").read_text("utf-8"))
        groups = list(self.groups().values())
        self.assertEqual([one["count"] for one in groups], [6, 6, 6])
        junit = ElementTree.parse(self.place.path / "out/junit.xml")
        self.assertEqual(len(junit.findall(".//failure")), 3)
        self.assertEqual(junit.find(".//testcase").get("name"), "right")
        for one in groups:
            output = self.tool(*one["replay"].split()[1:], "--format=json", code=VIOLATION)
            replayed = json.loads(output.splitlines()[0])
            self.assertEqual((replayed["identity"], replayed["identical"]), (one["identity"], True))
            others = [other for other in groups if other is not one]
            self.sim(test, "--faults=none", self.accept(*others), seeds=6, code=VIOLATION)
        self.sim(test, "--faults=none", self.accept(*groups), seeds=6, code=PASSED)
        self.assertEqual(len(list(self.place.path.glob("out/runs/*"))), 6 + 2 * 4)

    def test_the_ledger_proves_a_fix_although_another_assertion_still_fails(self):
        def night(text):
            return self.tool("sim", self.command(WRONG + text), "--faults=none", "--seed=1",
                             "--ledger=ledger.db", "--explain=600", code=VIOLATION)
        night(say(id="second", condition=False))
        run = "out/" + self.groups()["assertion/second"]["examples"][0]["run"]
        self.assertIn("not fixed", self.tool("retest", run, "--neighbours=1", code=VIOLATION))
        night(say(id="second", condition=True))
        self.assertEqual({one["identity"].rsplit("/")[-1]: one["status"]
                          for one in self.suite()["failures"]},
                         {"always-wrong": "known", "second": "fixed"})

    def test_shards_add_up_and_only_their_merge_demands_each_assertion(self):
        test = self.command(WRONG + say(id="second", condition=False) +
                            say(id="rare", assert_type="sometimes", condition=False))
        for shard in "12":
            told = self.sim(test, "--faults=none", f"--shard={shard}/2", f"--out=s{shard}",
                            self.know_wrong(), seeds=2, code=VIOLATION)
            self.assertNotIn("too little was tested", told)
        told = self.tool("merge", "s1", "s2", "--out=all", "--explain=0", code=VIOLATION)
        self.assertRegex(told, r'(?s)failed in 2 of 2 seeds +always +second.*has met .* "rare"')
        replay = self.groups("all")["assertion/second"]["replay"]
        self.assertIn('"second" is false', self.tool(*replay.split()[1:], code=VIOLATION))
        self.assertIn(" all/runs/", replay)

    def test_a_malformed_line_is_named_and_a_lost_assertion_is_no_pass(self):
        self.assertRegex(self.sim(self.command("echo oops >$ANTITHESIS_SDK_LOCAL_OUTPUT"),
                                  "--faults=none", code=PASSED), "malformed record.*: oops")
        self.assertRegex(self.sim(self.command(say(id="it", condition="false")), "--faults=none",
                                  code=INDETERMINATE), '"condition" must be true or false')

    def test_the_details_of_a_record_are_in_the_hash(self):
        hashes = set()
        for value in 1, 2:
            self.sim(self.command(say(id="it", condition=True, details=value)), "--faults=none",
                     code=PASSED)
            hashes.add(self.results()[0]["trace_hash"])
        self.assertEqual(len(hashes), 2)


class Servers(Asserting):
    def test_a_failure_that_is_never_the_first_one_shrinks_to_its_own_fault(self):
        script = self.toy(
            QUICK + SAY + "start() {\n" + WRONG + '[ "$NODE_RESTARTS" = 0 ] || ' +
            say(id="no restart", condition=False) + 'exec python3 "$HERE/toy_server.py"; }')
        faults = self.scenario(fault("pause", 0.2, 0.2), fault("kill", 1), seconds=2)
        self.sim(script, faults, code=VIOLATION, BUG="forgets")
        groups = self.groups()
        self.assertEqual(sorted(name.split("/")[0] for name in groups),
                         ["assertion", "assertion", "set"])
        run = "out/" + groups["assertion/no-restart"]["examples"][0]["run"]
        self.assertIn("no restart", (self.place.path / run / "report.html").read_text("utf-8"))
        self.tool("shrink", run, code=PASSED)
        shrunk = json.loads((self.place.path / run / "shrunk.json").read_text("utf-8"))
        self.assertEqual(shrunk["identity"], "server/violation/assertion/no-restart")
        self.assertEqual([one["kind"] for one in shrunk["scenario"]["faults"]], ["kill"])
        self.assertRegex(self.tool("replay", f"{run}/shrunk.json", code=VIOLATION),
                         '(?s)"no restart" is false on n1.*another failure: "always.*identical')

    def test_an_assertion_of_a_server_triggers_a_fault_and_that_of_a_client_counts(self):
        script = self.toy(
            QUICK + SAY + "start() { (sleep 2\n" +
            say(id="it flushes", assert_type="reachability") +
            ') & exec python3 "$HERE/toy_server.py"; }\n'
            "client() {\n" + say(id="of a client", condition=True) +
            'exec python3 "$HERE/client.py"; }')
        kill = fault("kill", 0, trigger={"probe": "it flushes"})
        told = self.sim(script, self.scenario(kill), code=PASSED)
        self.assertTrue(re.search("held in 1 of 1 seed +always +of a client", told), told)
        self.assertEqual(self.results()[0]["triggers"], {"it flushes": ["kill"]})

    def test_a_failed_preflight_names_a_malformed_line(self):
        script = self.toy("start() { echo oops >$ANTITHESIS_SDK_LOCAL_OUTPUT; exit 1; }")
        self.assertIn("the line is: oops", self.sim(script, "--nodes=1", code=USAGE))


def setUpModule():
    require_hosts(given.programs / "plumbline")


if __name__ == "__main__":
    main("programs")
