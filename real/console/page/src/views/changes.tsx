import { toCommand } from "../commands";
import { LOG_MAX, hasGap, log } from "../live";
import { formatTime, t } from "../texts";
import { Alert, Command, Empty, KeyLink } from "./parts";

export const Changes = () => (
  <>
    <div class="heading">
      <h1 tabIndex={-1}>{t("Changes")}</h1>
      <p class="muted">{t("The newest {0} since this page was opened", LOG_MAX)}</p>
    </div>
    {hasGap.value && (
      <Alert tone="warn" title={t("Some changes are missing here.")}>
        {t("The history no longer had them. Keys and values are current.")}
      </Alert>
    )}
    <div class="card">
      {log.value.length ? (
        <ol class="lines changes">
          {log.value.map((change) => (
            <li key={change}>
              <span class={change.deleted ? "badge bad" : "badge good"}>
                {t(change.deleted ? "deleted" : "written")}
              </span>
              <KeyLink to={change} />
              <span class="muted">
                {t("Revision {0}", `${change.revision}`)}
                {change.time && ` · ${formatTime(change.time)}`}
              </span>
            </li>
          ))}
        </ol>
      ) : (
        <Empty title={t("No changes yet")}>{t("Each write and each deletion appears here at once.")}</Empty>
      )}
    </div>
    <Command make={() => toCommand("watch", "")} />
  </>
);
