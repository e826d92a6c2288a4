// Clicks through the diagram of a run: node diagram_test.mjs MAKE_CHECK_PAGES PLUMBLINE FOLDER
// The pages and some screenshots stay in FOLDER. diagram_fixture.h describes the scripted run.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { CONTROL } from "../../programs/console/page.mjs";
import { Browser } from "./browser.mjs";
import { DiagramPage, failingRun } from "./diagram_page.mjs";

const [maker, plumbline, folder] = process.argv.slice(2).map((path) => resolve(path));
const MARKUP = "</script><img src=x>";

const lengthOf = ([from, to]) => to - from;
const arrowsOn = (page) =>
  page.run(() => [...document.querySelectorAll(".shaft")].flatMap((one) => one.getAttribute("d").match(/M/g)).length);

async function opensOnTheFailure(page) {
  const [from, to] = await page.period();
  assert(from <= 0.54 && from > 0.2 && to >= 2.62, `${from} .. ${to}`);
  assert.deepEqual(await page.labels(".step-number"), ["1", "2", "3"]);
  assert.deepEqual(await page.labels(".name"), ["n1", "n2", "n3", "c1"]);
  const labels = await page.labels();
  for (const text of ["leader, term 1", "fault 4: delay n3", "truncating for append", "violation at 2.620000 s"]) {
    assert(labels.includes(text), `${text} is not in ${labels}`);
  }
  assert.match(`${labels}`, /append.*: delayed by fault 4 \(delay\), took 1.4 s/);
  assert.match(await page.details(), /n3 at 2.620000 s.*applies entry 10/);
  assert.doesNotMatch(await page.text(), /needs scripts|Log lines/);
}

async function clicksShowRecordsAndStates(page) {
  await page.clickOn(".mark-sync");
  assert.match(await page.details(), /^n2 at 0.541400 s.*syncs log.*n3snapshot at entry 8/);
  await page.clickOn(".shaft.late");
  assert.match(await page.details(), /from n1 to n3: delayed by fault 4.*0.540000 s .. 1.940000 s/);
  await page.clickOn(".mark-log");
  assert.match(await page.details(), /^n3 at 1.940000 s.*truncating for append.*n3log ends with append/);
  await page.clickOn("#diagram-details button");
  assert.match(await page.details(), /^n1 at 0.540000 s/);
  await page.clickOn(".call-ok");
  assert.match(await page.details(), /^#0 of c1.*put/);
  await page.click("Whole run");
  assert.match(`${await page.labels()}`, /down.*probe.*: lost by fault 1 \(kill\)/);
  await page.clickOn(".mark-crash");
  assert.match(await page.details(), /is killed.*n2down/);
}

async function pointerZoomsAndPans(page) {
  await page.click("squeeze time");
  await page.drag(await page.pointIn("#diagram-overview", 0.4), await page.pointIn("#diagram-overview", 0.6));
  const chosen = await page.period();
  assert(chosen[0] > 0.9 && chosen[1] < 1.6, `${chosen}`);
  await page.click("Zoom in");
  const near = await page.period();
  assert(Math.abs(lengthOf(chosen) / lengthOf(near) - 2) < 0.01);
  const middle = await page.pointIn("#diagram-plot");
  await page.drag(middle, { ...middle, x: middle.x - 200 });
  const later = await page.period();
  assert(later[0] > near[0] && Math.abs(lengthOf(later) - lengthOf(near)) < 1e-5);
  await page.mouse("mouseWheel", { ...middle, button: "none", deltaX: 0, deltaY: 100, modifiers: CONTROL });
  await page.wait(async () => lengthOf(await page.period()) > 1.2 * lengthOf(later));
}

async function keysSelectAndSearch(page) {
  await page.run(() => document.getElementById("diagram-plot").focus());
  await page.press("ArrowLeft");
  assert.match(await page.details(), /^n3 at 1.940000 s/);
  await page.press("ArrowUp");
  assert.match(await page.details(), /^n2 at 2.000000 s/);
  const few = await arrowsOn(page);
  await page.press("h");
  await page.settles();
  assert.equal(await arrowsOn(page), few + 8 * 4, "all rounds of heartbeats but the first");
  await page.press("h");
  await page.press("/");
  await page.type("n2 receives tick");
  await page.lists("#diagram-found", ["9 found"]);
  await page.press("Enter");
  assert.match(await page.details(), /^n2 at 1.800010 s/);
  assert(await page.with("heartbeats (32)", (box) => box.checked), "a hidden match is revealed");
}

async function storyLeadsToItsSteps(page) {
  await page.drag(await page.pointIn("#diagram-overview", 0.05), await page.pointIn("#diagram-overview", 0.1));
  assert.deepEqual(await page.labels(".step-number"), []);
  await page.clickOn('.story [data-step="1"]');
  assert((await page.labels(".step-number")).includes("2"));
  assert.match(await page.details(), /^n3 at 1.940000 s/);
  assert.match(`${await page.texts(".story [aria-current]")}`, /n3 receives it/);
}

async function followsThemeAndWidth(page) {
  const inks = () =>
    page.run(() => [
      getComputedStyle(document.querySelector(".name.node")).fill,
      getComputedStyle(document.body).color,
    ]);
  const before = await inks();
  await page.clickOn("#theme");
  const after = await inks();
  assert.deepEqual([before[0], after[0]], [before[1], after[1]]);
  assert.notEqual(before[0], after[0]);
  await page.run(() => localStorage.clear());
  await page.tab.size(360, 600);
  assert.deepEqual(await page.labels(".step-number"), ["1", "2", "3"]);
  assert(await page.run(() => document.documentElement.scrollWidth <= innerWidth));
}

async function markupStaysText(page) {
  await page.clickOn(".mark-log");
  assert((await page.details()).includes(`truncating for ${MARKUP}`));
  assert((await page.details()).includes(`log ends with ${MARKUP}`));
  assert((await page.labels(".mishap"))[0].startsWith(MARKUP));
  assert.deepEqual(await page.run(() => [document.images.length, document.scripts.length]), [0, 2]);
}

async function hundredThousandEventsMakeFewShapes(page) {
  await page.click("heartbeats (79,996)");
  await page.click("Whole run");
  assert((await page.labels("*")).length < 200);
  assert((await arrowsOn(page)) < 1000);
  await page.fill("Search", "receives tock");
  await page.lists("#diagram-found", ["40,000 found"]);
}

async function cutRunKeepsItsStory(page) {
  assert.match(await page.text(), /too large for one page/);
  assert.deepEqual(await page.labels(".step-number"), ["1", "2", "3"]);
}

async function realRunShowsClientsAndFaults(page) {
  assert.deepEqual(await page.labels(".name"), ["c1"]);
  assert((await page.labels()).includes("fault 4: delay n3"));
  assert.deepEqual(await page.texts(".banner"), []);
}

async function passOpensOnTheWholeRun(page) {
  const [from, to] = await page.period();
  assert(from === 0 && to >= 2.62, `${from} .. ${to}`);
  assert.doesNotMatch(await page.text(), /Failure/);
}

async function emptyRunHasNoLanes(page) {
  await page.click("Zoom in");
  assert.deepEqual(await page.labels(".name"), []);
}

async function factsNeedNoScript(page) {
  await page.run(() => (document.querySelector("#logs details").open = true));
  assert.match(await page.text(), /The whole run.*reached n3 at 1.940 s.*1.940000\s+n3\s+log\s+truncating/s);
  assert.doesNotMatch(await page.text(), /squeeze time/);
}

// The only fault ends seconds before the failure.
function simulateEarlyDelay() {
  rmSync(join(folder, "out/bug"), { recursive: true, force: true });
  const run = failingRun(plumbline, folder, "believed-lock", (scenario) => {
    scenario.workloads[0].operations = 12;
    scenario.faults = [{ id: 4, kind: "delay", at_us: 0, duration_us: 300_000, nodes: [3], amount: 1_400_000 }];
  });
  assert(
    !readFileSync(join(folder, run, "report.html"), "utf8").includes("No fault was active"),
    "No fault was active",
  );
  return `${run}/report`;
}

async function simulatedRunShowsItsLateMessages(page) {
  assert.match(await page.text(), /delay n3 .*It delayed/);
  assert.match(`${await page.labels()}`, /leader, term \d/);
  await page.fill("Search", "n3 delayed by fault 4");
  await page.press("Enter");
  assert.match(await page.details(), /delayed by fault 4.*The nodes afterwards.*term/);
  assert.match(`${await page.labels(".mishap")}`, /delayed by fault 4 \(delay\), took/);
}

execFileSync(maker, [folder, "runs"]);
const simulated = simulateEarlyDelay();
const browser = new Browser("chromium");

async function visit(name, tests, options = {}) {
  const page = await DiagramPage.open(browser, join(folder, `${name}.html`), options);
  if ("dark" in options)
    writeFileSync(join(folder, options.dark ? "dark.png" : "light.png"), await page.tab.screenshot());
  for (const test of tests) {
    await test(page);
    console.log(`ok ${test.name}`);
    if (test !== tests.at(-1)) await page.click("Failure");
  }
  await page.close();
}

try {
  const tour = [
    opensOnTheFailure,
    clicksShowRecordsAndStates,
    storyLeadsToItsSteps,
    keysSelectAndSearch,
    pointerZoomsAndPans,
    followsThemeAndWidth,
  ];
  for (const dark of [false, true]) await visit("late", tour, { dark });
  await visit("late", [factsNeedNoScript], { script: false });
  await visit("markup", [markupStaysText]);
  await visit("long", [hundredThousandEventsMakeFewShapes]);
  await visit("cut", [cutRunKeepsItsStory]);
  await visit("real", [realRunShowsClientsAndFaults]);
  await visit("pass", [passOpensOnTheWholeRun]);
  await visit("empty", [emptyRunHasNoLanes]);
  await visit(simulated, [simulatedRunShowsItsLateMessages]);
} finally {
  await browser.close();
}
