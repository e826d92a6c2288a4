// The console in Chromium, used by the names of its controls.
import assert from "node:assert/strict";
import { Tab } from "../../reports/pages/browser.mjs";
import { until } from "./server.mjs";

const KEY_CODES = { Tab: 9, Enter: 13, Escape: 27, End: 35, ArrowLeft: 37, ArrowRight: 39, ArrowDown: 40 };
export const CONTROL = 2;

// Runs in the page.
function findControl(name) {
  const nameOf = (one) =>
    one.ariaLabel ?? (one.labels?.[0] ?? (one.role === "treeitem" ? one.querySelector(".name") : one))?.textContent;
  const all = (document.querySelector("dialog") ?? document).querySelectorAll(
    "a, button, input, select, textarea, summary, [role=tree]",
  );
  return [...all].findLast((one) => one.checkVisibility() && one.ariaDisabled !== "true" && nameOf(one) === name);
}

export class Page {
  static async open(browser, server, hash = "") {
    const page = new Page();
    // Only loseAnswers() intercepts responses.
    const allows = ({ request, responseStatusCode }) =>
      request.url.startsWith(`${page.server.origin}/`) && !responseStatusCode;
    page.server = server;
    page.tab = await Tab.open(browser, `${server.origin}/kv-store${hash}`, { allows });
    return page;
  }

  run = (code, argument) => this.tab.run(code, argument);
  text = () => this.run(() => document.body.innerText);
  texts = (selector) => this.run((all) => [...document.querySelectorAll(all)].map((one) => one.textContent), selector);
  go = (view, name = "") =>
    this.run((hash) => (location.hash = hash), `#/${view}?ns=${this.server.namespace}&name=${name}`);

  wait(look, what = look) {
    return until(look, async () => `${what}\n${this.tab.complaints}\n${(await this.text()).slice(0, 1500)}`);
  }
  sees = (text) => this.wait(async () => (await this.text()).includes(text), text);
  lacks = (text) => this.wait(async () => !(await this.text()).includes(text), `no ${text}`);
  lists = (selector, texts) => this.wait(async () => `${await this.texts(selector)}` === `${texts}`, texts);
  /** Until the next frame has nothing that is loading. */
  settles = () =>
    this.wait(() =>
      this.run(async () => {
        await new Promise(requestAnimationFrame);
        return document.querySelector("h1") !== null && !document.querySelector("[aria-busy=true]");
      }),
    );

  /** Waits for the control, and calls `use` with it in the page. */
  async with(name, use, argument) {
    const code = `([name, argument]) => { const one = (${findControl})(name); return one && [(${use})(one, argument)]; }`;
    return (await this.wait(() => this.run(code, [name, argument]), `a control ${name}`))[0];
  }
  click = (name) => this.with(name, (one) => (one.focus(), one.click()));
  valueOf = (name) => this.with(name, (one) => one.value);
  choose = (name, value) =>
    this.with(name, (one, chosen) => Object.assign(one, { value: chosen }).dispatchEvent(new Event("change")), value);
  type = (text) => this.tab.send("Input.insertText", { text });

  /** Replaces all of the field's text, or the first occurrence of `part`. */
  async fill(name, text, part) {
    await this.with(
      name,
      (one, old) => {
        one.focus();
        old ? one.setSelectionRange(one.value.indexOf(old), one.value.indexOf(old) + old.length) : one.select();
      },
      part,
    );
    await this.type(text);
  }

  async edit(key, text, part) {
    await this.go("key", key);
    await this.lists(".title h2", [key]);
    await this.click("Edit");
    await this.fill("Value", text, part);
  }

  /** Waits until the page has begun `count` more requests of this name. */
  async asks(name, count = 1) {
    const asked = () => this.tab.requests.filter((url) => url.endsWith(`/${name}`)).length;
    const wanted = asked() + count;
    await this.wait(() => asked() >= wanted, `a request ${name}`);
  }

  async press(key, modifiers = 0) {
    const text = modifiers ? "" : key === "Enter" ? "\r" : key.length === 1 ? key : "";
    for (const type of ["keyDown", "keyUp"]) {
      await this.tab.send("Input.dispatchKeyEvent", {
        type,
        key,
        text,
        modifiers,
        windowsVirtualKeyCode: KEY_CODES[key],
      });
    }
  }

  async tabTo(name) {
    for (let presses = 0; !(await this.with(name, (one) => one === document.activeElement)); presses++) {
      assert(presses < 60, `Tab does not reach ${name}`);
      await this.press("Tab");
    }
  }

  /** To a place from 0 to 1. Returns the keys and folders that are drawn there. */
  async scrollTo(place) {
    await this.run((to) => {
      const tree = document.querySelector("[role=tree]");
      tree.scrollTop = to * (tree.scrollHeight - tree.clientHeight);
    }, place);
    await this.settles();
    return this.texts(".row .name");
  }

  async signIn(secret) {
    await this.fill("Token", secret);
    await this.click("Sign in");
    await this.lacks("Sign in");
  }

  /** The server gets each write, and the page no answer. */
  loseAnswers() {
    return this.tab.send("Fetch.enable", { patterns: [{ urlPattern: "*/write", requestStage: "Response" }] });
  }

  /** Chromium logs each failed request. `provoked` matches those that the test has caused. */
  async close(provoked) {
    await this.tab.close();
    const isProvoked = (text) => text.startsWith("Failed to load resource") && provoked?.test(text);
    assert.deepEqual(
      this.tab.complaints.filter((text) => !isProvoked(text)),
      [],
    );
    assert.deepEqual(
      this.tab.requests.filter((url) => !url.startsWith(`${this.server.origin}/kv-store`)),
      [],
    );
  }
}
