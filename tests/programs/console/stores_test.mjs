// The keys of the stores without a history, and the warning in every view: node stores_test.mjs BUILD
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { Browser } from "../../reports/pages/browser.mjs";
import { Page } from "./page.mjs";
import { ADMIN, killAll, start, startMembers, utf8 } from "./server.mjs";

const browser = new Browser("chromium");
after(() => browser.close());
afterEach(killAll);

const KEYS = Array.from({ length: 250 }, (_, n) => `${"az"[n % 2]}/${n}`);
const FLAGS = { map: [], partition: ["--split-at=m"], ring: [`--api-key=${ADMIN}`] };

for (const [kind, flags] of Object.entries(FLAGS)) {
  test(`the keys of a ${kind} are listed, found, edited and deleted at any node`, async () => {
    const [first, second] = await startMembers(kind, 2, { flags });
    await first.putAll(KEYS);
    const page = await Page.open(browser, second);
    if (kind === "ring") await page.signIn(ADMIN);
    await page.sees("Next keys");
    const listed = await page.texts(".key-link");
    await page.click("Next keys");
    await page.wait(async () => (await page.texts(".key-link")).length === 50);
    assert.deepEqual([...listed, ...(await page.texts(".key-link"))].sort(), KEYS.toSorted());
    await page.fill("Prefix", "z/249");
    await page.lists(".key-link", ["z/249"]);

    await page.click("z/249");
    await page.click("Edit");
    await page.fill("Value", "mine");
    await first.put("z/249", "theirs");
    await page.click("Save");
    await page.sees("the key has changed since you opened it");
    assert.equal((await first.get("z/249")).value, "theirs");
    await page.click("Replace theirs with mine");
    await page.sees("Saved");
    assert.equal((await first.get("z/249")).value, "mine");

    await page.fill("Search keys", "MINE");
    await page.click("In values");
    await page.sees("1 found · searched 250 of 250 keys");
    await page.click("Delete");
    await page.sees("This cannot be undone.");
    await page.click("Delete");
    await page.sees("This key has no value");
    assert((await first.get("z/249")).deleted);
    await page.close();
  });

  test(`a ${kind} refuses other websites, and changes by a read-only console`, async () => {
    const server = await start(kind, { flags: [...flags, "--console=read-only"] });
    assert.equal((await server.post("list", {}, { origin: "https://example.org" })).status, 403);
    assert.equal((await server.post("write", { writes: [{ key: "k", value: "v" }] })).status, 403);
    const stranger = await server.post("overview", {}, { authorization: "Bearer wrong" });
    assert.equal(stranger.status, kind === "ring" ? 401 : 200);
    assert.equal((await server.http("GET", "/")).headers.location, "/kv-store");
  });
}

test("each view warns of a dead member, until it is back", async () => {
  const servers = await startMembers("controller", 3);
  await servers[0].put(utf8("👨‍👩‍👧 a\u200db"), "v");
  const page = await Page.open(browser, servers[0]);
  await page.fill("Search keys", "A");
  await page.click("Search");
  await page.lists(".matches a", ["app", "app › 👨‍👩‍👧 a‹E2›‹80›‹8D›b"]);
  await servers[2].kill();
  for (const view of ["Keys", "Changes", "Statistics", "Cluster"]) {
    await page.click(view);
    await page.lists("h1", [view]);
    await page.sees("Node 3 does not answer.");
  }
  await servers[2].start();
  await page.lacks("does not answer");
  await page.close(/503/);
});
