import { effect } from "@preact/signals";
import { render } from "preact";
import { guardClicks } from "./clicks";
import { hasShortcuts, language, theme } from "./settings";
import { t } from "./texts";
import { App } from "./views/app";
import { notify } from "./views/parts";

effect(() => {
  document.documentElement.lang = language.value;
  document.documentElement.dataset.theme = theme.value;
});

// A shortcut activates the control that declares it.
addEventListener("keydown", (event) => {
  const isTyping = (event.target as Element).closest("input, textarea, select, dialog");
  if (!hasShortcuts.value || isTyping || event.ctrlKey || event.metaKey || event.altKey) return;
  const control = document.querySelector<HTMLElement>(`[aria-keyshortcuts="${CSS.escape(event.key)}"]`);
  if (!control) return;
  event.preventDefault();
  control.focus();
  control.click();
});

// When the control with the focus disappears, the keyboard continues at the heading of the view.
let focused: Element | undefined;
addEventListener("focusin", (event) => (focused = event.target as Element));
new MutationObserver(() => {
  if (!focused || focused.checkVisibility()) return;
  const headings = [...document.querySelectorAll<HTMLElement>("main :is(h1, h2)[tabindex]")];
  headings.findLast((heading) => heading.checkVisibility())?.focus();
}).observe(document.body, { childList: true, subtree: true });

guardClicks(() => notify(t("The button had just moved, so nothing was done. Look, and click again."), "warning"));

render(<App />, document.body);
