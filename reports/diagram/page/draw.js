// Draws the diagram and its overview. The number of shapes depends on the width, not on the run.

/** @type {Record<Mark, string>} */
const MARK_SHAPES = {
  dot: circle(2),
  sync: "m0 -4.5l4.5 4.5l-4.5 4.5l-4.5 -4.5z",
  log: "m-3.5 -3.5h7v7h-7z",
  start: "m-4 -6l10 6l-10 6z",
  crash: "m-6 -6l12 12m0 -12l-12 12",
};
const MARK_SPACING = 9;
const TICK_SPACING = 110;
const OVERVIEW_HEIGHT = 44;

/**
 * The left edge and the width of the part of a period that is in the view.
 * @type {(view: View, period: Period) => [number, number]}
 */
function extentOf(view, { from, to }) {
  const left = Math.max(view.gutter, view.x(from));
  return [left, Math.max(2, Math.min(view.width + 2, view.x(to)) - left)];
}

/**
 * Leaves out the periods that end within `spacing` pixels after the previous one.
 * @type {<T extends Period>(view: View, periods: T[], spacing: number) => T[]}
 */
function thinned(view, periods, spacing) {
  const shown = view.period();
  let free = -1;
  return periods.filter((period) => {
    if (period.to <= free || !overlap(period, shown)) return false;
    free = view.timeAt(view.x(period.to) + spacing);
    return true;
  });
}

/** @type {(sketch: Sketch, style: string, text: string, extent: [number, number], y: number) => void} */
function labelBar(sketch, style, text, [left, width], y) {
  const cut = cutToWidth(text, width - 8);
  const half = (cut.length * LETTER_WIDTH) / 2;
  const shifts = [5, 18, 60, 120, 240].filter((shift) => shift + 2 * half < width);
  sketch.offerLabel(
    RANKS.frame,
    style,
    cut,
    shifts.map((shift) => [left + shift + half, y]),
  );
}

/** @type {(sketch: Sketch, view: View) => void} */
function drawAxis(sketch, view) {
  let previous = -1;
  for (let x = view.gutter + 20; x < view.width - 60; x += TICK_SPACING) {
    const time = roundestTime({ from: view.timeAt(x), to: view.timeAt(x + TICK_SPACING / 3) });
    if (time === previous) continue;
    previous = time;
    sketch.line("rule", [view.x(time), AXIS_HEIGHT - 5], [view.x(time), view.height - 18]);
    sketch.offerLabel(RANKS.frame, "tick", `${(time / 1e9).toFixed(9).replace(/\.?0+$/, "")} s`, [[view.x(time), 10]]);
  }
}

/** @type {(sketch: Sketch, view: View) => void} */
function drawFaults(sketch, view) {
  for (const [fault, top] of view.faultTops) {
    if (!overlap(fault, view.period())) continue;
    const [left, width] = extentOf(view, fault);
    const y = top + 7.5;
    sketch.box("fault-band", [left, top], width, view.height - 18 - top);
    sketch.box("fault-bar", [left, top], width, 15);
    sketch.target(fault, [left, y], [left + width, y]);
    const half = (fault.label.length * LETTER_WIDTH) / 2;
    sketch.offerLabel(RANKS.frame, "bare", fault.label, [[left + 5 + half, y]]);
  }
}

/** @type {(sketch: Sketch, view: View, lane: Lane) => void} */
function drawLane(sketch, view, lane) {
  const y = view.y(lane);
  const letters = Math.floor((view.gutter - 8) / (lane.role === "node" ? NAME_LETTER_WIDTH : LETTER_WIDTH));
  const lines = wrapName(lane.name, letters, lane.role === "node" ? 4 : 2);
  lines.forEach((line, i) =>
    sketch.text(`name ${lane.role}`, [view.gutter / 2 - 2, y + (i - (lines.length - 1) / 2) * 13], line),
  );
  if (lane.role !== "node") return;
  sketch.reserve([view.width / 2, y], view.width);
  sketch.keepClear([0, y - LABEL_HEIGHT], [view.width, y - LABEL_HEIGHT]);
  for (const status of thinned(view, lane.statuses, 2)) {
    const [left, width] = extentOf(view, status);
    sketch.box(`status ${status.tone}`, [left, y - 22], width, 30);
    labelBar(sketch, "bare", status.text, [left, width], y - LABEL_HEIGHT);
  }
}

/** @type {(sketch: Sketch, view: View, operation: Operation) => void} */
function drawOperation(sketch, view, operation) {
  const [left, width] = extentOf(view, operation);
  const y = view.y(operation.lane);
  sketch.box(`call call-${operation.outcome}${operation.inWitness ? " proves" : ""}`, [left, y - 8], width, 16);
  sketch.target(operation, [left, y], [left + width, y]);
  if (!operation.inWitness) return labelBar(sketch, "bare", operation.label, [left, width], y);
  const text = `#${operation.number} ${operation.label}`;
  const shifts = text.length * LETTER_WIDTH < width - 8 ? [0, 17, -17] : [17, -17];
  sketch.offerLabel(
    RANKS.proof,
    "proving",
    text,
    shifts.map((shift) => [left + width / 2, y + shift]),
  );
}

/**
 * The line that adds most to the event's mark and arrows.
 * @type {(event: NodeEvent) => string}
 */
function captionOf({ lines }) {
  const line = lines.find(isLog) ?? lines.find(([kind]) => !/^(net|stream|disk|link|log|fault)\.|^probe$/.test(kind));
  return line?.[1] ?? "";
}

/** @type {(sketch: Sketch, view: View, lane: Lane, row: Row) => void} */
function drawEvents(sketch, view, lane, { y, events }) {
  const visible = eventsWithin(events, view.period());
  const hasRoom = visible.length < view.width / 40;
  for (const [mark, shape] of Object.entries(MARK_SHAPES)) {
    if (lane.role === "client" && (mark === "dot" || mark === "sync")) continue;
    const marked = visible.filter((event) => event.mark === mark);
    for (const event of thinned(view, marked, mark === "dot" ? MARK_SPACING / 2 : MARK_SPACING)) {
      const x = view.x(event.from);
      sketch.shape(`mark-${mark}`, [x, y], shape);
      sketch.target(event, [x, y]);
      if (lane.role !== "node" || !(hasRoom || mark === "crash" || mark === "log")) continue;
      const rank = mark === "crash" ? RANKS.story : mark === "log" ? RANKS.log : RANKS.record;
      sketch.offerLabel(rank, "caption", cutToWidth(captionOf(event), 260), [[x, y + 17]]);
    }
  }
}

/**
 * The numbers stand above their events, side by side if the events are too close.
 * @type {(sketch: Sketch, view: View) => void}
 */
function drawSteps(sketch, view) {
  /** @type {Map<Lane, number>} */
  const free = new Map();
  view.run.steps.forEach((event, i) => {
    if (!overlap(event, view.period())) return;
    /** @type {Point} */
    const foot = [view.x(event.from), view.y(event.lane)];
    /** @type {Point} */
    const head = [
      Math.max(foot[0], free.get(event.lane) ?? 0),
      foot[1] - { world: 0, node: 29, client: 19 }[event.lane.role],
    ];
    free.set(event.lane, head[0] + 21);
    sketch.line("stem", foot, head);
    sketch.keepClear(foot, head);
    sketch.shape("step", head, circle(10));
    if (event.mark === "dot") sketch.shape("step", foot, circle(4));
    sketch.text("step-number", head, String(i + 1));
    for (const shift of [-3, 3]) sketch.reserve([head[0], head[1] + shift], 20);
    sketch.target(event, foot, head);
  });
}

/** @type {(sketch: Sketch, view: View) => void} */
function drawFailure(sketch, view) {
  const { failedAt, stalledAt, verdict } = view.run;
  for (const [words, time] of Object.entries({ [verdict]: failedAt, "progress ends": stalledAt })) {
    if (verdict === "pass" || time < 0 || !overlap({ from: time, to: time }, view.period())) continue;
    const x = view.x(time);
    sketch.line("failure", [x, AXIS_HEIGHT - 5], [x, view.height - 18]);
    sketch.offerLabel(RANKS.proof, "proving", `${words} at ${timeText(time)}`, [[x, view.height - 9]]);
  }
}

/** @type {(sketch: Sketch, view: View, style: string, item: Item) => void} */
function drawHalo(sketch, view, style, item) {
  if (!overlap(item, view.period())) return;
  if (item.type !== "fault" && !view.rows.has(item.lane)) return;
  if (item.type === "arrow") return sketch.line(style, ...endsOf(view, item));
  if (item.type === "event") return sketch.shape(style, [view.x(item.from), view.y(item.lane)], circle(8));
  const [left, width] = extentOf(view, item);
  const top = item.type === "fault" ? (view.faultTops.get(item) ?? 0) : view.y(item.lane) - 8;
  sketch.box(style, [left - 3, top - 3], width + 6, 22);
}

/** @type {(view: View, selected: Item | undefined, matches: Item[]) => Sketch} */
function sketchDiagram(view, selected, matches) {
  const sketch = new Sketch(view.width, view.gutter);
  drawFaults(sketch, view);
  drawAxis(sketch, view);
  for (const lane of view.rows.keys()) drawLane(sketch, view, lane);
  for (const { y } of view.rows.values()) sketch.line("lifeline", [view.gutter, y], [view.width, y]);
  drawFailure(sketch, view);
  drawArrows(sketch, view, selected);
  for (const { operations } of view.rows.keys()) {
    for (const one of thinned(view, operations, 4)) if (!one.inWitness) drawOperation(sketch, view, one);
  }
  for (const one of view.run.witness) if (overlap(one, view.period())) drawOperation(sketch, view, one);
  for (const [lane, row] of view.rows) drawEvents(sketch, view, lane, row);
  for (const item of thinned(view, matches, 3)) drawHalo(sketch, view, "match", item);
  if (selected) drawHalo(sketch, view, "chosen", selected);
  drawSteps(sketch, view);
  return sketch;
}

/**
 * The whole run in linear time, with a frame around the view.
 * @type {(view: View) => Sketch}
 */
function sketchOverview(view) {
  const { run, width } = view;
  const sketch = new Sketch(width, view.gutter);
  /** @type {(style: string, period: Period, top: number, height: number) => void} */
  const bar = (style, { from, to }, top, height) => {
    const scale = (width - view.gutter - 3) / run.end;
    sketch.box(style, [view.gutter + from * scale, top], Math.max(2, (to - from) * scale), height);
  };
  for (const fault of run.faults) bar("fault-bar", fault, 3, 5);
  const nodes = run.lanes.filter((lane) => lane.role === "node");
  const height = 24 / nodes.length;
  nodes.forEach(({ statuses }, i) => {
    let free = -1;
    for (const status of statuses) {
      if (status.to < free) continue;
      bar(`status ${status.tone}`, status, 11 + i * height, height);
      free = status.to + run.end / width;
    }
  });
  for (const step of run.steps) bar("step-tick", step, 36, 6);
  if (run.verdict !== "pass") bar("failure-tick", { from: run.failedAt, to: run.failedAt }, 0, OVERVIEW_HEIGHT);
  bar("viewport", view.period(), 1, OVERVIEW_HEIGHT - 2);
  sketch.text("tick", [view.gutter / 2 - 2, 15], "run");
  sketch.text("tick", [view.gutter / 2 - 2, 29], durationText({ from: 0, to: run.end }));
  return sketch;
}
