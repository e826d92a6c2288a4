"""workflow_test.py PLUMBLINE: runs the job of `plumbline new --compose`, with a mock of Docker."""

import json
import pathlib
import re
import shutil
import subprocess

import yaml

import support
from harness.cores.inspected import USAGE, VIOLATION, Case
from support.images import Store, entry, sha256, symlink, tar

WORKFLOW = ".github/workflows/plumbline.yml"
PINNED = "team/db:16@sha256:" + sha256(b"of the registry")
FAILS = ("""echo '{"antithesis_assert": {"id": "is wrong", "condition": false}}' """
         ">>$$ANTITHESIS_OUTPUT_DIR/sdk.jsonl; exec /bin/sleep 99")
# Like Compose, it names the project after its folder, unless a file has a name.
DOCKER = r"""#!/bin/bash
echo "$*" >>$ENGINE/calls
case $* in
  *--help) echo --format ;;
  *" config "*)
    mapfile -t files < <(grep -oP -- '--file \K\S+' <<<"$*" || echo "$PWD/$COMPOSE_FILE")
    folder=$(basename "$(dirname "${files[-1]}")")
    jq -s --arg folder "$folder" '{name: $folder} + add' "${files[@]}" ;;
  *" build") cp "$ENGINE/built" "$ENGINE/$(jq -r .name "$3")-app" ;;
  "pull "*) cp "$ENGINE/registry-${2%%[:/]*}" "$ENGINE/${2##*/}" ;;
  "save -o "*) cp "$ENGINE/${4##*/}" "$3" ;;
  *) exit 1 ;;
esac
"""


class Workflow(Case):
    def setUp(self):
        super().setUp()
        self.top, self.engine = self.folder, self.folder / "engine"
        self.folder = self.top / "shop"
        for path in (self.engine, self.folder / "inner"):
            path.mkdir(parents=True)
        self.write("test.yaml", json.dumps({"services": {
            "app": {"build": {"context": "."}, "labels": {"plumbline.upgrade": "next:2"},
                    "command": ["/bin/sh", "-c", FAILS]},
            "db": {"image": PINNED, "command": ["/bin/sleep", "999"]}}}))

    def prepare_engine(self):
        quick = f'#!/bin/sh\nexec {support.given.plumbline} "$@" --explain=0 --progress=none'
        for name, text in (("docker", DOCKER), ("plumbline", quick)):
            (self.engine / name).write_text(text, "utf-8")
            (self.engine / name).chmod(0o755)
        box = pathlib.Path("/bin/busybox").read_bytes()
        layer = tar(entry("bin/sh", box, mode=0o755), symlink("bin/sleep", "sh"))
        for file, name in (("built", "shop-app:latest"), ("registry-next", "next:2"),
                           ("registry-team", None)):
            store = Store()
            (self.engine / file).write_bytes(
                store.save(name, name and store.image([layer], Env=[f"OF={file}"]),
                           None if name else store.image([layer])).archive())
        self.variables.update(PATH=f"{self.engine}:/usr/bin:/bin", ENGINE=str(self.engine),
                              XDG_CACHE_HOME=str(self.top / "unpacked"))

    def run_job(self, commit):
        """Plays the steps after the installation. Returns what Docker has had to do."""
        checkout, temporary = self.top / commit / "shop", self.top / commit / "temp"
        shutil.copytree(self.folder, checkout)
        temporary.mkdir()
        (self.engine / "calls").write_text("")
        workflow = yaml.safe_load(self.read(WORKFLOW))
        variables = {**self.variables, **workflow["env"], "SEEDS": "1", "GITHUB_SHA": commit,
                     "RUNNER_TEMP": temporary, "GITHUB_OUTPUT": temporary / "output"}
        known = {"runner.temp": temporary, "github.sha": commit, "env.FILE": variables["FILE"]}
        steps, statuses = workflow["jobs"]["seeds"]["steps"], []
        for step in steps[[one.get("id") for one in steps].index("list"):]:
            given = {name: re.sub(r"\$\{\{ (.*?) }}", lambda found: str(known[found[1]]), str(text))
                     for name, text in step.get("with", {}).items()}
            action, cached = step.get("uses", ""), self.top / "cache" / given.get("key", "")
            if "run" in step:
                statuses.append(subprocess.run(
                    ["bash", "-eo", "pipefail", "-c", step["run"]], cwd=checkout, env=variables,
                    check=False, stdout=subprocess.DEVNULL).returncode)
                known["steps.list.outputs.pulled"] = (temporary / "output").read_text().strip()
            elif "cache/restore" in action:
                known[f"steps.{step['id']}.outputs.cache-primary-key"] = given["key"]
                if cached.exists():
                    shutil.copytree(cached, given["path"])
            elif "cache/save" in action:
                shutil.copytree(given["path"], cached, dirs_exist_ok=True)
            elif given["name"] == "plumbline-replay":
                subprocess.run(f"tar -cf {self.top}/artifact.tar {' '.join(given['path'].split())}",
                               shell=True, cwd=checkout, check=True)
        self.assertEqual(statuses, [0, 0, VIOLATION])
        shutil.rmtree(self.top / commit)
        calls = (self.engine / "calls").read_text().splitlines()
        return [word for call in calls for word in call.split() if word in ("build", "pull")]

    def test_the_job_caches_its_images_and_its_artifact_replays_in_another_folder(self):
        self.prepare_engine()
        self.plumbline("new", ".", "--compose", "test.yaml")
        self.assertEqual([self.run_job(digit * 40) for digit in "aba"],
                         [["build", "pull", "pull"], ["build"], []])
        self.folder = self.folder.rename(self.top / "elsewhere")
        subprocess.run(["tar", "-xf", self.top / "artifact.tar"], cwd=self.folder, check=True)
        shutil.rmtree(self.top / "unpacked")
        (run,) = self.folder.glob("out/runs/*")
        self.assertIn("identical", self.plumbline("replay", run, code=VIOLATION))

    def test_new_changes_nothing_that_exists(self):
        self.write("inner/compose.yaml", "")
        self.assertIn("is outside of inner",
                      self.plumbline("new", "inner", "--compose", "test.yaml", code=USAGE))
        self.plumbline("new", ".", "--compose", "inner/compose.yaml", "--archive", "a://b")
        self.assertIn(WORKFLOW + " exists",
                      self.plumbline("new", ".", "--compose", "test.yaml", code=USAGE))
        self.assertRegex(self.read(WORKFLOW),
                         r"(?s)'a://b' }}\n  FILE: 'inner/compose.yaml'\n.* inner/images/\*.tar\n")


support.main("plumbline")
