// The requests of all nodes in the last hour.
import { useLayoutEffect, useRef } from "preact/hooks";
import uPlot from "uplot";
import type { Slot } from "../api";
import { timeOfOverview } from "../health";
import { language, theme } from "../settings";
import { type Text, t } from "../texts";

const SLOT_SECONDS = 10;
const SPAN_SECONDS_MIN = 300;
const HEIGHT = 150;

interface Line {
  label: Text;
  colour: string;
  valueOf: (slot: Slot) => number | null;
}

const toMs = (us?: number) => (us === undefined ? null : us / 1000);
const GRAPHS: [Text, Line[]][] = [
  ["Requests per second", [{ label: "Requests", colour: "accent", valueOf: (slot) => slot.requests / SLOT_SECONDS }]],
  ["Errors per second", [{ label: "Errors", colour: "bad", valueOf: (slot) => slot.errors / SLOT_SECONDS }]],
  [
    "Latency in ms",
    [
      { label: "Median", colour: "accent", valueOf: (slot) => toMs(slot.p50Us) },
      { label: "p99", colour: "warn", valueOf: (slot) => toMs(slot.p99Us) },
    ],
  ],
];

const figures = new Intl.NumberFormat("en", { maximumSignificantDigits: 3, notation: "compact" });
const formatClock = (seconds: number, timeStyle: "short" | "medium") =>
  new Date(seconds * 1000).toLocaleTimeString(language.value, { timeStyle, hourCycle: "h23" });

/** A canvas knows neither variables nor light-dark(), so the browser resolves them on an element. */
function resolveColour(name: string): string {
  const probe = document.body.appendChild(document.createElement("span"));
  probe.style.color = `var(--${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}

/** The legend shows the newest figure while the pointer is elsewhere. */
const showing =
  (format: (value: number) => string) => (plot: uPlot, value: number, series: number, at: number | null) => {
    const shown = at === null ? plot.data[series]?.at(-1) : value;
    return typeof shown === "number" ? format(shown) : "–";
  };

function optionsFor(lines: Line[], width: number): uPlot.Options {
  const axis: uPlot.Axis = {
    stroke: () => resolveColour("muted"),
    grid: { stroke: () => resolveColour("line"), width: 1 },
    ticks: { show: false },
  };
  return {
    width,
    height: HEIGHT,
    cursor: { y: false, drag: { x: false } },
    scales: {
      x: {
        range: (_, first) => [
          Math.min(first ?? Infinity, timeOfOverview() / 1000 - SPAN_SECONDS_MIN),
          timeOfOverview() / 1000,
        ],
      },
      y: { range: (_, __, most) => [0, (most || 1) * 1.1] },
    },
    axes: [
      {
        ...axis,
        size: 24,
        space: 60,
        incrs: [60, 120, 300, 600, 1200, 1800],
        values: (_, all) => all.map((at) => formatClock(at, "short")),
      },
      { ...axis, size: 42, values: (_, all) => all.map((value) => figures.format(value)) },
    ],
    series: [
      { label: t("Time"), value: showing((at) => formatClock(at, "medium")) },
      ...lines.map(({ label, colour }) => ({
        label: t(label),
        class: `line-${colour}`,
        stroke: () => resolveColour(colour),
        width: 2,
        points: { size: 3 },
        value: showing(figures.format),
      })),
    ],
  };
}

function Graph({ title, lines, slots }: { title: Text; lines: Line[]; slots: Slot[] }) {
  const box = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  useLayoutEffect(() => {
    const own = (plot.current = new uPlot(
      optionsFor(lines, box.current!.clientWidth),
      [[], ...lines.map(() => [])],
      box.current!,
    ));
    const redraw = () => own.setSize({ width: box.current!.clientWidth, height: HEIGHT });
    const observer = new ResizeObserver(redraw);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    observer.observe(box.current!);
    scheme.addEventListener("change", redraw);
    return () => {
      observer.disconnect();
      scheme.removeEventListener("change", redraw);
      own.destroy();
    };
  }, []);
  useLayoutEffect(() => {
    const times = slots.map(({ ageMs }) => (timeOfOverview() - ageMs) / 1000);
    plot.current!.setData([times, ...lines.map(({ valueOf }) => slots.map(valueOf))]);
  }, [slots]);
  return (
    <section class="card field">
      <h2>{t(title)}</h2>
      <div class="graph" ref={box} />
    </section>
  );
}

export const Graphs = ({ slots }: { slots: Slot[] }) => (
  <div class="columns wide" key={language.value + theme.value}>
    {GRAPHS.map(([title, lines]) => (
      <Graph title={title} lines={lines} slots={slots} />
    ))}
  </div>
);
