import { signal } from "@preact/signals";
import { useState } from "preact/hooks";
import { Problem, info } from "../api";
import { toUtf8 } from "../bytes";
import { quote, toCommand } from "../commands";
import { useAction } from "../hooks";
import { change } from "../live";
import { go, linkTo } from "../route";
import { formatSize, t } from "../texts";
import { type Plan, planImport } from "../transfer";
import { Command, Failure, Input, Name, Title, notify, submitting } from "./parts";

const KEYS_SHOWN = 100;
const EFFECTS = [
  ["add", "{0} new"],
  ["change", "{0} changed"],
  ["leave", "{0} unchanged"],
] as const;

// Outlives the view, as drafts do.
const source = signal<string | File>("");

async function readText(from: string | File): Promise<string> {
  if (typeof from === "string") return from;
  const bytes = await from.arrayBuffer().catch(() => {
    source.value = "";
    throw new Problem("input", t("The file has changed, or cannot be read. Choose it again."));
  });
  try {
    return new TextDecoder("utf-8", { fatal: true }).decode(bytes);
  } catch {
    throw new Problem("input", t("The file has another encoding, such as UTF-16. Save it as UTF-8."));
  }
}

const Preview = ({ plan: { keys } }: { plan: Plan }) => (
  <div class="columns" role="status">
    {EFFECTS.map(([effect, title]) => (
      <div class="field">
        <h3>{t(title, keys[effect].length)}</h3>
        <ul class="value" tabIndex={0} aria-label={t(title, keys[effect].length)}>
          {keys[effect].slice(0, KEYS_SHOWN).map((key) => (
            <li>
              <Name bytes={key} />
            </li>
          ))}
          {keys[effect].length > KEYS_SHOWN && <li>{t("and {0} more", keys[effect].length - KEYS_SHOWN)}</li>}
        </ul>
      </div>
    ))}
  </div>
);

export function Import({ first }: { first: string }) {
  const [namespace, setNamespace] = useState(first);
  const [planned, setPlanned] = useState<Plan & { from: string | File }>();
  const [written, setWritten] = useState(0);
  const action = useAction();
  const from = source.value;
  const plan = planned?.from === from && planned.namespace === namespace ? planned : undefined;
  const count = plan ? plan.keys.add.length + plan.keys.change.length : 0;

  async function preview(stop: AbortSignal) {
    if (info.value!.namespaces && !namespace) throw new Problem("input", t("Enter a namespace."));
    setWritten(0);
    setPlanned({ ...(await planImport(namespace, await readText(from), stop)), from });
  }

  async function apply(stop: AbortSignal) {
    let done = 0;
    try {
      for (const writes of plan!.batches) {
        const { saved } = await change("write", { namespace, writes }, stop);
        if (!saved) throw new Problem("input", t("A key has changed since the preview. Make a new preview."));
        setWritten((done += writes.length));
      }
    } catch (error) {
      if (error !== stop.reason) throw error;
      throw new Problem("input", t("The import has stopped after {0} of {1} key{s}.", done, count));
    } finally {
      setPlanned(undefined);
    }
    if (source.value === from) source.value = "";
    if (!stop.aborted) go(linkTo("folder", namespace));
    notify(t("Imported {0} key{s}.", count));
  }

  return (
    <form class="stack" onSubmit={submitting(() => action.run(preview))}>
      <Title>{t("Import")}</Title>
      {info.value!.namespaces && <Input label="Namespace" value={namespace} set={setNamespace} />}
      {typeof from === "string" ? (
        <>
          <label class="field">
            {t("File of JSON lines")}
            <input type="file" onChange={(event) => (source.value = event.currentTarget.files![0] ?? "")} />
          </label>
          <label class="field">
            {t("Or paste the lines")}
            <textarea
              class="value"
              rows={4}
              spellcheck={false}
              placeholder={'{"key": "log/level", "value": "DEBUG"}'}
              value={from}
              onInput={(event) => (source.value = event.currentTarget.value)}
            />
          </label>
        </>
      ) : (
        <div class="actions">
          <Name bytes={toUtf8(from.name)} />
          <span class="muted">{formatSize(from.size)}</span>
          <button type="button" onClick={() => (source.value = "")}>
            {t("Choose another file")}
          </button>
        </div>
      )}
      {plan && <Preview plan={plan} />}
      {written > 0 && <p role="status">{t("Imported {0} key{s}.", written)}</p>}
      <Failure problem={action.problem} hasInput />
      <div class="actions">
        <button class={count ? "" : "primary"} aria-disabled={action.isBusy}>
          {t("Preview")}
        </button>
        {count > 0 && (
          <button
            type="button"
            class="primary"
            data-writes
            aria-disabled={action.isBusy}
            onClick={() => action.run(apply)}
          >
            {t("Import {0} key{s}", count)}
          </button>
        )}
        {action.isBusy && (
          <button type="button" onClick={action.stop}>
            {t("Stop")}
          </button>
        )}
      </div>
      <Command
        make={() =>
          typeof from === "string"
            ? `printf %s ${quote(from)} | ${toCommand("import", namespace)} -`
            : `${toCommand("import", namespace)} ${quote(`./${from.name}`)}`
        }
      />
    </form>
  );
}
