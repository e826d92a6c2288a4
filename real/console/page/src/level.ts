// What the page has of one level of the tree: some children, and gaps for the keys between them.
import type { Children } from "./api";
import type { Bytes } from "./bytes";

/** `rank` counts the level's keys before it. `keys` is zero until the server has counted. */
export interface Child {
  name: Bytes;
  isFolder: boolean;
  rank: number;
  keys: number;
  epoch: number;
}
/** `rows` estimates its children. */
export interface Gap {
  rank: number;
  keys: number;
  rows: number;
}

const KEPT_ON_EACH_SIDE = 1000;

export class Level {
  /** Children of an earlier epoch are read again when they are visible. */
  epoch = 0;
  total: number | undefined;
  private children: Child[] = [];
  private keysPerRow = 1;

  constructor(
    readonly namespace: string,
    readonly prefix: Bytes,
  ) {}

  invalidate() {
    this.epoch++;
    if (!this.total) this.total = undefined;
  }

  /** `epoch` is that at which the page was requested. Older children stay where they fit to it. */
  add({ before = 0, total, items }: Children, epoch: number) {
    let end = before;
    const page = items.map(({ name, folder, keys = total === undefined ? 0 : 1 }) => {
      end += keys;
      return { name, isFolder: !!folder, rank: end - keys, keys, epoch: keys ? epoch : -1 };
    });
    if (!this.total)
      this.keysPerRow = page.map((child) => child.keys).sort((a, b) => a - b)[(page.length - 1) >> 1] || 1;
    const old = this.children.filter((child) => child.keys && child.rank + child.keys <= (total ?? 0));
    const earlier = old.filter(
      (child) => child.rank + child.keys <= before && (!page.length || child.name < page[0].name),
    );
    const later = old.filter((child) => child.rank >= end && child.name > page.at(-1)!.name);
    this.children = [...earlier.slice(-KEPT_ON_EACH_SIDE), ...page, ...later.slice(0, KEPT_ON_EACH_SIDE)];
    // An empty level has no row that could be marked as outdated.
    this.total = total === 0 && epoch !== this.epoch ? undefined : total;
  }

  *parts(): Generator<Child | Gap> {
    let rank = 0;
    const gapUpTo = (end: number) => ({ rank, keys: end - rank, rows: Math.ceil((end - rank) / this.keysPerRow) || 1 });
    for (const child of this.children) {
      if (child.rank > rank) yield gapUpTo(child.rank);
      yield child;
      rank = child.rank + child.keys;
    }
    if (this.total === undefined || this.total > rank) yield gapUpTo(this.total ?? 0);
  }
}
