// The script of every page. Nothing here is needed to read the page.
"use strict";

/** Browsers refuse to change the address many times a second. */
const ADDRESS_DELAY_MS = 150;
const COPIED_MS = 1500;
const THEME_KEY = "plumbline-report-theme";

/** @type {(selector: string, root?: ParentNode) => HTMLElement[]} */
const all = (selector, root = document) => Array.from(root.querySelectorAll(selector));
/** @type {(text: string) => void} */
const say = (text) => all("#said")[0].replaceChildren(text);

/**
 * For what a browser may refuse: storage in the sandbox of a CI server, or a path that is no UTF-8.
 * @type {<T>(action: () => T) => T | undefined}
 */
function attempt(action) {
  try {
    return action();
  } catch {
    return undefined;
  }
}

/** What the reader has changed on the page. It stands after the # of the address. */
const address = {
  /** @type {() => URLSearchParams} */
  read: () => new URLSearchParams(location.hash.includes("=") ? location.hash.slice(1) : ""),
  values: new URLSearchParams(),
  timer: 0,

  /** @type {(name: string, value: string) => void} An empty value removes the name. */
  set(name, value) {
    if ((this.values.get(name) ?? "") === value) return;
    if (value) this.values.set(name, value);
    else this.values.delete(name);
    clearTimeout(this.timer);
    this.timer = setTimeout(() => {
      history.replaceState(null, "", `${location.href.split("#")[0]}${this.values.size ? `#${this.values}` : ""}`);
    }, ADDRESS_DELAY_MS);
  },
};

function followAddress() {
  address.values = address.read();
  // A browser does not load the page again for an address that is pasted over its own.
  addEventListener("hashchange", () => {
    if (address.read().size > 0 && `${address.read()}` !== `${address.values}`) location.reload();
  });
}

/** The folder may have moved since the page was written. See run_links.h. */
function relocateCommands() {
  // Only a path of this machine helps in a shell: not one of a server, or with a drive of Windows.
  if (location.protocol !== "file:" || location.host || /^\/\w:/.test(location.pathname)) return;
  for (const box of all(".command[data-file]")) {
    const [code] = all("code", box);
    const { word = "", file = "" } = box.dataset;
    const path = attempt(() => decodeURIComponent(new URL(file, location.href).pathname));
    if (!path) continue;
    const quoted = /^[\w+./:,@%-]+$/.test(path) ? path : `'${path.replaceAll("'", "'\\''")}'`;
    const text = code.textContent ?? "";
    const at = text.lastIndexOf(word);
    code.textContent = text.slice(0, at) + quoted + text.slice(at + word.length);
    // A note may advise another command for the same run.
    for (const { lastChild: note } of all(".banner")) {
      if (note instanceof Text) note.data = note.data.replaceAll(` ${word} `, () => ` ${quoted} `);
    }
  }
}

/** The clipboard may be closed to a page from file://. The browser then copies the selection. */
function connectCopyButtons() {
  for (const button of all("button.copy")) {
    let timer = 0;
    button.addEventListener("click", async () => {
      const [code] = all("code", button.parentElement ?? document);
      let isCopied = true;
      try {
        await navigator.clipboard.writeText(code.textContent ?? "");
      } catch {
        getSelection()?.selectAllChildren(code);
        isCopied = document.execCommand("copy");
      }
      button.textContent = isCopied ? "copied" : "selected: press Ctrl+C";
      say(isCopied ? "Command copied" : "Command selected");
      clearTimeout(timer);
      timer = setTimeout(() => (button.textContent = "copy"), isCopied ? COPIED_MS : 4 * COPIED_MS);
    });
  }
}

function connectFilters() {
  for (const input of /** @type {HTMLInputElement[]} */ (all("input.filter"))) {
    const name = input.dataset.table ?? "";
    const apply = () => {
      const words = input.value.toLowerCase().split(/\s+/).filter(Boolean);
      const rows = all(`#${name} tbody tr`);
      for (const row of rows) row.hidden = !words.every((word) => row.textContent?.toLowerCase().includes(word));
      say(`${rows.filter((row) => !row.hidden).length} of ${rows.length} rows`);
      address.set(name, input.value);
    };
    input.addEventListener("input", apply);
    if (!address.values.has(name)) continue;
    input.value = address.values.get(name) ?? "";
    apply();
    input.closest("details")?.setAttribute("open", "");
    input.scrollIntoView();
  }
}

/**
 * A frame that is too narrow for its content: a table gets lines of named values in place of its
 * columns, which only a narrow window shows, and a figure scrolls to its failure.
 * @param {Element} frame
 */
function fitToFrame(frame) {
  if (frame.scrollWidth <= frame.clientWidth) return;
  const failure = frame.querySelector("svg .broken-label")?.getBoundingClientRect();
  const { left, right } = frame.getBoundingClientRect();
  if (failure && failure.left > (left + right) / 2) {
    frame.scrollLeft += Math.max(0, Math.min(failure.right + 24 - right, failure.left - left - 8));
  }
  const table = frame.querySelector("table");
  if (!table || table.classList.contains("stacked")) return;
  const headings = all("th", table).map((heading) => heading.textContent ?? "");
  for (const cell of table.querySelectorAll("td")) {
    if (cell.textContent?.trim() || cell.firstElementChild) cell.dataset.label = headings[cell.cellIndex];
  }
  table.classList.add("stacked");
}

/** Some browsers keep the storage of each file apart, so the links to other pages carry the theme too. */
function connectTheme() {
  const [button] = all("#theme");
  const { dataset } = document.documentElement;
  const system = matchMedia("(prefers-color-scheme: dark)");
  const isDark = () => (dataset.theme ? dataset.theme === "dark" : system.matches);
  const nameButton = () => (button.textContent = isDark() ? "☀ light" : "☾ dark");
  /** @param {string} theme */
  const choose = (theme) => {
    dataset.theme = theme;
    attempt(() => localStorage.setItem(THEME_KEY, theme));
    for (const link of /** @type {HTMLAnchorElement[]} */ (all('a[href*=".html"]'))) link.hash = `theme=${theme}`;
    nameButton();
  };
  const chosen = address.values.get("theme") ?? attempt(() => localStorage.getItem(THEME_KEY));
  if (chosen === "dark" || chosen === "light") choose(chosen);
  address.set("theme", "");
  button.addEventListener("click", () => choose(isDark() ? "light" : "dark"));
  system.addEventListener("change", nameButton);
  nameButton();
}

for (const element of all("[data-script]")) element.hidden = false;
for (const start of [followAddress, connectTheme, relocateCommands, connectCopyButtons, connectFilters]) start();
// The frames in a folded section get their size when it opens. A change of a size within the call
// would be reported as an error.
const frameSizes = new ResizeObserver((changes) =>
  requestAnimationFrame(() => changes.forEach(({ target }) => fitToFrame(target))),
);
for (const frame of all(".scroll")) frameSizes.observe(frame);
addEventListener("beforeprint", () => all("details").forEach((one) => one.setAttribute("open", "")));
