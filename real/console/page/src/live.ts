// Follows the changes of the store. The page keeps the position, so a restart of the server leaves no gap.
import { computed, effect, signal } from "@preact/signals";
import { type Change, type Changes, type KeyName, type Problem, info, post, read, sleep } from "./api";

export const LOG_MAX = 200;
const WAIT_MS = 5000;
const PAUSE_MS = 150;
const RETRY_MS = 500;
const POLL_MS = 2000;

/** Views read only after the first answer, because otherwise a change could fall between. */
export const hasStarted = signal(false);
export const outage = signal<Problem>();
/** Newest first. */
export const log = signal<Change[]>([]);
/** The history no longer had some changes. */
export const hasGap = signal(false);
/** What has arrived since the user paused. */
export const paused = signal<{ count: number; log: Change[] }>();
/** Changes with the user's rights. Then views drop all that they have read. */
export const rights = signal("");
const isWriter = signal(true);
export const isReadOnly = computed(() => info.value?.readOnly || !isWriter.value);

type Listener = (isAffected: (matches: (name: KeyName) => boolean) => boolean, isUrgent?: boolean) => void;
const listeners = new Set<Listener>();

export function onChanges(listener: Listener): () => void {
  listeners.add(listener);
  return () => listeners.delete(listener);
}

/** All views read again. */
export const refresh = () => listeners.forEach((listener) => listener(() => true, true));

/** When the user's last change has ended. An earlier read may lack it. */
export const changedAt = signal(0);

/** All views then read again, whatever the outcome. `stop` has no effect once the change is sent. */
export async function change<Name extends keyof Changes>(
  name: Name,
  body: object,
  stop?: AbortSignal,
): Promise<Changes[Name]> {
  // A browser does not report whether a failed request was sent. So none goes to a server that is down.
  await read("info", {}, stop);
  return post(name, body, "unknown").finally(() => {
    changedAt.value = performance.now();
    refresh();
  });
}

export function togglePause() {
  const held = paused.value;
  paused.value = held ? undefined : { count: 0, log: log.value };
  if (!held) return;
  log.value = held.log;
  refresh();
}

function take(changes: Change[]) {
  const addTo = (older: Change[]) => [...changes.toReversed(), ...older].slice(0, LOG_MAX);
  if (paused.value) {
    paused.value = { count: paused.value.count + changes.length, log: addTo(paused.value.log) };
  } else {
    log.value = addTo(log.value);
    listeners.forEach((listener) => listener((matches) => changes.some(matches)));
  }
}

let position: { revision: number; skip: number } | undefined;

function setRights(tag: string) {
  if (tag === rights.value) return;
  rights.value = tag;
  log.value = [];
  paused.value &&= { ...paused.value, log: [] };
}

async function follow(stop: AbortSignal) {
  while (!stop.aborted) {
    try {
      const page = await read(
        "changes",
        { ...position, rights: rights.peek(), waitMs: outage.peek() ? 0 : WAIT_MS },
        stop,
      );
      setRights(page.rights);
      isWriter.value = page.writer;
      if (page.reset && position) hasGap.value = true;
      if (page.reset || outage.value) refresh();
      position = { revision: page.revision, skip: page.skip };
      outage.value = undefined;
      hasStarted.value = true;
      if (page.items.length) take(page.items);
      if (!page.more) await sleep(PAUSE_MS);
    } catch (problem) {
      if (stop.aborted) return;
      outage.value = problem as Problem;
      if (outage.value.kind === "rights") setRights("none");
      await sleep(RETRY_MS);
    }
  }
}

export const isVisible = signal(!document.hidden);
document.addEventListener("visibilitychange", () => (isVisible.value = !document.hidden));

// A browser has six connections to one host, so a hidden tab holds none.
const shouldFollow = computed(() => isVisible.value && info.value?.admitted && info.value.history);
effect(() => {
  const stop = new AbortController();
  if (shouldFollow.value) void follow(stop.signal);
  return () => stop.abort();
});

// A store without a history reports no changes, so any key may have changed.
setInterval(() => {
  if (isVisible.value && !paused.value && !info.value?.history) listeners.forEach((listener) => listener(() => true));
}, POLL_MS);
