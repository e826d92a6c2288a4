// Export and import, as the JSON lines of plumbctl.
import { type Effect, type Folder, Problem, type Write, read } from "./api";
import { type Bytes, fromHex, fromUtf8, toHex, toUtf8 } from "./bytes";
import { t } from "./texts";

// What each store takes in one request.
const BATCH_KEYS_MAX = 128;
const BATCH_BYTES_MAX = 1 << 20;
const STRINGS = ["key", "key_hex", "value", "value_hex", "type"];

function toMember(name: string, bytes: Bytes) {
  const text = fromUtf8(bytes);
  return text === undefined ? { [`${name}_hex`]: toHex(bytes) } : { [name]: text };
}

export async function exportKeys(folder: Folder, report: (keys: number) => void, stop: AbortSignal): Promise<Blob> {
  const lines: string[] = [];
  for (let from = {}; ;) {
    const { items, next, revision } = await read("list", { ...folder, ...from, values: true }, stop);
    for (const { key, value, type, ttl } of items) {
      lines.push(JSON.stringify({ ...toMember("key", key), ...toMember("value", value!), type, ttl }) + "\n");
    }
    report(lines.length);
    if (next === undefined) return new Blob(lines);
    from = { after: next, revision };
  }
}

const wrongLine = (number: number, why: string) => new Problem("input", t("Line {0}: {1}", `${number}`, why));

function parseObject(line: string) {
  try {
    const parsed = JSON.parse(line);
    return parsed.constructor === Object ? parsed : undefined;
  } catch {
    return undefined;
  }
}

function parseLine(line: string, number: number): Write {
  const object = parseObject(line);
  if (!object) throw wrongLine(number, t("Write one JSON object in each line."));
  for (const [name, value] of Object.entries(object)) {
    const isValid =
      name === "ttl"
        ? Number.isSafeInteger(value) && object.ttl >= 0
        : STRINGS.includes(name) && typeof value === "string" && !/\p{Cs}/u.test(value);
    if (!isValid)
      throw wrongLine(number, t("{0} is wrong. Write key, value and type as strings, and ttl as a number.", name));
  }
  const [key, value] = ["key", "value"].map((name) => {
    const [text, hex] = [object[name], object[`${name}_hex`]];
    const bytes = text === undefined ? hex && fromHex(hex) : hex === undefined ? toUtf8(text) : undefined;
    if (bytes === undefined)
      throw wrongLine(number, t("Write either {0}, or {0}_hex with two digits for each byte.", name));
    return bytes;
  });
  if (!key) throw wrongLine(number, t("Enter a key."));
  return { key, value, type: object.type, ttl: object.ttl };
}

/** A controller lists a namespace as one array, with the values of the type bytes in Base64. */
function splitLines(text: string): string[] {
  try {
    return JSON.parse(text).map(({ namespace, updatedAt, revision, value, ...rest }: Record<string, string>) =>
      JSON.stringify(
        namespace && rest.type === "bytes" ? { ...rest, value_hex: toHex(atob(value)) } : { ...rest, value },
      ),
    );
  } catch {
    return text.split(/\r\n?|\n/);
  }
}

function parseLines(text: string) {
  const writes: Write[] = [];
  const numbers = new Map<Bytes, number>();
  splitLines(text).forEach((line, index) => {
    if (!line.trim()) return;
    const write = parseLine(line.trim(), index + 1);
    if (numbers.has(write.key))
      throw wrongLine(index + 1, t("Line {0} has the same key.", `${numbers.get(write.key)}`));
    numbers.set(write.key, index + 1);
    writes.push(write);
  });
  return { writes, numbers };
}

/** Each write applies only to the revision that was compared. */
export interface Plan {
  namespace: string;
  batches: Write[][];
  keys: Record<Effect, Bytes[]>;
}

export async function planImport(namespace: string, text: string, stop: AbortSignal): Promise<Plan> {
  const { writes, numbers } = parseLines(text);
  const plan: Plan = { namespace, batches: [], keys: { add: [], change: [], leave: [] } };
  for (let next = 0; next < writes.length;) {
    let bytes = 0;
    const asked = writes
      .slice(next, next + BATCH_KEYS_MAX)
      .filter(({ key, value }, i) => (bytes += 2 * key.length + value!.length) <= BATCH_BYTES_MAX || i === 0);
    const answer = await read("compare", { namespace, writes: asked }, stop);
    if ("invalid" in answer) throw wrongLine(numbers.get(asked[answer.invalid].key)!, answer.message);
    const batch: Write[] = [];
    for (const { effect, revision } of answer.items) {
      const write = writes[next++];
      plan.keys[effect].push(write.key);
      if (effect !== "leave") batch.push({ ...write, ifRevision: revision });
    }
    if (batch.length) plan.batches.push(batch);
  }
  return plan;
}
