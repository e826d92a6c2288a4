// Draws the messages.

/** With more ordinary arrows than this in 100 pixels, they become faint and lose their labels. */
const CROWD = 14;
/** Of the arrows of one link and one fate, at most one begins in this many pixels. */
const ARROW_SPACING = 5;
/** With more arrows than this in the view, the spacing grows. */
const ARROWS_IN_FULL = 1000;

/**
 * The part of the arrow that is in the view. A lost message ends before it reaches another lane.
 * @type {(view: View, arrow: Arrow) => [Point, Point]}
 */
function endsOf(view, arrow) {
  /** @type {[Point, Point]} */
  const [a, b] = [
    [view.x(arrow.from), view.y(arrow.sent.lane)],
    [view.x(arrow.to), view.y(arrow.lane)],
  ];
  if (arrow.ended === arrow.sent) {
    const rise = b[1] - a[1];
    return [a, [a[0] + 14, a[1] + Math.sign(rise) * Math.min(46, 20 + Math.abs(rise) / 8)]];
  }
  // The bar of an operation would cover the head.
  if (arrow.lane.role === "client") b[1] -= 8;
  // An end far outside the view is moved closer. Otherwise the arrow would lie flat on a lane.
  const [left, right] = [Math.max(a[0], view.gutter), Math.min(b[0], view.width + 12)];
  a[0] = Math.max(a[0], left - 2 * (right - left));
  b[0] = Math.min(b[0], right + 2 * (right - left));
  if (b[0] <= a[0]) return [a, b];
  return [between(a, b, (left - a[0]) / (b[0] - a[0])), between(a, b, (right - a[0]) / (b[0] - a[0]))];
}

/**
 * The bar of the operation explains such bytes better than their number does.
 * @type {(arrow: Arrow) => boolean}
 */
const isClientTraffic = ({ sent, lane, label, mishap }) =>
  !mishap && (lane.role === "client" || sent.lane.role === "client") && /^[\d,]+ bytes?$/.test(label);

/** @type {(sketch: Sketch, style: string, a: Point, b: Point, size: number) => void} */
function drawHead(sketch, style, a, b, size) {
  const angle = Math.atan2(b[1] - a[1], b[0] - a[0]);
  /** @type {(length: number, turn: number) => Point} */
  const back = (length, turn) => [b[0] - length * Math.cos(angle + turn), b[1] - length * Math.sin(angle + turn)];
  sketch.shape(`head ${style}`, back(2, 0), `L${back(size, 0.3)}L${back(size, -0.3)}z`);
}

/** @type {(sketch: Sketch, arrow: Arrow, ends: [Point, Point], weight: string) => void} */
function drawArrow(sketch, arrow, [a, b], weight) {
  const fate = arrow.isLost ? "lost" : arrow.mishap ? "late" : "sound";
  const style = `${fate} ${weight}`;
  const isStrong = weight === "strong";
  sketch.line(`shaft ${style}`, a, b);
  sketch.target(arrow, a, b);
  if (isStrong) sketch.keepClear(a, b);
  if (arrow.isLost) sketch.shape(`cross ${style}`, b, "m-3 -3l6 6m0 -6l-6 6");
  else if (weight !== "faint") drawHead(sketch, style, a, b, isStrong ? 13 : 10);
}

/** @type {(sketch: Sketch, arrow: Arrow, ends: [Point, Point], rank: number) => void} */
function labelArrow(sketch, arrow, [a, b], rank) {
  if (isClientTraffic(arrow)) return;
  const late = arrow.mishap && !arrow.isLost ? `, took ${durationText(arrow)}` : "";
  const text = cutToWidth(arrow.label, 220) + (arrow.mishap && `: ${arrow.mishap}${late}`);
  const shares = [0.5, 0.35, 0.65, 0.22, 0.78];
  const onShaft = arrow.ended === arrow.sent ? [b] : shares.map((share) => between(a, b, share));
  /** @type {(point: Point) => Point[]} */
  const beside = ([x, y]) => [1, -1].map((side) => [x + side * (12 + (text.length * LETTER_WIDTH) / 2), y]);
  const places = rank === RANKS.message && arrow.ended !== arrow.sent ? onShaft : onShaft.flatMap(beside);
  if (rank <= RANKS.mishap) {
    for (const shift of [-15, 15, -30, 30]) places.push([places[0][0], places[0][1] + shift]);
  }
  const style = arrow.mishap ? "mishap" : rank <= RANKS.story ? "told" : "message";
  sketch.offerLabel(rank, style, text, places);
}

/**
 * Leaves out arrows that would lie on top of each other.
 * @type {(view: View, arrows: Arrow[]) => Arrow[]}
 */
function thinArrows(view, arrows) {
  const spacing = ARROW_SPACING * clamp(arrows.length / ARROWS_IN_FULL, 1, 5);
  /** @type {Map<number, Period>} */
  const covered = new Map();
  return arrows.filter((arrow) => {
    const link = view.y(arrow.sent.lane) * view.height + view.y(arrow.lane);
    const key = arrow.mishap ? -link - 1 : link;
    const last = covered.get(key);
    const isCovered = last && last.from <= arrow.from && arrow.to <= last.to;
    if (isCovered) return false;
    covered.set(key, { from: view.timeAt(view.x(arrow.from) - spacing), to: view.timeAt(view.x(arrow.to) + spacing) });
    return true;
  });
}

/** @type {(sketch: Sketch, view: View, selected: Item | undefined) => void} */
function drawArrows(sketch, view, selected) {
  const period = view.period();
  const visible = view.arrows.filter((arrow) => overlap(arrow, period));
  /** @type {(arrow: Arrow) => boolean} */
  const isStrong = (arrow) =>
    arrow.isInvolved || arrow === selected || arrow.sent === selected || arrow.ended === selected;
  const ordinary = thinArrows(
    view,
    visible.filter((arrow) => !isStrong(arrow)),
  );
  const ends = ordinary.map((arrow) => endsOf(view, arrow));
  const middles = Float64Array.from(ends, ([a, b]) => (a[0] + b[0]) / 2).sort();
  const explained = new Set();
  ordinary.forEach((arrow, i) => {
    const [x] = between(...ends[i], 0.5);
    const near = countWhile(middles, (other) => other < x + 50) - countWhile(middles, (other) => other < x - 50);
    const isCrowded = near > CROWD || (isClientTraffic(arrow) && ends[i][1][0] - ends[i][0][0] < ARROW_SPACING);
    drawArrow(sketch, arrow, ends[i], isCrowded ? "faint" : "plain");
    // Even in a crowd, one label names each fault.
    const fault = arrow.mishap.match(/fault \d+/)?.[0];
    if (fault && !explained.has(fault)) labelArrow(sketch, arrow, ends[i], RANKS.mishap);
    else if (!isCrowded) labelArrow(sketch, arrow, ends[i], RANKS.message);
    explained.add(fault);
  });
  for (const arrow of thinArrows(view, visible.filter(isStrong))) {
    drawArrow(sketch, arrow, endsOf(view, arrow), "strong");
    labelArrow(sketch, arrow, endsOf(view, arrow), arrow.mishap ? RANKS.cause : RANKS.story);
  }
}
