// Unpacks the data of the page into linked objects.

const CRASH_KINDS = /^(node\.(kill|power_loss|stopped|halted)|disk\.crashed_inside)$/;
/** @type {[RegExp, string][]} */
const KNOWN_TONES = [
  [/^down$/, "down"],
  [/^paused$/, "paused"],
  [/^(leader|leads|primary|master)/, "green"],
  [/^(follower|backup|secondary|serving|up$)/, "blue"],
  [/candidate/, "pink"],
];
const OTHER_TONES = ["violet", "teal", "sand", "pink", "green"];

/** @type {(base64: string) => Promise<Packed>} */
function inflate(base64) {
  const text = atob(base64);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate-raw"))).json();
}

/** @type {(line: Line) => boolean} */
const isLog = ([kind]) => kind === "log" || kind === "stderr";

/** @type {(lines: Line[]) => Mark} */
function markOf(lines) {
  if (lines.some(([kind]) => CRASH_KINDS.test(kind))) return "crash";
  if (lines.some(([kind]) => kind === "node.start")) return "start";
  if (lines.some(([kind]) => kind === "disk.sync")) return "sync";
  return lines.some(isLog) ? "log" : "dot";
}

/**
 * Statuses that differ only in their numbers have the same colour.
 * @type {(status: string, given: Map<string, string>) => string}
 */
function toneOf(status, given) {
  const words = status.toLowerCase().replace(/\d+/g, "");
  const known = KNOWN_TONES.find(([pattern]) => pattern.test(words));
  if (known) return known[1];
  const tone = given.get(words) ?? OTHER_TONES[given.size % OTHER_TONES.length];
  given.set(words, tone);
  return tone;
}

/** @type {(packed: Packed) => Lane[]} */
function unpackLanes({ lanes, end }) {
  const tones = new Map();
  return lanes.map(({ name, isClient, statuses }, place) => ({
    name,
    role: place === 0 ? "world" : isClient ? "client" : "node",
    isInvolved: false,
    statuses: statuses.map((one, i) => ({ ...one, to: statuses[i + 1]?.from ?? end, tone: toneOf(one.text, tones) })),
    events: [],
    operations: [],
  }));
}

/** @type {(packed: Packed, lanes: Lane[]) => NodeEvent[]} */
function unpackEvents(packed, lanes) {
  let [time, number] = [0, 0];
  return packed.events.map(([later, eventsLater, place, reported, lines]) => {
    time += later;
    number += eventsLater;
    const lane = lanes[place];
    const state = reported || (lane.events.at(-1)?.state ?? "");
    /** @type {NodeEvent} */
    const event = { type: "event", from: time, to: time, number, lane, lines, state, mark: markOf(lines), arrows: [] };
    lane.events.push(event);
    return event;
  });
}

/** @type {(packed: Packed, lanes: Lane[], events: NodeEvent[]) => Arrow[]} */
function unpackArrows(packed, lanes, events) {
  return packed.arrows.map(([first, length, toLane, label, mishap, isLost, isHeartbeat]) => {
    const [sent, ended, lane] = [events[first], events[first + length], lanes[toLane]];
    /** @type {Arrow} */
    const arrow = {
      type: "arrow",
      from: sent.from,
      to: ended.from,
      sent,
      ended,
      lane,
      label,
      mishap,
      isLost,
      isHeartbeat,
      isInvolved: false,
    };
    sent.arrows.push(arrow);
    if (ended !== sent) ended.arrows.push(arrow);
    return arrow;
  });
}

/**
 * An operation that never returned is drawn until its client calls the next one.
 * @type {(packed: Packed, lanes: Lane[]) => void}
 */
function unpackOperations({ operations, end }, lanes) {
  for (const [number, from, took, place, outcome, inWitness, label, text] of operations.sort((a, b) => a[1] - b[1])) {
    const lane = lanes[place];
    const previous = lane.operations.at(-1);
    if (previous?.outcome === "unknown" && previous.to === end) previous.to = from;
    const to = took < 0 ? end : from + took;
    lane.operations.push({ type: "operation", number, from, to, lane, outcome, inWitness, label, text });
  }
}

/**
 * The last request and the last answer that the client had during the operation.
 * @type {(operation: Operation) => Arrow[]}
 */
function lastAttemptOf({ lane, from, to }) {
  const arrows = eventsWithin(lane.events, { from, to }).flatMap((event) => event.arrows);
  const within = arrows.filter((arrow) => arrow.from >= from && arrow.to <= to);
  const request = within.findLast((arrow) => arrow.lane !== lane);
  const answer = within.findLast((arrow) => arrow.lane === lane);
  return [request, answer].filter((arrow) => arrow !== undefined);
}

/** @type {(run: Run) => void} */
function markInvolved({ steps, witness, failedIn }) {
  for (const event of failedIn ? [...steps, failedIn] : steps) {
    event.lane.isInvolved = true;
    for (const arrow of event.arrows.filter(({ ended, mishap }) => ended === event || mishap)) {
      arrow.isInvolved = arrow.sent.lane.isInvolved = arrow.lane.isInvolved = true;
    }
  }
  for (const operation of witness) {
    operation.lane.isInvolved = true;
    for (const arrow of lastAttemptOf(operation)) arrow.isInvolved = true;
  }
}

/** @type {(packed: Packed) => Run} */
function unpack(packed) {
  const lanes = unpackLanes(packed);
  const events = unpackEvents(packed, lanes);
  unpackOperations(packed, lanes);
  /** @type {Run} */
  const run = {
    lanes,
    events,
    arrows: unpackArrows(packed, lanes, events),
    faults: packed.faults.sort((a, b) => a.from - b.from).map((one) => ({ ...one, type: "fault", lane: lanes[0] })),
    witness: lanes.flatMap((lane) => lane.operations.filter((one) => one.inWitness)).sort((a, b) => a.from - b.from),
    steps: packed.steps.map((place) => events[place]),
    causes: packed.causes,
    verdict: packed.verdict,
    failedAt: packed.failedAt,
    stalledAt: packed.stalledAt,
    failedIn: events[packed.failedIn],
    end: Math.max(packed.end, events.at(-1)?.from ?? 0, 1),
  };
  if (run.verdict === "crash" && run.failedIn) run.failedIn.mark = "crash";
  markInvolved(run);
  return run;
}
