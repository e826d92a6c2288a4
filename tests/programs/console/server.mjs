// Real processes of plumbd. The first argument of the program is the build directory.
import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { setTimeout as pause } from "node:timers/promises";

export const BUILD = resolve(process.argv[2]);
export const PACKAGES = join(BUILD, "real/console/page/node_modules");
export const ADMIN = "the-administrators-secret";
export const FOLDER = mkdtempSync(join(tmpdir(), "console-"));
const PATIENCE_MS = 180_000;

const running = new Set();
export const killAll = () => Promise.all([...running].map((server) => server.kill()));
process.on("exit", () => {
  killAll();
  rmSync(FOLDER, { recursive: true, force: true, maxRetries: 10 });
});

/** Repeats `look` until it finds something. */
export async function until(look, describe = () => look) {
  for (const end = Date.now() + PATIENCE_MS; Date.now() < end; await pause(40)) {
    const found = await look();
    if (found) return found;
  }
  assert.fail(`never happened: ${await describe()}`);
}

/** Returns nothing if the port is taken. */
async function listenOn(port) {
  const listener = createServer().listen(port, "127.0.0.1").unref();
  return (await once(listener, "listening").catch(() => undefined)) && listener;
}

/**
 * An odd port between those that tests/support and the kernel choose. This process listens on the even port before it
 * until it exits, so that no other test takes the port while its node is down.
 */
export const freePort = () =>
  until(async () => {
    const port = 2 * randomInt(31_100 / 2, 32_700 / 2) + 1;
    const trial = (await listenOn(port - 1)) && (await listenOn(port));
    return trial && new Promise((done) => trial.close(() => done(port)));
  });

// In keys and values, each character is one byte.
const BASE64 = ["key", "value", "name", "prefix", "separator", "text", "after", "next"];
const converting = (from, to) => (name, value) =>
  BASE64.includes(name) && typeof value === "string" ? Buffer.from(value, from).toString(to) : value;
export const utf8 = (text) => Buffer.from(text).toString("latin1");

class Server {
  authorization = `Bearer ${ADMIN}`;

  constructor(kind, port, command) {
    this.origin = `http://127.0.0.1:${port}`;
    this.namespace = kind === "controller" ? "app" : "";
    this.command = [...command, `--listen=127.0.0.1:${port}`, `--data=${FOLDER}/${port}`];
  }

  async start() {
    // Without a PATH, the program finds no Node.
    this.process = spawn(this.command[0], this.command.slice(1), { cwd: FOLDER, env: { ...process.env, PATH: "" } });
    this.ended = once(this.process, "close");
    running.add(this);
    let log = "";
    this.process.stderr.on("data", (text) => (log += text));
    assert.match(`${await Promise.race([once(this.process.stdout, "data"), this.ended])}`, /^ready/, log);
  }

  kill(signal = "SIGKILL") {
    running.delete(this);
    this.process.kill(signal);
    return this.ended;
  }

  /** Repeats the request while there is no leader. */
  http(method, path, body, headers = {}) {
    return until(async () => {
      const options = { method, agent: false, headers: { authorization: this.authorization, ...headers } };
      const [response] = await once(request(this.origin + path, options).end(body), "response");
      const answer = {
        status: response.statusCode,
        headers: response.headers,
        body: Buffer.concat(await response.toArray()),
      };
      return answer.status !== 503 && answer;
    });
  }

  post(name, members = {}, headers = {}) {
    const namespace = ["namespaces", "ranking"].includes(name) ? undefined : this.namespace;
    return this.http(
      "POST",
      `/kv-store/api/${name}`,
      JSON.stringify({ namespace, ...members }, converting("latin1", "base64")),
      headers,
    );
  }

  async ask(name, members, headers) {
    const { status, body } = await this.post(name, members, headers);
    assert.equal(status, 200, `${name}: ${body}`);
    return JSON.parse(body, converting("base64", "latin1"));
  }

  async put(key, value, { namespace = this.namespace, ...rest } = {}) {
    return (await this.ask("write", { namespace, writes: [{ key, value, ...rest }] })).revision;
  }

  async putAll(keys, namespace = this.namespace) {
    for (let at = 0; at < keys.length; at += 128) {
      await this.ask("write", { namespace, writes: keys.slice(at, at + 128).map((key) => ({ key, value: "v" })) });
    }
  }

  get = (key) => this.ask("entry", { key });

  /** Returns the secret. */
  async grant(name, rights) {
    const secret = name.padEnd(16, "-");
    assert.equal((await this.http("PUT", `/v1/tokens/${name}`, JSON.stringify({ secret, rights }))).status, 204);
    return secret;
  }
}

export async function startMembers(
  kind,
  count,
  { flags = [], tokens = false, program = join(BUILD, "bin/plumbd") } = {},
) {
  const command = [program, ...(["map", "mvcc"].includes(kind) ? ["replica", `--store=${kind}`] : [kind]), ...flags];
  if (tokens) {
    writeFileSync(join(FOLDER, "secret"), ADMIN);
    command.push("--admin-token-file=secret");
  }
  for (let node = 1; node <= count; node++) command.push(`--peer=${node}=127.0.0.1:${await freePort()}`);
  const servers = [];
  for (let node = 1; node <= count; node++) {
    const control = kind === "partition" ? [`--listen-control=127.0.0.1:${await freePort()}`] : [];
    servers.push(new Server(kind, await freePort(), [...command, ...control, `--node=${node}`]));
  }
  await Promise.all(servers.map((server) => server.start()));
  return servers;
}

/** An MVCC store whose user ann has the role `team`. A permission is [type, key, end]. */
export async function startWithAccounts(...permissions) {
  const server = await start("mvcc", { flags: ["--bcrypt-cost=4"] });
  const call = async (path, members) => {
    const { status, body } = await server.http("POST", `/v3/auth/${path}`, JSON.stringify(members));
    assert.equal(status, 200, `${path}: ${body}`);
  };
  const range = (key, end = "") => ({ key: btoa(key), range_end: btoa(end) });
  const tokenOf = (name) => `${plumbctl(server, "token", `--user=${name}:pass`)}`.trim();
  const permit = (permType, ...keys) => call("role/grant", { name: "team", perm: { permType, ...range(...keys) } });
  const revoke = (...keys) => call("role/revoke", { role: "team", ...range(...keys) });
  server.authorization = "";
  for (const [user, role] of Object.entries({ root: "root", ann: "team" })) {
    await call("user/add", { name: user, password: "pass" });
    await call("role/add", { name: role });
    await call("user/grant", { user, role });
  }
  for (const permission of permissions) await permit(...permission);
  await call("enable", {});
  server.authorization = tokenOf("root");
  return { server, permit, revoke, ann: tokenOf("ann") };
}

export async function joinRing(member) {
  const flags = [`--join-to=${member.origin}`, `--listen-peers=127.0.0.1:${await freePort()}`];
  const server = new Server("ring", await freePort(), [member.command[0], "ring", ...flags]);
  await server.start();
  return server;
}

export const plumbctl = (server, ...words) =>
  execFileSync(join(BUILD, "bin/plumbctl"), [...words, `--servers=${server.origin}`, "--timeout=60"]);

/** Adds node 2 to a map with one member. */
export async function startLearner(leader) {
  const peer = `2=127.0.0.1:${await freePort()}`;
  const servers = `--servers=${new URL(leader.origin).host}`;
  execFileSync(join(BUILD, "bin/plumbctl"), ["members", "add", peer, "--learner", servers, "--timeout=60"]);
  await leader.kill();
  leader.command.push(`--peer=${peer}`);
  await leader.start();
  const shared = leader.command.filter((word) => !/^--(node|listen|data)=/.test(word));
  const learner = new Server("map", await freePort(), [...shared, "--node=2", "--join", "--replica=2"]);
  await learner.start();
  return learner;
}

export const start = async (kind, options) => (await startMembers(kind, 1, options))[0];
