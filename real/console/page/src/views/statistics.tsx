import { useState } from "preact/hooks";
import { type Ranked, type Space, info, read, readSpaces } from "../api";
import { toUtf8 } from "../bytes";
import { useRead } from "../hooks";
import { refresh } from "../live";
import { linkTo } from "../route";
import { type Text, formatNumber, formatSize, t } from "../texts";
import { Icon } from "./icon";
import { Facts, KeyLink, Name, ReadState } from "./parts";

const SPACES_SHOWN = 100;

const Ranking = ({ title, scope, keys }: { title: Text; scope: Text; keys?: Ranked[] }) => (
  <section class="card field">
    <h2>{t(title)}</h2>
    <p class="muted">
      {t(!keys ? "This kind of store does not count reads." : keys.length ? scope : "Nothing so far.")}
    </p>
    <ol class="lines">
      {keys?.map((one) => (
        <li>
          <KeyLink to={one} />
          {formatNumber(one.count)}
        </li>
      ))}
    </ol>
  </section>
);

function Sizes({ spaces }: { spaces: Space[] }) {
  const [first, setFirst] = useState(0);
  const sorted = spaces.toSorted((a, b) => b.bytes! - a.bytes!);
  return (
    <section class="card field">
      <h2>{t("Namespaces")}</h2>
      <table>
        <thead>
          <tr>
            {(["Namespace", "Keys", "Size", "Stored"] as const).map((title) => (
              <th scope="col">{t(title)}</th>
            ))}
          </tr>
        </thead>
        <tbody>
          {sorted.slice(first, first + SPACES_SHOWN).map(({ namespace, keys, bytes, storedBytes }) => (
            <tr>
              <td>
                <a href={linkTo("folder", namespace)}>
                  <Name bytes={toUtf8(namespace)} />
                </a>
                <div class="bar" style={{ width: `${(100 * bytes!) / sorted[0].bytes!}%` }} />
              </td>
              <td>{formatNumber(keys)}</td>
              <td>{formatSize(bytes!)}</td>
              <td>{formatSize(storedBytes)}</td>
            </tr>
          ))}
        </tbody>
      </table>
      <div class="actions">
        {first > 0 && <button onClick={() => setFirst(first - SPACES_SHOWN)}>{t("Larger namespaces")}</button>}
        {first + SPACES_SHOWN < sorted.length && (
          <button onClick={() => setFirst(first + SPACES_SHOWN)}>{t("Smaller namespaces")}</button>
        )}
      </div>
    </section>
  );
}

export function Statistics() {
  const state = useRead(
    () => Promise.all([readSpaces(), read("ranking")]),
    () => true,
  );
  const [spaces = [], ranking] = state.data ?? [];
  const { namespaces } = info.value!;
  const sum = (name: "keys" | "bytes" | "storedBytes") => spaces.reduce((all, space) => all + (space[name] ?? 0), 0);
  return (
    <>
      <div class="heading">
        <h1 tabIndex={-1}>{t("Statistics")}</h1>
        <div class="actions">
          <button onClick={refresh}>
            <Icon name="refresh" />
            {t("Refresh")}
          </button>
        </div>
      </div>
      <ReadState {...state} />
      {ranking && (
        <>
          <Facts
            look="tiles"
            facts={[
              ["Namespaces", namespaces && formatNumber(spaces.length)],
              ["Keys", formatNumber(sum("keys"))],
              ["Size", namespaces && formatSize(sum("bytes"))],
              ["Stored", formatSize(sum("storedBytes"))],
            ]}
          />
          {namespaces && spaces.length > 0 && <Sizes spaces={spaces} />}
          <div class="columns wide">
            <Ranking title="Read most" scope="On this member, since its start" keys={ranking.mostRead} />
            <Ranking
              title="Written most"
              scope={namespaces ? "Since the start of this member" : "Among the newest changes"}
              keys={ranking.mostWritten}
            />
          </div>
        </>
      )}
    </>
  );
}
