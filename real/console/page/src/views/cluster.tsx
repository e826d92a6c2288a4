import { useState } from "preact/hooks";
import { type ClusterState, type Member, type Overview, info } from "../api";
import { toShortText, toUtf8 } from "../bytes";
import { toCommand } from "../commands";
import { cluster, overview, timeOfOverview } from "../health";
import { formatDuration, formatSize, formatTime, t } from "../texts";
import { Graphs } from "./graphs";
import { MemberCard } from "./member_card";
import { PartitionMap } from "./partitions";
import { Alert, Command, Facts, Failure, ReadState } from "./parts";
import { RingTiles, RingView } from "./ring";

const EVENTS_AT_FIRST = 10;
const RECENT_MS = 1000;

function describeWait({ role, lag, pace, silentMs = Infinity, snapshotSent = 0, snapshotTotal = 0, waitsFor }: Member) {
  if (role && role !== "leader" && role !== "follower") return t("Waits for the votes of a majority.");
  if (waitsFor) return <span lang="en">Waits {waitsFor}.</span>;
  if (!role || (lag && silentMs > RECENT_MS)) return t("Waits for a connection. Check its process and the network.");
  if (!lag) return undefined;
  if (pace === "snapshot")
    return t("Waits for a snapshot: {0} of {1} sent.", formatSize(snapshotSent), formatSize(snapshotTotal));
  return t(
    pace === "probe"
      ? "Waits until the leader has found where their logs agree."
      : "Waits for entries from the leader, or for its disk.",
  );
}

function RaftMember({ member }: { member: Member }) {
  const { role, disk, silentMs } = member;
  const wait = describeWait(member);
  return (
    <MemberCard
      node={member.node}
      address={member.address}
      state={role ?? "no answer"}
      tone={!role ? "bad" : role === "leader" ? "good" : role === "follower" ? "" : "warn"}
      facts={[
        ["Replica", `${member.replica} · ${t(member.kind)}`],
        ["Term", member.term ?? "–"],
        ["Log index", member.logIndex ?? "–"],
        ["Applied index", member.applied ?? "–"],
        ["Lag in entries", member.lag ?? "–"],
        ["Disk", disk ? <span class={disk === "ok" ? "" : "badge bad"}>{t(disk)}</span> : "–"],
        ["Log size", role ? formatSize(member.logBytes!) : "–"],
        [
          "Last contact",
          silentMs === undefined ? "–" : silentMs < RECENT_MS ? t("just now") : t("{0} ago", formatDuration(silentMs)),
        ],
      ]}
    >
      {member.damage && (
        <p class="alert bad" lang="en">
          {member.damage}
        </p>
      )}
      {wait && <p class="alert warn">{wait}</p>}
    </MemberCard>
  );
}

function RaftTiles({ data }: { data: ClusterState }) {
  const voters = data.members.filter((member) => member.kind === "voter");
  const answering = voters.filter((member) => member.role).length;
  const needed = Math.floor(voters.length / 2) + 1;
  return (
    <>
      {!data.leader && !data.partitions && (
        <Alert title={t(answering < needed ? "There is no majority." : "There is no leader.")}>
          {t(
            "Keys cannot be read or written until {0} of {1} voter{s} reach each other. This view shows what each member reports by itself.",
            needed,
            voters.length,
          )}
        </Alert>
      )}
      <Facts
        look="tiles"
        facts={[
          [
            data.partitions ? "Leader of the registry" : "Leader",
            data.leader ? t("Node {0}", `${data.leader}`) : t("None"),
          ],
          ["Voters that answer", t("{0} of {1}", answering, voters.length)],
          ["Term", data.term],
          ["Revision", !data.partitions && data.revision],
        ]}
      />
    </>
  );
}

function Events({ events }: Pick<Overview, "events">) {
  const [showsAll, showAll] = useState(false);
  const shown = events.toReversed().slice(0, showsAll ? undefined : EVENTS_AT_FIRST);
  return (
    <section class="card field">
      <h2>{t("Recent events")}</h2>
      <ul class="lines events">
        {shown.map(({ ageMs, node, warning, message }) => (
          <li>
            <span class="muted">{formatTime((timeOfOverview() - ageMs) / 1000)}</span>
            <span class="grow" lang="en">
              Node {node} {toShortText(toUtf8(message), 500)}
            </span>
            {warning && <span class="badge warn">{t("warning")}</span>}
          </li>
        ))}
      </ul>
      {shown.length < events.length && <button onClick={() => showAll(true)}>{t("Show more")}</button>}
    </section>
  );
}

function Contents({ data }: { data: ClusterState }) {
  const { ring, partitions, members } = data;
  const past = overview.value.data;
  return (
    <>
      {ring && <RingTiles ring={ring} />}
      {members.length > 0 && <RaftTiles data={data} />}
      {ring && <RingView ring={ring} />}
      {partitions && <PartitionMap partitions={partitions} members={members.map(({ node }) => node)} />}
      {past ? <Graphs slots={past.traffic} /> : <ReadState {...overview.value} />}
      {members.length > 0 && (
        <div class="columns wide">
          {members.map((member) => (
            <RaftMember key={member.replica} member={member} />
          ))}
        </div>
      )}
      {past && <Events events={past.events} />}
      <Command make={() => toCommand("status", "")} />
    </>
  );
}

export function Cluster() {
  const { data, problem } = cluster.value;
  return (
    <>
      <div class="heading">
        <h1 tabIndex={-1}>{t("Cluster")}</h1>
        <p class="muted">{t("Kind of store: {0}", info.value!.store)}</p>
      </div>
      {data ? <Contents data={data} /> : problem ? <Failure problem={problem} /> : <ReadState />}
    </>
  );
}
