// The rows of the tree, of which only the visible ones are read.
import { batch, signal } from "@preact/signals";
import { type Folder, type Problem, type Space, read, sleep } from "./api";
import { type Bytes, toUtf8 } from "./bytes";
import { type Child, type Gap, Level } from "./level";

export const ROW_PIXELS = 32;
// A page begins before the first missing row, because the user may be scrolling up.
const ROWS_BEFORE = 80;

export interface Item {
  kind: "namespace" | "folder" | "key";
  namespace: string;
  path: Bytes;
  name: Bytes;
  keys: number;
}

/** One row with an item, or the rows of a gap. */
interface Span {
  first: number;
  depth: number;
  item?: Item;
  level?: Level;
  part?: Child | Gap;
}

const idOf = (namespace: string, prefix: Bytes) => `${namespace}\0${prefix}`;

export class Tree {
  readonly layout = signal({ spans: [] as Span[], rows: 0 });
  /** In pixels, as if all rows were there. */
  readonly top = signal(0);
  readonly height = signal(0);
  readonly cursor = signal(0);
  readonly problem = signal<Problem>();
  /** The open ones. */
  private levels = new Map<string, Level>();
  private loading = new Set<Level>();
  private spaces: Space[] = [];

  constructor(private separator: Bytes) {
    this.open("", "");
  }

  setSpaces(spaces: Space[]) {
    this.spaces = spaces;
    this.arrange();
  }

  isOpen = (item: Item) => item.kind !== "key" && this.levels.has(idOf(item.namespace, item.path));

  toggle({ namespace, path }: Item) {
    if (!this.levels.delete(idOf(namespace, path))) this.open(namespace, path);
    this.arrange();
  }

  /** Opens the folders that contain a key. */
  reveal(namespace: string, key: Bytes) {
    const names = this.separator ? key.split(this.separator, 50) : [key];
    let prefix = "";
    for (const name of names) {
      this.open(namespace, prefix);
      prefix += name + this.separator;
    }
    this.arrange();
  }

  invalidate(hasChanged: (folder: Folder) => boolean) {
    for (const level of this.levels.values()) if (hasChanged(level)) level.invalidate();
    this.problem.value = undefined;
    this.arrange();
  }

  spanAt = (row: number) => this.layout.value.spans.findLast((span) => span.first <= row);

  parentOf(row: number): number {
    const depth = this.spanAt(row)?.depth ?? 0;
    return this.layout.value.spans.findLast((span) => span.first < row && span.depth < depth)?.first ?? row;
  }

  /** With `margin` further rows at each end. */
  visibleRows(margin: number): number[] {
    const first = Math.max(0, Math.floor(this.top.value / ROW_PIXELS) - margin);
    const end = Math.min(this.layout.value.rows, Math.ceil((this.top.value + this.height.value) / ROW_PIXELS) + margin);
    return Array.from({ length: end - first }, (_, i) => first + i);
  }

  scrollTo(top: number) {
    this.top.value = Math.max(0, Math.min(top, this.layout.value.rows * ROW_PIXELS - this.height.value));
  }

  moveTo(wanted: number) {
    const row = (this.cursor.value = Math.max(0, Math.min(wanted, this.layout.value.rows - 1)));
    this.scrollTo(Math.min(row * ROW_PIXELS, Math.max(this.top.value, (row + 1) * ROW_PIXELS - this.height.value)));
  }

  /** Reads what these rows lack, with one request at a time for each level. */
  load(rows: number[]) {
    for (const row of this.problem.value ? [] : rows) {
      const { first, level, part } = this.spanAt(row)!;
      if (!level || !part || this.loading.has(level)) continue;
      if ("rows" in part) {
        void this.loadPage(
          level,
          part.rank + Math.floor((Math.max(0, row - first - ROWS_BEFORE) * part.keys) / part.rows),
          false,
        );
      } else if (part.epoch !== level.epoch) {
        void this.loadPage(level, part.rank, true);
      }
    }
  }

  private open(namespace: string, prefix: Bytes) {
    const id = idOf(namespace, prefix);
    if (!this.levels.has(id)) this.levels.set(id, new Level(namespace, prefix));
  }

  private async loadPage(level: Level, skip: number, isUpdate: boolean) {
    const { namespace, prefix, epoch } = level;
    const began = performance.now();
    this.loading.add(level);
    try {
      // Names cost a few seeks, and counts may take longer.
      for (const namesOnly of level.total === undefined ? [true, false] : [false]) {
        level.add(await read("children", { namespace, prefix, separator: this.separator, skip, namesOnly }), epoch);
        this.arrange();
      }
      // Steady writes must not keep the server counting.
      if (isUpdate) await sleep(3 * (performance.now() - began));
    } catch (problem) {
      this.problem.value = problem as Problem;
    }
    this.loading.delete(level);
    this.arrange();
  }

  private flatten() {
    const spans: Span[] = [];
    let rows = 0;
    const addLevel = (namespace: string, prefix: Bytes, depth: number) => {
      const level = this.levels.get(idOf(namespace, prefix));
      for (const part of level?.parts() ?? []) {
        const span: Span = { first: rows, depth, level, part };
        spans.push(span);
        rows += "rows" in part ? part.rows : 1;
        if ("rows" in part) continue;
        const path = prefix + part.name;
        span.item = {
          kind: part.isFolder ? "folder" : "key",
          namespace,
          path,
          name: part.name || path,
          keys: part.keys,
        };
        if (part.isFolder) addLevel(namespace, path, depth + 1);
      }
    };
    for (const { namespace, keys } of this.spaces) {
      const item: Item = { kind: "namespace", namespace, path: "", name: toUtf8(namespace), keys };
      if (namespace) spans.push({ first: rows++, depth: 0, item });
      addLevel(namespace, "", namespace ? 1 : 0);
    }
    return { spans, rows };
  }

  /** The visible items and the cursor keep their places when rows before them come or go. */
  private arrange() {
    const layout = this.flatten();
    const shiftOf = (row: number) => {
      const old = this.spanAt(row)?.item;
      const span =
        old &&
        layout.spans.find(
          ({ item }) => item?.path === old.path && item.kind === old.kind && item.namespace === old.namespace,
        );
      return span && span.first - row;
    };
    const anchor = this.top.value > 0 ? this.visibleRows(0).find((row) => shiftOf(row) !== undefined) : undefined;
    const shift = anchor === undefined ? 0 : shiftOf(anchor)!;
    const cursor = this.cursor.value + (shiftOf(this.cursor.value) ?? shift);
    batch(() => {
      this.layout.value = layout;
      this.cursor.value = Math.max(0, Math.min(cursor, layout.rows - 1));
      this.scrollTo(this.top.value + shift * ROW_PIXELS);
    });
  }
}
