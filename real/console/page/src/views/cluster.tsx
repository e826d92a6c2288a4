import { type Member, info, read } from "../api";
import { toCommand } from "../commands";
import { useRead } from "../hooks";
import { formatDuration, formatSize, t } from "../texts";
import { Alert, Command, Facts, Failure, ReadState } from "./parts";

const READ_EVERY_MS = 1000;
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

function MemberCard({ member, isSelf }: { member: Member; isSelf: boolean }) {
  const { role, disk, silentMs } = member;
  const wait = describeWait(member);
  return (
    <section class="card field member">
      <div class="actions spread">
        <h2>{t("Node {0}", `${member.node}`)}</h2>
        <span class={`badge ${!role ? "bad" : role === "leader" ? "good" : role === "follower" ? "" : "warn"}`}>
          {t(role ?? "no answer")}
        </span>
      </div>
      <p class="muted">
        {member.address || "–"}
        {isSelf && ` · ${t("serves this page")}`}
      </p>
      <Facts
        look="pairs"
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
            silentMs === undefined
              ? "–"
              : silentMs < RECENT_MS
                ? t("just now")
                : t("{0} ago", formatDuration(silentMs)),
          ],
        ]}
      />
      {member.damage && (
        <p class="alert bad" lang="en">
          {member.damage}
        </p>
      )}
      {wait && <p class="alert warn">{wait}</p>}
    </section>
  );
}

export function Cluster() {
  const { data, problem } = useRead(
    () => read("cluster"),
    () => false,
    READ_EVERY_MS,
  );
  const heading = (
    <div class="heading">
      <h1 tabIndex={-1}>{t("Cluster")}</h1>
      <p class="muted">{t("Kind of store: {0}", info.value!.store)}</p>
    </div>
  );
  // An old state would look healthy.
  if (problem || !data)
    return (
      <>
        {heading}
        {problem ? <Failure problem={problem} /> : <ReadState />}
      </>
    );
  const voters = data.members.filter((member) => member.kind === "voter");
  const answering = voters.filter((member) => member.role).length;
  const needed = Math.floor(voters.length / 2) + 1;
  return (
    <>
      {heading}
      {!data.leader && (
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
          ["Leader", data.leader ? t("Node {0}", `${data.leader}`) : t("None")],
          ["Voters that answer", t("{0} of {1}", answering, voters.length)],
          ["Term", data.term],
          ["Revision", data.revision],
        ]}
      />
      <div class="columns wide">
        {data.members.map((member) => (
          <MemberCard key={member.replica} member={member} isSelf={member.node === data.self} />
        ))}
      </div>
      <Command make={() => toCommand("status", "")} />
    </>
  );
}
