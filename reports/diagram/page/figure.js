// Keeps the document in step with the view, the selection and the search.

/** With more clients than this outside the story and the witness, their lanes start hidden. */
const BYSTANDERS_MAX = 2;

/** @type {(name: string) => HTMLElement} */
const part = (name) => /** @type {HTMLElement} */ (document.getElementById(`diagram-${name}`));
/** @type {(name: string) => HTMLInputElement} */
const field = (name) => /** @type {HTMLInputElement} */ (part(name));
/** @type {() => NodeListOf<HTMLElement>} */
const storyLines = () => document.querySelectorAll(".story [data-step]");

/**
 * Several steps may be of one event.
 * @type {(run: Run) => Map<NodeEvent, string[]>}
 */
function storyTexts(run) {
  const texts = new Map();
  for (const line of storyLines()) {
    const event = run.steps[Number(line.dataset.step)];
    const deeds = Array.from(line.querySelectorAll(".deed, li"), (deed) => deed.textContent);
    texts.set(event, [...(texts.get(event) ?? []), ...deeds]);
  }
  return texts;
}

/** @type {() => Choices} */
const readChoices = () => ({
  heartbeats: field("heartbeats").checked,
  clients: field("clients").checked,
  squeeze: field("squeeze").checked,
});

class Figure {
  /** @type {Item | undefined} */
  selected;
  /** @type {Item[]} */
  matches = [];
  sketch = new Sketch(0, 0);
  onDraw = () => {};
  #isDue = false;

  /** @param {Run} run */
  constructor(run) {
    this.run = run;
    const bystanders = run.lanes.filter((lane) => lane.role === "client" && !lane.isInvolved && isUsed(lane)).length;
    const isExplained = run.events.length > 0 && run.steps.length + run.witness.length > 0;
    const heartbeats = run.arrows.filter((arrow) => arrow.isHeartbeat).length;
    field("clients").checked = !isExplained || bystanders <= BYSTANDERS_MAX;
    for (const [name, count] of Object.entries({ clients: bystanders, heartbeats })) {
      field(name).parentElement?.append(` (${count.toLocaleString("en")})`);
      field(name).parentElement?.toggleAttribute("hidden", count === 0);
    }
    all('button[value="f"]', part("tools"))[0].hidden = run.verdict === "pass";
    this.view = new View(run, readChoices());
    this.showFailure();
  }

  /**
   * Changes the view, and draws it before the next frame.
   * @param {(view: View) => void} [change]
   */
  update(change) {
    change?.(this.view);
    if (this.#isDue) return;
    this.#isDue = true;
    requestAnimationFrame(() => this.#draw());
  }

  #draw() {
    this.#isDue = false;
    const { view } = this;
    view.resize(part("plot").clientWidth);
    this.sketch = sketchDiagram(view, this.selected, this.matches);
    this.sketch.paint(part("plot"), view.height);
    sketchOverview(view).paint(part("overview"), OVERVIEW_HEIGHT);
    const period = view.period();
    part("period").textContent = `${timeText(period.from)} .. ${timeText(period.to)}`;
    this.onDraw();
  }

  applyChoices() {
    const old = this.view;
    this.view = new View(this.run, readChoices());
    this.view.resize(old.width);
    this.update((view) => view.show(old.period(), 0));
  }

  showFailure() {
    this.update((view) => view.showFailure());
    this.select(failingItem(this.run));
  }

  /** @param {Item | undefined} item */
  select(item) {
    if (!item) return;
    this.selected = item;
    const details = describe(this.run, item, (other) => {
      this.goTo(other);
      part("plot").focus({ preventScroll: true });
    });
    part("details").replaceChildren(...details);
    for (const line of storyLines()) {
      line.ariaCurrent = this.run.steps[Number(line.dataset.step)] === item ? "step" : null;
    }
    this.update();
  }

  /**
   * Selects the item, and makes sure that it is on the screen.
   * @param {Item | undefined} item
   */
  goTo(item) {
    if (!item) return;
    const lanes = item.type === "arrow" ? [item.sent.lane, item.lane] : [item.lane];
    if (lanes.some((lane) => lane.role === "client" && !lane.isInvolved)) this.#turnOn("clients");
    if (item.type === "arrow" ? item.isHeartbeat : item.type === "event" && isOnlyHeartbeat(item)) {
      this.#turnOn("heartbeats");
    }
    if (!overlap(item, this.view.period())) this.view.showAround(item.from);
    this.select(item);
  }

  /** @param {keyof Choices} choice */
  #turnOn(choice) {
    if (field(choice).checked) return;
    field(choice).checked = true;
    this.applyChoices();
  }

  /**
   * Zooms at the selected item if it is on the screen, and otherwise at the middle.
   * @param {number} factor
   */
  zoom(factor) {
    const x = this.selected ? this.view.x(this.selected.to) : -1;
    this.update((view) => view.zoom(factor, x >= view.gutter && x <= view.width ? x : (view.gutter + view.width) / 2));
  }

  /** @param {string} query */
  find(query) {
    this.matches = search(this.run, query, storyTexts(this.run));
    part("found").textContent = query.trim() && `${this.matches.length.toLocaleString("en")} found`;
    this.update();
  }

  /**
   * The first match that it goes to is the last one before the selected item.
   * @param {number} direction
   */
  goToMatch(direction) {
    const { matches, selected } = this;
    if (matches.length === 0) return;
    const current = selected ? matches.indexOf(selected) : -1;
    const earlier = countWhile(matches, ({ to }) => to <= (selected?.to ?? 0));
    const place = current < 0 ? Math.max(0, earlier - 1) : (current + direction + matches.length) % matches.length;
    part("found").textContent = `${place + 1} of ${matches.length.toLocaleString("en")}`;
    this.goTo(matches[place]);
  }
}
