// What users do with the console, in Chromium against real servers: node browser_test.mjs BUILD
import assert from "node:assert/strict";
import { execSync } from "node:child_process";
import { existsSync, readFileSync, utimesSync, writeFileSync } from "node:fs";
import { after, afterEach, describe, it } from "node:test";
import { Browser, Tab } from "../../reports/pages/browser.mjs";
import { CONTROL, Page } from "./page.mjs";
import { BUILD, FOLDER, killAll, start, until, utf8 } from "./server.mjs";

const browser = new Browser("chromium");
const ROWS = ".row .name";
const shell = (command) => `${execSync(command, { env: { PATH: `${BUILD}/bin` } })}`;

async function open(kind, options) {
  const server = await start(kind, options);
  return { server, page: await Page.open(browser, server) };
}

async function chooseFile(page, path) {
  await page.sees("File of JSON lines");
  const { result } = await page.tab.send("Runtime.evaluate", { expression: "document.querySelector('[type=file]')" });
  await page.tab.send("DOM.setFileInputFiles", { objectId: result.objectId, files: [path] });
  await page.sees("Choose another file");
}

/** Waits until the page shows the new version. */
async function save(page, key, button = "Save") {
  await page.click(button);
  await page.lacks("Cancel");
  const entry = await page.server.get(key);
  await page.sees(`Revision\n${entry.revision}\n`);
  return entry;
}

describe("the console", () => {
  afterEach(killAll);
  after(() => browser.close());

  it("lists namespaces and sorted keys, and hides values (R-plum-67, R-plum-69)", async () => {
    const { server, page } = await open("controller", { flags: ["--console=read-only"] });
    const put = (path) => server.http("PUT", `/v1/kv/${path}`, '{"value": "concealed"}');
    for (const path of ["app/z", "app/log.level", "app/log.file", "jobs/a"]) await put(path);
    await page.sees("2 namespaces · 4 keys");
    await page.click("app");
    await page.lists(".row", ["app3 keys", "log.file", "log.level", "z", "jobs1 key"]);
    await page.fill("Separator", ".");
    await page.lists(ROWS, ["app", "log.", "z", "jobs"]);
    assert.doesNotMatch(await page.text(), /concealed/);
    await page.click("Pause");
    await put("app/new");
    await page.sees("while paused");
    await page.lacks("0 changes");
    await page.click("Refresh");
    await page.click("new");
    await page.sees("concealed");
    assert.doesNotMatch(await page.text(), /New key|Import|Edit|Delete/);
    await page.close();
  });

  it("creates each type, and checks it during typing (R-plum-68)", async () => {
    const { server, page } = await open("controller");
    const cases = [
      ["string", "‹FF›", "größe"],
      ["int", "1.5", "-7"],
      ["double", "1,5", "1e-7"],
      ["bool", "yes", "true"],
      ["bytes", "0", "00 ff"],
    ];
    for (const [type, wrong, right] of cases) {
      await page.go("new", type);
      await page.choose("Type", type);
      if (type === "bytes") await page.click("Hex");
      await page.fill("Value", wrong);
      assert.match(`${await page.texts("#value-error")}`, type === "bytes" ? /two hexadecimal/ : new RegExp(type));
      await page.fill("Value", right);
      const entry = await save(page, type);
      assert.deepEqual([entry.type, entry.value], [type, type === "bytes" ? "\0\xff" : utf8(right)]);
    }
    await page.click("Edit");
    await page.choose("Expires", "after");
    await page.fill("TTL in seconds", "600");
    await save(page, "bytes");
    await page.sees("in 9 min");
    await page.click("Edit");
    assert((await save(page, "bytes")).leftMs < 599_500, "an edit keeps the time of expiry");
    assert.equal((await server.post("write", { writes: [{ key: "k", value: "x", type: "int" }] })).status, 400);
    await page.close();
  });

  for (const kind of ["controller", "mvcc"]) {
    it(`${kind}: imports, searches, exports, deletes a prefix, and watches across a restart`, async () => {
      const { server, page } = await open(kind);
      await page.sees("No keys yet");
      await server.putAll(["a/1", "a/2", "b"]);
      await page.go("import");
      await page.fill("Or paste the lines", '{"key": "a/1", "value": "v"}\n{"key": "x"}');
      await page.click("Preview");
      await page.sees("Line 2");
      writeFileSync(
        `${FOLDER}/lines`,
        '\ufeff{"key":"a/1","value":"v"}\r\n{"key":"a/2","value":"Needle"}\r\n{"key":"a/3","value_hex":"ff"}\r\n',
      );
      await chooseFile(page, `${FOLDER}/lines`);
      await page.click("Preview");
      await page.lists(".columns .field", ["1 newa/3", "1 changeda/2", "1 unchangeda/1"]);
      assert.equal((await server.get("a/2")).value, "v");
      await page.click("Import 2 keys");
      await page.sees("Imported 2 keys.");
      await page.lists(".heading p", [server.namespace ? "1 namespace · 4 keys" : "4 keys"]);

      await page.fill("Search keys", "needle");
      server.process.kill("SIGSTOP");
      for (const name of ["Search", "Stop"]) await page.click(name);
      server.process.kill("SIGCONT");
      await page.click("Continue");
      await page.sees("0 found · searched 4 of 4 keys");
      await page.click("In values");
      await page.lists(".matches a > .name", ["a/2"]);
      await page.click("Close the search");

      await page.click("a/");
      await browser.send("Browser.setDownloadBehavior", { behavior: "allow", downloadPath: FOLDER });
      await page.click("Export");
      await page.click("As a plumbctl command");
      await page.sees("plumbctl export");
      const [file, exported] = [`${FOLDER}/${server.namespace || "keys"}.jsonl`, shell(`${await page.texts("code")}`)];
      assert.match(exported, /"value_hex":"ff"/);
      await until(() => existsSync(file) && `${readFileSync(file)}` === exported);
      await page.click("Delete these keys");
      await page.sees("Delete 3 keys?");
      await server.put("a/late", "v");
      await page.click("Delete 3 keys");
      await page.sees("Deleted 3 keys. Kept 1 key");

      await page.click("Changes");
      const log = "a/3 a/2 a/1 a/late a/3 a/2 b a/2 a/1".split(" ");
      await page.lists(".changes a > .name", log);
      await page.click("Pause");
      // These changes happen while the page has no connection.
      const { allows } = page.tab;
      page.tab.allows = () => false;
      await server.kill();
      await page.sees("The connection to the server is lost.");
      await server.start();
      for (const key of "xy") await server.put(key, "v");
      page.tab.allows = allows;
      await page.sees("2 changes while paused");
      await page.lists(".changes a > .name", log);
      await page.click("Resume");
      await page.lists(".changes a > .name", ["y", "x", ...log]);
      await page.close(/net::ERR_/);
    });
  }

  it("creates, edits, deletes and restores with the keyboard alone", async () => {
    const { server, page } = await open("controller");
    const use = async (name) => {
      await page.tabTo(name);
      await page.press("Enter");
    };
    await page.sees("No keys yet");
    await page.press("n");
    for (const [name, text] of [
      ["Namespace", "app"],
      ["Key", "dir/k"],
      ["Value", "first"],
    ]) {
      await page.tabTo(name);
      await page.type(text);
    }
    await page.press("Enter", CONTROL);
    await page.sees("Edit");
    await page.press("e");
    await page.type(" edit");
    await use("Save");
    await page.lists("pre", ["first edit"]);
    await use("Delete");
    await use("Delete");
    await page.sees("This key has no value");
    await use("History");
    await use("Restore revision 1");
    await page.sees("Restored revision 1 as revision 4.");
    assert.equal((await server.get("dir/k")).value, "first");
    await page.lists(ROWS, ["app", "dir/", "k"]);
    await page.press("/");
    await page.tabTo("Keys");
    for (const key of ["j", "ArrowRight", "Enter"]) await page.press(key);
    await page.lists("pre", ["first"]);
    await page.close();
  });

  it("loses no change when two browsers save one key", async (context) => {
    const { server, page } = await open("mvcc");
    const second = new Browser("chromium");
    context.after(() => second.close());
    const other = await Page.open(second, server);
    await server.put("k", "origin");
    await page.edit("k", "mine");
    await other.edit("k", "theirs");
    await save(other, "k");
    await other.close();
    await page.click("Save");
    await page.lists(".conflict :is(del, ins)", ["origin", "theirs", "origin", "mine"]);
    assert.equal((await server.get("k")).value, "theirs");
    await server.put("k", "third", { ttl: 9000 });
    await page.click("Replace theirs with mine");
    await page.lists(".conflict ins", ["third", "mine"]);
    await page.sees("Expires: in 2 h");
    await page.lists(".conflict pre", ["third", "origin"]);
    assert.equal((await save(page, "k", "Replace theirs with mine")).value, "mine");
    await page.close();
  });

  it("sends no cancelled change, and reports a failure after the user has left its view", async () => {
    const { server, page } = await open("mvcc");
    const clickBeforeAnswer = async (...names) => {
      server.process.kill("SIGSTOP");
      for (const name of names) await page.click(name);
      await page.lacks("Cancel");
      await page.lacks("Preview");
      server.process.kill("SIGCONT");
    };
    await server.put("k", "origin");
    await page.click("Delete these keys");
    await page.sees("Delete 1 key?");
    await clickBeforeAnswer("Delete 1 key", "Cancel");
    await page.sees("Deleted 0 keys.");
    await page.go("key", "k");
    await page.click("Delete");
    await clickBeforeAnswer("Delete", "Cancel");

    await page.edit("k", "mine");
    assert.equal(await server.put("k", "theirs"), 3);
    await clickBeforeAnswer("Save", "Changes");
    await page.sees("Not saved: the key has changed");
    await page.click("Close");

    const [file, line] = [`${FOLDER}/corrected`, '{"key": "k", "value": "imported"}'];
    writeFileSync(file, `\ufeff${line}`, "utf16le");
    utimesSync(file, 1e9, 1e9);
    await page.go("import");
    await chooseFile(page, file);
    await page.click("Preview");
    await page.sees("UTF-16");
    writeFileSync(file, line);
    await page.click("Preview");
    await page.sees("Choose it again.");
    await chooseFile(page, file);
    await page.click("Preview");
    await page.sees("Import 1 key");
    await clickBeforeAnswer("Import 1 key", "Changes");
    await page.sees("The import has stopped after 0 of 1 key.");
    await page.click("Close");
    assert.equal((await server.get("k")).value, "theirs");

    await page.go("new", "other");
    await page.fill("Value", "v");
    await page.loseAnswers();
    await clickBeforeAnswer("Save", "Changes");
    await page.sees("The outcome is unknown.");
    await page.close(/net::ERR_/);
  });

  it("hides a value when rights end, and keeps input through each failure", async () => {
    const { server, page } = await open("controller", { tokens: true });
    const grant = (namespace) => server.grant("user", [{ namespace, read: true, write: true }]);
    await server.put("k", "confidential");
    await page.signIn(await grant("app"));
    await page.go("key", "k");
    await page.sees("confidential");
    await page.click("Pause");
    await grant("other");
    await page.sees("You do not have the right");
    assert.doesNotMatch(await page.text(), /confidential/);
    await grant("app");
    await page.edit("k", "typed");
    await server.http("DELETE", "/v1/tokens/user");
    await page.sees("unknown or revoked");
    assert.deepEqual(await page.texts("textarea, pre"), []);
    await page.signIn(await grant("app"));
    assert.equal(await page.valueOf("Value"), "typed");
    await page.loseAnswers();
    await page.click("Save");
    await page.sees("The outcome is unknown.");
    assert.equal((await server.get("k")).value, "typed");
    await server.kill();
    await page.click("Save");
    await page.sees("The server cannot be reached.");
    assert.equal(await page.valueOf("Value"), "typed");
    await page.close(/status of 40[13]|net::ERR_/);
  });

  it("shows any bytes as text, and changes only those that the user changes", async () => {
    const { server, page } = await open("mvcc");
    const odd = utf8("<img src=x>\u202e'$(x)&#%41\x1b\r") + "\xff";
    await server.put(odd, odd);
    const shown = "<img src=x>‹E2›‹80›‹AE›'$(x)&#%41‹1B›‹0D›‹FF›";
    await page.click(shown);
    await page.click("Text");
    await page.lists(".title h2, pre", [shown, shown]);
    await page.click("Edit");
    await page.fill("Value", "b", "img");
    assert.equal((await save(page, odd)).value, odd.replace("img", "b"));
    const values = { json: '{"old" :1.10,\r\n"n":9007199254740993}\r\n', large: "old".padEnd(1 << 20, "x") };
    for (const [key, value] of Object.entries(values)) {
      await server.put(key, value);
      await page.edit(key, "new", "old");
      assert((await save(page, key)).value === value.replace("old", "new"), key);
    }
    await page.go("new", "-k");
    await page.fill("Value", "it's $HOME\n");
    await page.click("As a plumbctl command");
    await page.sees("plumbctl put");
    await page.with("Copy", (button) => button.focus());
    await page.press("Enter");
    await page.sees("Copied.");
    await browser.send("Browser.grantPermissions", { permissions: ["clipboardReadWrite"] });
    shell(await page.run(() => navigator.clipboard.readText()));
    assert.equal((await server.get("-k")).value, "it's $HOME\n");
    await page.close();
  });

  it("reaches each child by scrolling, and holds no request while it is hidden", async () => {
    const server = await start("mvcc");
    const names = Array.from({ length: 450 }, (_, i) => `${1000 + i}${i % 50 ? "" : "/"}`);
    await server.putAll(
      names.flatMap((name) => (name.endsWith("/") ? [..."abcdefgh"].map((end) => name + end) : name)),
    );
    const page = await Page.open(browser, server);
    await page.sees("8 keys");
    const seen = new Set();
    for (let step = 18; step >= 0; step--) for (const name of await page.scrollTo(step / 18)) seen.add(name);
    assert.deepEqual([...seen].sort(), names);

    const polls = () => page.tab.requests.filter((url) => url.endsWith("/changes")).length;
    const front = await Tab.open(browser, "data:text/html,");
    await until(() => page.run(() => document.hidden));
    const before = polls();
    await server.put("0", "v");
    await server.ask("changes", { revision: (await server.get("0")).revision, waitMs: 500 });
    assert.equal(polls(), before);
    assert.match(await page.text(), /513 keys/);
    await front.close();
    await page.tab.send("Page.bringToFront");
    await page.sees("514 keys");
    await page.close();
  });
});
