import { useEffect, useState } from "preact/hooks";
import { type Info, Problem, info, read, token } from "../api";
import { drafts } from "../drafts";
import { isDueToNode, isLive, overview, warnings } from "../health";
import { lateProblem, useAction } from "../hooks";
import { hasStarted, isReadOnly, outage, paused, rights, togglePause } from "../live";
import { type View, linkTo, route } from "../route";
import { hasShortcuts, language, theme } from "../settings";
import { t } from "../texts";
import { Changes } from "./changes";
import { Cluster } from "./cluster";
import { Icon } from "./icon";
import { Keys } from "./keys";
import { Alert, Checkbox, Dialog, Facts, Failure, Input, ReadState, Select, notice, submitting } from "./parts";
import { Statistics } from "./statistics";

const SECTIONS = [
  { view: "keys", title: "Keys", Content: Keys },
  { view: "changes", title: "Changes", Content: Changes },
  { view: "statistics", title: "Statistics", Content: Statistics },
  { view: "cluster", title: "Cluster", Content: Cluster },
] as const;

function SignIn() {
  const [secret, setSecret] = useState("");
  const [error, setError] = useState<string>();
  const action = useAction();
  const { status, why } = info.value!;
  const isAnswered = !action.isBusy && !action.problem;
  async function signIn() {
    if (!/^[!-~]+$/.test(secret.trim())) return setError(t("A token consists of visible ASCII characters."));
    token.value = secret.trim();
    info.value = await read("info");
  }
  return (
    <form class="card stack sign-in" onSubmit={submitting(() => action.run(signIn))}>
      <h1 tabIndex={-1}>{t("Sign in")}</h1>
      <p class="muted">{t("This store needs a token. The browser keeps it until you close the tab.")}</p>
      {isAnswered && status !== 401 && <Failure problem={new Problem(status === 403 ? "rights" : "leader", why)} />}
      {isAnswered && status === 401 && token.value && (
        <Alert title={t("The token is unknown or revoked.")}>
          {t("Ask the administrator.")} {Object.values(drafts.value).some(Boolean) && t("Your input is kept.")}
        </Alert>
      )}
      <Failure problem={action.problem} />
      <Input
        label="Token"
        type="password"
        autocomplete="current-password"
        value={secret}
        error={error}
        set={(text) => {
          setSecret(text);
          setError(undefined);
        }}
      />
      <button class="primary">{t("Sign in")}</button>
    </form>
  );
}

function signOut() {
  token.value = "";
  location.reload();
}

const Settings = ({ onClose }: { onClose: () => void }) => (
  <Dialog title={t("Settings and help")} onClose={onClose}>
    <div class="fields">
      <Select
        label="Language"
        value={language.value}
        set={(value) => (language.value = value)}
        options={{ en: "English", "zh-Hans": "简体中文" }}
      />
      <Select
        label="Appearance"
        value={theme.value}
        set={(value) => (theme.value = value)}
        options={{ system: t("System"), light: t("Light"), dark: t("Dark") }}
      />
    </div>
    <Checkbox
      label="Shortcuts with a single key"
      value={hasShortcuts.value}
      set={(value) => (hasShortcuts.value = value)}
    />
    <Facts
      look="pairs"
      facts={[
        ["Search", <kbd>/</kbd>],
        ["Move in the tree", ["↓", "↑", "←", "→", "j", "k"].map((key) => <kbd>{key}</kbd>)],
        ["New key", <kbd>n</kbd>],
        ["Edit", <kbd>e</kbd>],
        ["Save", <kbd>Ctrl+Enter</kbd>],
        ["Settings and help", <kbd>?</kbd>],
      ]}
    />
    <div class="actions">
      <button onClick={onClose}>{t("Close")}</button>
      {token.value && <button onClick={signOut}>{t("Sign out")}</button>}
    </div>
  </Dialog>
);

function LiveState() {
  const [tone, text] = !isLive.value
    ? ["bad", t("Not live")]
    : paused.value
      ? ["warn", t("{0} change{s} while paused", paused.value.count)]
      : ["good", t(info.value!.history ? "Live" : "Polling")];
  const label = t(paused.value ? "Resume" : "Pause");
  return (
    <>
      <span class={`badge ${tone}`}>{text}</span>
      <button class="quiet" aria-label={label} title={label} onClick={togglePause}>
        <Icon name={paused.value ? "play" : "pause"} />
      </button>
    </>
  );
}

const Outage = ({ problem }: { problem?: Problem }) =>
  problem?.kind === "server" ? (
    <Alert title={t("The connection to the server is lost.")}>
      {t("The page keeps trying, and then continues where it was.")}
    </Alert>
  ) : (
    <Failure problem={problem} />
  );

const WARNINGS_SHOWN = 4;

function Warning({ hasLink }: { hasLink: boolean }) {
  const problem = overview.value.data?.problem;
  if (!problem && !warnings.value.length) return null;
  return (
    <Alert
      title={t(problem ? "This node is not ready." : "The store needs attention.")}
      tone={problem ? "bad" : "warn"}
    >
      {warnings.value.slice(0, WARNINGS_SHOWN).join(" ")}
      {warnings.value.length > WARNINGS_SHOWN && " …"}{" "}
      {hasLink && <a href={linkTo("cluster")}>{t("Show the cluster")}</a>}
      {problem && <p lang="en">{problem}</p>}
    </Alert>
  );
}

const isOffered = (view: View, { keys, history }: Info) => view === "cluster" || (view === "keys" ? keys : history);

const LateFailure = ({ onClose }: { onClose: () => void }) => (
  <Dialog title={t("Your earlier action")} onClose={onClose}>
    <Failure problem={lateProblem.value} />
    <div class="actions">
      <button onClick={onClose}>{t("Close")}</button>
    </div>
  </Dialog>
);

export function App() {
  const [showsSettings, showSettings] = useState(false);
  const start = useAction();
  const connect = () => start.run(async () => (info.value = await read("info")));
  useEffect(() => void connect(), []);
  const sections = info.value?.admitted ? SECTIONS.filter(({ view }) => isOffered(view, info.value!)) : [];
  const section = sections.find(({ view }) => view === route.value.view) ?? sections.at(0);
  const title = section ? `${t(section.title)} · Plumbline` : "Plumbline";
  useEffect(() => void (document.title = title), [title]);
  const needsStore = section && section.view !== "cluster";
  return (
    <>
      <header>
        <span class="brand">
          <Icon name="logo" />
          Plumbline
        </span>
        {section && (
          <nav class="tabs" aria-label={t("Views")}>
            {sections.map((one) => (
              <a href={linkTo(one.view)} aria-current={one === section && "page"}>
                {t(one.title)}
              </a>
            ))}
          </nav>
        )}
        <div class="actions">
          {isReadOnly.value && <span class="badge">{t("Read-only")}</span>}
          {section && (hasStarted.value || !info.value!.history || !isLive.value) && <LiveState />}
          <button
            class="quiet"
            aria-label={t("Settings and help")}
            title={t("Settings and help")}
            aria-keyshortcuts="?"
            onClick={() => showSettings(true)}
          >
            <Icon name="settings" />
          </button>
        </div>
      </header>
      <main>
        <Failure problem={start.problem} />
        {start.problem && (
          <div>
            <button onClick={connect}>{t("Refresh")}</button>
          </div>
        )}
        {info.value && !section && <SignIn />}
        {section && <Warning hasLink={section.view !== "cluster"} />}
        {needsStore && !isDueToNode(outage.value) && <Outage problem={outage.value} />}
        {needsStore && info.value!.history && !hasStarted.value ? (
          <>
            <h1>{t(section.title)}</h1>
            <ReadState problem={outage.value} />
          </>
        ) : (
          section && <section.Content key={rights.value} />
        )}
        {showsSettings && <Settings onClose={() => showSettings(false)} />}
        {lateProblem.value && <LateFailure onClose={() => (lateProblem.value = undefined)} />}
        <div class="notice" role="status">
          {notice.value && (
            <p>
              <Icon name={notice.value.icon} />
              {notice.value.text}
            </p>
          )}
        </div>
      </main>
    </>
  );
}
