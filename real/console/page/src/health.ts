// The state of the cluster, which every view needs for its warning.
import { type Signal, computed, effect, signal } from "@preact/signals";
import { type ClusterState, type Overview, type Partition, type Problem, info, read, sleep } from "./api";
import { isVisible } from "./live";
import { formatSize, t } from "./texts";

const READ_EVERY_MS = 1000;
const SILENT_AFTER_MS = 5000;
const LOW_DISK_SHARE = 0.05;
const PLENTY_BYTES = 2 ** 30;

/** After a failure there is no data, because an old state would look healthy. */
type Polled<T> = Signal<{ data?: T; problem?: Problem }>;
export const cluster: Polled<ClusterState> = signal({});
export const overview: Polled<Overview> = signal({});

async function poll<T>(into: Polled<T>, load: () => Promise<T>, stop: AbortSignal) {
  while (!stop.aborted) {
    const began = performance.now();
    const state = await load().then(
      (data) => ({ data }),
      (problem: Problem) => ({ problem }),
    );
    if (!stop.aborted) into.value = state;
    await sleep(Math.max(READ_EVERY_MS, performance.now() - began));
  }
}

const shouldPoll = computed(() => isVisible.value && info.value?.admitted);
effect(() => {
  if (!shouldPoll.value) return;
  const stop = new AbortController();
  void poll(cluster, () => read("cluster", {}, stop.signal), stop.signal);
  void poll(overview, () => read("overview", {}, stop.signal), stop.signal);
  return () => stop.abort();
});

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
