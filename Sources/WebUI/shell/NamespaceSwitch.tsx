import { useEffect } from "react";
import { hasACLs, namespace, partition, token } from "../data/agent";
import { useLive } from "../data/live";
import { ACLToken, Namespace, Partition } from "../data/schema";
import { useStore } from "../data/store";
import { List } from "../parts/List";
import { Page } from "../parts/Page";
import { go, pageIn, usePath } from "./route";

export const useNamespaces = (): Namespace[] | undefined =>
  useLive<Namespace[]>("/v1/namespaces?stale", "seldom").value ?? undefined;
export const usePartitions = (): Partition[] | undefined =>
  useLive<Partition[]>("/v1/partitions?stale", "seldom").value ?? undefined;
const useNames = (): string[] => useNamespaces()?.map(({ Name }) => Name) ?? [];

interface SwitchProps {
  label: string;
  current: string;
  names: string[];
  choose(name: string): void;
}

/** Chooses a datacenter, a partition or a namespace. */
export function ScopeSwitch({ label, current, names, choose }: SwitchProps): JSX.Element {
  return (
    <div className="scope">
      <span className="muted" aria-hidden>
        {label}
      </span>
      <select aria-label={label} value={current} onChange={({ target }) => choose(target.value)}>
        {[...new Set([...names, current])].filter(Boolean).map((name) => (
          <option key={name} value={name}>
            {name === "*" ? "All namespaces" : name}
          </option>
        ))}
      </select>
    </div>
  );
}

/** The scope to open for a token. A token of the default partition stays in the current partition. */
export function homeOf(own?: ACLToken | null): { partition: string; namespace: string } {
  const home = own?.Partition && own.Partition !== "default" ? own.Partition : partition.value;
  return { partition: home, namespace: (own?.Partition === home && own.Namespace) || "default" };
}

/** Chooses the partition of the address. It is hidden while there is only the default. */
export function PartitionSwitch(): JSX.Element | null {
  const [current, path] = [useStore(partition), usePath()];
  const names = usePartitions()?.map(({ Name }) => Name) ?? [];
  if ([...names, current].every((name) => name === "default")) return null;
  const choose = (name: string) => go(pageIn({ partition: name, namespace: "default" }, path[0] ?? ""));
  return <ScopeSwitch label="Partition" {...{ current, names, choose }} />;
}

/** Chooses the namespace of the address. An address without a namespace gets the token's namespace. */
export function NamespaceSwitch(): JSX.Element {
  const [current, secret, path, names] = [useStore(namespace), useStore(token), usePath(), useNames()];
  const asksToken = hasACLs && !!secret && !current;
  const { value: own, failure } = useLive<ACLToken>(asksToken ? "/v1/acl/token/self?stale" : undefined, "rarely");
  const isKnown = !asksToken || own !== undefined || !!failure;
  useEffect(() => {
    if (!current && isKnown) go(pageIn(homeOf(own), ...path) + location.search, true);
  });
  const choose = (name: string) => go(pageIn({ namespace: name }, path[0] ?? ""));
  return <ScopeSwitch label="Namespace" names={[...names, current, "*"]} {...{ current, choose }} />;
}

/** In place of a view that shows one namespace at a time. */
export function NamespaceChoice({ title }: { title: string }): JSX.Element {
  const path = usePath();
  return (
    <Page title={title} summary="This page shows one namespace at a time. Choose a namespace.">
      <List
        label="namespaces"
        items={useNames()}
        id={(name) => name}
        empty={null}
        row={(name) => ({ to: pageIn({ namespace: name }, ...path), name })}
      />
    </Page>
  );
}
