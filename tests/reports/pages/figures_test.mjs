// The texts of a proof's figure fit, as a browser draws them: node figures_test.mjs PLUMBLINE FOLDER
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { Browser, Tab } from "./browser.mjs";
import { Place } from "./campaigns.mjs";

const place = new Place(...process.argv.slice(2, 4).map((path) => resolve(path)));
const browser = new Browser("chromium");
after(() => browser.close());

/** Each transaction misses the append of the next one. */
function writeRing(keys) {
  const line = (type, process) => {
    const steps = [["r", keys[process], type === "ok" ? [] : null], ["append", keys.at(process - 1), 1]];
    return `${JSON.stringify({ type, process, f: "txn", value: steps })}\n`;
  };
  place.write("ring.json", ["invoke", "ok"].flatMap((type) => keys.map((_, i) => line(type, i))).join(""));
  place.shell("plumbline check ring.json --html ring.html", 1);
}

function misfits() {
  const frame = document.querySelector("#why .hero");
  const all = (selector) => [...frame.querySelectorAll(selector)].map((one) => [one, one.getBoundingClientRect()]);
  const meet = (a, b) => a.left < b.right && b.left < a.right && a.top + 2 < b.bottom && b.top + 2 < a.bottom;
  const holds = (a, b) => a.left <= b.left && b.right <= a.right && a.top <= b.top && b.bottom <= a.bottom;
  const [[, figure]] = all("svg");
  const wrong = all("text").filter(
    ([text, box]) =>
      !holds(figure, box) ||
      all(".transaction").some(([, other]) => meet(other, box) && !holds(other, box)) ||
      all("text").some(([other, place]) => other !== text && meet(place, box)),
  );
  const isClipped = frame.scrollHeight > frame.clientHeight;
  return [...wrong.map(([text]) => text.textContent), ...(isClipped ? ["the frame"] : [])];
}

for (const filler of ["segment/", "W", "M@", "ü", "漢"]) {
  test(`keys of 53 characters like ${filler} are whole, and stay in their places`, async () => {
    const keys = [..."abcdefgh"].map((name) => `${"".padEnd(26, filler)}${name}`.padEnd(53, filler));
    writeRing(keys);
    const tab = await Tab.open(browser, pathToFileURL(place.path("ring.html")).href, { width: 1366, height: 768 });
    assert.deepEqual(await tab.run(misfits), []);
    const words = await tab.run(() => [...document.querySelectorAll("#why .hero text")].map((one) => one.textContent));
    for (const key of keys) assert(words.join("").replaceAll(" ", "").includes(`read${key}without`), key);
    await tab.close();
  });
}
