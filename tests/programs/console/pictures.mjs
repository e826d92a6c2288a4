// Saves a picture of each view: node pictures.mjs BUILD FOLDER [KEYS_OF_THE_LARGE_STORE]
import { mkdirSync, writeFileSync } from "node:fs";
import { Browser } from "../../reports/pages/browser.mjs";
import { keyOf, startLarge } from "./large.mjs";
import { Page } from "./page.mjs";
import { killAll } from "./server.mjs";
import { visitCluster, visitKeys, visitPartitions, visitRing } from "./views.mjs";

const folder = process.argv[3];
const size = Number(process.argv[4] ?? 1_000_000);

async function save(name, page) {
  await page.run(() => document.activeElement.blur());
  for (const width of [375, 1280]) {
    await page.tab.size(width, width < 800 ? 1400 : 800);
    for (const scheme of ["dark", "light"]) {
      await page.tab.media({ "prefers-color-scheme": scheme });
      await page.settles();
      writeFileSync(`${folder}/${name}-${scheme}-${width}.png`, await page.tab.screenshot());
    }
  }
}

mkdirSync(folder, { recursive: true });
const browser = new Browser("chromium");
try {
  await visitKeys(browser, save);
  await visitCluster(browser, save);
  await visitRing(browser, save);
  await visitPartitions(browser, save);
  const page = await Page.open(browser, await startLarge("mvcc", size));
  await page.click(keyOf(size / 10, size).replace(/\/.*/, "/"));
  await page.sees("user-");
  await save("large", page);
  await page.close();
  console.log(`The pictures are in ${folder}.`);
} finally {
  await browser.close();
  await killAll();
}
