// The partitions as a map: a row for each range, and a cell for each node.
import { useState } from "preact/hooks";
import type { Partition } from "../api";
import { isUnavailable, lacksReplica } from "../health";
import { formatSize, t } from "../texts";
import { Checkbox, Name } from "./parts";

const ROWS_AT_ONCE = 100;
// With more nodes, a row has cells only for its replicas.
const COLUMNS_MAX = 12;
const TONES = { leader: "good", follower: "", "no answer": "bad", lost: "bad" };

function Cell({ node, partition }: { node: number; partition: Partition }) {
  const state = partition.replicas.find((replica) => replica.node === node)?.state;
  if (!state) return <span class="cell vacant" />;
  return (
    <span class={`cell ${TONES[state]}`}>
      <strong>{t("Node {0}", `${node}`)}</strong> {t(state)}
    </span>
  );
}

function Row({ partition, nodes, largest }: { partition: Partition; nodes: number[]; largest: number }) {
  const { id, start, end, bytes, policy, change, replicas } = partition;
  return (
    <li>
      <div class="field">
        <p>
          <strong>{t("Partition {0}", `${id}`)}</strong> {start ? <Name bytes={start} /> : "−∞"} …{" "}
          {end ? <Name bytes={end} /> : "∞"}{" "}
          {isUnavailable(partition) && <span class="badge bad">{t("unavailable")}</span>}{" "}
          {change && (
            <span class="badge warn" lang="en">
              {change}
            </span>
          )}
        </p>
        <p class="size muted">
          <span class="bar">
            <span style={{ width: `${(100 * (bytes ?? 0)) / largest}%` }} />
          </span>
          {bytes === undefined ? "–" : formatSize(bytes)} · {policy}
        </p>
      </div>
      <div class="cells">
        {(nodes.length > COLUMNS_MAX ? replicas.map(({ node }) => node) : nodes).map((node) => (
          <Cell node={node} partition={partition} />
        ))}
      </div>
    </li>
  );
}

export function PartitionMap({ partitions, members }: { partitions: Partition[]; members: number[] }) {
  const [rows, setRows] = useState(ROWS_AT_ONCE);
  const [onlyLacking, setOnlyLacking] = useState(false);
  const chosen = onlyLacking ? partitions.filter(lacksReplica) : partitions;
  const holders = partitions.flatMap(({ replicas }) => replicas.map(({ node }) => node));
  const nodes = [...new Set([...members, ...holders])].sort((a, b) => a - b);
  const largest = partitions.reduce((most, { bytes = 0 }) => Math.max(most, bytes), 1);
  return (
    <section class="card field">
      <div class="actions spread">
        <h2>{t("{0} partition{s}", partitions.length)}</h2>
        <Checkbox label="Only those with a missing replica" value={onlyLacking} set={setOnlyLacking} />
      </div>
      <ul class="ranges">
        {chosen.slice(0, rows).map((partition) => (
          <Row key={partition.id} partition={partition} nodes={nodes} largest={largest} />
        ))}
      </ul>
      {chosen.length > rows && <button onClick={() => setRows(rows + ROWS_AT_ONCE)}>{t("Show more")}</button>}
    </section>
  );
}
