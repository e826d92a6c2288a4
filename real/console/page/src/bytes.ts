// Bytes, and texts from which the same bytes can be read back.

/** Each character is one byte, so comparison and slicing work as on the server. */
export type Bytes = string;

const decoder = new TextDecoder("utf-8", { fatal: true, ignoreBOM: true });
const encoder = new TextEncoder();

export function toUtf8(text: string): Bytes {
  let bytes = "";
  for (const byte of encoder.encode(text)) bytes += String.fromCharCode(byte);
  return bytes;
}

/** Undefined if the bytes are not UTF-8. */
export function fromUtf8(bytes: Bytes): string | undefined {
  const array = new Uint8Array(bytes.length);
  for (let i = 0; i < bytes.length; i++) array[i] = bytes.charCodeAt(i);
  try {
    return decoder.decode(array);
  } catch {
    return undefined;
  }
}

const digitsOf = (byte: Bytes) => byte.charCodeAt(0).toString(16).padStart(2, "0");
const byteOf = (digits: string) => String.fromCharCode(parseInt(digits, 16));

export const toHex = (bytes: Bytes, between = "") => Array.from(bytes, digitsOf).join(between);

export function fromHex(text: string): Bytes | undefined {
  const digits = text.replace(/\s/g, "");
  return digits.length % 2 || /[^\da-f]/i.test(digits) ? undefined : digits.replace(/../g, byteOf);
}

export const toPercent = (bytes: Bytes) => bytes.replace(/[^\w./:-]/g, (one) => "%" + digitsOf(one));
export const fromPercent = (text: string) => toUtf8(text).replace(/%([\da-f]{2})/gi, (_, digits) => byteOf(digits));

const NOT_PLAIN = /[\xc2-\xdf][\x80-\xbf]|[\xe0-\xef][\x80-\xbf]{2}|[\xf0-\xf4][\x80-\xbf]{3}|[^ -~]/g;
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u;
// The joiners belong to emoji and to some scripts.
const PART_OF_TEXT = /[\n\t\u200c\u200d]/;
const REST_OF_ESCAPE = /^[\dA-F]{2}\xe2\x80\xba/;

const AFTER_EMOJI = /(\xf0\x9f..|\xef\xb8\x8f)$/s;
const BEFORE_EMOJI = /^(\xf0\x9f|\xe2[\x98-\x9e])/;

/** In a name, any other joiner could make two names look alike. */
const joinsEmoji = (bytes: Bytes, at: number) =>
  bytes.startsWith("\xe2\x80\x8d", at) &&
  AFTER_EMOJI.test(bytes.slice(Math.max(0, at - 4), at)) &&
  BEFORE_EMOJI.test(bytes.slice(at + 3, at + 5));

/** Writes a byte that is invisible, changes the writing direction or is not UTF-8 as ‹0A›. */
export function toText(bytes: Bytes, hasLines = false): string {
  return bytes.replace(NOT_PLAIN, (found, at) => {
    const character = fromUtf8(found);
    if (character !== undefined) {
      const isVisible =
        !INVISIBLE.test(character) || (hasLines && PART_OF_TEXT.test(character)) || joinsEmoji(bytes, at);
      const beginsEscape = character === "‹" && REST_OF_ESCAPE.test(bytes.slice(at + 3, at + 8));
      if (isVisible && !beginsEscape) return character;
    }
    return `‹${toHex(found, "›‹").toUpperCase()}›`;
  });
}

export const fromText = (text: string): Bytes =>
  toUtf8(text).replace(/\xe2\x80\xb9([\dA-F]{2})\xe2\x80\xba/g, (_, digits) => byteOf(digits));

/** Like slice(), but no cut is within a character. */
export function cut(bytes: Bytes, from: number, to = bytes.length): Bytes {
  const aligned = (at: number) => at && at + /^[\x80-\xbf]*/.exec(bytes.slice(at, at + 3))![0].length;
  return bytes.slice(aligned(from), aligned(to));
}

export function toShortText(bytes: Bytes, most: number, hasLines = false): string {
  const first = cut(bytes, 0, most);
  return toText(first, hasLines) + (first.length < bytes.length ? "…" : "");
}
