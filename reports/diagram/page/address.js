// Keeps the view, the selection, the search and the check boxes in the address of the page.

/**
 * The items of each type. An address names an item by its type and its place here.
 * @type {(run: Run) => Record<string, Item[]>}
 */
const itemsByType = (run) => ({
  event: run.events,
  arrow: run.arrows,
  operation: run.lanes.flatMap((lane) => lane.operations),
  fault: run.faults,
});

/** @type {(figure: Figure, items: Record<string, Item[]>) => Record<string, string>} */
function stateOf({ view, selected }, items) {
  const { from, to } = view.period();
  return {
    ...Object.fromEntries(Object.entries(readChoices()).map(([name, isOn]) => [name, isOn ? "on" : "off"])),
    view: `${(from / 1e9).toFixed(9)}-${(to / 1e9).toFixed(9)}`,
    select: selected ? `${selected.type}-${items[selected.type].indexOf(selected)}` : "",
    search: field("search").value,
  };
}

/**
 * Values that this run does not have are ignored.
 * @type {(figure: Figure, items: Record<string, Item[]>, values: URLSearchParams) => void}
 */
function restoreState(figure, items, values) {
  const choices = Object.keys(readChoices()).filter((name) => values.has(name));
  for (const name of choices) field(name).checked = values.get(name) === "on";
  if (choices.length > 0) figure.applyChoices();
  const [type, place] = (values.get("select") ?? "").split("-");
  if (Object.hasOwn(items, type)) figure.select(items[type][Number(place)]);
  figure.find((field("search").value = values.get("search") ?? ""));
  const [from, to] = (values.get("view") ?? "").split("-").map((seconds) => Number(seconds) * 1e9);
  if (from < to && Number.isFinite(to)) figure.update((view) => view.show({ from, to }, 0));
}

/**
 * The address has only what differs from the opening view.
 * @param {Figure} figure
 */
function connectAddress(figure) {
  const items = itemsByType(figure.run);
  const opening = stateOf(figure, items);
  if (Object.keys(opening).some((name) => address.values.has(name))) {
    restoreState(figure, items, address.values);
    part("live").scrollIntoView();
  }
  figure.onDraw = () => {
    for (const [name, value] of Object.entries(stateOf(figure, items))) {
      address.set(name, value === opening[name] ? "" : value);
    }
  };
}
