// The page shows nothing old as current, and says what is wrong once: node current_test.mjs BUILD
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { Browser } from "../../reports/pages/browser.mjs";
import { Page } from "./page.mjs";
import { killAll, start, startMembers, startWithAccounts } from "./server.mjs";

const browser = new Browser("chromium");
after(() => browser.close());
afterEach(killAll);

const FOUND = ".matches a > .name";

test("a search follows changes, also in a new namespace and after its first matches", async () => {
  const server = await start("controller");
  await server.putAll(["old-1", ...Array.from({ length: 101 }, (_, n) => `many/${100 + n}`)]);
  const page = await Page.open(browser, server);
  await page.fill("Search keys", "-1");
  await page.click("Search");
  await page.lists(FOUND, ["old-1"]);
  await server.put("old-1", undefined, { delete: true });
  await server.put("new-1", "v", { namespace: "added" });
  await page.lists(FOUND, ["new-1"]);
  await page.click("Pause");
  await server.put("paused-1", "v");
  await page.sees("1 change while paused");
  assert.deepEqual(await page.texts(FOUND), ["new-1"]);
  await page.click("Refresh");
  await page.lists(FOUND, ["new-1", "paused-1"]);
  await page.click("Resume");
  await page.fill("Search keys", "many");
  await page.click("Search");
  await page.click("Next matches");
  await page.lists(FOUND, ["many/200"]);
  await server.put("many/201", "v");
  await page.lists(FOUND, ["many/200", "many/201"]);
  await page.close();
});

for (const kind of ["map", "ring", "partition"]) {
  test(`a ${kind} shows the other value after a conflict, and later changes by itself`, async () => {
    const server = await start(kind);
    await server.put("k", "origin");
    const page = await Page.open(browser, server);
    await page.edit("k", "mine");
    await page.click("Pause");
    await server.put("k", "theirs");
    await page.click("Save");
    await page.sees("Their change");
    await page.click("Cancel");
    await page.sees("Edit");
    assert.deepEqual(await page.texts("pre"), ["theirs"]);
    await page.click("Resume");
    for (const key of ["l", "m"]) {
      await server.put(key, "v");
      await page.wait(async () => (await page.texts(".key-link")).includes(key), key);
    }
    await page.lists("header .badge", ["Polling"]);
    await page.close();
  });
}

test("the badge says within 4 s of the page's clock that the node is silent", async () => {
  const server = await start("mvcc");
  const page = await Page.open(browser, server);
  await page.lists("header .badge", ["Live"]);
  server.process.kill("SIGSTOP");
  // The page may also be waiting for an earlier answer already.
  await Promise.race([page.asks("overview"), page.sees("Not live")]);
  const expired = new Promise((done) =>
    browser.listeners.add(({ method }) => method === "Emulation.virtualTimeBudgetExpired" && done()),
  );
  await page.tab.send("Emulation.setVirtualTimePolicy", { policy: "advance", budget: 3000 });
  await expired;
  assert.deepEqual(await page.texts("header .badge"), ["Not live"]);
  await page.close();
});

test("a pause holds the view of the cluster, and a lost majority is reported once", async () => {
  const servers = await startMembers("mvcc", 2);
  await servers[0].put("k", "v");
  const page = await Page.open(browser, servers[0], "#/cluster");
  await page.sees("2 of 2");
  await page.sees("Recent events");
  await page.click("Pause");
  await page.settles();
  const held = await page.texts("main");
  await page.asks("cluster", 3);
  assert.deepEqual(await page.texts("main"), held);
  await page.click("Resume");

  await page.edit("k", "mine");
  await servers[1].kill();
  await page.sees("This node is not ready.");
  await page.click("Save");
  await page.sees("Your input is kept.");
  await page.asks("changes", 2);
  await page.lists(".alert strong", ["This node is not ready.", "The store cannot answer now."]);
  await page.lists("header .badge", ["Not live"]);
  await page.close(/50[34]/);
});

test("a long key leaves its value on the first screen", async () => {
  const server = await start("mvcc");
  const key = "long".repeat(1500);
  await server.put(key, "the value");
  const page = await Page.open(browser, server, `#/key?name=${key}`);
  await page.sees("the value");
  for (const size of [
    [1366, 768],
    [390, 768],
  ]) {
    await page.tab.size(...size);
    assert(await page.with("Edit", (one) => one.getBoundingClientRect().bottom < innerHeight));
  }
  await page.click("The whole key");
  await page.sees(key);
  await page.close();
});

test("a user sees the keys of its rights, and is offered only what it may do", async () => {
  const { server, ann, permit, revoke } = await startWithAccounts(["READ", "team/", "team0"]);
  await server.putAll(["private", "team/a", "team/own/b"]);
  const page = await Page.open(browser, server);
  await page.signIn(ann);
  await page.lists(".row", ["team/2 keys"]);
  await page.sees("Only the keys that you may read");
  await page.click("team/");
  await page.sees("Export");
  assert.doesNotMatch(await page.text(), /New key|Import|Delete|private/);

  await permit("READWRITE", "team/own/", "team/own0");
  await page.sees("New key");
  await page.edit("team/own/b", "mine");
  await page.click("Save");
  await page.sees("Saved as revision");
  await page.go("key", "team/a");
  await page.lists("pre", ["v"]);
  assert.doesNotMatch(await page.text(), /Edit|Delete/);

  await revoke("team/", "team0");
  await page.sees("lacks the permission to read all keys of this request");
  await page.settles();
  await revoke("team/own/", "team/own0");
  await page.sees("lacks the permission to read any key");
  await page.lacks("own/");
  await page.close(/403/);

  const later = await Page.open(browser, server);
  await later.fill("Token", ann);
  await later.click("Sign in");
  await later.sees("user ann lacks the permission to read any key");
  assert.doesNotMatch(await later.text(), /revoked/);
  await later.close();
});

test("a reader of a controller is offered no write, and a failed read mentions no input", async () => {
  const server = await start("controller", { tokens: true });
  await server.put("k", "the value");
  const page = await Page.open(browser, server, "#/key?ns=app&name=k");
  await page.signIn(await server.grant("user", [{ namespace: "app", read: true }]));
  await page.sees("the value");
  assert.doesNotMatch(await page.text(), /New key|Import|Edit/);
  await server.grant("user", [{ namespace: "empty", read: true, write: true }]);
  await page.sees("You do not have the right");
  await page.sees("New key");
  assert.doesNotMatch(await page.text(), /Loading|input/);
  await page.close(/403/);
});
