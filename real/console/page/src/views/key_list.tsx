// The keys of a store that cannot count them, a part at a time.
import { useState } from "preact/hooks";
import { info, read } from "../api";
import { type Bytes, fromText } from "../bytes";
import { useRead } from "../hooks";
import { t } from "../texts";
import { Empty, Input, KeyLink, ReadState } from "./parts";

const KEYS_SHOWN = 200;

/** The page of the server with which a part begins, and how many of its keys come before that. */
interface Place {
  after: Bytes;
  skip: number;
}

async function readPart(prefix: Bytes, from: Place, stop: AbortSignal): Promise<{ keys: Bytes[]; next?: Place }> {
  const keys: Bytes[] = [];
  for (let { after, skip } = from; ; skip = 0) {
    const { items, next } = await read("list", { prefix, after }, stop);
    const end = skip + KEYS_SHOWN - keys.length;
    keys.push(...items.slice(skip, end).map(({ key }) => key));
    if (end < items.length) return { keys, next: { after, skip: end } };
    if (next === undefined) return { keys };
    after = next;
  }
}

function Part({ prefix, places, turn }: { prefix: Bytes; places: Place[]; turn: (places: Place[]) => void }) {
  const state = useRead(
    (ended) => readPart(prefix, places.at(-1) ?? { after: "", skip: 0 }, ended),
    () => true,
  );
  const { keys, next } = state.data ?? {};
  return (
    <>
      <ReadState {...state} />
      {keys?.length === 0 && <Empty title={t(prefix ? "No key has this prefix" : "No keys yet")} />}
      <ul class="lines matches">
        {keys?.toSorted().map((key) => (
          <li>
            <KeyLink to={{ namespace: "", key }} />
          </li>
        ))}
      </ul>
      {(next || places.length > 0) && (
        <div class="tools">
          {info.value!.store === "ring" && (
            <p class="muted">{t("A ring has no order of keys. Each part is sorted by itself.")}</p>
          )}
          <div class="actions">
            {places.length > 0 && <button onClick={() => turn(places.slice(0, -1))}>{t("Previous keys")}</button>}
            {next && <button onClick={() => turn([...places, next])}>{t("Next keys")}</button>}
          </div>
        </div>
      )}
    </>
  );
}

export function KeyList() {
  const [{ text, places }, set] = useState({ text: "", places: [] as Place[] });
  return (
    <>
      <div class="tools prefix">
        <Input label="Prefix" value={text} set={(typed) => set({ text: typed, places: [] })} />
      </div>
      <Part
        key={`${places.length} ${text}`}
        prefix={fromText(text)}
        places={places}
        turn={(to) => set({ text, places: to })}
      />
    </>
  );
}
