// The page of a run in Chromium, used with the pointer as a reader uses it.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { Page } from "../../programs/console/page.mjs";
import { Tab } from "./browser.mjs";

/** Runs seed 1 of a scenario of the control suite, after `change` has edited it. Returns the run's directory. */
export function failingRun(plumbline, folder, name, change = () => {}) {
  const scenario = JSON.parse(readFileSync(new URL(`../../../scenarios/suites/control/${name}.json`, import.meta.url)));
  change(scenario);
  writeFileSync(join(folder, `${name}.json`), JSON.stringify(scenario));
  const words = ["sim", `${name}.json`, "--seed", "1", "--out", "out/bug"];
  const { status, error, stderr } = spawnSync(plumbline, words, { cwd: folder });
  assert.equal(status, 1, `no violation: ${error ?? stderr}`);
  return `out/bug/runs/${name}-0x1`;
}

export class DiagramPage extends Page {
  static async open(browser, file, options = {}) {
    const page = new DiagramPage();
    page.tab = await Tab.open(browser, pathToFileURL(file).href, { height: 1500, ...options });
    if (options.script !== false) await page.wait(async () => (await page.labels()).length > 0, "a diagram");
    return page;
  }

  async labels(selector = "text") {
    await this.settles();
    return this.texts(`#diagram-plot ${selector}`);
  }

  /** The first and the last second in the view. */
  async period() {
    await this.settles();
    return (await this.texts("#diagram-period"))[0].split("..").map(parseFloat);
  }

  details = async () => (await this.texts("#diagram-details"))[0];

  /** A point within the box of the element, at these shares of its width and its height. */
  async pointIn(selector, across = 0.5, down = 0.5) {
    // If a frame brings a scroll bar, the next one draws the diagram in its new width.
    await this.settles();
    await this.settles();
    const box = await this.run((one) => document.querySelector(one).getBoundingClientRect().toJSON(), selector);
    return { x: box.x + across * box.width, y: box.y + down * box.height };
  }

  mouse = (type, more) => this.tab.send("Input.dispatchMouseEvent", { type, button: "left", clickCount: 1, ...more });

  async drag(from, to) {
    await this.mouse("mousePressed", from);
    await this.mouse("mouseMoved", { ...to, buttons: 1 });
    await this.mouse("mouseReleased", to);
  }

  async clickOn(selector) {
    const point = await this.pointIn(selector);
    await this.drag(point, point);
  }

  async close() {
    await this.tab.close();
    assert.deepEqual([...this.tab.complaints, ...this.tab.requests], []);
  }
}
