// One frame of a figure. All shapes of a class become one path, so a frame has few elements.

/** Labels are set in a monospaced font of 11 pixels. */
const LETTER_WIDTH = 6.65;
const LABEL_HEIGHT = 15;
const CLICK_DISTANCE = 9;
/** The order in which labels get their places. */
const RANKS = { proof: 0, frame: 1, cause: 2, story: 3, mishap: 4, log: 5, message: 6, record: 7 };

/** @type {(name: string, attributes: Record<string, string | number>, text?: string) => SVGElement} */
function svgElement(name, attributes, text = "") {
  const element = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const [key, value] of Object.entries(attributes)) element.setAttribute(key, String(value));
  element.textContent = text;
  return element;
}

/** @type {(text: string, width: number) => string} */
function cutToWidth(text, width) {
  const letters = Math.floor(width / LETTER_WIDTH);
  if (text.length <= letters) return text;
  return letters < 5 ? "" : `${text.slice(0, letters - 1)}…`;
}

/**
 * Names of one system often differ only in their ends, so a name that is too long loses its middle.
 * @type {(name: string, letters: number, linesMax: number) => string[]}
 */
function wrapName(name, letters, linesMax) {
  const room = letters * linesMax;
  const text = name.length <= room ? name : `${name.slice(0, letters - 1)}…${name.slice(letters - room)}`;
  const count = Math.ceil(text.length / letters);
  const length = Math.ceil(text.length / count);
  return Array.from({ length: count }, (_, i) => text.slice(i * length, (i + 1) * length));
}

/** @type {(a: Point, b: Point, share: number) => Point} */
const between = (a, b, share) => [a[0] + (b[0] - a[0]) * share, a[1] + (b[1] - a[1]) * share];

/** @type {(point: Point, a: Point, b: Point) => number} */
function distanceToSegment([x, y], a, b) {
  const [dx, dy] = [b[0] - a[0], b[1] - a[1]];
  const nearest = between(a, b, clamp(((x - a[0]) * dx + (y - a[1]) * dy) / (dx * dx + dy * dy || 1), 0, 1));
  return Math.hypot(x - nearest[0], y - nearest[1]);
}

/**
 * Whether the segment passes through a label with this middle and half this width.
 * @type {(middle: Point, half: number, segment: [Point, Point]) => boolean}
 */
function crossesLabel([x, y], half, [a, b]) {
  const [top, bottom] = [y - LABEL_HEIGHT / 2, y + LABEL_HEIGHT / 2];
  if (Math.max(a[1], b[1]) < top || Math.min(a[1], b[1]) > bottom) return false;
  const shares = a[1] === b[1] ? [0, 1] : [top, bottom].map((edge) => clamp((edge - a[1]) / (b[1] - a[1]), 0, 1));
  const within = shares.map((share) => between(a, b, share)[0]);
  return Math.min(...within) < x + half && x - half < Math.max(...within);
}

/** @type {(radius: number) => string} */
const circle = (radius) =>
  `m${-radius} 0a${radius} ${radius} 0 1 0 ${2 * radius} 0a${radius} ${radius} 0 1 0 ${-2 * radius} 0`;

class Sketch {
  /** @type {Map<string, string>} */
  #paths = new Map();
  /** @type {SVGElement[]} */
  #texts = [];
  /** @type {{rank: number, style: string, text: string, places: Point[]}[]} */
  #offered = [];
  /** @type {{left: number, right: number, y: number}[]} */
  #taken = [];
  /** @type {[Point, Point][]} */
  #clear = [];
  /** @type {{item: Item, a: Point, b: Point}[]} */
  #targets = [];

  /**
   * @param {number} width
   * @param {number} gutter offered labels stay to the right of it
   */
  constructor(width, gutter) {
    this.width = width;
    this.gutter = gutter;
  }

  /**
   * Classes are painted in the order of their first use.
   * @type {(style: string, start: Point, relativePath: string) => void}
   */
  shape(style, [x, y], relativePath) {
    this.#paths.set(style, `${this.#paths.get(style) ?? ""}M${x.toFixed(1)} ${y.toFixed(1)}${relativePath}`);
  }

  /** @type {(style: string, corner: Point, width: number, height: number) => void} */
  box(style, corner, width, height) {
    this.shape(style, corner, `h${width.toFixed(1)}v${height}h${(-width).toFixed(1)}z`);
  }

  /** @type {(style: string, a: Point, b: Point) => void} */
  line(style, a, b) {
    this.shape(style, a, `L${b[0].toFixed(1)} ${b[1].toFixed(1)}`);
  }

  /** @type {(style: string, middle: Point, text: string) => void} */
  text(style, [x, y], text) {
    if (!text) return;
    this.reserve([x, y], text.length * LETTER_WIDTH);
    this.#texts.push(svgElement("text", { class: style, x: x.toFixed(1), y: (y + 4).toFixed(1) }, text));
  }

  /** @type {(middle: Point, width: number) => void} */
  reserve([x, y], width) {
    this.#taken.push({ left: x - width / 2 - 6, right: x + width / 2 + 6, y });
  }

  /**
   * Only the labels of the frame and of the proof may lie on this line.
   * @type {(a: Point, b: Point) => void}
   */
  keepClear(a, b) {
    this.#clear.push([a, b]);
  }

  /**
   * The label goes to the first of the places that is free. Labels of a lower rank choose first.
   * @type {(rank: number, style: string, text: string, places: Point[]) => void}
   */
  offerLabel(rank, style, text, places) {
    if (text) this.#offered.push({ rank, style, text: cutToWidth(text, this.width - this.gutter - 4), places });
  }

  /** @type {(item: Item, a: Point, b?: Point) => void} */
  target(item, a, b = a) {
    this.#targets.push({ item, a, b });
  }

  /**
   * An event wins over the arrows that end at it. Of equally near items, the last one drawn wins.
   * @type {(point: Point) => Item | undefined}
   */
  itemAt(point) {
    let best = CLICK_DISTANCE;
    let found;
    for (const { item, a, b } of this.#targets) {
      const distance = distanceToSegment(point, a, b) + (item.type === "arrow" ? 4 : 0);
      if (distance <= best) [best, found] = [distance, item];
    }
    return found;
  }

  #placeLabels() {
    for (const { rank, style, text, places } of this.#offered.sort((a, b) => a.rank - b.rank)) {
      const half = (text.length * LETTER_WIDTH) / 2;
      for (const [wanted, y] of places) {
        const x = clamp(wanted, this.gutter + half + 2, this.width - half - 2);
        const covers = this.#taken.some(
          (other) => Math.abs(other.y - y) < LABEL_HEIGHT && other.left < x + half && x - half < other.right,
        );
        if (covers || (rank > RANKS.cause && this.#clear.some((line) => crossesLabel([x, y], half, line)))) continue;
        this.text(style, [x, y], text);
        break;
      }
    }
  }

  /** @type {(svg: Element, height: number) => void} */
  paint(svg, height) {
    this.#placeLabels();
    svg.setAttribute("viewBox", `0 0 ${this.width} ${height}`);
    const paths = Array.from(this.#paths, ([style, d]) => svgElement("path", { class: style, d }));
    svg.replaceChildren(...paths, ...this.#texts);
  }
}
