import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { type KeyName, type Space, info, read } from "../api";
import { type Bytes, toUtf8 } from "../bytes";
import { useAction } from "../hooks";
import { linkTo } from "../route";
import { t } from "../texts";
import { Failure, KeyLink, Name } from "./parts";

export interface Query {
  text: Bytes;
  values: boolean;
}

// Then the search waits, and its next matches replace these.
const MATCHES_SHOWN = 100;

export function Search({ query, spaces, onClose }: { query: Query; spaces: Space[]; onClose: () => void }) {
  const all = useRef(spaces).current;
  const [state, setState] = useState({
    space: 0,
    after: "",
    searched: 0,
    found: 0,
    matches: [] as (KeyName & { inValue: boolean })[],
  });
  const action = useAction();
  const isFull = state.matches.length >= MATCHES_SHOWN;
  const isComplete = state.space === all.length;
  const total = Math.max(state.searched, isComplete ? 0 : all.reduce((sum, space) => sum + space.keys, 0));
  const hasTotal = isComplete || info.value!.history;
  const named = all.filter(({ namespace }) => toUtf8(namespace).toLowerCase().includes(query.text.toLowerCase()));

  const proceed = () =>
    action.run(async (stop) => {
      let now = isFull ? { ...state, matches: [] } : state;
      while (now.space < all.length && now.matches.length < MATCHES_SHOWN) {
        const { namespace } = all[now.space];
        const { items, searched, next } = await read("search", { ...query, namespace, after: now.after }, stop);
        now = {
          space: now.space + (next === undefined ? 1 : 0),
          after: next ?? "",
          searched: now.searched + searched,
          found: now.found + items.length,
          matches: [...now.matches, ...items.map((item) => ({ ...item, namespace }))],
        };
        setState(now);
      }
    });
  useLayoutEffect(() => void proceed(), []);

  return (
    <>
      <div class="tools">
        <p role="status" aria-busy={!!action.isBusy}>
          <strong>{t("{0} found", state.found + named.length)}</strong>
          <span class="muted">
            {" "}
            · {t(hasTotal ? "searched {0} of {1} key{s}" : "searched {0} key{s}", state.searched, total)}
          </span>
        </p>
        {hasTotal && <progress aria-label={t("Progress")} max={total} value={state.searched} />}
        <div class="actions">
          {!isComplete && (
            <button onClick={action.isBusy ? action.stop : proceed}>
              {t(action.isBusy ? "Stop" : isFull ? "Next matches" : "Continue")}
            </button>
          )}
          <button onClick={onClose}>{t("Close the search")}</button>
        </div>
        <Failure problem={action.problem} />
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
