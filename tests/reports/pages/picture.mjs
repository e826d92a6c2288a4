// Saves the top of the report of the README's failure: node picture.mjs PLUMBLINE FILE
import {spawnSync} from "node:child_process";
import {mkdtempSync, rmSync, writeFileSync} from "node:fs";
import {tmpdir} from "node:os";
import {join, resolve} from "node:path";
import {fileURLToPath, pathToFileURL} from "node:url";
import {Browser, Tab} from "./browser.mjs";

const SCENARIO = new URL("../../../scenarios/suites/control/drifting-lease.json", import.meta.url);
const WIDTH = 1080;

/** @type {(program: string, folder: string) => URL} */
function writeReport(program, folder) {
  const words = ["sim", fileURLToPath(SCENARIO), "--seed", "1", "--out", "out/bug"];
  const {status, error, stderr} = spawnSync(program, words, {cwd: folder});
  if (status !== 1) {
    throw new Error(`no violation; ${program} exited with status ${status}: ${error ?? stderr}`);
  }
  return pathToFileURL(join(folder, "out/bug/runs/drifting-lease-0x1/report.html"));
}

/** @type {(report: URL) => Promise<Buffer>} */
async function takePicture(report) {
  const browser = new Browser("chromium");
  try {
    const tab = await Tab.open(browser, report.href, {width: WIDTH});
    await tab.send("Emulation.setScrollbarsHidden", {hidden: true});
    // The picture ends after the first diagram.
    const height = await tab.run(
        () => document.querySelectorAll("#wrong h3")[1].getBoundingClientRect().top);
    await tab.size(WIDTH, Math.floor(height));
    return await tab.screenshot();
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
