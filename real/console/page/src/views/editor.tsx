import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { Problem, type Version, info, read } from "../api";
import type { Bytes } from "../bytes";
import { commandFor } from "../commands";
import { type Draft, checkDraft, drafts, setDraft, toWrite } from "../drafts";
import { useAction } from "../hooks";
import { change } from "../live";
import { go, linkTo } from "../route";
import { formatDuration, formatTime, t } from "../texts";
import { TYPES, indentJson, toBuffer } from "../value";
import { Alert, Command, Failure, Input, Select, notify, submitting } from "./parts";
import { Diff, ValueFrame, ValueText } from "./value_view";

const describeConflict = (base: Version) =>
  t(base.revision ? "Not saved: the key has changed since you opened it." : "Not saved: this key exists already.");

function WholeValue({ title, value }: { title: string; value: Bytes }) {
  const [buffer, setBuffer] = useState(() => toBuffer(value));
  return (
    <details>
      <summary>{title}</summary>
      <ValueFrame buffer={buffer} set={setBuffer}>
        <ValueText text={buffer.text} />
      </ValueFrame>
    </details>
  );
}

function Conflict({ draft, theirs, onReplace }: { draft: Draft; theirs: Version; onReplace: () => void }) {
  const { base } = draft;
  const expiry = theirs.leftMs === undefined ? t("Never") : t("in {0}", formatDuration(theirs.leftMs));
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    element.current!.focus();
    element.current!.scrollIntoView({ block: "nearest" });
  }, [theirs]);
  return (
    <div class="stack conflict" ref={element} tabIndex={-1}>
      <Alert tone="warn" title={describeConflict(base)}>
        {t("Merge their change into your value below, and then replace theirs.")}
      </Alert>
      <div class="columns">
        <div class="field">
          <h3>{t("Their change")}</h3>
          {!theirs.deleted && (
            <p class="muted">
              {info.value!.revisions && t("Revision {0}", `${theirs.revision}`)}
              {theirs.time && ` · ${formatTime(theirs.time)}`}
              {(theirs.leftMs ?? base.leftMs) !== undefined && ` · ${t("Expires")}: ${expiry}`}
            </p>
          )}
          <Diff before={base} after={theirs} />
        </div>
        <div class="field">
          <h3>{t("Your change")}</h3>
          <p class="muted">{t("Not saved yet")}</p>
          <Diff before={base} after={toWrite(draft)} />
        </div>
      </div>
      {theirs.value && <WholeValue key={theirs.revision} title={t("Their whole value")} value={theirs.value} />}
      {base.value !== undefined && (
        <WholeValue
          title={t(
            info.value!.revisions ? "Both began with revision {0}" : "Both began with this value",
            `${base.revision}`,
          )}
          value={base.value}
        />
      )}
      <div>
        <button type="button" class="danger" data-writes={theirs.revision} onClick={onReplace}>
          {t("Replace theirs with mine")}
        </button>
      </div>
    </div>
  );
}

/** `link` names the draft. `isOutdated`: the store has another version than the draft's base. */
export function Editor({
  link,
  draft,
  isOutdated,
  onCancel,
}: {
  link: string;
  draft: Draft;
  isOutdated?: boolean;
  onCancel?: () => void;
}) {
  const [theirs, setTheirs] = useState<Version>();
  const [hasTried, setTried] = useState(false);
  const form = useRef<HTMLFormElement>(null);
  const action = useAction();
  const { base, namespace, buffer } = draft;
  const errors = checkDraft(draft);
  const isValid = Object.keys(errors).length === 0;
  const focus = (selector: string) => form.current?.querySelector<HTMLElement>(selector)?.focus();
  useLayoutEffect(() => focus(namespace ? "[name=key], textarea" : "input, textarea"), []);
  // After Ctrl+Enter, the message may be outside of the window.
  useLayoutEffect(() => {
    if (action.problem) form.current!.querySelector(".primary")!.scrollIntoView({ block: "nearest" });
  }, [action.problem]);

  const set = (changed: Partial<Draft>) => setDraft(link, { ...draft, ...changed });
  const setText = (text: string) => set({ buffer: { ...buffer, text } });
  const rename = (changed: Partial<Draft>) => {
    setTheirs(undefined);
    set(changed);
  };
  // An empty field is no mistake before the user has tried to save.
  const shown = (error: string | undefined, typed: string) => (typed || hasTried ? error : undefined);

  const save = (over: Version) =>
    action.run(async (left) => {
      setTried(true);
      if (!isValid) return setTimeout(() => focus("[aria-invalid=true]"));
      const write = toWrite(draft, over);
      const { saved, revision } = await change("write", { namespace, writes: [write] });
      if (!saved) {
        setTheirs(await read("entry", { namespace, key: write.key }));
        if (left.aborted) throw new Problem("input", describeConflict(base));
        return;
      }
      const target = linkTo("key", namespace, write.key);
      const latest = drafts.value[link] ?? draft;
      setTheirs(undefined);
      setDraft(link);
      // The user has typed on while the request was under way.
      if (latest !== draft)
        setDraft(target, {
          ...latest,
          namespace,
          keyText: draft.keyText,
          base: { ...base, key: write.key, value: write.value, revision },
        });
      if (!left.aborted) go(target);
      notify(t(info.value!.revisions ? "Saved as revision {0}." : "Saved.", `${revision}`));
    });

  return (
    <form
      ref={form}
      class="stack"
      onSubmit={submitting(() => save(base))}
      onKeyDown={(event) => event.key === "Enter" && (event.ctrlKey || event.metaKey) && save(base)}
    >
      {theirs ? (
        <Conflict draft={draft} theirs={theirs} onReplace={() => save(theirs)} />
      ) : (
        isOutdated &&
        !action.isBusy && (
          <Alert tone="warn" title={t("The key has changed since you opened it.")}>
            {t("Save shows both changes, and overwrites nothing.")}
          </Alert>
        )
      )}
      {!base.revision && (
        <div class="fields">
          {info.value!.namespaces && (
            <Input
              label="Namespace"
              value={namespace}
              set={(value) => rename({ namespace: value })}
              error={shown(errors.namespace, namespace)}
            />
          )}
          <Input
            label="Key"
            name="key"
            value={draft.keyText}
            set={(keyText) => rename({ keyText })}
            error={shown(errors.key, draft.keyText)}
          />
        </div>
      )}
      <ValueFrame buffer={buffer} set={(changed) => set({ buffer: changed })}>
        <textarea
          class="value"
          rows={9}
          aria-label={t("Value")}
          aria-invalid={!!shown(errors.value, buffer.text)}
          aria-describedby="value-error"
          spellcheck={false}
          autocapitalize="off"
          value={buffer.text}
          onInput={(event) => setText(event.currentTarget.value)}
        />
        <p id="value-error" class="error" aria-live="polite">
          {shown(errors.value, buffer.text)}
        </p>
      </ValueFrame>
      <div class="fields">
        {info.value!.namespaces && (
          <Select
            label="Type"
            value={draft.type}
            set={(type) => set({ type })}
            options={Object.fromEntries(Object.keys(TYPES).map((type) => [type, type]))}
          />
        )}
        {info.value!.ttl && (
          <Select
            label="Expires"
            value={draft.expiry}
            set={(expiry) => set({ expiry })}
            options={{
              never: t("Never"),
              ...(base.leftMs !== undefined && { keep: t("As before") }),
              after: t("After a time"),
            }}
          />
        )}
        {draft.expiry === "after" && (
          <Input
            label="TTL in seconds"
            inputMode="numeric"
            value={draft.seconds}
            set={(seconds) => set({ seconds })}
            error={errors.seconds}
          />
        )}
      </div>
      <Failure problem={action.problem} hasInput />
      <div class="actions">
        <button class="primary" data-writes aria-disabled={action.isBusy}>
          {t("Save")}
        </button>
        <button
          type="button"
          data-writes
          aria-disabled={action.isBusy}
          onClick={() => {
            if (action.isBusy) return;
            setDraft(link);
            onCancel?.();
          }}
        >
          {t("Cancel")}
        </button>
        {buffer.format === "json" && !errors.value && !buffer.head && !buffer.tail && (
          <button type="button" onClick={() => setText(indentJson(buffer.text))}>
            {t("Indent")}
          </button>
        )}
      </div>
      {isValid && <Command make={() => commandFor(info.value!, namespace, toWrite(draft))} />}
    </form>
  );
}
