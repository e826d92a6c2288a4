// A hash ring: its owners as arcs, a change of members, and the nodes.
import type { Ring, RingMember } from "../api";
import { vitalsOf } from "../health";
import { formatNumber, t } from "../texts";
import { MemberCard } from "./member_card";
import { Facts } from "./parts";

const COLOURS = 8;
const OUTER_RADIUS = 92;
const TRACKS_WIDTH = 42;

const formatShare = (millionths: number) => `${formatNumber(millionths / 10_000)}\u00a0%`;

/** The chosen arcs of a circle, with neighbours joined. */
function drawArcs(chosen: boolean[], radius: number): string {
  const pointAt = (index: number) => {
    const angle = (2 * Math.PI * index) / chosen.length;
    return `${(radius * Math.sin(angle)).toFixed(2)} ${(-radius * Math.cos(angle)).toFixed(2)}`;
  };
  return chosen.map((is, at) => (is ? `${chosen[at - 1] ? "" : `M${pointAt(at)}`}L${pointAt(at + 1)}` : "")).join("");
}

const lookOf = (member: RingMember, index: number) =>
  member.reachable ? `colour-${index % COLOURS}` : "colour-silent";

function Drawing({ ring: { arcs, status } }: { ring: Ring }) {
  const width = TRACKS_WIDTH / status.copies;
  const copies = [...Array(status.copies).keys()];
  return (
    <svg class="ring" viewBox="-100 -100 200 200" role="img" aria-label={t("The owners of each part of the ring")}>
      {status.members.map((member, index) => (
        <g class={lookOf(member, index)} stroke-width={width * 0.88}>
          <title>{t("Node {0}", `${member.node}`)}</title>
          {copies.map((copy) => (
            <path
              d={drawArcs(
                arcs.map(({ owners }) => owners[copy] === member.node),
                OUTER_RADIUS - width * (copy + 0.5),
              )}
            />
          ))}
        </g>
      ))}
      <path
        class="moves"
        stroke-width="4"
        d={drawArcs(
          arcs.map(({ moves }) => moves),
          OUTER_RADIUS + 4,
        )}
      />
      <text>{t(status.step)}</text>
    </svg>
  );
}

/** The keys are spread evenly, so a node whose share does not grow shows how many there are. */
function estimateCopied({ shares, status }: Ring): number | undefined {
  if (status.step === "switched") return 1;
  const pairsOf = (node: number) => vitalsOf(node)?.pairs;
  const steady = shares.find(({ node, now, later }) => now > 0 && later <= now && pairsOf(node));
  if (!steady) return undefined;
  const perShare = pairsOf(steady.node)! / steady.now;
  let [copied, wanted] = [0, 0];
  for (const { node, now, later } of shares.filter((one) => one.later > one.now)) {
    wanted += later - now;
    copied += Math.min(later - now, Math.max(0, (pairsOf(node) ?? 0) / perShare - now));
  }
  return wanted ? copied / wanted : undefined;
}

const ChangeProgress = ({ ring }: { ring: Ring }) => (
  <div class="field">
    <strong>
      {t(
        ring.status.step === "copying"
          ? "Step 1 of 2: the new owners copy their keys."
          : "Step 2 of 2: reads move to the new owners.",
      )}
    </strong>
    <progress aria-label={t("Progress")} value={estimateCopied(ring)} />
    <p class="muted">{t("The marks around the ring show the keys that move.")}</p>
  </div>
);

function describeShare(ring: Ring, node: number): string {
  const { now = 0, later = 0 } = ring.shares.find((one) => one.node === node) ?? {};
  return now === later ? formatShare(now) : `${formatShare(now)} → ${formatShare(later)}`;
}

export function RingTiles({ ring: { status } }: { ring: Ring }) {
  const answering = status.members.filter(({ reachable }) => reachable).length;
  return (
    <Facts
      look="tiles"
      facts={[
        ["Nodes that answer", t("{0} of {1}", answering, status.members.length)],
        ["Copies of each key", status.copies],
        ["Epoch", status.epoch],
      ]}
    />
  );
}

export const RingView = ({ ring }: { ring: Ring }) => (
  <>
    <section class="card columns wide">
      <Drawing ring={ring} />
      <div class="stack">
        <h2>{t("Ring")}</h2>
        <p class="muted">{t("Each circle is one copy of the keys. A colour shows the node that owns it there.")}</p>
        <ul class="lines owners">
          {ring.status.members.map((member, index) => (
            <li>
              <span class={`swatch ${lookOf(member, index)}`} />
              <span class="grow">{t("Node {0}", `${member.node}`)}</span>
              {t("{0} of the keys", describeShare(ring, member.node))}
            </li>
          ))}
        </ul>
        {ring.status.step !== "stable" && <ChangeProgress ring={ring} />}
      </div>
    </section>
    <div class="columns wide">
      {ring.status.members.map(({ node, weight, state, reachable, whole }) => (
        <MemberCard
          key={node}
          node={node}
          state={!reachable ? "no answer" : whole ? state : "refilling"}
          tone={!reachable ? "bad" : whole && state === "member" ? "good" : "warn"}
          facts={[
            ["Keys", vitalsOf(node)?.pairs?.toLocaleString("en") ?? "–"],
            ["Weight", weight],
          ]}
        />
      ))}
    </div>
  </>
);
