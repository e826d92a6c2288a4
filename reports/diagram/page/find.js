// Finds items by their text, and by their place beside another item.

/**
 * Brackets, commas and the like only separate words, so that "get x" finds "get(x)".
 * @type {(text: string) => string}
 */
const searchable = (text) => text.toLowerCase().replace(/[^\p{L}\p{N}#]+/gu, " ");

/**
 * The texts of an item, each of which is searched by itself. `story` has those of the steps.
 * @type {(item: Item, story: Map<NodeEvent, string[]>) => string[]}
 */
function textsOf(item, story) {
  switch (item.type) {
    case "event":
      return [...item.lines.map((line) => line.join(" ")), ...(story.get(item) ?? [])];
    case "arrow":
      return item.mishap ? [`${item.label} ${item.mishap}`] : [];
    case "operation":
      return [`#${item.number} ${item.label}`, `#${item.number} ${item.text}`];
    case "fault":
      return [`${item.label} ${item.amount}`];
  }
}

/**
 * The items that match, in the order of time. Hidden ones are included. The query may begin with
 * the name of a lane, which limits the search to that lane. "#2" is the operation of that number.
 * Any other query is a phrase; if nothing has it, its words may stand in any order.
 * @type {(run: Run, query: string, story: Map<NodeEvent, string[]>) => Item[]}
 */
function search(run, query, story) {
  const [first, ...rest] = query.trim().toLowerCase().split(/\s+/);
  if (!first) return [];
  const only = run.lanes.find(({ name }) => name.toLowerCase() === first);
  const phrase = searchable(only ? rest.join(" ") : query).trim();
  const operations = run.lanes.flatMap((lane) => lane.operations);
  const items = [...run.events, ...run.arrows, ...operations, ...run.faults].filter(
    ({ lane }) => !only || lane === only,
  );
  /** @type {(test: (text: string) => boolean) => Item[]} */
  const where = (test) => items.filter((item) => textsOf(item, story).some((text) => test(searchable(text))));
  if (/^#\d+$/.test(phrase)) return items.filter((item) => item.type === "operation" && `#${item.number}` === phrase);
  if (!phrase && !only) return [];
  const words = phrase.split(" ");
  let found = where((text) => text.includes(phrase));
  if (found.length === 0 && words.length > 1) found = where((text) => words.every((word) => text.includes(word)));
  return found.sort((a, b) => a.to - b.to);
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
