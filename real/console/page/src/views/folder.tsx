// All keys with one prefix.
import { useLayoutEffect, useState } from "preact/hooks";
import { type Children, type Folder, read } from "../api";
import { type Bytes, toUtf8 } from "../bytes";
import { toCommand } from "../commands";
import { useAction, useRead } from "../hooks";
import { change, isReadOnly } from "../live";
import { formatNumber, t } from "../texts";
import { exportKeys } from "../transfer";
import { Command, Dialog, Facts, Failure, Name, ReadState, Title, notify } from "./parts";

const nameOf = ({ namespace, prefix }: Folder) =>
  prefix || namespace ? <Name bytes={prefix || toUtf8(namespace)} /> : t("All keys");

function DeleteFolder({ folder, onClose }: { folder: Folder; onClose: () => void }) {
  // Counted once, so that the number does not change under the user's hand.
  const [counted, setCounted] = useState<Children>();
  const [progress, setProgress] = useState(0);
  const action = useAction();
  useLayoutEffect(() => void action.run(async (stop) => setCounted(await read("children", folder, stop))), []);

  async function remove(stop: AbortSignal) {
    let [deleted, kept] = [progress, 0];
    const deleteAfter = (after: Bytes) =>
      change("delete-prefix", { ...folder, after, revision: counted!.revision }, stop);
    try {
      for (let after: Bytes | undefined = ""; after !== undefined;) {
        const step = await deleteAfter(after);
        [deleted, kept, after] = [deleted + step.deleted, kept + step.kept, step.next];
        setProgress(deleted);
      }
    } catch (error) {
      if (error !== stop.reason) throw error;
    }
    onClose();
    notify(t("Deleted {0} key{s}.", deleted) + (kept ? ` ${t("Kept {0} key{s} written after the count.", kept)}` : ""));
  }
  return (
    <Dialog title={counted ? t("Delete {0} key{s}?", counted.total!) : t("Counting…")} onClose={onClose}>
      <p>{nameOf(folder)}</p>
      <p class="muted">{t("Keys that are written after this count stay.")}</p>
      {progress > 0 && (
        <>
          <progress aria-label={t("Progress")} max={counted!.total} value={progress} />
          <p>{t("Deleted {0} key{s}.", progress)}</p>
        </>
      )}
      <Failure problem={action.problem} />
      <div class="actions">
        <button onClick={onClose}>{t(progress ? "Stop" : "Cancel")}</button>
        {counted && (
          <button class="danger" data-writes aria-disabled={action.isBusy} onClick={() => action.run(remove)}>
            {t("Delete {0} key{s}", counted.total!)}
          </button>
        )}
      </div>
      <Command make={() => toCommand("delete --prefix", folder.namespace, folder.prefix)} />
    </Dialog>
  );
}

export function FolderView({ folder }: { folder: Folder }) {
  const { namespace, prefix } = folder;
  const state = useRead(
    () => read("children", folder),
    (changed) => changed.namespace === namespace && changed.key.startsWith(prefix),
  );
  const [isDeleting, setDeleting] = useState(false);
  const [exported, setExported] = useState(0);
  const action = useAction();
  const { total = 0, readable, writable } = state.data ?? {};
  const canWrite = writable && !isReadOnly.value;

  async function download(stop: AbortSignal) {
    const href = URL.createObjectURL(await exportKeys(folder, setExported, stop));
    Object.assign(document.createElement("a"), { href, download: `${namespace || "keys"}.jsonl` }).click();
    URL.revokeObjectURL(href);
  }
  return (
    <>
      <Title namespace={prefix && namespace}>{nameOf(folder)}</Title>
      <ReadState {...state} />
      {state.data && (
        <Facts
          look="tiles"
          facts={[
            ["Keys", formatNumber(total)],
            ["Counted at revision", state.data.revision],
          ]}
        />
      )}
      {readable === false && <p class="muted">{t("Only the keys that you may read are shown and counted.")}</p>}
      {readable && total > 0 && (
        <>
          <p class="muted">{t("Values stay hidden until you open a key.")}</p>
          <div class="actions">
            <button onClick={action.isBusy ? action.stop : () => action.run(download)}>
              {t(action.isBusy ? "Stop" : "Export")}
            </button>
            {canWrite && <button onClick={() => setDeleting(true)}>{t("Delete these keys")}</button>}
          </div>
          {action.isBusy && <progress aria-label={t("Progress")} max={total} value={exported} />}
          <Command make={() => toCommand("export", namespace, prefix || undefined)} />
        </>
      )}
      <Failure problem={action.problem} />
      {isDeleting && <DeleteFolder folder={folder} onClose={() => setDeleting(false)} />}
    </>
  );
}
