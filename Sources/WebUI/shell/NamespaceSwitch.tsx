import { useEffect } from "react";
import { hasACLs, namespace, partition, token } from "../data/agent";
import { useLive } from "../data/live";
import { ACLToken, Namespace, Partition } from "../data/schema";
import { useStore } from "../data/store";
import { List } from "../parts/List";
import { Page } from "../parts/Page";
import { go, pageIn, usePath } from "./route";

const useNames = (): string[] =>
  useLive<Namespace[]>("/v1/namespaces?stale", "seldom").value?.map(({ Name }) => Name) ?? [];

/** Where a token works: one of the default partition does so in any. */
export function homeOf(own?: ACLToken | null): { partition: string; namespace: string } {
  const home = own?.Partition && own.Partition !== "default" ? own.Partition : partition.value;
  return { partition: home, namespace: (own?.Partition === home && own.Namespace) || "default" };
}

/** Chooses the partition of the address. It is hidden while there is only the default. */
export function PartitionSwitch(): JSX.Element | null {
  const [current, path] = [useStore(partition), usePath()];
  const listed = useLive<Partition[]>("/v1/partitions?stale", "seldom").value?.map(({ Name }) => Name) ?? [];
  const names = [...new Set([...listed, current])];
  if (names.join() === "default") return null;
  return (
    <select
      aria-label="Partition"
      value={current}
      onChange={({ target }) => go(pageIn({ partition: target.value, namespace: "default" }, path[0] ?? ""))}
    >
      {names.map((name) => (
        <option key={name}>{name}</option>
      ))}
    </select>
  );
}

/** Chooses the namespace of the address. An address without one gets that of the token. */
export function NamespaceSwitch(): JSX.Element {
  const [current, secret, path, names] = [useStore(namespace), useStore(token), usePath(), useNames()];
  const asksToken = hasACLs && !!secret && !current;
  const { value: own, failure } = useLive<ACLToken>(asksToken ? "/v1/acl/token/self?stale" : undefined, "rarely");
  const isKnown = !asksToken || own !== undefined || !!failure;
  useEffect(() => {
    if (!current && isKnown) go(pageIn(homeOf(own), ...path) + location.search, true);
  });
  return (
    <select
      aria-label="Namespace"
      value={current}
      onChange={({ target }) => go(pageIn({ namespace: target.value }, path[0] ?? ""))}
    >
      {[...new Set([...names, current, "*"])].filter(Boolean).map((name) => (
        <option key={name} value={name}>
          {name === "*" ? "All namespaces" : name}
        </option>
      ))}
    </select>
  );
}

/** In place of a view that shows one namespace at a time. */
export function NamespaceChoice({ title }: { title: string }): JSX.Element {
  const path = usePath();
  return (
    <Page title={title} summary="This page shows one namespace. Choose which.">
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
