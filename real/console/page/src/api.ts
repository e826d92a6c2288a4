// The server's interface (real/browse/README.md), and the user's token.
import { signal } from "@preact/signals";
import type { Bytes } from "./bytes";
import { remembered } from "./settings";
import type { Type } from "./value";

export interface Info {
  store: string;
  keys: boolean;
  namespaces: boolean;
  /** Without it, the store has no tree, no counts and no live changes either. */
  history: boolean;
  ttl: boolean;
  /** Otherwise the revision of a key is only a hash of its value. */
  revisions: boolean;
  readOnly: boolean;
  admitted: boolean;
  /** Of the refusal, if the user is not admitted. */
  status?: number;
  why?: string;
}
export interface Space {
  namespace: string;
  keys: number;
  bytes?: number;
  storedBytes: number;
}
export interface KeyName {
  namespace: string;
  key: Bytes;
}
export interface Folder {
  namespace: string;
  prefix: Bytes;
}
/** An absent key is `deleted`. */
export interface Version {
  key: Bytes;
  revision: number;
  deleted?: true;
  value?: Bytes;
  type?: Type;
  size?: number;
  time?: number;
  ttl?: number;
  leftMs?: number;
  /** Absent if the store has no rights for reading only. */
  writable?: boolean;
}
export interface Write {
  key: Bytes;
  value?: Bytes;
  delete?: true;
  type?: string;
  ttl?: number;
  keepTtl?: true;
  ifRevision?: number;
}
export interface Children {
  revision: number;
  /** The user has this right for each key that the prefix could have. */
  readable: boolean;
  writable: boolean;
  before?: number;
  total?: number;
  items: { name: Bytes; folder?: true; keys?: number }[];
}
export interface Member {
  node: number;
  replica: number;
  kind: "voter" | "learner" | "leaving";
  address?: string;
  role?: "leader" | "follower" | "candidate" | "pre-candidate";
  term?: number;
  logIndex?: number;
  applied?: number;
  logBytes?: number;
  disk?: "ok" | "full" | "damaged";
  damage?: string;
  waitsFor?: string;
  lag?: number;
  pace?: string;
  snapshotSent?: number;
  snapshotTotal?: number;
  silentMs?: number;
}
export interface Partition {
  id: number;
  start: Bytes;
  end: Bytes;
  policy: string;
  change: string;
  bytes?: number;
  replicas: { node: number; state: "leader" | "follower" | "no answer" | "lost" }[];
}
export interface RingMember {
  node: number;
  weight: number;
  state: "member" | "joining" | "leaving";
  reachable: boolean;
  whole: boolean;
}
export interface Ring {
  status: { epoch: number; step: "stable" | "copying" | "switched"; copies: number; members: RingMember[] };
  arcs: { owners: number[]; moves: boolean }[];
  /** In millionths of all keys. */
  shares: { node: number; now: number; later: number }[];
}
/** A ring has no `members`, leader, term or revision. */
export interface ClusterState {
  self: number;
  leader: number;
  term: number;
  revision: number;
  members: Member[];
  partitions?: Partition[];
  ring?: Ring;
}
export interface Vitals {
  node: number;
  version: string;
  address?: string;
  uptimeMs: number;
  memoryBytes: number;
  diskBytes: number;
  freeBytes: number;
  ageMs: number;
  pairs?: number;
}
/** Of ten seconds. */
export interface Slot {
  ageMs: number;
  requests: number;
  errors: number;
  p50Us?: number;
  p99Us?: number;
}
export interface Overview {
  nodes: Vitals[];
  problem?: string;
  traffic: Slot[];
  events: { ageMs: number; node: number; warning: boolean; message: string }[];
}
export type Change = Version & KeyName;
export type Ranked = KeyName & { count: number };
export type Effect = "add" | "change" | "leave";

export interface Reads {
  info: Info;
  cluster: ClusterState;
  overview: Overview;
  namespaces: { items: Space[]; next?: Bytes };
  children: Children;
  list: { items: Version[]; revision: number; next?: Bytes };
  search: { items: { key: Bytes; inValue: boolean }[]; searched: number; next?: Bytes };
  entry: Version;
  history: { items: Version[]; next?: number };
  changes: {
    items: Change[];
    reset: boolean;
    more: boolean;
    revision: number;
    skip: number;
    rights: string;
    writer: boolean;
  };
  ranking: { mostRead?: Ranked[]; mostWritten: Ranked[] };
  compare: { items: { effect: Effect; revision?: number }[] } | { invalid: number; message: string };
}
export interface Changes {
  write: { saved: boolean; revision: number };
  "delete-prefix": { deleted: number; kept: number; next?: Bytes };
}

/** Only after "unknown" may the request have changed something. */
export class Problem extends Error {
  constructor(
    readonly kind: "rights" | "server" | "leader" | "unknown" | "refused" | "input",
    detail = "",
  ) {
    super(detail);
  }
}

export const token = remembered("token", "", "sessionStorage");
/** Undefined until the server has answered. */
export const info = signal<Info>();

const TIMEOUT_MS = 20_000;
const BASE64 = ["key", "value", "name", "prefix", "separator", "text", "after", "next"];
const BASE64_OF_CLUSTER = ["start", "end"];
const converting = (names: string[], convert: (text: string) => string) => (name: string, value: unknown) =>
  names.includes(name) && typeof value === "string" ? convert(value) : value;

export async function post(name: string, body: object, ifSilent: Problem["kind"], stop?: AbortSignal) {
  let status: number;
  let text: string;
  let isRefusal: boolean;
  try {
    const response = await fetch(`/kv-store/api/${name}`, {
      method: "POST",
      headers: token.peek() ? { authorization: `Bearer ${token.peek()}` } : {},
      body: JSON.stringify(body, converting(BASE64, btoa)),
      signal: AbortSignal.any([AbortSignal.timeout(TIMEOUT_MS), ...(stop ? [stop] : [])]),
    });
    [status, text] = [response.status, await response.text()];
    isRefusal = status < 500 || status === 507 || response.headers.get("plum-executed") === "no";
    if (status === 200) return JSON.parse(text, converting(name === "cluster" ? BASE64_OF_CLUSTER : BASE64, atob));
  } catch {
    stop?.throwIfAborted();
    throw new Problem(ifSilent);
  }
  if (status === 401 && info.value) info.value = { ...info.value, admitted: false, status };
  if (status === 401 || status === 403) throw new Problem("rights", text);
  // The server explains why it cannot read its database.
  if (status === 500 && ifSilent === "server") throw new Problem("refused", text);
  // A proxy may report an error, even 503, after it has passed the request on.
  if (!isRefusal) throw new Problem(ifSilent);
  throw new Problem(status === 503 ? "leader" : "refused", text);
}

export const read = <Name extends keyof Reads>(
  name: Name,
  body: object = {},
  stop?: AbortSignal,
): Promise<Reads[Name]> => post(name, body, "server", stop);

export async function readSpaces(): Promise<Space[]> {
  if (!info.value!.history) return [{ namespace: "", keys: 0, storedBytes: 0 }];
  const spaces: Space[] = [];
  for (let after: Bytes | undefined = ""; after !== undefined;) {
    const page: Reads["namespaces"] = await read("namespaces", { after });
    spaces.push(...page.items);
    after = page.next;
  }
  return spaces;
}

export const sleep = (ms: number) => new Promise((done) => setTimeout(done, ms));
