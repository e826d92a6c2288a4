// Texts, numbers and times in the user's language. The English text is the key of its translation.
import { CHINESE } from "./chinese";
import { language } from "./settings";

export type Text = keyof typeof CHINESE;

const numbers = new Intl.NumberFormat("en", { maximumFractionDigits: 1 });
export const formatNumber = (number: number) => numbers.format(number);

/** {0} stands for the first value. "key{s}" has its plural unless the value before it is 1. */
export function t(text: Text, ...values: (string | number)[]): string {
  let last: string | number;
  return (language.value === "en" ? text : CHINESE[text]).replace(/\{(\d|s)\}/g, (_, name) => {
    if (name === "s") return last === 1 ? "" : "s";
    last = values[name];
    return typeof last === "number" ? formatNumber(last) : last;
  });
}

export function formatSize(bytes: number): string {
  const power = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10));
  return `${formatNumber(bytes / 1024 ** power)}\u00a0${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

export const formatTime = (seconds: number) =>
  new Date(seconds * 1000).toLocaleString(language.value, {
    dateStyle: "medium",
    timeStyle: "medium",
    hourCycle: "h23",
  });

export function formatDuration(ms: number): string {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [minutes, hours] = [Math.floor(seconds / 60), Math.floor(seconds / 3600)];
  if (hours >= 24) return t("{0} d {1} h", Math.floor(hours / 24), hours % 24);
  if (hours) return t("{0} h {1} min", hours, minutes % 60);
  return minutes ? t("{0} min {1} s", minutes, seconds % 60) : t("{0} s", seconds);
}
