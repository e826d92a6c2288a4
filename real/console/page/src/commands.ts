// Actions as commands for a POSIX shell.
import type { Info, Write } from "./api";
import { type Bytes, fromUtf8, toHex, toText } from "./bytes";

// Longer values go through standard input, because Linux limits an argument to 128 KiB.
const ARGUMENT_BYTES_MAX = 32 << 10;

export const quote = (word: string) => (/^[\w./:@-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`);
// A shell that takes a pasted tab may complete a word instead.
const isPlain = (bytes: Bytes) =>
  bytes.length <= ARGUMENT_BYTES_MAX && !bytes.includes("\t") && toText(bytes, true) === fromUtf8(bytes);

/** With a URL, plumbctl uses only HTTP, which a proxy passes on. */
function serverFlags(): string {
  const hasTls = location.protocol === "https:";
  const address = `${location.hostname}:${location.port || (hasTls ? 443 : 80)}`;
  return `--servers ${quote(hasTls ? `https://${address}` : address)}`;
}

/** `words` are the command and its options. */
export function toCommand(words: string, namespace: string, key?: Bytes, value?: Bytes): string {
  const given = [key, value].filter((one) => one !== undefined);
  const isHex = !given.every(isPlain) || value === "-";
  const texts = given.map((bytes) => (isHex ? toHex(bytes) : fromUtf8(bytes)!));
  const pipe = value && value.length > ARGUMENT_BYTES_MAX ? `printf %s ${texts.splice(1, 1, "-")} | ` : "";
  return (
    pipe +
    [
      `plumbctl ${words} ${serverFlags()}`,
      namespace && `-n ${quote(namespace)}`,
      isHex && "--hex",
      texts.some((text) => text.startsWith("-")) && "--",
      ...texts.map(quote),
    ]
      .filter(Boolean)
      .join(" ")
  );
}

export function commandFor(
  { revisions }: Info,
  namespace: string,
  { key, value, type, ttl, keepTtl, ifRevision }: Write,
): string {
  const words = [
    value === undefined ? "delete" : "put",
    type && `--type ${type}`,
    ttl && `--ttl ${ttl}`,
    keepTtl && "--keep-ttl",
    revisions && `--if-revision ${ifRevision}`,
  ];
  return toCommand(words.filter(Boolean).join(" "), namespace, key, value);
}
