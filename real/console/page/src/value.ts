// A value in the editor.
import { type Bytes, cut, fromHex, fromText, fromUtf8, toHex, toText } from "./bytes";

export type Format = "text" | "json" | "hex";

// A browser needs seconds to lay out a megabyte, so the page shows one part at a time.
export const PART_BYTES = 32 << 10;

/** The value is `head`, the bytes of `text`, and `tail`. */
export interface Buffer {
  format: Format;
  part: number;
  head: Bytes;
  text: string;
  tail: Bytes;
  /** All lines of the part end with CR LF, which a text area cannot hold. */
  hasCrLf: boolean;
}

export const countParts = (value: Bytes) => Math.max(1, Math.ceil(value.length / PART_BYTES));

export function isJson(value: Bytes): boolean {
  try {
    JSON.parse(fromUtf8(value)?.replace(/^\ufeff/, "") ?? "");
    return true;
  } catch {
    return false;
  }
}

function formatOf(value: Bytes): Format {
  if (fromUtf8(value) === undefined) return "hex";
  return /^\s*[[{]/.test(value) && isJson(value) ? "json" : "text";
}

export function toBuffer(value: Bytes, format = formatOf(value), wanted = 0): Buffer {
  const part = Math.min(wanted, countParts(value) - 1);
  const [from, to] = [part * PART_BYTES, (part + 1) * PART_BYTES];
  const bytes = cut(value, from, to);
  const hasCrLf = bytes.includes("\r\n") && !/(^|[^\r])\n/.test(bytes);
  const text =
    format === "hex"
      ? toHex(bytes, " ").replace(/(.{47}) /g, "$1\n")
      : toText(hasCrLf ? bytes.replaceAll("\r\n", "\n") : bytes, true);
  return { format, part, head: cut(value, 0, from), text, tail: cut(value, to), hasCrLf };
}

/** Undefined while hexadecimal digits are wrong. */
export function fromBuffer({ format, head, text, tail, hasCrLf }: Buffer): Bytes | undefined {
  const bytes = format === "hex" ? fromHex(text) : fromText(hasCrLf ? text.replaceAll("\n", "\r\n") : text);
  return bytes === undefined ? undefined : head + bytes + tail;
}

/** Changes only white space: parsing would round numbers and drop repeated members. */
export function indentJson(json: string): string {
  let depth = 0;
  const newLine = (step: number) => "\n" + "  ".repeat(Math.min((depth += step), 20));
  return json.replace(/"(?:[^"\\]|\\.)*"|[[{]\s*[\]}]|[[\]{},:]|[ \t\r\n]+/g, (token) => {
    if (token === "[" || token === "{") return token + newLine(1);
    if (token === "]" || token === "}") return newLine(-1) + token;
    if (token === ",") return token + newLine(0);
    return token === ":" ? ": " : token.trim();
  });
}

/** The rules of nodes/controller/namespaces/entry.cc. */
export const TYPES = {
  string: (value: Bytes) => fromUtf8(value) !== undefined,
  int: (value: Bytes) => /^-?0*\d{1,19}$/.test(value) && BigInt.asIntN(64, BigInt(value)) === BigInt(value),
  double: (value: Bytes) => /^[+-]?(inf|nan|(\d+(\.\d*)?|\.\d+)([eE][+-]?\d+)?)$/.test(value),
  bool: (value: Bytes) => value === "true" || value === "false",
  bytes: () => true,
};
export type Type = keyof typeof TYPES;
