// Which part of the run is on the screen, and where. Nothing here touches the document.

/** The room for the names of the lanes: at least this many pixels, and at most this share of the width. */
const GUTTER_MIN = 52;
const GUTTER_SHARE_MAX = 0.27;
const NAME_LETTER_WIDTH = 7.9;
const AXIS_HEIGHT = 24;
const FAULT_HEIGHT = 18;
const FAULT_ROWS_MAX = 6;
const KEY_OPERATIONS_MAX = 6;
/** How many events lead up to a failure that has no story and no witness. */
const OPENING_EVENTS = 50;

/**
 * The times that explain the failure.
 * @type {(run: Run) => number[]}
 */
function keyTimesOf({ steps, witness, causes, failedAt, stalledAt }) {
  const operations = witness
    .slice(-KEY_OPERATIONS_MAX)
    .flatMap((one) => [one.from, lastAttemptOf(one)[0]?.from ?? one.from, Math.min(one.to, failedAt)]);
  return [...steps.map(({ from }) => from), ...operations, ...causes, ...(stalledAt < 0 ? [] : [stalledAt]), failedAt];
}

/** @type {(event: NodeEvent) => boolean} */
const isOnlyHeartbeat = ({ arrows }) => arrows.length > 0 && arrows.every((arrow) => arrow.isHeartbeat);

/** @type {(lane: Lane) => boolean} */
const isUsed = ({ role, isInvolved, operations, events }) =>
  role === "node" ||
  isInvolved ||
  operations.length > 0 ||
  events.some(({ mark, arrows }) => arrows.length > 0 || (mark !== "start" && (mark !== "dot" || role === "world")));

class View {
  width = 1000;
  gutter = GUTTER_MIN;
  /** The places on the axis that are at the two edges. */
  left = 0;
  right = 1;
  /** @type {Map<Fault, number>} */
  faultTops = new Map();
  /** @type {Map<Lane, Row>} */
  rows = new Map();

  /**
   * @param {Run} run
   * @param {Choices} choices
   */
  constructor(run, choices) {
    this.run = run;
    this.choices = choices;
    this.height = this.#placeLanes(this.#placeFaults());
    this.arrows = run.arrows.filter(
      ({ isHeartbeat, sent, lane }) =>
        (choices.heartbeats || !isHeartbeat) && this.rows.has(sent.lane) && this.rows.has(lane),
    );
    const times = [0, run.end];
    for (const [lane, { events }] of this.rows) {
      for (const { from } of events) times.push(from);
      for (const { from, to } of lane.operations) times.push(from, to);
    }
    for (const { from, to } of run.faults) times.push(from, to);
    this.squeezed = new Axis(times, keyTimesOf(run));
    this.axis = choices.squeeze ? this.squeezed : new Axis([0, run.end], []);
  }

  /** @param {number} width */
  resize(width) {
    this.width = Math.max(2 * GUTTER_MIN, width);
    const letters = Math.max(0, ...Array.from(this.rows.keys(), ({ name }) => name.length));
    this.gutter = Math.max(GUTTER_MIN, Math.min(letters * NAME_LETTER_WIDTH + 12, GUTTER_SHARE_MAX * this.width));
  }

  /** Returns where the faults end. */
  #placeFaults() {
    /** @type {number[]} */
    const ends = [];
    for (const fault of this.run.faults) {
      // The row that has been free longest leaves most room for the label before it.
      const earliest = Math.min(...ends);
      const rowsWanted = earliest < fault.from ? FAULT_ROWS_MAX / 2 : FAULT_ROWS_MAX;
      const row = ends.length < rowsWanted ? ends.length : ends.indexOf(earliest);
      ends[row] = fault.to;
      this.faultTops.set(fault, AXIS_HEIGHT + row * FAULT_HEIGHT);
    }
    return AXIS_HEIGHT + ends.length * FAULT_HEIGHT;
  }

  /** @param {number} top */
  #placeLanes(top) {
    const used = this.run.lanes.filter(isUsed);
    const nodes = used.filter((lane) => lane.role !== "client");
    const involved = used.filter((lane) => lane.role === "client" && lane.isInvolved);
    const others = used.filter((lane) => lane.role === "client" && !lane.isInvolved && this.choices.clients);
    const heights = { world: 26, node: nodes.length > 6 ? 60 : 80, client: 26 };
    for (const lane of [...nodes, ...involved, ...others]) {
      const height = involved.includes(lane) ? 44 : heights[lane.role];
      const events = this.choices.heartbeats ? lane.events : lane.events.filter((event) => !isOnlyHeartbeat(event));
      this.rows.set(lane, { y: top + height / 2, events });
      top += height;
    }
    return top + 22;
  }

  /** @param {number} time */
  x(time) {
    return (
      this.gutter + ((this.axis.placeOf(time) - this.left) / (this.right - this.left)) * (this.width - this.gutter)
    );
  }

  /** @param {Lane} lane */
  y(lane) {
    return this.rows.get(lane)?.y ?? AXIS_HEIGHT;
  }

  /** @param {number} x */
  #placeAt(x) {
    return this.left + ((x - this.gutter) / (this.width - this.gutter)) * (this.right - this.left);
  }

  /** @param {number} x */
  timeAt(x) {
    return this.axis.timeAt(this.#placeAt(x));
  }

  /** @returns {Period} */
  period() {
    return { from: this.axis.timeAt(this.left), to: this.axis.timeAt(this.right) };
  }

  /**
   * @param {number} left
   * @param {number} wanted the distance between the edges
   */
  #moveTo(left, wanted) {
    const span = clamp(wanted, this.axis.length * 1e-9, this.axis.length * 1.12);
    this.left = clamp(left, -0.06 * span, this.axis.length - 0.94 * span);
    this.right = this.left + span;
  }

  /**
   * @param {Period} period
   * @param {number} margin on each side, as a share of the period
   */
  show({ from, to }, margin = 0.06) {
    const [left, right] = [this.axis.placeOf(from), this.axis.placeOf(to)];
    this.#moveTo(left - margin * (right - left), (1 + 2 * margin) * (right - left));
  }

  /**
   * Shows the time with as many of the neighbouring events as are easy to read.
   * @param {number} time
   * @param {number} events on each side
   */
  showAround(time, events = 12) {
    const { times } = this.squeezed;
    const place = countWhile(times, (other) => other < time);
    this.show({ from: times[Math.max(0, place - events)], to: times[Math.min(times.length - 1, place + events)] });
  }

  showFailure() {
    const { times } = this.squeezed;
    const { steps, causes, failedAt, stalledAt, end, verdict } = this.run;
    if (verdict === "pass") return this.show({ from: 0, to: end });
    /** @type {(time: number, events: number) => number} */
    const moved = (time, events) => times[clamp(countWhile(times, (one) => one < time) + events, 0, times.length - 1)];
    // The end of a run that is stuck only repeats what began when progress ended.
    if (stalledAt >= 0 && steps.length === 0) {
      const from = Math.min(moved(stalledAt, -OPENING_EVENTS), ...causes.filter((time) => time < stalledAt));
      return this.show({ from, to: moved(stalledAt, OPENING_EVENTS) });
    }
    const keys = keyTimesOf(this.run);
    const [first, to] = [Math.min(...keys), Math.max(...keys)];
    const from = first < failedAt ? first : moved(to, -OPENING_EVENTS);
    this.show({ from, to: from < to ? to : end });
  }

  /** @param {number} time */
  centre(time) {
    this.pan(this.x(time) - (this.gutter + this.width) / 2);
  }

  /** @param {number} pixels */
  pan(pixels) {
    this.#moveTo(this.#placeAt(this.gutter + pixels), this.right - this.left);
  }

  /**
   * @param {number} factor
   * @param {number} x what is here stays here
   */
  zoom(factor, x) {
    const fixed = this.#placeAt(x);
    this.#moveTo(fixed - (fixed - this.left) / factor, (this.right - this.left) / factor);
  }
}
