// Each view is accessible: node access_test.mjs BUILD
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { Browser } from "../../reports/pages/browser.mjs";
import { PACKAGES, killAll } from "./server.mjs";
import { visitCluster, visitKeys, visitPartitions, visitRing } from "./views.mjs";

const AXE = readFileSync(`${PACKAGES}/axe-core/axe.min.js`, "utf8");
const findings = [];

async function findViolations() {
  const runOnly = ["wcag2a", "wcag2aa", "wcag21a", "wcag21aa", "wcag22aa", "best-practice"];
  const { violations, passes } = await axe.run({ runOnly, preload: false, resultTypes: ["violations"] });
  if (!passes.some(({ id }) => id === "color-contrast")) return ["axe has measured no contrast"];
  return violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html} ${node.failureSummary}`));
}

function findSidewaysScrolling() {
  const scrolls = (one) => one === document.documentElement || getComputedStyle(one).overflowX === "auto";
  return [...document.querySelectorAll("*")]
    .filter((one) => one.scrollWidth > one.clientWidth && scrolls(one))
    .map((one) => `${one.tagName}.${one.className} scrolls sideways`);
}

async function check(name, page) {
  if (!(await page.run(() => "axe" in window))) await page.tab.send("Runtime.evaluate", { expression: AXE });
  const note = async (state, find) =>
    findings.push(...(await page.run(find)).map((text) => `${name}, ${state}: ${text}`));
  await note("light", findViolations);
  await page.tab.media({ "prefers-color-scheme": "dark" });
  await note("dark", findViolations);
  // 1280 by 1024 pixels at 400 %.
  await page.tab.size(320, 256);
  await note("zoomed", findSidewaysScrolling);
  await page.tab.size(1280, 800);
  await page.tab.media({ "prefers-color-scheme": "light" });
}

const browser = new Browser("chromium");
try {
  await visitKeys(browser, check);
  await visitCluster(browser, check);
  await visitRing(browser, check);
  await visitPartitions(browser, check);
} finally {
  await browser.close();
  await killAll();
}
assert.equal(findings.length, 0, findings.join("\n"));
