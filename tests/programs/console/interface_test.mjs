// The page's files and its interface, without a browser: node interface_test.mjs BUILD
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { copyFileSync } from "node:fs";
import { afterEach, test } from "node:test";
import { gunzipSync } from "node:zlib";
import { pageOf } from "./children.mjs";
import { below, oneOf, someOf } from "./random.mjs";
import {
  BUILD,
  FOLDER,
  killAll,
  start,
  startLearner,
  startMembers,
  startWithAccounts,
  until,
  utf8,
} from "./server.mjs";

afterEach(killAll);

async function allPages(server, name, members, headers) {
  const pages = [];
  do pages.push(await server.ask(name, { ...members, after: pages.at(-1)?.next }, headers));
  while (pages.at(-1).next !== undefined);
  return pages;
}

for (const kind of ["controller", "mvcc"]) {
  test(`${kind}: tree, list, search and changes have each key once`, async () => {
    const server = await start(kind);
    const pieces = [..."ab/0", ...(kind === "mvcc" ? "\0\xff" : ["\x7f", utf8("ÿ")])];
    const written = [...new Set(Array.from({ length: 3500 }, () => someOf(pieces, 8)))];
    let position = await server.ask("changes");
    await server.putAll(written);
    const changed = [];
    do {
      position = await server.ask("changes", { revision: position.revision, skip: position.skip });
      changed.push(...position.items.map(({ key }) => key));
    } while (position.more);
    assert.deepEqual(changed.sort(), written.sort());

    await server.put("b-late", "v");
    await allPages(server, "delete-prefix", { prefix: "b", revision: position.revision });
    const keys = [...written.filter((key) => key[0] !== "b"), "b-late"].sort();
    const keysOf = async (...asked) =>
      (await allPages(server, ...asked)).flatMap(({ items }) => items.map(({ key }) => key));
    assert.deepEqual(await keysOf("list", { values: true }), keys);
    assert.deepEqual(await keysOf("list", { revision: position.revision }), written);
    assert.deepEqual(
      await keysOf("search", { text: "A/" }),
      keys.filter((key) => key.includes("a/")),
    );
    for (let i = 0; i < 60; i++) {
      const [prefix, separator] = [oneOf(["", someOf(pieces, 2)]), oneOf(["", someOf(pieces, 1), someOf(pieces, 2)])];
      const skip = below(pageOf(keys, { prefix, separator, skip: 0 }, 1).total + 2);
      const { total, before, items } = await server.ask("children", { prefix, separator, skip });
      assert.deepEqual({ total, before, items }, pageOf(keys, { prefix, separator, skip }, 200));
    }
  });

  test(`${kind}: long keys make short pages, and wrong requests change nothing`, async () => {
    const server = await start(kind);
    const { revision } = await server.ask("changes");
    await server.putAll(Array.from({ length: 20 }, (_, i) => `${i}`.padEnd(4096, "x")));
    for (const [name, members] of [["children"], ["list"], ["search"], ["changes", { revision }]]) {
      const { length } = (await server.post(name, members)).body;
      assert(length > 4096 && length <= 64 << 10, name);
    }
    const good = { key: "k", value: "v" };
    for (const wrong of [
      { ifRevison: 1 },
      { ifRevision: -1 },
      { key: "" },
      { key: "k" },
      { delete: true },
      { ttl: 1e18 },
      { keepTtl: true },
    ]) {
      assert.equal((await server.post("write", { writes: [good, { ...good, key: "other", ...wrong }] })).status, 400);
    }
    for (const body of ["", "[]", "{}", '{"writes": [1]}', "[".repeat(20_000) + "]".repeat(20_000)]) {
      assert.equal((await server.http("POST", "/kv-store/api/write", body)).status, 400);
    }
    const foreign = { origin: "http://other.example" };
    for (const headers of [foreign, { ...foreign, host: "other.example" }]) {
      assert.equal((await server.post("write", { writes: [good] }, headers)).status, 403);
    }
    assert.equal((await server.ask("changes")).revision, revision + 1);
  });

  test(`${kind}: a read-only console refuses each change (R-plum-69)`, async () => {
    const server = await start(kind, { flags: ["--console=read-only"] });
    assert.equal((await server.post("write", { writes: [{ key: "k", value: "v" }] })).status, 403);
    assert.equal((await server.post("delete-prefix", { revision: 9 })).status, 403);
    assert.equal((await server.http("POST", "/plumbctl/v1/write", "{}", { origin: server.origin })).status, 403);
    assert.equal((await server.ask("children")).total, 0);
    const put = JSON.stringify({ namespace: server.namespace, writes: [{ key: btoa("k"), value: "" }] });
    assert.equal((await server.http("POST", "/plumbctl/v1/write", put)).status, 200, "other clients still write");
  });
}

test("the statistics keep no name that a key cannot have", async () => {
  const server = await start("controller");
  assert.equal((await server.post("entry", { key: "x".repeat(4097) })).status, 413);
  assert.equal((await server.post("entry", { key: "\xff" })).status, 400);
  assert.deepEqual((await server.ask("ranking")).mostRead, []);
});

test("the history of an etcd key ends at the compaction, and its lease stays", async () => {
  const server = await start("mvcc");
  for (const key of "kkok") await server.put(key, "v", { ttl: 500 });
  await server.put("k", "w", { ifRevision: 5, keepTtl: true });
  assert((await server.get("k")).leftMs > 0);
  assert.deepEqual((await server.ask("ranking")).mostWritten[0], { namespace: "", key: "k", count: 4 });
  const patience = ["--dial-timeout=60s", "--command-timeout=60s"];
  execFileSync("etcdctl", ["--endpoints", server.origin, ...patience, "compact", "4"]);
  assert.deepEqual(
    (await server.ask("history", { key: "k" })).items.map(({ revision }) => revision),
    [6, 5, 3],
  );
  assert.equal((await server.ask("entry", { key: "k", revision: 3 })).value, "v");
  assert.equal((await server.post("entry", { key: "k", revision: 2 })).status, 410);
  assert((await server.ask("changes", { revision: 2 })).reset);
});

test("a token learns nothing of other namespaces (R-plum-64)", async () => {
  const server = await start("controller", { tokens: true });
  for (const namespace of ["app", "secret"]) await server.put("k", "v", { namespace });
  const reader = { authorization: `Bearer ${await server.grant("reader", [{ namespace: "app", read: true }])}` };
  const [key, writes] = ["k", [{ key: "k", value: "w" }]];
  const changes = { write: { writes }, "delete-prefix": { revision: 9 } };
  const reads = {
    children: {},
    list: {},
    search: {},
    entry: { key },
    history: { key },
    changes: {},
    compare: { writes },
  };
  for (const [name, members] of Object.entries({ ...reads, ...changes })) {
    assert.equal((await server.post(name, members, reader)).status, name in reads ? 200 : 403, name);
    assert.equal((await server.post(name, { ...members, namespace: "secret" }, reader)).status, 403, name);
    assert.equal((await server.post(name, members, { authorization: "" })).status, 401, name);
  }
  for (const [name, members] of [["namespaces"], ["ranking"], ["changes", { namespace: "", revision: 0 }]]) {
    const { body } = await server.post(name, members, reader);
    assert(body.includes("app") && !body.includes("secret"), name);
  }
  assert.equal((await server.post("cluster", {}, { authorization: "" })).status, 401);
});

test("an MVCC user gets the keys of its permissions, and learns nothing of others", async () => {
  const { server, ann } = await startWithAccounts(
    ["READWRITE", "a/", "a0"],
    ["READ", "a/b", "aa"],
    ["READ", "b"],
    ["WRITE", "b/", "b0"],
    ["READ", "bb", "\0"],
  );
  const as = { authorization: ann };
  const { revision } = await server.ask("changes");
  const pieces = [..."ab/0\0\xff"];
  const all = [...new Set(["b", "a/a", "aa", ...Array.from({ length: 2500 }, () => someOf(pieces, 8))])].sort();
  await server.putAll(all);
  await server.put("aa", "written most");
  const keys = all.filter((key) => (key >= "a/" && key < "aa") || key === "b" || key >= "bb");
  for (let i = 0; i < 60; i++) {
    const [prefix, separator] = [oneOf(["", someOf(pieces, 2)]), oneOf(["", someOf(pieces, 1)])];
    const skip = below(pageOf(keys, { prefix, separator, skip: 0 }, 1).total + 2);
    const { total, before, items } = await server.ask("children", { prefix, separator, skip }, as);
    assert.deepEqual({ total, before, items }, pageOf(keys, { prefix, separator, skip }, 200));
  }
  const keysOf = ({ items }) => items.map(({ key }) => key);
  assert.deepEqual((await allPages(server, "search", {}, as)).flatMap(keysOf), keys);
  const changes = [{ revision, more: true, items: [] }];
  for (let [at] = changes; at.more; changes.push(at))
    at = await server.ask("changes", { revision: at.revision, skip: at.skip }, as);
  assert.deepEqual(changes.flatMap(keysOf), keys);
  assert.equal((await server.ask("namespaces", {}, as)).items[0].keys, keys.length);
  const { mostWritten } = await server.ask("ranking", {}, as);
  assert(mostWritten.length > 0 && mostWritten.every(({ key }) => keys.includes(key)));

  const writing = (...names) => ({ writes: names.map((key) => ({ key, value: "w" })) });
  for (const [name, allowed, ...refused] of [
    ["entry", { key: "b" }, { key: "aa" }, { key: "aa", revision: revision + 1 }, { key: "b/" }],
    ["history", { key: "b" }, { key: "aa" }],
    ["list", { prefix: "a/" }, { prefix: "a" }, {}],
    ["changes", { prefix: "a0" }, { prefix: "b" }],
    ["compare", writing("b"), writing("b", "aa")],
    ["write", writing("a/a"), writing("a/a", "b"), writing("b/")],
    ["delete-prefix", { prefix: "a/", revision }, { prefix: "a0", revision }, { revision }],
  ]) {
    await server.ask(name, allowed, as);
    for (const members of refused) assert.equal((await server.post(name, members, as)).status, 403, name);
  }
});

for (const kind of ["mvcc", "map"]) {
  test(`${kind}: the search ignores the case of all letters`, async () => {
    const server = await start(kind);
    await server.putAll([utf8("émile"), utf8("ΟΔΟΣ"), "\xc3É"]);
    await server.put("k", "\xff" + utf8("Привет"));
    for (const [text, key] of [
      [utf8("ÉMILE"), utf8("émile")],
      [utf8("οδος"), utf8("ΟΔΟΣ")],
      [utf8("пРИВЕТ"), "k"],
      ["\x9f\xce\x94", utf8("ΟΔΟΣ")],
    ]) {
      const { items } = await server.ask("search", { text, values: true });
      assert.deepEqual(items, [{ key, inValue: key === "k" }]);
    }
  });
}

test("the program alone serves the page, in at most 80 KiB", async (context) => {
  copyFileSync(`${BUILD}/bin/plumbd`, `${FOLDER}/plumbd`);
  const server = await start("map", { program: `${FOLDER}/plumbd` });
  const page = await server.http("GET", "/kv-store");
  assert.match(page.headers["content-security-policy"], /^default-src 'none'(; [a-z-]+ '(self|none|script)')+$/);
  let bytes = page.body.length;
  for (const [, path] of `${page.body}`.matchAll(/(?:href|src)="(.*?)"/g)) {
    const { body } = await server.http("GET", path);
    assert(gunzipSync(body).length > 0);
    bytes += body.length;
  }
  context.diagnostic(`the files have ${bytes} bytes`);
  assert(bytes > page.body.length && bytes <= 80 << 10);
});

test("--console off serves neither page nor interface", async () => {
  const server = await start("controller", { flags: ["--console=off"] });
  assert.equal((await server.http("GET", "/kv-store")).status, 404);
  assert.equal((await server.post("children")).status, 404);
});

test("another member continues the changes, and the last one reports the cluster", async () => {
  const [first, second, third] = await startMembers("controller", 3, { tokens: true });
  const { revision } = await first.ask("changes");
  const waiting = first.post("changes", { prefix: "other", revision, waitMs: 30_000 }).catch(() => {});
  await until(async () => (await second.post("write", { writes: [{ key: "k", value: "v" }] })).status === 200);
  assert.deepEqual(await first.kill("SIGTERM"), [0, null]);
  await waiting;
  assert.equal((await third.ask("changes", { revision })).items[0].key, "k");
  await second.kill();
  await until(async () => (await third.ask("cluster")).leader === 0);
  assert((await third.ask("info")).admitted);
  assert.deepEqual(
    (await third.ask("cluster")).members.map((member) => "role" in member),
    [false, false, true],
  );
});

test("a learner reports no leader once that has stopped", async () => {
  const leader = await start("map");
  const learner = await startLearner(leader);
  await until(async () => {
    const cluster = await learner.ask("cluster");
    return cluster.leader === 1 && cluster.members[1]?.applied > 0;
  });
  await leader.kill();
  assert.equal((await learner.ask("cluster")).leader, 0);
});
