// How long the page of a run with over 100,000 events takes to load and to draw: node diagram_bench.mjs BUILD
// It prints the CPU time of the page's main thread beside the elapsed time, which other programs lengthen.
import { mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { Browser } from "../reports/pages/browser.mjs";
import { DiagramPage, failingRun } from "../reports/pages/diagram_page.mjs";

const FRAMES = 40;

// Runs in the page.
async function pressInEachFrame({ keys, frames }) {
  for (let i = 0; i < frames; i++) {
    document.getElementById("diagram-plot").dispatchEvent(new KeyboardEvent("keydown", { key: keys[i % keys.length] }));
    await new Promise(requestAnimationFrame);
  }
}

async function clocksOf(page) {
  const { metrics } = await page.tab.send("Performance.getMetrics");
  return [metrics.find(({ name }) => name === "ThreadTime").value * 1000, await page.run(() => performance.now())];
}

async function measure(page, name, action, times = 1) {
  const before = await clocksOf(page);
  await action();
  await page.settles();
  const [cpu, elapsed] = (await clocksOf(page)).map((after, i) => ((after - before[i]) / times).toFixed(0));
  console.log(`${name.padEnd(40)} ${cpu.padStart(6)} ms CPU ${elapsed.padStart(6)} ms elapsed`);
}

async function measurePage(browser, file) {
  const page = await DiagramPage.open(browser, file, { height: 1200 });
  const loaded = await page.run(() => performance.now());
  const { processInfo } = await browser.send("SystemInfo.getProcessInfo");
  const cpu = Math.max(...processInfo.filter(({ type }) => type === "renderer").map(({ cpuTime }) => cpuTime));
  console.log(`load: ${cpu.toFixed(2)} s CPU of the page's process, ${(loaded / 1000).toFixed(2)} s elapsed`);
  await page.tab.send("Performance.enable");
  const press = (keys, frames) => () => page.run(pressInEachFrame, { keys, frames });
  await measure(page, "frame at the failure", press("ad", FRAMES), FRAMES);
  await page.run(() => document.querySelector("#diagram-clients:not(:checked)")?.click());
  await measure(page, "showing heartbeats", press("h", 1));
  await page.click("Whole run");
  await measure(page, "frame of the whole run, nothing hidden", press("ad", FRAMES), FRAMES);
  await measure(page, "search", () => page.fill("Search", "commit index"));
  await page.close();
}

const folder = mkdtempSync(join(tmpdir(), "diagram-bench-"));
const browser = new Browser("chromium");
try {
  const run = failingRun(resolve(process.argv[2], "bin/plumbline"), folder, "believed-lock", (scenario) => {
    scenario.duration_ms = 230_000;
    scenario.workloads[0].operations = 400;
  });
  const file = join(folder, run, "report.html");
  const { events } = JSON.parse(readFileSync(join(folder, "out/bug/results.jsonl")));
  console.log(`${events} events, page of ${(statSync(file).size / 1e6).toFixed(1)} MB`);
  await measurePage(browser, file);
} finally {
  await browser.close();
  rmSync(folder, { recursive: true });
}
