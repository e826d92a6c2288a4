// Unsaved input. It outlives its view, so that neither a link nor a new sign-in loses it.
import { signal } from "@preact/signals";
import { type Version, type Write, info } from "./api";
import { fromText, fromUtf8, toText } from "./bytes";
import { type Text, formatSize, t } from "./texts";
import { type Buffer, TYPES, type Type, fromBuffer, isJson, toBuffer } from "./value";

export interface Draft {
  /** The version that was opened; revision 0 for a new key. */
  base: Version;
  namespace: string;
  keyText: string;
  type: Type;
  buffer: Buffer;
  expiry: "never" | "keep" | "after";
  seconds: string;
}

const NAME_BYTES_MAX = 4096;
const VALUE_BYTES_MAX = 1 << 20;
const RULES: Partial<Record<Type, Text>> = {
  string: "A string is UTF-8. Choose the type bytes.",
  int: "An int is a whole number of 64 bits, such as -12.",
  double: "A double is a decimal number, such as 12.5 or 1e-7.",
  bool: "A bool is true or false.",
};

/** By the link of their view. */
export const drafts = signal<Record<string, Draft | undefined>>({});
export const setDraft = (link: string, draft?: Draft) => (drafts.value = { ...drafts.value, [link]: draft });

addEventListener("beforeunload", (event) => {
  const isChanged = (draft?: Draft) => draft && fromBuffer(draft.buffer) !== (draft.base.value ?? "");
  if (Object.values(drafts.value).some(isChanged)) event.preventDefault();
});

export const toDraft = (namespace: string, base: Version, buffer = toBuffer(base.value ?? "")): Draft => ({
  base,
  namespace,
  buffer,
  keyText: toText(base.key),
  type: base.type ?? "string",
  expiry: base.leftMs === undefined ? "never" : "keep",
  seconds: `${base.ttl ?? 60}`,
});

/** Replaces only the version `over`. */
export const toWrite = (draft: Draft, over = draft.base): Write => ({
  key: fromText(draft.keyText),
  value: fromBuffer(draft.buffer),
  type: info.value!.namespaces ? draft.type : undefined,
  // If the key has expired meanwhile, its TTL begins again.
  ttl:
    draft.expiry === "after"
      ? Number(draft.seconds)
      : draft.expiry === "keep" && !over.revision
        ? draft.base.ttl
        : undefined,
  keepTtl: (draft.expiry === "keep" && over.revision > 0) || undefined,
  ifRevision: over.revision,
});

/** What is wrong with each field. */
export function checkDraft(draft: Draft) {
  const { key, value, type } = toWrite(draft);
  const errors: Partial<Record<"namespace" | "key" | "value" | "seconds", string>> = {};
  if (type && !draft.namespace) errors.namespace = t("Enter a namespace.");
  if (!key) errors.key = t("Enter a key.");
  if (type && (key.length > NAME_BYTES_MAX || key.includes("\0") || fromUtf8(key) === undefined)) {
    errors.key = t("A key is UTF-8 without NUL, and has at most 4 KiB.");
  }
  if (value === undefined) errors.value = t("Write two hexadecimal digits for each byte.");
  else if (type && value.length > VALUE_BYTES_MAX)
    errors.value = t("A value has at most {0}.", formatSize(VALUE_BYTES_MAX));
  else if (type && !TYPES[draft.type](value)) errors.value = t(RULES[draft.type]!);
  else if (draft.buffer.format === "json" && !isJson(value))
    errors.value = t("This is not JSON. Correct it, or choose Text.");
  if (draft.expiry === "after" && !/^[1-9]\d{0,8}$/.test(draft.seconds))
    errors.seconds = t("Enter 1 to 999999999 seconds.");
  return errors;
}
