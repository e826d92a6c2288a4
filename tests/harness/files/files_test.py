"""files_test.py PLUMBLINE [CLASS]: ordinary files are read as their authors meant them."""

import json

import support
from harness.cores.inspected import USAGE, VIOLATION, Case
from support.images import entry, saved, symlink, tar

CALM = ("--faults=none", "--time=1")
FAILS = """echo '{"antithesis_assert": {"id": "shows the logs", "condition": false}}' \
>>$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; exec sleep 1000"""


class WithLog(Case):
    def log(self, name):
        (path,) = self.folder.glob(f"out/runs/*/nodes/{name}.log")
        return path.read_text("utf-8")


class FirstLine(WithLog):
    def printed(self, first_line, commands):
        self.write("server.sh", f"{first_line}\nNODE_NAMES=a\nstart() {{ exit 9; }}\n"
                   f"start_a() {{ {commands}; {FAILS}; }}\n")
        self.sim("--server=server.sh", *CALM, code=VIOLATION)
        return self.log("a")

    def test_bash_runs_its_script(self):
        for line in ("#!/bin/bash", "#! /usr/bin/env bash\r"):
            self.assertEqual(self.printed(line, "if [[ $NODE == 1 ]]; then echo one; fi"), "one\n")

    def test_options_are_obeyed(self):
        commands = 'case $- in *u*) echo strict;; esac; false | true || echo "pipe"'
        self.assertEqual(self.printed("#!/bin/sh -eu", commands), "strict\n")
        self.assertEqual(self.printed("#!/usr/bin/env -S bash -u -o pipefail --", commands),
                         "strict\npipe\n")

    def test_a_program_that_cannot_run_the_functions_is_named(self):
        for line, text in (("#!/usr/bin/env python3", "begins with #!/usr/bin/env python3, but"),
                           ("#!/usr/bin/env", "can only run in sh, bash"),
                           ("#!/no/such/bash", "/no/such/bash: not found")):
            self.write("server.sh", line + "\nstart() { sleep 9; }\nready() { :; }\n")
            self.assertIn(text, self.sim("--server=server.sh", code=USAGE))


class Overrides(WithLog):
    # In place of Compose: the service prints the files that it was made of, and a variable.
    COMPOSE = r"""#!/bin/sh
case $* in *--help) echo --format; exit;; esac
for word; do [ ! -f "$word" ] || names="$names ${word##*/}"; done
sed "s/NAMES/$names $GREETING/" resolved
"""

    def setUp(self):
        super().setUp()
        with open("/bin/busybox", "rb") as file:
            layer = tar(entry("bin/busybox", file.read(), mode=0o755),
                        *(symlink("bin/" + one, "busybox") for one in ("sh", "sleep")))
        (self.folder / "box.tar").write_bytes(saved([layer], ["box:latest"]))
        command = ["sh", "-c", f"echo NAMES; {FAILS}".replace("$", "$$")]
        self.write("resolved", json.dumps(
            {"name": "own", "services": {"one": {"image": "box", "command": command}}}))
        self.write("docker", self.COMPOSE)
        (self.folder / "docker").chmod(0o755)
        self.variables.update(PATH=f"{self.folder}:/usr/bin:/bin", GREETING="7",
                              XDG_CACHE_HOME=str(self.folder / "cache"))
        self.write("compose.override.yaml", "services: {one: {command: $GREETING}}")

    def test_a_default_name_is_merged_and_the_override_is_an_input(self):
        self.write("docker-compose.yml", "services: {}")
        self.sim("docker-compose.yml", *CALM, code=VIOLATION)
        self.assertEqual(self.log("one"), "docker-compose.yml compose.override.yaml 7\n")
        (run,) = self.folder.glob("out/runs/*")
        del self.variables["GREETING"]
        self.assertIn("identical", self.plumbline("replay", run, code=VIOLATION))
        (self.folder / "compose.override.yaml").unlink()
        self.assertIn("compose.override.yaml is no longer read",
                      self.plumbline("replay", run, code=VIOLATION))

    def test_another_name_stands_alone(self):
        del self.variables["GREETING"]
        self.write("test.yaml", "services: {}")
        self.sim("test.yaml", *CALM, code=VIOLATION)
        self.assertEqual(self.log("one"), "test.yaml\n")


class Encodings(WithLog):
    def forms(self, name, text):
        for encoding, end in (("utf-8-sig", "\r\n"), ("utf-8", "\r"), ("utf-16", "\r\n"),
                              ("utf-16-be", "\n")):
            (self.folder / name).write_bytes(text.replace("\n", end).encode(encoding))
            yield encoding

    def test_a_script_and_its_variables(self):
        self.variables["COUNT"] = "7"
        text = f"#!/bin/bash\nNODE_NAMES=a\nstart() {{\necho $'é😀' $COUNT; {FAILS}; }}\n"
        for encoding in self.forms("server.sh", text):
            self.sim("--server=server.sh", *CALM, code=VIOLATION)
            self.assertEqual(self.log("a"), "é😀 7\n", encoding)

    def test_a_scenario_and_accepted_failures(self):
        self.sim("--run=exit 1", "--faults=none", code=VIOLATION)
        (run,) = self.folder.glob("out/runs/*/run.json")
        text = run.read_text("utf-8")
        for _ in self.forms("accepted", f"# é\n{json.loads(text)['identity']} 2999-01-01\n"):
            self.sim("--run=exit 1", "--faults=none", "--accept=accepted")
        for _ in self.forms("scenario.json", json.dumps(json.loads(text)["scenario"], indent=1)):
            self.sim("scenario.json", code=VIOLATION)

    def test_other_encodings_are_refused(self):
        for content in ("{}".encode("utf-32"), b"\xff\xfe{", b"\xff\xfe{\0\0\xdc}\0"):
            (self.folder / "file").write_bytes(content)
            for words in (["file"], ["--server=file"], ["--run=true", "--accept=file"]):
                self.assertIn("is neither UTF-8 nor UTF-16", self.sim(*words, code=USAGE))


if __name__ == "__main__":
    support.main("plumbline")
