// Times as text, and their places on the axis.

/** @type {(value: number, low: number, high: number) => number} */
const clamp = (value, low, high) => Math.max(low, Math.min(high, value));

/**
 * The number of leading elements for which the test holds, by bisection.
 * @type {<T>(sorted: ArrayLike<T>, test: (one: T) => boolean) => number}
 */
function countWhile(sorted, test) {
  let [low, high] = [0, sorted.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (test(sorted[middle])) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** @type {(events: NodeEvent[], period: Period) => NodeEvent[]} */
function eventsWithin(events, { from, to }) {
  const first = countWhile(events, (event) => event.from < from);
  const end = countWhile(events, (event) => event.from <= to);
  return events.slice(first, end);
}

/** @type {(a: Period, b: Period) => boolean} */
const overlap = (a, b) => a.from <= b.to && b.from <= a.to;

/** @type {(time: number) => string} */
const timeText = (time) => `${(Math.floor(time / 1e3) / 1e6).toFixed(6)} s`;

/** @type {(period: Period) => string} */
function durationText({ from, to }) {
  const [size, unit] = to - from >= 1e9 ? [1e9, "s"] : to - from >= 1e6 ? [1e6, "ms"] : [1e3, "µs"];
  return `${Number(((to - from) / size).toPrecision(3))} ${unit}`;
}

/**
 * The time in the period that has the fewest digits.
 * @type {(period: Period) => number}
 */
function roundestTime({ from, to }) {
  for (let unit = 1e12; unit > 1; unit /= 10) {
    for (const step of [unit, unit / 2]) {
      const time = Math.ceil(from / step) * step;
      if (time <= to) return time;
    }
  }
  return Math.round(from);
}

/** @type {(value: number, from: ArrayLike<number>, to: ArrayLike<number>) => number} */
function interpolate(value, from, to) {
  const reached = countWhile(from, (known) => known <= value);
  const i = clamp(reached - 1, 0, from.length - 2);
  return to[i] + ((to[i + 1] - to[i]) * (value - from[i])) / (from[i + 1] - from[i]);
}

/** @type {(times: number[]) => Float64Array} */
const sortedSet = (times) => new Float64Array(times).sort().filter((time, i, all) => time !== all[i - 1]);

/**
 * Shares the room between the first and the last border anew: each stretch gets a part in
 * proportion to the cube root of its width.
 * @type {(gaps: Float64Array, borders: number[]) => void}
 */
function evenOut(gaps, borders) {
  const stretches = borders.slice(1).map((end, i) => gaps.subarray(borders[i], end));
  const widths = stretches.map((stretch) => stretch.reduce((sum, gap) => sum + gap, 0));
  const scale = widths.reduce((sum, width) => sum + width) / widths.reduce((sum, width) => sum + Math.cbrt(width), 0);
  stretches.forEach((stretch, i) => {
    const factor = (scale * Math.cbrt(widths[i])) / (widths[i] || 1);
    stretch.set(stretch.map((gap) => gap * factor));
  });
}

/**
 * Maps times to places. A message takes microseconds and a timeout takes seconds, so the distance
 * between two neighbouring times grows only with the logarithm of their difference. An axis of two
 * times is linear.
 */
class Axis {
  /**
   * @param {number[]} times at least two different ones
   * @param {number[]} keyTimes these get room between them, however much else happens in the run
   */
  constructor(times, keyTimes) {
    this.times = sortedSet(times.concat(keyTimes));
    const gaps = this.times.map((time, i, all) => (i === 0 ? 0 : 0.2 + Math.log10(1 + (time - all[i - 1]) / 1e5)));
    const keys = Array.from(sortedSet(keyTimes), (key) => countWhile(this.times, (time) => time <= key));
    if (keys.length > 1) evenOut(gaps, [Math.max(0, keys[0] - 4), ...keys, keys[keys.length - 1] + 4]);
    let place = 0;
    this.places = gaps.map((gap) => (place += gap));
    this.length = place;
  }

  /** @param {number} time */
  placeOf(time) {
    return interpolate(time, this.times, this.places);
  }

  /** @param {number} place */
  timeAt(place) {
    return interpolate(clamp(place, 0, this.length), this.places, this.times);
  }
}
