import { agent, datacenter } from "../data/agent";
import { Store, useStore } from "../data/store";

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

function read(): URL {
  const [first, second] = location.pathname.slice(agent.root.length).split("/");
  if (first && !(first === "oidc" && second === "callback")) datacenter.set(decoded(first));
  return new URL(location.href);
}

const address = new Store(read());

/** Whether an editor holds changes that would be lost. */
export const isUnsaved = new Store(false);
export const mayLeave = (): boolean => !isUnsaved.value || confirm("Discard your unsaved changes?");

/** The address of a page in the current datacenter. */
export const page = (...parts: string[]): string =>
  agent.root + [datacenter.value, ...parts].map(encodeURIComponent).join("/");

export function go(to: string, replaces = false): void {
  if (!mayLeave()) return;
  history[replaces ? "replaceState" : "pushState"](null, "", to);
  address.set(read());
}

/** The parts of the path after the datacenter. */
export function usePath(): string[] {
  return useStore(address).pathname.slice(agent.root.length).split("/").slice(1).map(decoded);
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
  if (isUnsaved.value) event.preventDefault();
});
addEventListener("click", (event) => {
  const to = (event.target as Element).closest("a")?.getAttribute("href");
  if (!to?.startsWith(agent.root) || event.defaultPrevented || event.ctrlKey || event.metaKey || event.shiftKey) return;
  event.preventDefault();
  go(to);
});
