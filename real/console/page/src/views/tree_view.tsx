// Draws the visible rows of a Tree, and moves in it.
import { useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { Space } from "../api";
import type { Bytes } from "../bytes";
import { onChanges } from "../live";
import { go, linkTo, route } from "../route";
import { t } from "../texts";
import { type Item, ROW_PIXELS, Tree } from "../tree";
import { Icon } from "./icon";
import { Name, ReadState } from "./parts";

// Browsers limit the height of an element. Beyond this, a pixel of the scroll bar moves several.
const PIXELS_MAX = 4_000_000;
const MARGIN_ROWS = 10;

const linkOf = (item: Item) => linkTo(item.kind === "key" ? "key" : "folder", item.namespace, item.path);

function isSelected({ kind, namespace, path }: Item): boolean {
  const { view, ...shown } = route.value;
  return (
    namespace === shown.namespace &&
    path === shown.name &&
    (kind === "key" ? view === "key" || view === "history" : view === "folder")
  );
}

function activate(tree: Tree, row: number) {
  const item = tree.spanAt(row)?.item;
  if (!item) return;
  tree.cursor.value = row;
  if (item.kind !== "key") tree.toggle(item);
  go(linkOf(item));
}

function takeKey(tree: Tree, event: KeyboardEvent) {
  if (event.altKey || event.ctrlKey || event.metaKey) return;
  const row = tree.cursor.value;
  const item = tree.spanAt(row)?.item;
  const page = Math.floor(tree.height.value / ROW_PIXELS);
  const steps: Record<string, number> = {
    ArrowDown: 1,
    j: 1,
    ArrowUp: -1,
    k: -1,
    PageDown: page,
    PageUp: -page,
    Home: -Infinity,
    End: Infinity,
  };
  if (event.key in steps) tree.moveTo(row + steps[event.key]);
  else if (event.key === "Enter" || event.key === " ") activate(tree, row);
  else if (event.key === "ArrowLeft") item && tree.isOpen(item) ? tree.toggle(item) : tree.moveTo(tree.parentOf(row));
  else if (event.key === "ArrowRight" && item && item.kind !== "key")
    tree.isOpen(item) ? tree.moveTo(row + 1) : tree.toggle(item);
  else return;
  event.preventDefault();
}

function drawRow(tree: Tree, row: number, offset: number) {
  const { item, depth } = tree.spanAt(row)!;
  const isKey = item?.kind === "key";
  const onClick = (event: MouseEvent) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    activate(tree, row);
  };
  return (
    <a
      key={row}
      id={`row-${row}`}
      role="treeitem"
      tabIndex={-1}
      class={row === tree.cursor.value ? `row cursor ${tree.visibleRows(0).includes(row) ? "in-view" : ""}` : "row"}
      style={{
        top: `${row * ROW_PIXELS + offset}px`,
        height: `${ROW_PIXELS}px`,
        paddingLeft: `${8 + 16 * Math.min(depth, 8) + (isKey ? 22 : 0)}px`,
      }}
      href={item && linkOf(item)}
      onClick={onClick}
      aria-level={depth + 1}
      aria-setsize={-1}
      aria-busy={!item?.keys}
      aria-expanded={item && !isKey ? tree.isOpen(item) : undefined}
      aria-selected={item && isSelected(item)}
    >
      {item ? (
        <>
          {!isKey && <Icon name="next" />}
          <Icon name={item.kind} />
          <Name bytes={item.name} />
          {!isKey && <span class="count">{item.keys ? t("{0} key{s}", item.keys) : "…"}</span>}
        </>
      ) : (
        <span class="muted">{tree.problem.value ? "…" : t("Loading…")}</span>
      )}
    </a>
  );
}

export function TreeView({ spaces, separator }: { spaces: Space[]; separator: Bytes }) {
  const tree = useMemo(() => new Tree(separator), []);
  const element = useRef<HTMLDivElement>(null);
  const scrolled = useRef(0);
  const { view, namespace, name } = route.value;
  const full = tree.layout.value.rows * ROW_PIXELS;
  const scale = full > PIXELS_MAX ? (full - tree.height.value) / (PIXELS_MAX - tree.height.value) : 1;
  const scrollTop = tree.top.value / scale;
  const rows = tree.visibleRows(MARGIN_ROWS);

  useLayoutEffect(() => tree.setSpaces(spaces), [spaces]);
  useLayoutEffect(() => {
    if (view === "key" || view === "history") tree.reveal(namespace, name);
  }, [view, namespace, name]);
  useLayoutEffect(() => {
    if (view === "folder") tree.reveal(namespace, name);
    const observer = new ResizeObserver(([{ target }]) => {
      scrolled.current = target.scrollTop; // a tree that was hidden may have lost its position
      tree.height.value = target.clientHeight;
    });
    observer.observe(element.current!, { box: "border-box" });
    const stopListening = onChanges((isAffected) =>
      tree.invalidate((folder) =>
        isAffected((changed) => changed.namespace === folder.namespace && changed.key.startsWith(folder.prefix)),
      ),
    );
    return () => {
      observer.disconnect();
      stopListening();
    };
  }, []);
  useLayoutEffect(() => {
    if (Math.abs(scrollTop - scrolled.current) >= 1) element.current!.scrollTop = scrolled.current = scrollTop;
    tree.load(tree.visibleRows(MARGIN_ROWS));
  });

  const onScroll = () => {
    const now = element.current!.scrollTop;
    if (Math.abs(now - scrolled.current) >= 1) tree.scrollTo((scrolled.current = now) * scale);
  };
  // The wheel keeps its usual speed, so that it passes no row unseen.
  const onWheel = (event: WheelEvent) => {
    if (event.ctrlKey) return;
    event.preventDefault();
    tree.scrollTo(tree.top.value + event.deltaY * [1, ROW_PIXELS, tree.height.value][event.deltaMode]);
  };
  return (
    <>
      <ReadState data problem={tree.problem.value} />
      <div
        ref={element}
        class="tree"
        role="tree"
        tabIndex={0}
        aria-label={t("Keys")}
        aria-activedescendant={rows.includes(tree.cursor.value) ? `row-${tree.cursor.value}` : undefined}
        onScroll={onScroll}
        onWheel={scale > 1 ? onWheel : undefined}
        onKeyDown={(event) => takeKey(tree, event)}
        onFocusIn={() => element.current!.focus({ preventScroll: true })}
      >
        <div style={{ height: `${Math.min(full, PIXELS_MAX)}px` }}>
          {rows.map((row) => drawRow(tree, row, scrollTop - tree.top.value))}
        </div>
      </div>
    </>
  );
}
