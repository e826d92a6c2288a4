import type { ComponentChildren } from "preact";
import { cluster, vitalsOf } from "../health";
import { type Text, formatDuration, formatSize, t } from "../texts";
import { Facts } from "./parts";

interface Card {
  node: number;
  address?: string;
  state: Text;
  tone: "" | "good" | "warn" | "bad";
  facts: [Text, ComponentChildren][];
  children?: ComponentChildren;
}

/** One node of any store. */
export function MemberCard({ node, address, state, tone, facts, children }: Card) {
  const vitals = vitalsOf(node);
  const running = state === "no answer" ? undefined : vitals;
  return (
    <section class="card field member">
      <div class="actions spread">
        <h2>{t("Node {0}", `${node}`)}</h2>
        <span class={`badge ${tone}`}>{t(state)}</span>
      </div>
      <p class="muted">
        {address || vitals?.address || "–"}
        {node === cluster.value.data?.self && ` · ${t("serves this page")}`}
      </p>
      <Facts
        look="pairs"
        facts={[
          ["Version", vitals?.version ?? "–"],
          ["Uptime", running ? formatDuration(running.uptimeMs) : "–"],
          ["Memory", running ? formatSize(running.memoryBytes) : "–"],
          ["Free disk", vitals ? t("{0} of {1}", formatSize(vitals.freeBytes), formatSize(vitals.diskBytes)) : "–"],
          ...facts,
        ]}
      />
      {children}
    </section>
  );
}
