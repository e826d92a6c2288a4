// Saves the manual's pictures of reports: node picture.mjs PLUMBLINE FOLDER
import {execFileSync, spawnSync} from "node:child_process";
import {mkdtempSync, rmSync, writeFileSync} from "node:fs";
import {tmpdir} from "node:os";
import {join, resolve} from "node:path";
import {pathToFileURL} from "node:url";
import {Browser, Tab} from "./browser.mjs";
import {SOURCE} from "./campaigns.mjs";
import {DiagramPage, failingRun} from "./diagram_page.mjs";

const WIDTH = 1180;

/** @type {(program: string, folder: string) => string} */
function writeReport(program, folder) {
  const run = failingRun(program, folder, "drifting-lease");
  execFileSync(program, ["shrink", run], {cwd: folder});
  execFileSync(program, ["why", `${run}/shrunk.json`], {cwd: folder});
  return join(folder, run, "shrunk-why/report.html");
}

/** @type {(report: string) => Promise<Buffer>} */
async function takePicture(report) {
  const browser = new Browser("chromium");
  try {
    const page = await DiagramPage.open(browser, report, {width: WIDTH});
    // From a file, the command would show the temporary folder.
    await page.run(() => {
      const box = document.querySelector(".command");
      box.querySelector("code").textContent = `plumbline replay ${box.dataset.word}`;
    });
    await page.tab.send("Emulation.setScrollbarsHidden", {hidden: true});
    const {y} = await page.pointIn("#diagram-details", 0, 0);
    await page.tab.size(WIDTH, Math.floor(y));
    await page.settles();
    return await page.tab.screenshot();
  } finally {
    await browser.close();
  }
}

/** @type {(program: string, page: string) => Promise<Buffer>} */
async function drawAnomaly(program, page) {
  spawnSync(program, ["check", "docs/examples/old-price.edn", "--level", "snapshot-isolation", "--html", page], {cwd: SOURCE});
  const browser = new Browser("chromium");
  try {
    const tab = await Tab.open(browser, pathToFileURL(page).href, {width: 900});
    const clip = await tab.run(() => document.querySelector("#why svg").getBoundingClientRect().toJSON());
    const {data} = await tab.send("Page.captureScreenshot", {clip: {...clip, scale: 1}, captureBeyondViewport: true});
    return Buffer.from(data, "base64");
  } finally {
    await browser.close();
  }
}

const [program, pictures] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), "report-picture-"));
try {
  writeFileSync(join(pictures, "report.png"), await takePicture(writeReport(resolve(program), folder)));
  writeFileSync(join(pictures, "anomaly.png"), await drawAnomaly(resolve(program), join(folder, "anomaly.html")));
  console.log(`The pictures are in ${pictures}.`);
} finally {
  rmSync(folder, {recursive: true});
}
