// A click writes only what the user has aimed at: node clicks_test.mjs BUILD
import assert from "node:assert/strict";
import { after, afterEach, test } from "node:test";
import { Browser } from "../../reports/pages/browser.mjs";
import { Page } from "./page.mjs";
import { killAll, start } from "./server.mjs";

const browser = new Browser("chromium");
after(() => browser.close());
afterEach(killAll);

const now = (page) => page.run(() => performance.timeOrigin + performance.now());

/**
 * Returns whether the click has got through to the control. It carries its own time, so the speed of the machine does
 * not matter.
 */
async function clickAt(page, name, ms, clickCount = 1) {
  await page.wait(async () => {
    await page.settles();
    const place = await page.with(name, (one) => {
      const own = (window.click = {});
      addEventListener("click", ({ target }) => (own.hasHit = target === one), { capture: true, once: true });
      one.addEventListener("click", () => (own.hasPassed = true));
      one.scrollIntoView({ block: "nearest" });
      const { x, y, width, height } = one.getBoundingClientRect();
      return { x: x + width / 2, y: y + height / 2 };
    });
    for (const type of ["mousePressed", "mouseReleased"]) {
      const event = { type, ...place, button: "left", clickCount, timestamp: ms / 1000 };
      await page.tab.send("Input.dispatchMouseEvent", event);
    }
    return page.run(() => window.click.hasHit);
  }, name);
  return page.run(() => window.click.hasPassed);
}

const isIgnored = async (page, name, ...when) =>
  assert(!(await clickAt(page, name, ...when)), `${name} took the click`);

async function later(page) {
  const ms = (await now(page)) + 600;
  await page.wait(async () => (await now(page)) > ms);
  return ms;
}

/** As a user does, clicks again if a late answer has moved the button. Returns the time of the click that counted. */
const aimAt = (page, name) =>
  page.wait(async () => {
    const ms = await later(page);
    return (await clickAt(page, name, ms)) && ms;
  }, name);

test("a double click on Save does not replace the other client's value", async () => {
  const server = await start("mvcc");
  const page = await Page.open(browser, server);
  await server.put("k", "origin");
  await page.edit("k", "mine");
  await server.put("k", "theirs");
  await page.sees("Save shows both changes");
  const saved = await aimAt(page, "Save");
  await isIgnored(page, "Replace theirs with mine", saved + 150);
  await page.sees("nothing was done");
  // The system may allow much time for a double click.
  await isIgnored(page, "Replace theirs with mine", await later(page), 2);
  assert.equal((await server.get("k")).value, "theirs");

  // The button stays in its place, but is now about another value.
  await server.put("k", "thirds");
  const replaced = await aimAt(page, "Replace theirs with mine");
  await page.sees("thirds");
  await isIgnored(page, "Replace theirs with mine", replaced + 150);
  await aimAt(page, "Cancel");
  await page.lists("pre", ["thirds"]);
  assert.equal(page.tab.requests.filter((url) => url.endsWith("/write")).length, 2);
  await page.close();
});

test("Restore ignores a click when its row has just moved, and names the revision", async () => {
  const server = await start("controller");
  for (const value of ["v1", "v2", "v3", "v4"]) await server.put("k", value);
  const page = await Page.open(browser, server, "#/history?ns=app&name=k");
  await page.sees("Revision 1");
  const restored = await aimAt(page, "Restore revision 2");
  await page.sees("Revision 5");
  await isIgnored(page, "Restore revision 3", restored + 300);

  const changed = await now(page);
  await server.put("k", "other");
  await page.sees("Revision 6");
  await isIgnored(page, "Restore revision 3", changed + 300);
  await aimAt(page, "Restore revision 1");
  await page.sees("Revision 7");
  const { items } = await server.ask("history", { key: "k", values: true });
  assert.equal(items.map(({ value }) => value).join(" "), "v1 other v2 v4 v3 v2 v1");
  await page.sees("Restored revision 1 as revision 7.");
  await page.close();
});

test("the buttons that delete, import and discard ignore a click when they have just appeared", async () => {
  const server = await start("mvcc");
  await server.put("k", "v");
  const page = await Page.open(browser, server);
  async function clickTooEarly(opener, name, text) {
    const opened = await now(page);
    await page.click(opener);
    await page.sees(text);
    await isIgnored(page, name, opened + 150);
  }
  await clickTooEarly("Delete these keys", "Delete 1 key", "Delete 1 key?");
  await page.click("Cancel");
  await page.go("key", "k");
  await clickTooEarly("Delete", "Delete", "Delete this key?");
  await page.click("Cancel");
  for (const name of ["Save", "Cancel"]) {
    await clickTooEarly("Edit", name, "Save");
    await page.click("Cancel");
  }
  await page.go("import");
  await page.fill("Or paste the lines", '{"key": "k", "value": "imported"}');
  await clickTooEarly("Preview", "Import 1 key", "1 changed");
  await aimAt(page, "Import 1 key");
  await page.sees("Imported 1 key.");
  assert.equal((await server.ask("history", { key: "k" })).items.length, 2);
  await page.close();
});
