// The state of the cluster, which every view needs for its warning.
import { type Signal, computed, effect, signal } from "@preact/signals";
import { type ClusterState, type Overview, type Partition, type Problem, info, read, sleep } from "./api";
import { isVisible, outage, paused, refresh } from "./live";
import { formatSize, t } from "./texts";

const READ_EVERY_MS = 1000;
const SILENT_AFTER_MS = 5000;
const ANSWER_WITHIN_MS = 2000;
const LOW_DISK_SHARE = 0.05;
const PLENTY_BYTES = 2 ** 30;

/** After a failure there is no data, because an old state would look healthy. */
type Polled<T> = Signal<{ data?: T; problem?: Problem; time?: number }>;
export const cluster: Polled<ClusterState> = signal({});
export const overview: Polled<Overview> = signal({});

async function poll<T>(into: Polled<T>, load: () => Promise<T>, stop: AbortSignal) {
  while (!stop.aborted) {
    const state = await load().then(
      (data) => ({ data }),
      (problem: Problem) => ({ problem }),
    );
    const isHeld = paused.value && into.value.data && "data" in state;
    if (!stop.aborted && !isHeld) into.value = { ...state, time: Date.now() };
    await sleep(READ_EVERY_MS);
  }
}

const isLate = signal(false);
const isNotReady = signal(false);
/** The page learns of changes now. */
export const isLive = computed(() => !outage.value && !isLate.value && !isNotReady.value);
/** The banner about a node that is not ready has the reason. */
export const isDueToNode = (problem?: Problem) => problem?.kind === "leader" && !!overview.value.data?.problem;

/** A node answers this at once and by itself, so it also shows whether the node runs. */
async function readOverview(stop: AbortSignal) {
  const timer = setTimeout(() => (isLate.value = true), ANSWER_WITHIN_MS);
  try {
    const data = await read("overview", {}, stop);
    isNotReady.value = !!data.problem;
    return data;
  } finally {
    clearTimeout(timer);
    isLate.value = false;
  }
}

// For the other stores, the request for changes finds an outage.
overview.subscribe(({ problem }) => {
  if (info.peek()?.history) return;
  if (outage.peek() && !problem) refresh();
  outage.value = problem;
});

const shouldPoll = computed(() => isVisible.value && info.value?.admitted);
effect(() => {
  if (!shouldPoll.value) return;
  const stop = new AbortController();
  void poll(cluster, () => read("cluster", {}, stop.signal), stop.signal);
  void poll(overview, () => readOverview(stop.signal), stop.signal);
  return () => stop.abort();
});

/** Its ages count from then, also while the page is paused. */
export const timeOfOverview = () => overview.peek().time ?? Date.now();
export const vitalsOf = (node: number) => overview.value.data?.nodes.find((one) => one.node === node);

const countRunning = ({ replicas }: Partition) =>
  replicas.filter(({ state }) => state === "leader" || state === "follower").length;
export const lacksReplica = (partition: Partition) => countRunning(partition) < partition.replicas.length;
export const isUnavailable = (partition: Partition) => 2 * countRunning(partition) <= partition.replicas.length;

function* findInMembers({ members, ring, leader }: ClusterState): Generator<string> {
  if (members.length && !leader) yield t("No member leads.");
  for (const { node, role, disk, silentMs = 0 } of members) {
    if (!members.some((one) => one.node === node && one.role)) yield t("Node {0} does not answer.", `${node}`);
    else if (role && silentMs > SILENT_AFTER_MS) yield t("Node {0} does not reach the leader.", `${node}`);
    if (disk && disk !== "ok") yield t("The disk of node {0} is {1}.", `${node}`, t(disk));
  }
  for (const { node, reachable, whole } of ring?.status.members ?? []) {
    if (!reachable) yield t("Node {0} does not answer.", `${node}`);
    else if (!whole) yield t("Node {0} counts in no quorum yet.", `${node}`);
  }
}

function* findWarnings(): Generator<string> {
  const state = cluster.value.data;
  if (state) yield* findInMembers(state);
  const lacking = state?.partitions?.filter(lacksReplica) ?? [];
  const unavailable = lacking.filter(isUnavailable).length;
  if (unavailable) yield t("Unavailable: {0} partition{s}.", unavailable);
  if (lacking.length > unavailable) yield t("A replica is missing in {0} partition{s}.", lacking.length - unavailable);
  for (const { node, freeBytes, diskBytes } of overview.value.data?.nodes ?? []) {
    if (freeBytes < Math.min(PLENTY_BYTES, diskBytes * LOW_DISK_SHARE))
      yield t("Node {0} has only {1} left on its disk.", `${node}`, formatSize(freeBytes));
  }
}

/** A sentence for each thing that is wrong. */
export const warnings = computed(() => [...new Set(findWarnings())]);
