// Keeps a click from a control that the user has not aimed at.
//
// A control that writes or discards input has the attribute `data-writes`, whose value changes
// when its effect does. It ignores the later clicks of a double click, and clicks just after it
// has appeared, moved or changed its effect. The keyboard stays with its control, and needs no guard.

// Longer than a person needs to hold back a click.
const STEADY_MS = 500;

const seen = new WeakMap<Element, { state: string; since: number }>();

/** A user who scrolls or resizes the window expects the move. */
function measure(isExpected: boolean) {
  for (const control of document.querySelectorAll<HTMLElement>("[data-writes]")) {
    const { x, y } = control.getBoundingClientRect();
    const [state, before] = [`${x} ${y} ${control.dataset.writes}`, seen.get(control)];
    const isSteady = before && (isExpected || before.state === state);
    seen.set(control, { state, since: isSteady ? before.since : performance.now() });
  }
}

export function guardClicks(onTooEarly: () => void) {
  const everything = { subtree: true, childList: true, attributes: true, characterData: true };
  new MutationObserver(() => measure(false)).observe(document.body, everything);
  for (const type of ["scroll", "resize"]) addEventListener(type, () => measure(true), true);
  function check(event: MouseEvent) {
    const control = (event.target as Element).closest("[data-writes]");
    if (!control || event.detail === 0) return;
    // The time of the press counts, however late a busy page learns of it.
    if (event.detail === 1 && event.timeStamp - seen.get(control)!.since >= STEADY_MS) return;
    event.preventDefault();
    event.stopPropagation();
    if (event.detail === 1) onTooEarly();
  }
  addEventListener("click", check, true);
}
