// Connects the pointer, the keyboard, the controls and the story to the figure.

/** A pointer that moves further than this many pixels drags, and does not click. */
const DRAG_DISTANCE = 4;

/** @type {(element: Element, event: MouseEvent) => Point} */
function pointIn(element, { clientX, clientY }) {
  const { left, top } = element.getBoundingClientRect();
  return [clientX - left, clientY - top];
}

/** @type {(element: HTMLElement, click: (at: Point) => void, drag: (x: number, previous: number, first: number) => void) => void} */
function onClickOrDrag(element, click, drag) {
  let [first, previous, isDragging] = [0, 0, false];
  element.addEventListener("pointerdown", (event) => {
    if (event.button !== 0) return;
    element.setPointerCapture(event.pointerId);
    first = previous = pointIn(element, event)[0];
    isDragging = false;
  });
  element.addEventListener("pointermove", (event) => {
    if (!element.hasPointerCapture(event.pointerId)) return;
    const [x] = pointIn(element, event);
    isDragging ||= Math.abs(x - first) > DRAG_DISTANCE;
    if (!isDragging) return;
    drag(x, previous, first);
    previous = x;
  });
  element.addEventListener("click", (event) => isDragging || click(pointIn(element, event)));
}

/** @type {(figure: Figure) => void} */
function connectPlot(figure) {
  const plot = part("plot");
  onClickOrDrag(
    plot,
    (point) => figure.select(figure.sketch.itemAt(point)),
    (x, previous) => figure.update((view) => view.pan(previous - x)),
  );
  plot.addEventListener("pointermove", (event) => {
    const item = figure.sketch.itemAt(pointIn(plot, event));
    plot.classList.toggle("pointing", item !== undefined);
    part("frame").title = item ? [titleOf(item), ...linesOf(item).map(([, text]) => text)].slice(0, 8).join("\n") : "";
  });
  plot.addEventListener("dblclick", (event) => figure.update((view) => view.zoom(3, pointIn(plot, event)[0])));
  // The wheel alone scrolls the page. A pinch on a touchpad arrives as the wheel with Ctrl.
  plot.addEventListener("wheel", (event) => {
    const { deltaX, deltaY } = event;
    if (event.ctrlKey || event.metaKey) {
      figure.update((view) => view.zoom(Math.exp(-clamp(deltaY, -40, 40) / 100), pointIn(plot, event)[0]));
    } else if (event.shiftKey || Math.abs(deltaX) > Math.abs(deltaY)) {
      figure.update((view) => view.pan(deltaX || deltaY));
    } else {
      return;
    }
    event.preventDefault();
  });
  new ResizeObserver(() => figure.update()).observe(part("tools"));
}

/** @type {(figure: Figure) => void} */
function connectOverview(figure) {
  /** @type {(x: number) => number} */
  const timeAt = (x) =>
    clamp((x - figure.view.gutter) / (figure.view.width - figure.view.gutter), 0, 1) * figure.run.end;
  onClickOrDrag(
    part("overview"),
    ([x]) => figure.update((view) => view.centre(timeAt(x))),
    (x, _, first) => {
      const [from, to] = [timeAt(Math.min(x, first)), timeAt(Math.max(x, first))];
      if (from < to) figure.update((view) => view.show({ from, to }, 0));
    },
  );
}

/** @type {(figure: Figure) => void} */
function connectKeysAndButtons(figure) {
  /** @type {(next: typeof nextOnLane, direction: number) => () => void} */
  const move = (next, direction) => () => figure.goTo(figure.selected && next(figure.view, figure.selected, direction));
  /** @type {Record<string, () => void>} */
  const actions = {
    "+": () => figure.zoom(2),
    "=": () => figure.zoom(2),
    "-": () => figure.zoom(0.5),
    f: () => figure.showFailure(),
    w: () => figure.update((view) => view.show({ from: 0, to: figure.run.end })),
    a: () => figure.update((view) => view.pan(-view.width / 4)),
    d: () => figure.update((view) => view.pan(view.width / 4)),
    h: () => field("heartbeats").click(),
    "/": () => field("search").focus(),
    ArrowLeft: move(nextOnLane, -1),
    ArrowRight: move(nextOnLane, 1),
    ArrowUp: move(nextAcrossLanes, -1),
    ArrowDown: move(nextAcrossLanes, 1),
  };
  // The keys work wherever a click on the diagram, its controls or the story has left the focus.
  for (const area of [part("live"), ...storyLines()]) {
    area.addEventListener("keydown", (event) => {
      const isTyped = event.target === field("search");
      if (isTyped || event.ctrlKey || event.metaKey || event.altKey || !(event.key in actions)) return;
      event.preventDefault();
      actions[event.key]();
    });
  }
  for (const button of part("tools").querySelectorAll("button"))
    button.addEventListener("click", actions[button.value]);
}

/** @type {(figure: Figure) => void} */
function connectFields(figure) {
  for (const name of Object.keys(readChoices())) field(name).addEventListener("change", () => figure.applyChoices());
  const box = field("search");
  box.addEventListener("input", () => figure.find(box.value));
  box.addEventListener("keydown", (event) => event.key === "Enter" && figure.goToMatch(event.shiftKey ? -1 : 1));
}

/** @type {(figure: Figure) => void} */
function connectStory(figure) {
  for (const line of storyLines()) {
    const event = figure.run.steps[Number(line.dataset.step)];
    const button = htmlElement("button", ...(line.querySelector(".deed")?.childNodes ?? []));
    line.querySelector(".deed")?.append(button);
    line.addEventListener("click", ({ target }) => {
      if (target instanceof Element && target.closest("details")) return;
      figure.view.showAround(event.from);
      figure.goTo(event);
      part("frame").scrollIntoView({ block: "nearest" });
    });
  }
}

/** If the browser cannot unpack the data, the page stays as it is without scripts. */
async function startDiagram() {
  part("still").hidden = true;
  try {
    const figure = new Figure(unpack(await inflate(part("data").textContent ?? "")));
    for (const connect of [
      connectPlot,
      connectOverview,
      connectKeysAndButtons,
      connectFields,
      connectStory,
      connectAddress,
    ]) {
      connect(figure);
    }
  } catch (error) {
    part("still").hidden = false;
    part("live").hidden = true;
    throw error;
  }
}

startDiagram();
