// Small campaigns of each mode, made by the real program.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { copyFileSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";

export const SOURCE = fileURLToPath(new URL("../../..", import.meta.url));
export const COMMIT = "0123456789abcdef0123456789abcdef01234567";
export const SERVICES = [1, 2, 3].map((number) => `payment-validator-${number}`);

/** A folder in which `plumbline` is a command. */
export class Place {
  constructor(plumbline, folder) {
    this.folder = folder;
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(join(folder, "bin"), { recursive: true });
    symlinkSync(plumbline, join(folder, "bin/plumbline"));
    symlinkSync(join(SOURCE, "scenarios"), join(folder, "scenarios"));
  }

  path = (name) => join(this.folder, name);

  write(name, text) {
    mkdirSync(dirname(this.path(name)), { recursive: true });
    writeFileSync(this.path(name), text, { mode: 0o755 });
  }

  /** Returns what the line has printed. */
  shell(line, status = 0) {
    const env = {
      PATH: `${this.path("bin")}:/usr/bin:/bin`,
      GIT_CEILING_DIRECTORIES: dirname(this.folder),
      XDG_CACHE_HOME: this.path("cache"),
      GITHUB_SHA: COMMIT,
    };
    const end = spawnSync("sh", ["-c", line], { cwd: this.folder, env, encoding: "utf8" });
    assert.equal(end.status, status, `${line}\n${end.stdout}${end.stderr}`);
    return end.stdout;
  }
}

/** The control drifting-lease with few operations, so that it shrinks quickly. */
export function writeShortLeaseScenario(place) {
  const scenario = JSON.parse(readFileSync(place.path("scenarios/suites/control/drifting-lease.json")));
  Object.assign(scenario, { duration_ms: 16_000, quiet_ms: 6_000 });
  Object.assign(scenario.workloads[0], { clients: 4, operations: 22, think_ms: [100, 500], read_ppm: 700_000 });
  place.write("lease.json", JSON.stringify(scenario));
}

/** Twice appends a line to a file with a long path, and prints it. `isDurable` syncs it first. */
export function crashCommand(place, isDurable) {
  const folder = `$DATA/${"a-folder-of-the-application/".repeat(3)}`;
  const sync = isDurable ? "sync;" : "";
  place.write("work.sh", `for n in 1 2; do echo $n >>${folder}write-ahead-log-segment-00000$n; ${sync} echo $n; done`);
  place.write("check.sh", `for n in $(cat); do grep -q $n ${folder}write-ahead-log-segment-00000$n || exit 1; done`);
  return `plumbline crash --setup 'mkdir -p ${folder}' --run 'sh work.sh' --check 'sh check.sh'`;
}

function packBusyBox(place) {
  mkdirSync(place.path("image/root/bin"), { recursive: true });
  copyFileSync("/bin/busybox", place.path("image/root/bin/busybox"));
  for (const name of ["sh", "sleep", "sync", "test", "touch"])
    symlinkSync("busybox", place.path(`image/root/bin/${name}`));
  execFileSync("tar", ["-cf", "layer.tar", "-C", "root", "."], { cwd: place.path("image") });
  const digest = createHash("sha256")
    .update(readFileSync(place.path("image/layer.tar")))
    .digest("hex");
  const config = { architecture: "amd64", os: "linux", config: { Env: ["PATH=/bin"] } };
  place.write(
    "image/config.json",
    JSON.stringify({ ...config, rootfs: { type: "layers", diff_ids: [`sha256:${digest}`] } }),
  );
  place.write(
    "image/manifest.json",
    JSON.stringify([{ Config: "config.json", RepoTags: ["box:latest"], Layers: ["layer.tar"] }]),
  );
  place.shell("mkdir images && tar -cf images/box.tar -C image manifest.json config.json layer.tar");
}

/**
 * Three services with long names, which write without a sync. A service that has been restarted
 * works for two more seconds, and then exits with an error.
 */
export function writeComposeFile(place) {
  packBusyBox(place);
  place.write(
    "app/serve",
    `if test -e /data/started; then sleep 1; for i in $(busybox seq 25); do echo $i; sleep 0.04; done; exit 3; fi
touch /data/started; sync
while :; do echo vote >>/data/votes; sleep 0.5; done`,
  );
  const service = (name) => ({
    image: "box",
    command: ["sh", "/app/serve"],
    volumes: [
      { type: "bind", source: "./app", target: "/app" },
      { type: "volume", source: name, target: "/data" },
    ],
  });
  const each = (make) => Object.fromEntries(SERVICES.map((name) => [name, make(name)]));
  place.write("compose.json", JSON.stringify({ name: "bank", services: each(service), volumes: each(() => ({})) }));
}
