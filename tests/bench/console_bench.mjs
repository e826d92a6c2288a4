// The console with many keys: node console_bench.mjs BUILD [KEYS]
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { keyOf, startLarge } from "../programs/console/large.mjs";
import { Page } from "../programs/console/page.mjs";
import { below } from "../programs/console/random.mjs";
import { FOLDER, killAll } from "../programs/console/server.mjs";
import { Browser } from "../reports/pages/browser.mjs";

const size = Number(process.argv[3] ?? 1_000_000);
const REPEATS = 10;
const PLACES = 10;
const ROW_PIXELS = 32;

/** Milliseconds of the server's processor time. The kernel counts them in steps of 10. */
async function timeRequest(server, members) {
  const used = () =>
    readFileSync(`/proc/${server.process.pid}/stat`, "ascii")
      .split(" ")
      .slice(13, 15)
      .reduce((sum, ticks) => sum + 10 * ticks, 0);
  const before = used();
  for (let i = 0; i < REPEATS; i++) await server.ask("children", members);
  return (used() - before) / REPEATS;
}

/** The same for counting in a backup, without the start of the program. */
async function timeSqlite(server) {
  writeFileSync(`${FOLDER}/backup.db`, (await server.http("GET", "/v1/backup")).body);
  const input = ".timer on\n" + "SELECT count(*) FROM entries WHERE namespace = 'app';\n".repeat(REPEATS);
  const output = `${spawnSync("sqlite3", [`${FOLDER}/backup.db`], { input }).stdout}`;
  assert(output.startsWith(`${size}\n`), output);
  return [...output.matchAll(/(?:user|sys) ([\d.]+)/g)].reduce((sum, [, seconds]) => sum + 1000 * seconds, 0) / REPEATS;
}

async function timeLevels(server) {
  const sqlite = server.namespace && (await timeSqlite(server));
  if (sqlite) console.log(`  sqlite3 counts the rows: ${sqlite.toFixed(0)} ms (goal: a ratio of at most 3)`);
  for (const [name, members] of Object.entries({
    "100 folders, names only": { separator: "/", namesOnly: true },
    "100 folders with counts": { separator: "/" },
    "one folder with all keys, first page": { prefix: "shard-" },
    "one folder with all keys, last page": { prefix: "shard-", skip: size - 1 },
  })) {
    const ms = await timeRequest(server, members);
    console.log(`  ${name}: ${ms} ms${sqlite ? `, ratio ${(ms / sqlite).toFixed(2)}` : ""}`);
  }
}

/** Drags the scroll bar to the first, the last and random keys, and turns the wheel there. */
async function scrollAround(page) {
  let elements = 0;
  for (const index of [0, size - 1, ...Array.from({ length: PLACES }, () => below(size))]) {
    const keys = (await page.scrollTo(index / (size - 1))).filter((name) => name !== "app");
    const first = index - keys.indexOf(keyOf(index, size));
    assert.deepEqual(
      keys,
      keys.map((_, i) => keyOf(first + i, size)),
    );
    elements = Math.max(elements, await page.run(() => document.querySelectorAll("*").length));
    if (first === 0 || first + keys.length === size) continue;
    await page.tab.send("Input.dispatchMouseEvent", {
      type: "mouseWheel",
      x: 200,
      y: 500,
      deltaX: 0,
      deltaY: ROW_PIXELS,
    });
    await page.wait(async () => (await page.texts(".row .name"))[0] === keys[1]);
  }
  console.log(`  reached ${PLACES + 2} chosen keys by scrolling; at most ${elements} elements (goal: 3000)`);
}

async function searchAll(page) {
  await page.fill("Search keys", keyOf(size - 1, size));
  await page.click("Search");
  await page.sees(`1 found · searched ${size.toLocaleString("en")} of`);
}

const browser = new Browser("chromium");
let largest = 0;
browser.listeners.add(({ method, params }) => {
  if (method === "Network.loadingFinished") largest = Math.max(largest, params.encodedDataLength);
});
try {
  for (const kind of ["controller", "mvcc"]) {
    console.log(`${kind}, ${size} keys`);
    const server = await startLarge(kind, size);
    await timeLevels(server);
    const page = await Page.open(browser, server, `#/folder?ns=${server.namespace}`);
    await page.sees("shard-00/");
    await page.click("List");
    await page.settles();
    await scrollAround(page);
    await searchAll(page);
    await page.close();
    await server.kill();
  }
  console.log(`largest response, the page's files included: ${(largest / 1024).toFixed(1)} KiB (goal: 64)`);
} finally {
  await browser.close();
  await killAll();
}
