// The tree or a search on one side, and what is selected on the other.
import { useState } from "preact/hooks";
import { type Space, info, readSpaces } from "../api";
import { fromText } from "../bytes";
import { drafts, toDraft } from "../drafts";
import { useRead } from "../hooks";
import { isReadOnly, refresh } from "../live";
import { go, linkTo, route } from "../route";
import { arrangement, separator } from "../settings";
import { t } from "../texts";
import { Editor } from "./editor";
import { Entry } from "./entry";
import { FolderView } from "./folder";
import { Icon } from "./icon";
import { Import } from "./import";
import { KeyList } from "./key_list";
import { Checkbox, Empty, Input, ReadState, Switch, Title, submitting } from "./parts";
import { type Query, Search } from "./search";
import { TreeView } from "./tree_view";

function Browser({ spaces }: { spaces: Space[] }) {
  const [text, setText] = useState("");
  const [values, setValues] = useState(false);
  const [query, setQuery] = useState<Query>();
  const search = (wanted: string, inValues: boolean) =>
    setQuery(wanted ? { text: fromText(wanted), values: inValues } : undefined);
  const type = (typed: string) => {
    setText(typed);
    if (!typed) setQuery(undefined);
  };
  const between = arrangement.value === "tree" ? fromText(separator.value) : "";
  return (
    <>
      <div class="tools">
        <form role="search" onSubmit={submitting(() => search(text, values))}>
          <input
            type="search"
            aria-label={t("Search keys")}
            placeholder={t("Search keys")}
            aria-keyshortcuts="/"
            spellcheck={false}
            value={text}
            onInput={(event) => type(event.currentTarget.value)}
          />
          <button aria-label={t("Search")} title={t("Search")}>
            <Icon name="search" />
          </button>
          <Checkbox
            label="In values"
            value={values}
            set={(value) => {
              setValues(value);
              search(text, value);
            }}
          />
        </form>
        {!query && info.value!.history && (
          <div class="actions spread">
            <Switch
              label="Arrangement"
              value={arrangement.value}
              set={(value) => (arrangement.value = value)}
              options={{ tree: t("Tree"), list: t("List") }}
            />
            {arrangement.value === "tree" && (
              <Input label="Separator" value={separator.value} set={(value) => (separator.value = value)} />
            )}
          </div>
        )}
      </div>
      {query ? (
        <Search key={query} query={query} spaces={spaces} onClose={() => type("")} />
      ) : !info.value!.history ? (
        <KeyList />
      ) : spaces.length ? (
        <TreeView key={between} spaces={spaces} separator={between} />
      ) : (
        <Empty title={t("No keys yet")}>{t("New keys appear here at once.")}</Empty>
      )}
    </>
  );
}

function Detail({ spaces }: { spaces: Space[] }) {
  const { view, namespace, name } = route.value;
  const { namespaces, history } = info.value!;
  const readOnly = isReadOnly.value;
  const link = linkTo(view === "history" ? "key" : view, namespace, name);
  if (view === "key" || view === "history")
    return <Entry key={link} name={{ namespace, key: name }} showsHistory={history && view === "history"} />;
  if (history && (view === "folder" || (view === "keys" && !namespaces && spaces.length)))
    return <FolderView key={link} folder={{ namespace, prefix: name }} />;
  if (view === "import" && !readOnly) return <Import key={link} first={namespace} />;
  if (view === "new" && !readOnly) {
    return (
      <>
        <Title>{t("New key")}</Title>
        <Editor
          key={link}
          link={link}
          draft={drafts.value[link] ?? toDraft(namespace, { key: name, revision: 0 })}
          onCancel={() => go(linkTo("keys"))}
        />
      </>
    );
  }
  return spaces.length || readOnly ? (
    <Empty title={t("Select a key")}>{t("Values stay hidden until you open a key.")}</Empty>
  ) : (
    <Empty title={t("Store your first key")}>{t("Choose New key, or import a file of JSON lines.")}</Empty>
  );
}

export function Keys() {
  const state = useRead(readSpaces, () => true);
  const spaces = state.data;
  const { view, namespace, name } = route.value;
  return (
    <>
      <div class="heading">
        <h1 tabIndex={-1}>{t("Keys")}</h1>
        {spaces && info.value!.history && (
          <p class="muted">
            {info.value!.namespaces && `${t("{0} namespace{s}", spaces.length)} · `}
            {t(
              "{0} key{s}",
              spaces.reduce((sum, space) => sum + space.keys, 0),
            )}
          </p>
        )}
        <div class="actions">
          <button onClick={refresh}>
            <Icon name="refresh" />
            {t("Refresh")}
          </button>
          {!isReadOnly.value && (
            <>
              <a class="button" href={linkTo("import", namespace)}>
                {t("Import")}
              </a>
              <a
                class="button primary"
                aria-keyshortcuts="n"
                href={linkTo("new", namespace, view === "folder" || view === "new" ? name : "")}
              >
                <Icon name="add" />
                {t("New key")}
              </a>
            </>
          )}
        </div>
      </div>
      <ReadState {...state} />
      {spaces && (
        <div class={`panels ${view === "keys" || view === "folder" ? "" : "is-open"}`}>
          <section class="card browser" aria-label={t("Keys")}>
            <Browser spaces={spaces} />
          </section>
          <section class="card detail stack" aria-label={t("Details")}>
            <Detail spaces={spaces} />
          </section>
        </div>
      )}
    </>
  );
}
