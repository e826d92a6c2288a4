// Reads the pages of real campaigns as a person does: node readers_test.mjs PLUMBLINE FOLDER stores|programs
// The campaigns stay in FOLDER.
import assert from "node:assert/strict";
import { cpSync, readFileSync, renameSync } from "node:fs";
import { join, relative, resolve } from "node:path";
import { after, before, describe, test } from "node:test";
import { pathToFileURL } from "node:url";
import { Browser, Tab } from "./browser.mjs";
import {
  COMMIT,
  crashCommand,
  Place,
  SERVICES,
  SOURCE,
  writeComposeFile,
  writeShortLeaseScenario,
} from "./campaigns.mjs";
import { DiagramPage } from "./diagram_page.mjs";

const [plumbline, folder] = process.argv.slice(2, 4).map((path) => resolve(path));
const LAPTOP = { width: 1366, height: 768 };
const PHONE = { width: 390, height: 844 };
const browser = new Browser("chromium");
after(() => browser.close());

const newPlace = (name) => new Place(plumbline, join(folder, name));

/** `where` is a path or an address. The links to other pages of FOLDER work. */
async function read(where, size, use) {
  const page = new DiagramPage();
  const url = where.startsWith("file:") ? where : pathToFileURL(where).href;
  page.tab = await Tab.open(browser, url, { ...size, allows: ({ request }) => request.url.startsWith("file:") });
  try {
    await page.wait(() => page.run(() => document.querySelector("#diagram-period")?.textContent !== ""), "a diagram");
    await page.settles();
    const result = await use(page);
    assert.deepEqual(page.tab.complaints, []);
    return result;
  } finally {
    await page.run(() => localStorage.clear());
    await page.tab.close();
  }
}

async function follow(page, link, file) {
  assert(
    await page.run((text) => [...document.links].some((one) => one.textContent === text), link),
    `no link ${link}`,
  );
  await page.click(link);
  const hasArrived = (end) => location.pathname.endsWith(end) && document.readyState === "complete";
  await page.wait(() => page.run(hasArrived, file).catch(() => false), file);
}

/** The text that is completely in the window, and that no frame clips. */
const firstScreen = (page) =>
  page.run(() => {
    const texts = [];
    const walker = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
    for (let node; (node = walker.nextNode());) {
      const range = document.createRange();
      range.selectNode(node);
      const box = range.getBoundingClientRect();
      const frames = [".scroll", "svg"].map((one) => node.parentElement.closest(one)?.getBoundingClientRect());
      const isInside = (frame) => !frame || (box.left >= frame.left - 1 && box.right <= frame.right + 1);
      const isShown = node.parentElement.checkVisibility() && box.width > 0 && box.bottom <= innerHeight;
      if (isShown && frames.every(isInside)) texts.push(node.data);
    }
    return texts.join(" ").replace(/\s+/g, " ");
  });

/** The words of tables that are broken over two lines or lie beside the window, and the rows of many lines. */
async function unreadableInTables(page) {
  await page.run(() => document.querySelectorAll("details").forEach((one) => (one.open = true)));
  for (let frame = 0; frame < 3; frame++) await page.settles();
  return page.run(() => {
    const found = document.documentElement.scrollWidth > innerWidth ? ["the page"] : [];
    for (const table of document.querySelectorAll("table")) {
      for (const cell of [...table.rows].slice(0, 40).flatMap((row) => [...row.cells])) {
        for (const node of [...cell.childNodes].filter((one) => one.data && cell.checkVisibility())) {
          for (const { 0: word, index } of node.data.matchAll(/\b\w{2,20}\b/g)) {
            const range = document.createRange();
            range.setStart(node, index);
            range.setEnd(node, index + word.length);
            const boxes = range.getClientRects();
            if (boxes.length > 1 || boxes[0]?.right > innerWidth) found.push(`${table.caption.textContent}: ${word}`);
          }
        }
      }
    }
    return found.slice(0, 10);
  });
}

const emptyTables = (page) =>
  page.run(() =>
    [...document.querySelectorAll("table")].filter((one) => one.rows.length < 2).map((one) => one.caption.textContent),
  );

/** The page and the terminal both match each of `facts`. */
async function assertTested(place, told, file, facts) {
  await read(place.path(file), LAPTOP, async (page) => {
    const screen = await firstScreen(page);
    for (const text of [screen, told]) for (const fact of facts) assert.match(text, fact);
    assert.deepEqual(await emptyTables(page), []);
    assert.deepEqual(await page.texts(".banner").then((all) => all.filter((text) => /100|restart/.test(text))), []);
  });
}

function testStores() {
  describe("a passing campaign of all stores", () => {
    const place = newPlace("pass");
    let told;
    before(() => (told = place.shell("plumbline sim --seeds 5")));

    test("names its seeds, checks and faults, and what never ran", async () => {
      const { scenarios, faults, tested } = JSON.parse(readFileSync(place.path("out/suite.json")));
      const all = Object.keys(
        JSON.parse(readFileSync(place.path("out/campaigns.jsonl"), "utf8").split("\n")[0]).scenarios,
      );
      const [commonest] = Object.entries(faults).sort((a, b) => b[1].struck - a[1].struck);
      await assertTested(place, told, "out/suite.html", [
        /seeds:? +0x1 to 0x5/,
        /checks:? .*invariants of Raft/s,
        /checks:? .*linearizability/s,
        new RegExp(`faults:? +${commonest[0]} \\(${commonest[1].struck}\\)`),
        new RegExp(`never ran:? +${all.length - 5} of ${all.length} scenarios,? \\d+ of \\d+ kinds of faults`),
      ]);
      assert.deepEqual([...tested.scenarios_never_run, ...Object.keys(scenarios)].sort(), all);
      assert(
        tested.faults_never_struck.some((kind) => !(kind in faults)),
        "a kind that was never drawn",
      );
      const page = readFileSync(place.path("out/suite.html"), "utf8");
      for (const name of [...tested.scenarios_never_run, ...tested.faults_never_struck]) {
        assert(page.includes(name), name);
      }
    });

    test("has readable tables on a phone", () =>
      read(place.path("out/suite.html"), PHONE, async (page) => {
        assert.deepEqual(await unreadableInTables(page), []);
        const rowHeight = (table) =>
          document.querySelector(table).offsetHeight / document.querySelector(table).rows.length;
        assert((await page.run(rowHeight, "#probes table")) < 50);
      }));

    test("keeps a filter in its address", async () => {
      const shown = () =>
        [...document.querySelectorAll("#probes tbody tr")].filter((row) => row.checkVisibility()).length;
      const [url, count] = await read(place.path("out/suite.html"), LAPTOP, async (page) => {
        await page.run(() => document.querySelector("#probes details")?.setAttribute("open", ""));
        await page.fill("Show rows that contain: ", "raft.");
        await page.wait(() => page.run(() => location.hash.includes("raft.")), "the filter in the address");
        return [await page.run(() => location.href), await page.run(shown)];
      });
      assert(count > 0);
      await read(url, LAPTOP, async (page) => assert.equal(await page.run(shown), count));
    });
  });

  describe("a stale read", () => {
    const place = newPlace("stale");
    let run, seed, original, shrunk;
    const witnessOf = (name) =>
      JSON.parse(readFileSync(place.path(`${run}/${name}verdict.json`))).reports.find((one) => one.witness?.length)
        .witness;
    before(() => {
      writeShortLeaseScenario(place);
      const told = place.shell("plumbline sim lease.json --seeds 50 --jobs 1 --max-failures 1 --explain 600", 1);
      [, run, seed] = told.match(/replay (out\/runs\/drifting-lease-(0x\w+))/);
      [original, shrunk] = [`${run}/report.html`, `${run}/shrunk/report.html`].map(place.path);
    });

    test("has its operations and its fault on the first screen", async () => {
      for (const [file, name] of [
        [original, ""],
        [shrunk, "shrunk/"],
      ]) {
        const screen = await read(file, LAPTOP, firstScreen);
        for (const number of witnessOf(name)) assert.match(screen, new RegExp(`#${number} \\w+\\(`));
        assert.match(screen, /partition of n1/);
      }
    });

    test("draws a successful operation of the witness as other successful ones", () =>
      read(original, LAPTOP, async (page) => {
        await page.click("Whole run");
        await page.run(() => document.getElementById("diagram-clients").click());
        await page.settles();
        const [witness, other] = await page.run(() =>
          [".call-ok.proves", ".call-ok:not(.proves)"].map((one) => getComputedStyle(document.querySelector(one)).fill),
        );
        assert.equal(witness, other);
        assert.match(`${await page.texts("#diagram-legend")}`, /border marks the witness/);
      }));

    test("has readable tables on a phone, and a figure that opens on the wrong answer", async () => {
      await read(shrunk, { ...PHONE, height: 3000 }, async (page) => {
        await page.settles();
        assert.match(await firstScreen(page), /✖ #\d+ get/);
        assert.deepEqual(await unreadableInTables(page), []);
      });
      await read(place.path("out/suite.html"), PHONE, async (page) =>
        assert.deepEqual(await unreadableInTables(page), []),
      );
    });

    test("leaves no gap for the key of a finding that has none", () =>
      read(original, LAPTOP, async (page) => assert.match(await page.text(), /invalid \S*revisions: /)));

    test("links the campaign, the original and the shrunk run", () =>
      read(shrunk, LAPTOP, async (page) => {
        assert.match(await firstScreen(page), /Shrunk run/);
        await follow(page, "Original run", original);
        await follow(page, "Shrunk run", shrunk);
        await follow(page, "Campaign", "out/suite.html");
        await follow(page, seed, original);
      }));

    test("keeps the theme on the next page, also without a storage", () =>
      read(place.path("out/suite.html"), LAPTOP, async (page) => {
        const theme = () => page.run(() => document.documentElement.dataset.theme);
        await page.click("☾ dark");
        await page.run(() => localStorage.clear());
        await follow(page, seed, original);
        assert.equal(await theme(), "dark");
        await read(shrunk, LAPTOP, async (next) => assert.deepEqual(await next.texts("#theme"), ["☀ light"]));
      }));

    test("keeps the view, the selection, the search and the check boxes in its address", async () => {
      const stateOf = async (page) => [
        await page.period(),
        await page.details(),
        await page.valueOf("Search"),
        await page.run(() => document.getElementById("diagram-squeeze").checked),
      ];
      const [url, state] = await read(shrunk, LAPTOP, async (page) => {
        assert.equal(await page.run(() => location.hash), "");
        await page.click("squeeze time");
        await page.fill("Search", "n2 append");
        await page.press("Enter");
        await page.click("Zoom in");
        await page.settles();
        const isCurrent = () => location.hash.includes("search") && `#${address.values}` === location.hash;
        await page.wait(() => page.run(isCurrent), "the view in the address");
        return [await page.run(() => location.href), await stateOf(page)];
      });
      await read(url, LAPTOP, async (page) => assert.deepEqual(await stateOf(page), state));
      const damaged = `${pathToFileURL(shrunk)}#view=x-Infinity&select=constructor-1&squeeze=%&theme=<b>`;
      await read(damaged, LAPTOP, async (page) => assert((await page.labels(".step-number")).includes("1")));
    });

    async function find(page, query) {
      await page.fill("Search", query);
      await page.press("Enter");
      assert.doesNotMatch(`${await page.texts("#diagram-found")}`, /^0 /, query);
      return page.details();
    }

    test("finds an operation by its words, and a step by its text", () =>
      read(shrunk, LAPTOP, async (page) => {
        assert.match(await find(page, "get w1k1"), /get\(w1k1/);
        assert.match(await find(page, "reaches the probe"), /^n1 at/);
        await find(page, "lease");
        assert.match(await page.details(), /lease/);
      }));

    test("finds a probe without a story, and an operation by its number", () =>
      read(original, LAPTOP, async (page) => {
        assert.match(await find(page, "read_by_lease"), /raft.read_by_lease/);
        const numbers = await page.texts("#operations td:first-child");
        assert(numbers.length > 10, "#1 must be the beginning of another number");
        for (const number of [1, 2, numbers.at(-1)]) {
          assert.match(await find(page, `#${number}`), new RegExp(`^#${number} of`));
          assert.deepEqual(await page.texts("#diagram-found"), ["1 of 1"]);
        }
      }));

    test("takes keys after a click on a button of the diagram", () =>
      read(shrunk, LAPTOP, async (page) => {
        await page.click("Zoom in");
        const [from, to] = await page.period();
        await page.press("w");
        const [first, last] = await page.period();
        assert(last - first > to - from);
      }));

    test("has copy buttons that become ready again", () =>
      read(original, LAPTOP, async (page) => {
        const [before] = await page.texts("button.copy");
        await page.clickOn("button.copy");
        await page.wait(async () => (await page.texts("#said"))[0] !== "", "a copy");
        await page.wait(async () => (await page.texts("button.copy"))[0] === before, "the button's first text");
      }));

    test("has commands that work in a downloaded artifact", async () => {
      const reader = newPlace("download");
      writeShortLeaseScenario(reader);
      const artifact = reader.path("it's a #1 $HOME 100%");
      cpSync(place.path("out"), artifact, { recursive: true });
      for (const file of ["out/suite.html", `${run}/report.html`, `${run}/shrunk/report.html`]) {
        const commands = new Set(
          await read(join(artifact, relative("out", file)), LAPTOP, (page) => page.texts(".command code")),
        );
        assert(commands.size > 0, `${[...commands]}`);
        for (const command of commands) assert.match(reader.shell(command, 1), /linearizab/);
        if (!file.includes("shrunk"))
          assert([...commands].some((one) => one.includes(`--seed ${seed}`) && one.includes(COMMIT)));
      }
    });
  });
}

function testPrograms() {
  const toy = join(SOURCE, "examples/servers/toy/server.sh");
  const passes = {
    "--server": [
      `sim --server ${toy} --workload set --nodes 1 --time 2 --seeds 1 --faults kill`,
      [/seeds:? +0x1\b/, /checks:? .*liveness/, /faults:? +kill \(\d+\)/, /never ran:? +\d+ of \d+ kinds of faults/],
    ],
    "--bin": [
      `sim --bin ${join(SOURCE, "examples/programs/node.py")} -w broadcast --faults none --time 1 --seeds 1`,
      [/seeds:? +0x1\b/, /checks:? .*set/, /faults:? +none/, /never ran:? +(\d+) of \1 kinds of faults/],
    ],
    "--run": [
      "sim --run true --seeds 3 --faults none",
      [/seeds:? +0x1 to 0x3/, /checks:? +exit status 0/, /never ran:? .*preempt/],
    ],
  };
  for (const [mode, [words, facts]] of Object.entries(passes)) {
    test(`a pass of ${mode} says what was tested`, async () => {
      const place = newPlace(mode.slice(2));
      await assertTested(place, place.shell(`plumbline ${words}`), "out/suite.html", facts);
    });
  }

  test("a pass of a Compose file says what was tested", async () => {
    const place = newPlace("compose");
    writeComposeFile(place);
    const told = place.shell("plumbline sim compose.json --faults pause --time 3 --seeds 1");
    await assertTested(place, told, "out/suite.html", [/checks:? +liveness/, /faults:? +pause \(\d+\)/, /never ran/]);
  });

  test("a pass of crash points has the words of its mode", async () => {
    const place = newPlace("durable");
    const told = place.shell(crashCommand(place, true));
    await assertTested(place, told, "out/crash/suite.html", [
      /checks:? +crash-consistency/,
      /faults:? +a loss of power at (\d+) of \1 crash points/,
      /\d+ disks/,
    ]);
    await read(place.path("out/crash/suite.html"), LAPTOP, async (page) =>
      assert.doesNotMatch(await page.text(), /none struck|seed|simulated/i),
    );
  });

  test("a crash point with long paths has the missing sync and its lanes on the first screen", async () => {
    const place = newPlace("lost");
    const [, run] = place.shell(crashCommand(place, false), 1).match(/replay: +plumbline replay (\S+)\/run.json/);
    renameSync(place.path("out"), place.path("moved"));
    const commands = await read(place.path(`${run.replace("out", "moved")}/report.html`), LAPTOP, async (page) => {
      const screen = await firstScreen(page);
      assert.match(screen, /an fsync of .* would have saved/);
      assert.match(screen, /segment-000001 \S*segment-000002 acknowledgements/);
      assert.doesNotMatch(screen, /\+0x.*The calls of each file/);
      return page.texts(".command code");
    });
    assert.match(place.shell(commands.find((one) => one.endsWith("--disk disk"))), /wrote the disk/);
  });

  test("a note's command for a core file works in a moved folder", async () => {
    const place = newPlace("signal");
    place.shell("plumbline sim --run 'kill -SEGV $$' --seed 1 --explain 0 || mv out moved");
    const notes = await read(place.path("moved/suite.html"), LAPTOP, (page) => page.texts(".banner"));
    const [command] = `${notes}`.match(/plumbline replay \S+ --core n1/);
    assert.match(place.shell(`${command} || true`), /gdb/);
  });

  describe("a service that fails two seconds after a loss of power", () => {
    const place = newPlace("services");
    const file = place.path("out/runs/compose-commands-0x1/report.html");
    before(() => {
      writeComposeFile(place);
      place.shell("plumbline sim compose.json --faults power-loss --time 6 --seeds 1 --explain 0", 1);
    });

    test("has its whole name on its lane", async () => {
      for (const size of [LAPTOP, PHONE]) {
        await read(file, size, async (page) => {
          assert.equal((await page.labels(".name.node")).join(""), `${SERVICES.join("")}script`);
          assert.deepEqual(await page.labels(".name.client"), [], "clients that do nothing");
          const isClipped = (name) => name.getBBox().x < 0;
          assert(!(await page.run(`() => [...document.querySelectorAll(".name")].some(${isClipped})`)));
        });
      }
    });

    test("has that fault on the first screen, and in the first view of the diagram", () =>
      read(file, LAPTOP, async (page) => {
        assert.match(`${await page.labels()}`, /fault 1: power-loss/);
        assert.match(await firstScreen(page), /power-loss of payment-validator.* loses .*votes/);
      }));
  });
}

({ stores: testStores, programs: testPrograms })[process.argv[4]]();
