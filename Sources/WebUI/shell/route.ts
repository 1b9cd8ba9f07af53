import { useEffect } from "react";
import { agent, datacenter, hasNamespaces, namespace, partition } from "../data/agent";
import { Store, useStore } from "../data/store";
import { fromConsul } from "./bookmarks";

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

interface Scope {
  partition: string;
  namespace: string;
}

/** As in Consul's interface, the datacenter follows a partition after `_`, and a namespace after `~`. */
function withoutScope(parts: string[]): [scope: Scope, rest: string[]] {
  const rest = [...parts];
  const take = (mark: string) =>
    hasNamespaces && rest[0]?.startsWith(mark) ? rest.shift()?.slice(1).toLowerCase() : "";
  return [{ partition: take("_") || agent.partition, namespace: take("~") ?? "" }, rest];
}

const joined = (scope: Scope, parts: string[]): string =>
  agent.root +
  [
    ...(scope.partition === agent.partition ? [] : [`_${scope.partition}`]),
    ...(scope.namespace ? [`~${scope.namespace}`] : []),
    ...parts,
  ]
    .map(encodeURIComponent)
    .join("/");
const partsOf = (path: string) => withoutScope(path.slice(agent.root.length).split("/").map(decoded));

/** Replaces an address of Consul's interface, whose early releases had the path after `#`. */
function followBookmark(): void {
  const path = location.pathname.slice(agent.root.length) || location.hash.replace(/^#\/?/, "");
  const [scope, parts] = withoutScope(path.split("/").map(decoded));
  const own = fromConsul(parts, agent.datacenter);
  if (own.join("/") === parts.join("/") && !location.hash.startsWith("#/")) return;
  history.replaceState(null, "", joined(scope, own) + location.search);
}

function read(): URL {
  const [scope, [first, second]] = partsOf(location.pathname);
  partition.set(scope.partition);
  namespace.set(scope.namespace);
  if (first && !(first === "oidc" && second === "callback")) datacenter.set(first);
  return new URL(location.href);
}

followBookmark();
const address = new Store(read());

/** The forms that hold changes which would be lost. */
const unsaved = new Set<object>();
export const mayLeave = (): boolean => !unsaved.size || confirm("Discard your unsaved changes?");
/** Call it after saving, before leaving the form. */
export const markSaved = (): void => unsaved.clear();

/** Makes the browser ask before a changed form is left. */
export function useUnsaved(isChanged: boolean): void {
  useEffect(() => {
    const form = {};
    if (isChanged) unsaved.add(form);
    return () => void unsaved.delete(form);
  });
}

/** The query of the address without what concerns the open item, for links within a list. */
export function listQuery(): string {
  const query = new URLSearchParams(location.search);
  query.delete("view");
  return String(query) && `?${query}`;
}

/** The address of a page. Without a partition, namespace or datacenter, it is in the current one. */
export function pageIn(place: Partial<Scope> & { datacenter?: string }, ...parts: string[]): string {
  const scope = hasNamespaces
    ? { partition: place.partition || partition.value, namespace: place.namespace || namespace.value }
    : { partition: agent.partition, namespace: "" };
  return joined(scope, [place.datacenter || datacenter.value, ...parts]);
}
export const page = (...parts: string[]): string => pageIn({}, ...parts);

export function go(to: string, replaces = false): void {
  if (!mayLeave()) return;
  history[replaces ? "replaceState" : "pushState"](null, "", to);
  address.set(read());
}

/** The parts of the path after the datacenter. */
export function usePath(): string[] {
  return partsOf(useStore(address).pathname)[1].slice(1);
}

/** State that lives in the address bar. */
export function useParameter(name: string): [string, (value: string) => void] {
  return [
    useStore(address).searchParams.get(name) ?? "",
    (value) => {
      const next = new URL(location.href);
      if (value) next.searchParams.set(name, value);
      else next.searchParams.delete(name);
      history.replaceState(null, "", next);
      address.set(next);
    },
  ];
}

addEventListener("popstate", () => (mayLeave() ? address.set(read()) : history.pushState(null, "", address.value)));
addEventListener("beforeunload", (event) => {
  if (unsaved.size) event.preventDefault();
});
addEventListener("click", (event) => {
  const to = (event.target as Element).closest("a")?.getAttribute("href");
  if (!to?.startsWith(agent.root) || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  go(to);
});
