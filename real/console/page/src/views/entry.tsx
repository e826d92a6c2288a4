// One key.
import { useEffect, useMemo, useState } from "preact/hooks";
import { type KeyName, Problem, type Version, type Write, info, read } from "../api";
import { toText } from "../bytes";
import { commandFor, toCommand } from "../commands";
import { drafts, setDraft, toDraft } from "../drafts";
import { useAction, useRead } from "../hooks";
import { change, changedAt, isReadOnly, refresh } from "../live";
import { linkTo } from "../route";
import { formatDuration, formatSize, formatTime, t } from "../texts";
import { type Buffer, countParts, indentJson, isJson, toBuffer } from "../value";
import { Editor } from "./editor";
import { History } from "./history";
import { Command, Dialog, Empty, Facts, Failure, Name, ReadState, Title, notify } from "./parts";
import { ValueFrame, ValueText } from "./value_view";

const TITLE_BYTES_MAX = 100;

type Read = Version & { askedAt: number; readAt: number };

function Countdown({ end }: { end: number }) {
  const [, redraw] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => {
      redraw(performance.now());
      // A lease may have been renewed, which is no change of the key.
      if (performance.now() > end && !document.hidden) refresh();
    }, 1000);
    return () => clearInterval(timer);
  }, [end]);
  return <span role="timer">{t("in {0}", formatDuration(end - performance.now()))}</span>;
}

function DeleteKey({ namespace, write, onClose }: { namespace: string; write: Write; onClose: () => void }) {
  const action = useAction();
  async function remove(stop: AbortSignal) {
    const { saved } = await change("write", { namespace, writes: [write] }, stop);
    if (!saved) throw new Problem("input", t("The key has changed meanwhile. Look at it again."));
    onClose();
    notify(t("The key was deleted."));
  }
  return (
    <Dialog title={t("Delete this key?")} onClose={onClose}>
      <p>
        <Name bytes={write.key} />
      </p>
      <p class="muted">
        {t(info.value!.history ? "You can restore it as long as the history has it." : "This cannot be undone.")}
      </p>
      <Failure problem={action.problem} />
      <div class="actions">
        <button onClick={onClose}>{t("Cancel")}</button>
        <button class="danger" data-writes aria-disabled={action.isBusy} onClick={() => action.run(remove)}>
          {t("Delete")}
        </button>
      </div>
      <Command make={() => commandFor(info.value!, namespace, write)} />
    </Dialog>
  );
}

function Present({ namespace, entry, canWrite }: { namespace: string; entry: Read; canWrite: boolean }) {
  const { key, value = "", revision, leftMs } = entry;
  const [chosen, choose] = useState<Buffer>();
  const [deletion, setDeletion] = useState<Write>();
  const buffer = useMemo(() => toBuffer(value, chosen?.format, chosen?.part), [value, chosen]);
  const isIndented = buffer.format === "json" && countParts(value) === 1 && isJson(value);
  if (!deletion && entry.askedAt < changedAt.value) return <div aria-busy="true" />;
  return (
    <>
      <Facts
        facts={[
          ["Type", entry.type],
          ["Size", formatSize(value.length)],
          ["Revision", info.value!.revisions && revision],
          ["Changed", entry.time && formatTime(entry.time)],
          ["Expires", leftMs === undefined ? t("Never") : <Countdown end={entry.readAt + leftMs} />],
        ]}
      />
      <ValueFrame buffer={buffer} set={choose}>
        <ValueText text={isIndented ? indentJson(buffer.text) : buffer.text} />
      </ValueFrame>
      {canWrite && (
        <div class="actions">
          <button
            class="primary"
            aria-keyshortcuts="e"
            onClick={() => setDraft(linkTo("key", namespace, key), toDraft(namespace, entry, buffer))}
          >
            {t("Edit")}
          </button>
          <button onClick={() => setDeletion({ key, delete: true, ifRevision: revision })}>{t("Delete")}</button>
        </div>
      )}
      <Command make={() => toCommand("get", namespace, key)} />
      {deletion && <DeleteKey namespace={namespace} write={deletion} onClose={() => setDeletion(undefined)} />}
    </>
  );
}

export function Entry({ name, showsHistory }: { name: KeyName; showsHistory: boolean }) {
  const { namespace, key } = name;
  const isThis = (changed: KeyName) => changed.namespace === namespace && changed.key === key;
  const state = useRead<Read>(
    async () => ({ askedAt: performance.now(), ...(await read("entry", name)), readAt: performance.now() }),
    isThis,
  );
  const link = linkTo("key", namespace, key);
  const draft = drafts.value[link];

  function drawContent(entry: Read) {
    const canWrite = !isReadOnly.value && entry.writable !== false;
    if (showsHistory) return <History name={name} dependsOn={isThis} current={entry.revision} canWrite={canWrite} />;
    if (draft) return <Editor link={link} draft={draft} isOutdated={entry.revision !== draft.base.revision} />;
    if (!entry.deleted) return <Present namespace={namespace} entry={entry} canWrite={canWrite} />;
    return (
      <Empty title={t("This key has no value")}>
        {info.value!.history && t("Its history may have earlier versions.")}
        {canWrite && (
          <a class="button" href={linkTo("new", namespace, key)}>
            {t("Create it")}
          </a>
        )}
      </Empty>
    );
  }
  return (
    <>
      <Title namespace={namespace}>
        <Name bytes={key} most={TITLE_BYTES_MAX} />
      </Title>
      {key.length > TITLE_BYTES_MAX && (
        <details>
          <summary>{t("The whole key")}</summary>
          <ValueText text={toText(key)} label="Key" />
        </details>
      )}
      {info.value!.history && (
        <nav class="tabs" aria-label={t("Key")}>
          <a href={link} aria-current={!showsHistory && "page"}>
            {t("Current value")}
          </a>
          <a href={linkTo("history", namespace, key)} aria-current={showsHistory && "page"}>
            {t("History")}
          </a>
        </nav>
      )}
      <ReadState {...state} />
      {state.data && drawContent(state.data)}
    </>
  );
}
