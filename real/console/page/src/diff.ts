// The differences between two values, by lines.
import { type Bytes, cut, toShortText } from "./bytes";

export interface Line {
  kind: "same" | "removed" | "added";
  text: string;
}

const CONTEXT_LINES = 2;
const LINE_BYTES_MAX = 400;
const CELLS_MAX = 1_000_000;

function countEqual(a: ArrayLike<string>, b: ArrayLike<string>): number {
  let count = 0;
  while (count < a.length && a[count] === b[count]) count++;
  return count;
}

const marked = (kind: Line["kind"], lines: Bytes[]): Line[] => lines.map((text) => ({ kind, text }));

/** By their longest common subsequence, if that is cheap enough. */
function align(a: Bytes[], b: Bytes[]): Line[] {
  const lines: Line[] = [];
  let [i, j] = [0, 0];
  if (b.length > 0 && a.length * b.length <= CELLS_MAX) {
    const common = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1));
    for (let x = a.length; x--;) {
      for (let y = b.length; y--;) {
        common[x][y] = a[x] === b[y] ? common[x + 1][y + 1] + 1 : Math.max(common[x + 1][y], common[x][y + 1]);
      }
    }
    while (i < a.length && j < b.length) {
      const kind = a[i] === b[j] ? "same" : common[i + 1][j] >= common[i][j + 1] ? "removed" : "added";
      lines.push({ kind, text: kind === "added" ? b[j] : a[i] });
      if (kind !== "added") i++;
      if (kind !== "removed") j++;
    }
  }
  return lines.concat(marked("removed", a.slice(i)), marked("added", b.slice(j)));
}

/** A long line that replaces another is shown from where the two differ. */
function shorten(lines: Line[], at: number): Line & { hidesChange: boolean } {
  const { kind, text } = lines[at];
  const other = lines[kind === "removed" ? at + 1 : at - 1];
  const isPair = kind !== "same" && other && other.kind !== "same" && other.kind !== kind;
  const equal = isPair ? countEqual(text, other.text) : 0;
  const from = equal > LINE_BYTES_MAX / 2 ? equal - 40 : 0;
  const rest = cut(cut(text, from), LINE_BYTES_MAX);
  const hidesChange = kind !== "same" && rest !== "" && !(isPair && other.text.endsWith(rest));
  return { kind, text: (from ? "…" : "") + toShortText(cut(text, from), LINE_BYTES_MAX, true), hidesChange };
}

/** At most `most` lines. An undefined value is that of an absent key. */
export function diff(before: Bytes | undefined, after: Bytes | undefined, most: number) {
  const [a, b] = [before?.split("\n") ?? [], after?.split("\n") ?? []];
  const head = countEqual(a, b);
  const tail = countEqual(a.slice(head).reverse(), b.slice(head).reverse());
  const all = marked("same", a.slice(0, head)).concat(
    align(a.slice(head, a.length - tail), b.slice(head, b.length - tail)),
    marked("same", a.slice(a.length - tail)),
  );
  const lines: Line[] = [];
  let [next, isCut] = [0, false];
  for (let at = 0; at < all.length; at++) {
    const near = all.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1);
    if (near.every((line) => line.kind === "same")) continue;
    if (lines.length >= most) return { lines, isCut: true };
    if (at > next) lines.push({ kind: "same", text: "…" });
    const line = shorten(all, at);
    lines.push(line);
    isCut ||= line.hidesChange;
    next = at + 1;
  }
  if (next > 0 && next < all.length) lines.push({ kind: "same", text: "…" });
  return { lines, isCut };
}
