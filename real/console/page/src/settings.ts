// What the browser remembers for the user.
import { type Signal, signal } from "@preact/signals";

export function remembered<T>(
  name: string,
  first: T,
  place: "localStorage" | "sessionStorage" = "localStorage",
): Signal<T> {
  const item = `plumbline.${name}`;
  const setting = signal(first);
  try {
    const storage = window[place];
    setting.value = JSON.parse(storage.getItem(item) ?? "null") ?? first;
    setting.subscribe((value) =>
      value === first ? storage.removeItem(item) : storage.setItem(item, JSON.stringify(value)),
    );
  } catch {
    // The browser forbids storage, so the setting lasts as long as the page.
  }
  return setting;
}

export const language = remembered<string>("language", navigator.language.startsWith("zh") ? "zh-Hans" : "en");
export const theme = remembered<string>("theme", "system");
export const hasShortcuts = remembered<boolean>("shortcuts", true);
export const separator = remembered<string>("separator", "/");
export const arrangement = remembered<string>("arrangement", "tree");
