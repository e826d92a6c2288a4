// The address of each view: #/VIEW?ns=NAMESPACE&name=KEY_OR_PREFIX
import { signal } from "@preact/signals";
import { type Bytes, fromPercent, fromUtf8, toPercent, toUtf8 } from "./bytes";

const VIEWS = ["keys", "key", "history", "folder", "new", "import", "changes", "statistics", "cluster"] as const;
export type View = (typeof VIEWS)[number];

function parse(hash: string) {
  const parameter = (name: string) => fromPercent(new RegExp(`[?&]${name}=([^&]*)`).exec(hash)?.[1] ?? "");
  return {
    view: VIEWS.find((view) => hash.split("?")[0] === `#/${view}`) ?? "keys",
    namespace: fromUtf8(parameter("ns")) ?? "",
    name: parameter("name"),
  };
}

export function linkTo(view: View, namespace = "", name: Bytes = ""): string {
  const query = [namespace && `ns=${toPercent(toUtf8(namespace))}`, name && `name=${toPercent(name)}`]
    .filter(Boolean)
    .join("&");
  return `#/${view}${query && "?"}${query}`;
}

export const route = signal(parse(location.hash));
addEventListener("hashchange", () => (route.value = parse(location.hash)));

export function go(link: string) {
  location.hash = link;
  route.value = parse(link);
}
