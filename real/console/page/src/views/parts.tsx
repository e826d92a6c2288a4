// What several views are made of.
import { signal } from "@preact/signals";
import type { ComponentChildren, InputHTMLAttributes } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { KeyName, Problem } from "../api";
import { type Bytes, toShortText, toUtf8 } from "../bytes";
import { isDueToNode } from "../health";
import type { Reading } from "../hooks";
import { outage } from "../live";
import { linkTo } from "../route";
import { type Text, t } from "../texts";
import { Icon } from "./icon";

type Parent = { children?: ComponentChildren };

export const notice = signal<{ text: string; icon: "good" | "warning" }>();
let noticeTimer: number;

export function notify(text: string, icon: "good" | "warning" = "good") {
  notice.value = { text, icon };
  clearTimeout(noticeTimer);
  noticeTimer = setTimeout(() => (notice.value = undefined), 6000);
}

export const submitting = (run: () => unknown) => (event: Event) => {
  event.preventDefault();
  run();
};

export const Name = ({ bytes, most = 200 }: { bytes: Bytes; most?: number }) => (
  <bdi class="name" dir="ltr" translate={false}>
    {toShortText(bytes, most).replace(/^ | $/g, "‹20›")}
  </bdi>
);

export const KeyLink = ({ to: { namespace, key } }: { to: KeyName }) => (
  <a class="key-link" href={linkTo("key", namespace, key)}>
    {namespace && (
      <span class="muted">
        <Name bytes={toUtf8(namespace)} /> ›{" "}
      </span>
    )}
    <Name bytes={key} />
  </a>
);

export const Alert = ({ title, children, tone = "bad" }: Parent & { title: string; tone?: "bad" | "warn" }) => (
  <div class={`alert ${tone}`} role="alert">
    <Icon name="warning" />
    <div>
      <strong>{title}</strong> {children}
    </div>
  </div>
);

const PROBLEMS: Record<Problem["kind"], [Text, Text?]> = {
  rights: ["You do not have the right for this.", "Ask the administrator."],
  server: ["The server cannot be reached.", "This request has changed nothing."],
  leader: [
    "The store cannot answer now.",
    "This request has changed nothing. The Cluster view shows whether there is a leader.",
  ],
  unknown: [
    "The outcome is unknown.",
    "The change was sent, and its answer was lost. Repeating it overwrites nothing.",
  ],
  refused: ["The server has refused this."],
  input: ["This did not work."],
};

export function Failure({ problem, hasInput }: { problem?: Problem; hasInput?: boolean }) {
  if (!problem) return null;
  const [title, advice] = PROBLEMS[problem.kind];
  return (
    <Alert title={t(title)} tone={problem.kind === "unknown" ? "warn" : "bad"}>
      {advice && t(advice)} {advice && hasInput && t("Your input is kept.")}
      {problem.message && (
        <p lang={problem.kind === "input" ? undefined : "en"}>{toShortText(toUtf8(problem.message.trim()), 500)}</p>
      )}
    </Alert>
  );
}

/** The banner of the page reports an outage already. */
export function ReadState({ data, problem, isBehind }: Reading<unknown>) {
  if (problem)
    return problem.kind === outage.value?.kind || isDueToNode(problem) ? null : <Failure problem={problem} />;
  if (isBehind) return <p class="muted">{t("This may be out of date. Reading it again takes a while.")}</p>;
  return data ? null : (
    <p class="loading muted" aria-busy="true">
      {t("Loading…")}
    </p>
  );
}

export const Empty = ({ title, children }: Parent & { title: string }) => (
  <div class="empty">
    <Icon name="logo" />
    <strong>{title}</strong>
    {children}
  </div>
);

/** Facts without a value are left out. */
export const Facts = ({ facts, look = "facts" }: { facts: [Text, ComponentChildren][]; look?: string }) => (
  <dl class={look}>
    {facts.map(
      ([name, value]) =>
        (value || value === 0) && (
          <div key={name}>
            <dt>{t(name)}</dt>
            <dd>{value}</dd>
          </div>
        ),
    )}
  </dl>
);

interface Control<T> {
  label: Text;
  value: T;
  set: (value: T) => void;
}

export function Input({
  label,
  value,
  set,
  error,
  ...rest
}: Control<string> & { error?: string } & InputHTMLAttributes<HTMLInputElement>) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{t(label)}</label>
      <input
        id={id}
        value={value}
        onInput={(event) => set(event.currentTarget.value)}
        aria-invalid={!!error}
        aria-describedby={`${id}-error`}
        spellcheck={false}
        autocapitalize="off"
        autocomplete="off"
        {...rest}
      />
      <p id={`${id}-error`} class="error" aria-live="polite">
        {error}
      </p>
    </div>
  );
}

export function Select<T extends string>({
  label,
  value,
  set,
  options,
}: Control<T> & { options: Partial<Record<T, string>> }) {
  const id = useId();
  return (
    <div class="field">
      <label for={id}>{t(label)}</label>
      <select id={id} value={value} onChange={(event) => set(event.currentTarget.value as T)}>
        {Object.keys(options).map((name) => (
          <option value={name}>{options[name as T]}</option>
        ))}
      </select>
    </div>
  );
}

export function Switch<T extends string>({ label, value, set, options }: Control<T> & { options: Record<T, string> }) {
  return (
    <div class="switch" role="group" aria-label={t(label)}>
      {(Object.keys(options) as T[]).map((name) => (
        <button type="button" aria-pressed={name === value} onClick={() => set(name)}>
          {options[name]}
        </button>
      ))}
    </div>
  );
}

export const Checkbox = ({ label, value, set }: Control<boolean>) => (
  <label class="checkbox">
    <input type="checkbox" checked={value} onChange={() => set(!value)} />
    {t(label)}
  </label>
);

export function Dialog({ title, onClose, children }: Parent & { title: string; onClose: () => void }) {
  const element = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const dialog = element.current!;
    dialog.showModal();
    return () => dialog.close();
  }, []);
  return (
    <dialog ref={element} aria-label={title} onCancel={onClose}>
      <div class="stack">
        <h2>{title}</h2>
        {children}
      </div>
    </dialog>
  );
}

// navigator.clipboard exists only on loopback and with TLS.
function copy(text: string) {
  const fill = (event: ClipboardEvent) => {
    event.clipboardData!.setData("text/plain", text);
    event.preventDefault();
  };
  document.addEventListener("copy", fill);
  if (document.execCommand("copy")) notify(t("Copied."));
  document.removeEventListener("copy", fill);
}

const COMMAND_SHOWN_MAX = 600;

/** The text is made only while it is shown, because it may contain a large value. */
export function Command({ make }: { make: () => string }) {
  const [isOpen, setOpen] = useState(false);
  const text = isOpen ? make() : "";
  return (
    <details class="command" onToggle={(event) => setOpen(event.currentTarget.open)}>
      <summary>{t("As a plumbctl command")}</summary>
      {isOpen && (
        <div>
          <code translate={false}>
            {text
              .slice(0, COMMAND_SHOWN_MAX)
              .split(/(?<= )(-[\w-]+)/)
              .map((part, i) => (i % 2 ? <span>{part}</span> : part))}
            {text.length > COMMAND_SHOWN_MAX && "…"}
          </code>
          <button type="button" onClick={() => copy(text)}>
            {t("Copy")}
          </button>
        </div>
      )}
    </details>
  );
}

/** The heading of the panel beside the tree. */
export const Title = ({ namespace, children }: Parent & { namespace?: string }) => (
  <div class="title">
    <a class="back" href={linkTo("keys")}>
      <Icon name="back" />
      {t("All keys")}
    </a>
    {namespace && (
      <a class="crumb" href={linkTo("folder", namespace)}>
        <Icon name="namespace" />
        <Name bytes={toUtf8(namespace)} />
      </a>
    )}
    <h2 tabIndex={-1}>{children}</h2>
  </div>
);
