"""secrets_test.py PLUMBLINE [CLASS]: each mode fails with programs that print marked secrets. No
byte of the output has a marker, and the runs replay."""

import base64
import json
import os
import pathlib
import re
import shutil
import subprocess
import zlib

import support
from harness.cores.inspected import ALONE, ECHO, PASSED, USAGE, VIOLATION, Case
from support.images import entry, saved, symlink, tar

MARKER = b"Qz9Mark"
# No name suggests a secret. All values but the last have the marker, and the last is a plain word.
SECRETS = {"HOOK": "https://hooks.example/Qz9Mark1", "PW": "Qz9Mark2-and-a-longer-tail",
           "DSN": "host=db password=Qz9Mark3", "ODD": "a\"<&'\\ \u00e9/Qz9Mark4",
           "PEM": "first line\nQz9Mark5/of+the+second+line", "WORD": "qzmarkword"}
FOUND = re.compile(MARKER + b"|qzmarkword")
BUSYBOX = pathlib.Path("/bin/busybox")
PRINTS = r"""echo "with $PW, $DSN and $WORD"; printf '%s\n' "$ODD" "$PEM"; echo "${DSN##*=}"
printf %.4s "$PW"; sleep 0.1; echo "${PW#????}"; printf '%.12s is cut\n' "$PW"
printf "user:$PW" | base64; echo "$PW" >"$DATA/$PW"; sync"""
ASSERTS = r"""
printf '{"antithesis_assert": {"id": "%s", "condition": false, "details": ["%s"]}}\n' \
"$PW" "$DSN" >>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl"""
SERVICE_FAILS = r"""printf '{"antithesis_assert": {"id": "%s", "condition": false}}\n' "$$A" \
>>$$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; exec sleep 999"""
CLIENT = r"""client() { while read -r line; do echo "$PW" >&2
  echo "{\"type\": \"ok\", \"note\": \"$DSN\", \"server\": \"$PW\", \"results\": [\"$PW\"]}"
done; }
ready() { echo "$PW"; }
generate() { for i in 1 2 3; do
  echo "{\"function\": \"login\", \"key\": \"$WORD\", \"arguments\": [\"$PW\"]}"; done; }
check() { grep -q "$PW" && echo "{\"message\": \"saw $PW $(printenv "UN"NAMED)\"}"; }
"""
NODE = """
import html, urllib.parse
SAID = [os.environ[name] for name in ("HOOK", "PW", "DSN", "ODD", "PEM", "WORD")]
for say in (str, json.dumps, html.escape, urllib.parse.quote_plus, lambda one: one.encode().hex()):
    print(*map(say, SAID), file=sys.stderr)
os.path.exists(SAID[1])
os.access(".env", os.R_OK) and open(".env").close()
"""


def decodings(data):
    """The bytes themselves, and what their runs of hex, base64 and deflate stand for."""
    yield data
    for run in re.findall(rb"[0-9a-f]{18,}", data):
        for digits in (run, run[1:]):
            yield bytes.fromhex(digits[:len(digits) // 2 * 2].decode())
    for run in re.findall(rb"[A-Za-z0-9+/]{20,}", data):
        decoded = base64.b64decode(run[:len(run) - (len(run) % 4 == 1)] + b"==")
        yield decoded
        try:
            yield from decodings(zlib.decompress(decoded, wbits=-15))
        except zlib.error:
            pass


class WithSecrets(Case):
    def setUp(self):
        super().setUp()
        self.variables.update(SECRETS, UNNAMED="Qz9Mark6")

    def assert_clean(self, data, where):
        for one in decodings(data):
            if found := FOUND.search(one):
                self.fail(f"{where} has {one[max(0, found.start() - 80):found.end() + 40]}")

    def plumbline(self, *words, code=PASSED):
        told = super().plumbline(*words, code=code)
        self.assert_clean(told.encode(), "the terminal")
        for path in self.folder.glob("out/**/*"):
            self.assert_clean(bytes(path) + (path.read_bytes() if path.is_file() else b""), path)
        return told

    def saved_run(self):
        return min(self.folder.glob("out/runs/*/run.json")).parent

    def log(self, name):
        return (self.saved_run() / "nodes" / f"{name}.log").read_text("utf-8")

    def assert_replays(self, *words):
        told = self.plumbline("replay", self.saved_run(), *words, code=VIOLATION)
        self.assertIn("identical", told)
        return told

    def assert_has_no_hash(self, *names):
        """If another secret gives the same files, no hash in them can confirm a guess."""
        run = self.saved_run()
        self.assert_replays("--out=out/same")
        for name in names:
            self.write(name, self.read(name).replace("Qz9Mark", "Other77"))
        self.variables = {name: value.replace("Qz9Mark", "Other77")
                          for name, value in self.variables.items()}
        self.plumbline("replay", run, "--out=out/other", code=VIOLATION)
        for name in ("run.json", "inputs.tsv", "trace.bin"):
            self.assertEqual(*((self.folder / "out" / out / name).read_bytes()
                               for out in ("same", "other")), name)

    def project(self, **service):
        """An image with a shell, and a resolved Compose file with a secret."""
        self.variables["XDG_CACHE_HOME"] = str(self.folder / "cache")
        layer = tar(entry("bin/busybox", BUSYBOX.read_bytes(), mode=0o755),
                    *(symlink("bin/" + one, "busybox") for one in ("sh", "cat", "sleep")))
        (self.folder / "images").mkdir()
        (self.folder / "images/box.tar").write_bytes(saved([layer], ["box:latest"]))
        self.write("key.txt", "Qz9Mark7\n")
        return json.dumps({"name": "own", "secrets": {"key": {"file": "key.txt"}}, "services": {
            "app": {"image": "box", "secrets": [{"source": "key"}], **service}}}, indent=1)


class Modes(WithSecrets):
    def test_a_script_that_fails_its_preflight(self):
        self.write("s.sh", "DEFAULT_NODES=1\n# $HOOK is only used in production\n"
                   f"start() {{ {PRINTS}; exit 7; }}\nready() {{ false; }}\n")
        self.assertIn("${PW}", self.sim("--server=s.sh", "--faults=none", code=USAGE))
        self.assertRegex(self.log("n1"), r"^with \${PW}, \${DSN} and \${WORD}\n\${ODD}\n\${PEM}\n"
                         r"\${PEM}\n\${DSN}\n\${PW}\n\${PW} is cut\n\w+\${PW}")
        self.assert_replays()
        del self.variables["HOOK"], self.variables["PW"]
        self.assertIn("your shell lacks HOOK, PW;",
                      self.plumbline("replay", self.saved_run(), code=USAGE))

    def test_a_script_with_its_own_workload_and_check(self):
        self.write("s.sh", f"start() {{ {PRINTS}; exec sleep 99; }}\n{CLIENT}")
        self.assertIn("saw ${PW} ${UNNAMED}",
                      self.sim("--server=s.sh", "--nodes=1", "--clients=1", "--time=1",
                               "--faults=none", "--ledger=out/ledger.db", code=VIOLATION))
        self.assertIn('"${PW}"', (self.saved_run() / "history.jsonl").read_text("utf-8"))
        self.assert_has_no_hash()

    def test_a_maelstrom_node(self):
        self.write(".env", f"PW={SECRETS['PW']}\n")
        self.node(NODE, on_echo="body['echo'] = SAID[3]; body[SAID[5]] = SAID")
        self.assertIn("${ODD}", self.sim(*ECHO, code=VIOLATION))
        self.assertEqual(self.log("n0").count("${ODD}"), 5)
        self.assertIn("./${PW}", (self.saved_run() / "inputs.tsv").read_text("utf-8"))
        self.assert_has_no_hash(".env")

    def test_a_command_with_an_assertion_and_a_crash(self):
        self.write("t.sh", f"{PRINTS}\n{ASSERTS}\nkill -SEGV $$\n")
        told = self.sim("--run=exec sh t.sh $PW $DSN $ODD $PEM $WORD >&2", "--faults=none",
                        code=VIOLATION)
        self.assertIn("--core n1", told)
        self.assertIn(r'\"${PW}\" is false', self.read("out/results.jsonl"))
        self.assertEqual(list(self.folder.glob("**/*.core")), [])
        self.assert_replays()

    def test_crash_points(self):
        told = self.crash('--run=echo $DSN >"$DATA/$PW"; echo $PW; echo >$DATA/b',
                          '--check=! grep "$PW" || grep "$DSN" "$DATA/$PW"', "--max-failures=1",
                          code=VIOLATION)
        self.assertIn("$DATA/${PW}", told)
        self.assertEqual((self.saved_run() / "printed.txt").read_text("utf-8"), "${PW}\n")
        self.assert_has_no_hash()

    def test_a_resolved_compose_file(self):
        line = "echo $$A $$LEVEL; cat /run/secrets/key; " + SERVICE_FAILS
        self.write("compose.json", self.project(command=["sh", "-c", line],
                                                environment={"A": "Qz9Mark8", "LEVEL": "3"}))
        self.assertIn('"${A}" is false',
                      self.sim("compose.json", "--faults=none", "--time=1", code=VIOLATION))
        self.assertRegex(self.log("app"), r"^\${A} 3\n\${key}\n")
        self.assert_has_no_hash("compose.json", "key.txt")


class Harmless(WithSecrets):
    def test_words_of_a_compiled_server_are_recorded_and_our_own_words_stay(self):
        self.write("s.c", "#include <stdio.h>\n"
                   'int main(int n, char** words) { printf("spin or not\\n%s\\n", words[1]); }')
        subprocess.run(["cc", "s.c", "-o", "server"], cwd=self.folder, check=True)
        self.variables.update(BUG="spin", SIZE="64MiB", ON="Yes", ENGINE="ended", PIN="734512")
        self.write("s.sh", 'start() { "$HERE/server" "$BUG $SIZE $ON $PIN $ENGINE x$ENGINE"; }\n'
                   "DEFAULT_NODES=1\nready() { ! :; }")
        self.assertIn("n1 has ended", self.sim("--server=s.sh", "--faults=none", code=USAGE))
        self.assertEqual(self.log("n1"), "spin or not\nspin 64MiB Yes ${PIN} ${ENGINE} xended\n")
        run = json.loads((self.saved_run() / "run.json").read_bytes())
        self.assertEqual(run["scenario"]["program"]["server"]["variables"],
                         ["BUG=spin", "ENGINE=${ENGINE}", "ON=Yes", "PIN=${PIN}", "SIZE=64MiB"])

    def test_a_pattern_for_logs_sees_the_secret(self):
        self.write("s.sh", 'DEFAULT_NODES=1 FAIL_ON_LOG="^login $PW"\nready() { :; }\n'
                   'start() { sleep 1; echo "login $PW"; exec sleep 99; }')
        self.assertIn("matches FAIL_ON_LOG: login ${PW}",
                      self.sim("--server=s.sh", "--faults=none", "--time=2", code=VIOLATION))


class Real(WithSecrets):
    def test_a_server_with_the_whole_environment(self):
        self.write("s.sh", CLIENT.replace("ready() {", "ready() { env;"))
        told = self.plumbline("real", "--server=s.sh", "--target=127.0.0.1", "--clients=1",
                              "--time=1", "--seed=1", "--out=out", code=VIOLATION)
        self.assertIn("saw ${PW} ${UNNAMED}", told)
        self.assertIn("${PW}\n", self.log("c1"))
        self.assertIn("PW=${PW}", (self.saved_run() / "real.json").read_text("utf-8"))


class Long(WithSecrets):
    def test_each_way_of_compose(self):
        installed = support.ROOT / "build/conda/docker-compose/bin"  # by `./dev install release`
        self.variables["PATH"] += f":{installed}"
        self.assertTrue(shutil.which("docker-compose", path=self.variables["PATH"]),
                        "docker-compose is missing; run ./dev install release")
        self.write(".env", "export OF_DOT='Qz9Mark a'\nIN_LINE=Qz9Markb # a comment\n")
        self.write("prod.env", "OF_FILE=Qz9Markc\n")
        line = ("echo $$A $$PW $$OF_FILE ${IN_LINE} $$OWN ${DSN}; cat /run/secrets/key; "
                + SERVICE_FAILS)
        self.write("compose.yaml", "# YAML includes JSON.\n" + self.project(
            command=["sh", "-c", line], env_file="prod.env",
            environment=["A=pg://me:${OF_DOT}@db", "PW", "OWN=http://app:80/own"]))
        self.sim("compose.yaml", "--faults=none", "--time=1", code=VIOLATION)
        self.assertEqual(self.log("app"),
                         "${A} ${PW} ${OF_FILE} ${IN_LINE} http://app:80/own ${DSN}\n${key}\n")
        self.assert_has_no_hash(".env", "prod.env", "key.txt")

    def test_payloads_shrunk_runs_and_all_that_replay_prints(self):
        self.toy(f'setup() {{ {PRINTS}; touch journal; }}\n'
                 'ready() { bash -c "echo $PW >/dev/tcp/$HOST/7000"; }')
        self.variables["BUG"] = "loses-tail"
        self.plumbline("sim", *ALONE, "--faults=power-loss", "--seeds=20", "--max-failures=1",
                       "--jobs=1", "--explain=30", "--ledger=out/ledger.db", code=VIOLATION)
        self.assertTrue(list(self.folder.glob("out/runs/*/shrunk.json")))
        self.assertIn("${PW}", self.assert_replays("--strace=n1", "--grep=write"))
        self.assertIn("PW=${PW}", self.plumbline("replay", self.saved_run(), "--until=0.5s",
                                                 "--exec", "n1", "env"))
        self.assert_has_no_hash()

    def test_a_node_in_lockstep(self):
        self.write("node.py", "import json, os, sys" + NODE + "print(SAID)")
        self.assertIn("${HOOK}", self.sim(*ECHO, "--lockstep", code=USAGE))

    def test_real_hosts(self):
        if os.geteuid() != 0:
            self.skipTest("hosts need root")
        self.write("s.sh", f"start() {{ env; {PRINTS}; exec sleep 99; }}\n{CLIENT}")
        self.plumbline("real", "--server=s.sh", "--nodes=1", "--clients=1", "--faults=none",
                       "--time=1", "--seed=1", "--out=out", code=VIOLATION)
        self.assertIn("UNNAMED=${UNNAMED}", self.log("n1"))


support.main("plumbline")
