// Saves the story and the diagram of the README's failure: node picture.mjs PLUMBLINE FILE
import {execFileSync} from "node:child_process";
import {mkdtempSync, rmSync, writeFileSync} from "node:fs";
import {tmpdir} from "node:os";
import {join, resolve} from "node:path";
import {Browser} from "./browser.mjs";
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

const [program, file] = process.argv.slice(2);
const folder = mkdtempSync(join(tmpdir(), "report-picture-"));
try {
  writeFileSync(file, await takePicture(writeReport(resolve(program), folder)));
  console.log(`The picture is in ${file}.`);
} finally {
  rmSync(folder, {recursive: true});
}
