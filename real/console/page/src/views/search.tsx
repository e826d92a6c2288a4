import { useSignal } from "@preact/signals";
import { useState } from "preact/hooks";
import { type KeyName, type Reads, type Space, info, read, readSpaces } from "../api";
import { type Bytes, toText, toUtf8 } from "../bytes";
import { useRead } from "../hooks";
import { linkTo } from "../route";
import { t } from "../texts";
import { KeyLink, Name, ReadState } from "./parts";

export interface Query {
  text: Bytes;
  values: boolean;
}

// Then the search waits, and its next matches replace these.
const MATCHES_SHOWN = 100;

/** How far a search has come. */
interface Progress {
  namespace: string;
  after: Bytes;
  searched: number;
  found: number;
  matches: (KeyName & { inValue: boolean })[];
  isComplete?: true;
}

async function findMatches(query: Query, now: Progress, report: (now: Progress) => unknown, stop: AbortSignal) {
  for (const { namespace } of await readSpaces()) {
    if (toUtf8(namespace) < toUtf8(now.namespace)) continue;
    for (let after: Bytes | undefined = namespace === now.namespace ? now.after : ""; after !== undefined;) {
      if (now.matches.length >= MATCHES_SHOWN) return { ...now, namespace, after };
      const page: Reads["search"] = await read("search", { ...query, namespace, after }, stop);
      now = {
        ...now,
        searched: now.searched + page.searched,
        found: now.found + page.items.length,
        matches: [...now.matches, ...page.items.map((item) => ({ ...item, namespace }))],
      };
      after = page.next;
      await report(now);
    }
  }
  return { ...now, isComplete: true as const };
}

type Props = { query: Query; spaces: Space[]; onClose: () => void };

/** The first search shows its progress. After a change, the next one replaces the matches when it is done. */
function Matches({ query, spaces, onClose, from, turn }: Props & { from: Progress; turn: (to: Progress) => void }) {
  const [progress, setProgress] = useState(from);
  const stopped = useSignal<PromiseWithResolvers<void>>();
  const report = (now: Progress) => (setProgress(now), stopped.value?.promise);
  const reading = useRead<Progress>(
    (ended) => findMatches(query, from, report, ended),
    () => true,
  );
  function toggle() {
    stopped.value?.resolve();
    stopped.value = stopped.value ? undefined : Promise.withResolvers();
  }
  const state = reading.data ?? progress;
  const isBusy = !reading.data && !reading.problem;
  const total = Math.max(state.searched, state.isComplete ? 0 : spaces.reduce((sum, space) => sum + space.keys, 0));
  const hasTotal = state.isComplete || info.value!.history;
  const named = spaces.filter(({ namespace }) => namespace.toLowerCase().includes(toText(query.text).toLowerCase()));

  return (
    <>
      <div class="tools">
        <p role="status" aria-busy={isBusy && !stopped.value}>
          <strong>{t("{0} found", state.found + named.length)}</strong>
          <span class="muted">
            {" "}
            · {t(hasTotal ? "searched {0} of {1} key{s}" : "searched {0} key{s}", state.searched, total)}
          </span>
        </p>
        {hasTotal && <progress aria-label={t("Progress")} max={total} value={state.searched} />}
        <div class="actions">
          {(isBusy || stopped.value) && <button onClick={toggle}>{t(stopped.value ? "Continue" : "Stop")}</button>}
          {reading.data && !state.isComplete && (
            <button onClick={() => turn({ ...state, matches: [] })}>{t("Next matches")}</button>
          )}
          <button onClick={onClose}>{t("Close the search")}</button>
        </div>
        <ReadState {...reading} data />
      </div>
      <ul class="lines matches">
        {named.slice(0, MATCHES_SHOWN).map(({ namespace }) => (
          <li>
            <a class="grow" href={linkTo("folder", namespace)}>
              <Name bytes={toUtf8(namespace)} />
            </a>
            <span class="badge">{t("Namespace")}</span>
          </li>
        ))}
        {state.matches.map((match) => (
          <li>
            <KeyLink to={match} />
            {match.inValue && <span class="badge">{t("in the value")}</span>}
          </li>
        ))}
      </ul>
    </>
  );
}

export function Search(props: Props) {
  const [from, turn] = useState<Progress>({ namespace: "", after: "", searched: 0, found: 0, matches: [] });
  return <Matches key={from} {...props} from={from} turn={turn} />;
}
