// Values and their differences.
import type { ComponentChildren } from "preact";
import { useMemo } from "preact/hooks";
import type { Write } from "../api";
import { diff } from "../diff";
import { type Text, t } from "../texts";
import { type Buffer, type Format, countParts, fromBuffer, toBuffer } from "../value";
import { Icon } from "./icon";
import { Switch } from "./parts";

const DIFF_LINES_MAX = 200;

/** Chooses the format and the part of the value that `children` show. */
export function ValueFrame({
  buffer,
  set,
  children,
}: {
  buffer: Buffer;
  set: (buffer: Buffer) => void;
  children: ComponentChildren;
}) {
  const { format, part, head, text, tail } = buffer;
  const value = fromBuffer(buffer);
  const show = (as: Format, wanted: number) => value !== undefined && wanted >= 0 && set(toBuffer(value, as, wanted));
  return (
    <div class="field">
      <div class="actions spread">
        <span class="label">{t("Value")}</span>
        {(head || tail) && (
          <div class="actions">
            <button
              type="button"
              class="quiet"
              aria-label={t("Previous part")}
              aria-disabled={!head}
              onClick={() => show(format, part - 1)}
            >
              <Icon name="back" />
            </button>
            <span role="status">{t("Part {0} of {1}", part + 1, part + 1 + (tail ? countParts(tail) : 0))}</span>
            <button
              type="button"
              class="quiet"
              aria-label={t("Next part")}
              aria-disabled={!tail}
              onClick={() => show(format, part + 1)}
            >
              <Icon name="next" />
            </button>
          </div>
        )}
        <Switch
          label="Format"
          value={format}
          set={(as) => show(as, part)}
          options={{ text: t("Text"), json: "JSON", hex: t("Hex") }}
        />
      </div>
      {children}
      {/‹[\dA-F]{2}›/.test(text) && (
        <p class="muted">{t("Marks such as ‹1B› stand for one byte that is invisible or not UTF-8.")}</p>
      )}
    </div>
  );
}

export const ValueText = ({ text, label = "Value" }: { text: string; label?: Text }) =>
  text ? (
    <pre class="value" tabIndex={0} role="group" aria-label={t(label)} translate={false}>
      {text}
    </pre>
  ) : (
    <p class="value muted">{t("The value is empty.")}</p>
  );

type Typed = Pick<Write, "value" | "type">;

export function Diff({ before, after }: { before: Typed; after: Typed }) {
  const { lines, isCut } = useMemo(() => diff(before.value, after.value, DIFF_LINES_MAX), [before.value, after.value]);
  return (
    <>
      {before.type && after.type && before.type !== after.type && (
        <p>{t("The type changes from {0} to {1}.", before.type, after.type)}</p>
      )}
      {after.value === undefined && <p>{t("The key was deleted.")}</p>}
      {lines.length > 0 && (
        <div class="value diff" tabIndex={0} role="group" aria-label={t("Differences")} translate={false}>
          {lines.map(({ kind, text }) =>
            kind === "added" ? <ins>{text}</ins> : kind === "removed" ? <del>{text}</del> : <div>{text}</div>,
          )}
        </div>
      )}
      {after.value !== undefined && !lines.length && <p class="muted">{t("The value is the same.")}</p>}
      {isCut && <p class="muted">{t("Further differences are not shown.")}</p>}
    </>
  );
}
