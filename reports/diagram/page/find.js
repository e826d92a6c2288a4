// Finds items by their text, and by their place beside another item.

/**
 * The items that contain the text, in the order of time. Hidden ones are included. The text may
 * begin with the name of a lane, which limits the search to that lane.
 * @type {(run: Run, query: string) => Item[]}
 */
function search(run, query) {
  const words = query.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return [];
  const only = run.lanes.find(({ name }) => name.toLowerCase() === words[0]);
  const phrase = words.slice(only ? 1 : 0).join(" ");
  /** @type {(text: string) => boolean} */
  const has = (text) => text.toLowerCase().includes(phrase);
  const found = [
    ...run.events.filter(({ lines }) => lines.some((line) => line.some(has))),
    ...run.arrows.filter(({ mishap }) => mishap && has(mishap)),
    ...run.lanes.flatMap(({ operations }) => operations.filter(({ number, text }) => has(`#${number} ${text}`))),
    ...run.faults.filter(({ label }) => has(label)),
  ];
  return found.filter(({ lane }) => !only || lane === only).sort((a, b) => a.to - b.to);
}

/** @type {(view: View, lane: Lane) => Item[]} */
const itemsOn = (view, lane) => (lane.role === "client" ? lane.operations : (view.rows.get(lane)?.events ?? []));

/** @type {(items: Item[], time: number) => Item | undefined} */
function nearestTo(items, time) {
  const later = countWhile(items, ({ from }) => from < time);
  const [before, after] = [items[later - 1], items[later]];
  return !after || (before && time - before.from < after.from - time) ? before : after;
}

/** @type {(view: View, item: Item, direction: number) => Item | undefined} */
function nextOnLane(view, item, direction) {
  const items = itemsOn(view, item.lane);
  const place = items.indexOf(item);
  return place < 0 ? nearestTo(items, item.to) : items[place + direction];
}

/** @type {(view: View, item: Item, direction: number) => Item | undefined} */
function nextAcrossLanes(view, item, direction) {
  const lanes = [...view.rows.keys()].filter((lane) => lane === item.lane || itemsOn(view, lane).length > 0);
  const lane = lanes[lanes.indexOf(item.lane) + direction];
  return lane && nearestTo(itemsOn(view, lane), item.from);
}

/**
 * What is selected when the page opens.
 * @type {(run: Run) => Item | undefined}
 */
function failingItem(run) {
  const operations = run.lanes.find((lane) => lane.operations.length > 0)?.operations ?? [];
  return run.failedIn ?? run.witness.at(-1) ?? nearestTo(run.events, run.failedAt) ?? operations.at(-1);
}
