import { useState } from "preact/hooks";
import { type KeyName, Problem, type Version, read } from "../api";
import { toCommand } from "../commands";
import { useAction, useRead } from "../hooks";
import { change } from "../live";
import { formatSize, formatTime, t } from "../texts";
import { Icon } from "./icon";
import { Command, Empty, Failure, ReadState, notify } from "./parts";
import { Diff } from "./value_view";

interface Props {
  name: KeyName;
  dependsOn: (changed: KeyName) => boolean;
  /** The key's revision; 0 if it is absent. */
  current: number;
  canWrite: boolean;
}

function Difference({ name, revision, older }: { name: KeyName; revision: number; older?: number }) {
  const readAt = async (at?: number) => (at ? read("entry", { ...name, revision: at }) : {});
  const state = useRead(
    () => Promise.all([readAt(older), readAt(revision)]),
    () => false,
  );
  return (
    <>
      <ReadState {...state} />
      {state.data && <Diff before={state.data[0]} after={state.data[1]} />}
    </>
  );
}

/** One page, which ends with revision `last`. */
function Versions({
  name,
  dependsOn,
  current,
  canWrite,
  last,
  setLast,
}: Props & { last?: number; setLast: (last?: number) => void }) {
  const state = useRead(() => read("history", { ...name, revision: last }), dependsOn);
  const [chosen, choose] = useState<number>();
  const action = useAction();
  if (!state.data) return <ReadState {...state} />;
  const { items, next } = state.data;

  async function restore(revision: number) {
    const { key, value, type } = await read("entry", { ...name, revision });
    const written = await change("write", {
      namespace: name.namespace,
      writes: [{ key, value, type, ifRevision: current }],
    });
    if (!written.saved) throw new Problem("input", t("The key has changed meanwhile. Look at it again."));
    notify(t("Restored revision {0} as revision {1}.", `${revision}`, `${written.revision}`));
  }

  function drawVersion({ revision, deleted, time, size }: Version, index: number) {
    const isOpen = revision === (chosen ?? items[0].revision);
    const canRestore = canWrite && !deleted && revision !== current;
    return (
      <li key={revision}>
        <button class="quiet" aria-expanded={isOpen} onClick={() => choose(isOpen ? 0 : revision)}>
          <Icon name="next" />
          {t("Revision {0}", `${revision}`)}
        </button>
        <span class="muted grow">
          {[time && formatTime(time), !deleted && formatSize(size!)].filter(Boolean).join(" · ")}
        </span>
        {deleted && <span class="badge bad">{t("deleted")}</span>}
        {revision === current && <span class="badge good">{t("current")}</span>}
        {canRestore && (
          <button
            aria-label={t("Restore revision {0}", `${revision}`)}
            data-writes={current}
            onClick={() => action.run(() => restore(revision))}
          >
            {t("Restore")}
          </button>
        )}
        {isOpen && (
          <div class="field">
            <Difference name={name} revision={revision} older={items[index + 1]?.revision ?? next} />
            {canRestore && (
              <Command
                make={() => `${toCommand(`restore --if-revision ${current}`, name.namespace, name.key)} ${revision}`}
              />
            )}
          </div>
        )}
      </li>
    );
  }
  return (
    <>
      <Failure problem={action.problem} />
      {items.length ? (
        <ol class="lines versions">{items.map(drawVersion)}</ol>
      ) : (
        <Empty title={t("The history has no version of this key")} />
      )}
      {(last || next) && (
        <div class="actions">
          {last && <button onClick={() => setLast(undefined)}>{t("Newest versions")}</button>}
          {next && <button onClick={() => setLast(next)}>{t("Older versions")}</button>}
        </div>
      )}
      <Command make={() => toCommand("history", name.namespace, name.key)} />
    </>
  );
}

export function History(props: Props) {
  const [last, setLast] = useState<number>();
  return <Versions key={last} {...props} last={last} setLast={setLast} />;
}
