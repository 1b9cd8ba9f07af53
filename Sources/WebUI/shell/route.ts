import { useEffect } from "react";
import { agent, datacenter, hasNamespaces, namespace } from "../data/agent";
import { Store, useStore } from "../data/store";
import { fromConsul } from "./bookmarks";

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

/** As in Consul's interface, a namespace precedes the datacenter, after a `~`. */
function withoutNamespace(parts: string[]): [namespace: string, rest: string[]] {
  const place = parts[0] === "_default" ? 1 : 0;
  return hasNamespaces && parts[place]?.startsWith("~")
    ? [parts[place].slice(1).toLowerCase(), parts.slice(place + 1)]
    : ["", parts];
}

const joined = (scope: string, parts: string[]): string =>
  agent.root + [...(scope ? [`~${scope}`] : []), ...parts].map(encodeURIComponent).join("/");
const partsOf = (path: string) => withoutNamespace(path.slice(agent.root.length).split("/").map(decoded));

/** Replaces an address of Consul's interface, whose early releases had the path after `#`. */
function followBookmark(): void {
  const path = location.pathname.slice(agent.root.length) || location.hash.replace(/^#\/?/, "");
  const [scope, parts] = withoutNamespace(path.split("/").map(decoded));
  const own = fromConsul(parts, agent.datacenter);
  if (own.join("/") === parts.join("/") && !location.hash.startsWith("#/")) return;
  history.replaceState(null, "", joined(scope, own) + location.search);
}

function read(): URL {
  const [scope, [first, second]] = partsOf(location.pathname);
  namespace.set(scope);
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

/** The address of a page. Without a namespace or datacenter, it is in the current one. */
export const pageIn = (place: { namespace?: string; datacenter?: string }, ...parts: string[]): string =>
  joined(hasNamespaces ? place.namespace || namespace.value : "", [place.datacenter || datacenter.value, ...parts]);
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
