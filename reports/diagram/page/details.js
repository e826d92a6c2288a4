// Describes the selected item. Texts of the run only ever become text nodes.

/** @type {(name: string, ...children: (Node | string)[]) => HTMLElement} */
function htmlElement(name, ...children) {
  const element = document.createElement(name);
  element.append(...children);
  return element;
}

/** @type {(item: Item) => string} */
function titleOf(item) {
  switch (item.type) {
    case "event":
      return `${item.lane.name} at ${timeText(item.from)}, event ${item.number}`;
    case "arrow":
      return `${item.label} from ${item.sent.lane.name} to ${item.lane.name}${item.mishap && `: ${item.mishap}`}`;
    case "operation":
      return `#${item.number} of ${item.lane.name}${item.inWitness ? ", part of the witness" : ""}`;
    case "fault":
      return item.label;
  }
}

/** @type {(item: Item) => Line[]} */
function linesOf(item) {
  if (item.type === "event") return item.lines;
  if (item.type === "operation") return [["operation", item.text]];
  /** @type {Line} */
  const time = ["time", `${timeText(item.from)} .. ${timeText(item.to)} (${durationText(item)})`];
  return item.type === "fault" && item.amount ? [time, ["detail", item.amount]] : [time];
}

/**
 * The items to which the reader can go on, so as to follow a message in both directions.
 * @type {(item: Item) => [string, Item][]}
 */
function linksOf(item) {
  if (item.type === "fault") return [];
  if (item.type === "operation") return eventsWithin(item.lane.events, item).flatMap(linksOf).slice(0, 12);
  if (item.type === "arrow") return Array.from(new Set([item.sent, item.ended]), (end) => [titleOf(end), end]);
  return item.arrows.map((arrow) =>
    arrow.sent === item
      ? [`→ ${titleOf(arrow)}`, arrow.ended === item ? arrow : arrow.ended]
      : [`← ${titleOf(arrow)}, sent at ${timeText(arrow.from)}`, arrow.sent],
  );
}

/** @type {(lane: Lane, item: Item) => string} */
function stateAfter(lane, item) {
  const status = lane.statuses[countWhile(lane.statuses, ({ from }) => from <= item.to) - 1]?.text ?? "";
  if (status === "down") return status;
  const last = item.type === "event" ? item.number : Infinity;
  const past = countWhile(lane.events, ({ from, number }) => from <= item.to && number <= last);
  const state = lane.events[past - 1]?.state ?? "";
  return status === "paused" && state ? `paused; ${state}` : state || status;
}

/** @type {(lines: Line[]) => HTMLElement} */
const definitions = (lines) =>
  htmlElement("dl", ...lines.flatMap(([term, text]) => [htmlElement("dt", term), htmlElement("dd", text)]));

/** @type {(run: Run, item: Item, goTo: (item: Item) => void) => HTMLElement[]} */
function describe(run, item, goTo) {
  const links = linksOf(item).map(([text, other]) => {
    const button = htmlElement("button", text);
    button.addEventListener("click", () => goTo(other));
    return button;
  });
  const record = htmlElement("div", htmlElement("h3", titleOf(item)), definitions(linesOf(item)), ...links);
  const nodes = run.lanes.filter((lane) => lane.role === "node");
  if (nodes.length === 0) return [record];
  nodes.sort((a, b) => Number(b === item.lane) - Number(a === item.lane));
  const states = definitions(nodes.map((lane) => [lane.name, stateAfter(lane, item)]));
  return [record, htmlElement("div", htmlElement("h3", "The nodes afterwards"), states)];
}
