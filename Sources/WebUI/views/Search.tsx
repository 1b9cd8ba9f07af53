import { useEffect, useMemo, useState } from "react";
import { hasACLs, inNamespace, url } from "../data/agent";
import { tokenTitle } from "../data/identity";
import { Live, useLive } from "../data/live";
import { ACLPolicy, ACLRole, ACLToken, CatalogNode, InstanceMatch, Intention } from "../data/schema";
import { count, dotted, matching } from "../data/text";
import { List, Row } from "../parts/List";
import { Notice } from "../parts/Loaded";
import { OtherNamespaces, useElsewhere } from "../parts/OtherNamespaces";
import { Page } from "../parts/Page";
import { SearchField } from "../parts/SearchedList";
import { page, useParameter } from "../shell/route";
import { Entry, nameOf } from "./config/entry";
import { intention, intentionPage } from "./intentions/intention";
import { folderPage, keyPage } from "./keys/paths";
import { instancePage } from "./services/links";

/** As the agent limits the instances that it finds. */
const matchesMax = 50;

/** One kind of thing that is searched by its name, its detail and what is `hidden`. */
interface Source<Item> {
  noun: string;
  plural: string;
  /** False if there is nothing to ask. */
  path(search: string): string | false;
  describe(item: Item): { name: string; detail?: string; hidden?: string };
  page(item: Item): string;
}

const pairs = (map: Record<string, string> | null) => Object.entries(map ?? {}).map((pair) => pair.join("="));

const services: Source<[string, string[] | null]> = {
  noun: "service",
  plural: "services",
  path: () => "/v1/catalog/services?stale",
  describe: ([name, tags]) => ({ name, detail: dotted(...(tags ?? [])) }),
  page: ([name]) => page("services", name),
};
const nodes: Source<CatalogNode> = {
  noun: "node",
  plural: "nodes",
  path: () => "/v1/catalog/nodes?stale",
  describe: (node) => ({
    name: node.Node,
    detail: dotted(node.Address, ...pairs(node.Meta)),
    hidden: dotted(node.ID, ...pairs(node.TaggedAddresses)),
  }),
  page: ({ Node }) => page("nodes", Node),
};
const instances: Source<InstanceMatch> = {
  noun: "instance",
  plural: "instances",
  path: (search) => url`/v1/internal/ui/instances?stale&search=${search}`,
  describe: (one) => ({
    name: one.ID,
    detail: dotted(one.Address, one.PeerName ? `from peer ${one.PeerName}` : `on ${one.Node}`, ...one.Labels),
    hidden: one.Service,
  }),
  page: ({ Service, Node, ID, PeerName }) =>
    PeerName ? page("peers", PeerName, Service) : instancePage(Service, Node, ID),
};
const keys: Source<string> = {
  noun: "key",
  plural: "keys",
  path: () => "/v1/kv/?keys&stale",
  describe: (name) => ({ name }),
  page: (key) => (key.endsWith("/") ? folderPage(key) : keyPage(key)),
};
const entries: Source<Entry> = {
  noun: "config entry",
  plural: "config entries",
  path: () => "/v1/config/?stale",
  describe: (one) => ({ name: nameOf(one), detail: one.Kind }),
  page: (one) => page("config", one.Kind, nameOf(one)),
};
const intentions: Source<Intention> = {
  noun: "intention",
  plural: "intentions",
  path: () => "/v1/connect/intentions?stale",
  describe: (one) => ({ name: intention.title(one), detail: one.Description }),
  page: intentionPage,
};
/** Secrets are not searched, because the text is in the address. */
const tokens: Source<ACLToken> = {
  noun: "token",
  plural: "tokens",
  path: () => hasACLs && "/v1/acl/tokens",
  describe: (one) => ({ name: tokenTitle(one), detail: one.AccessorID }),
  page: ({ AccessorID }) => page("acls", "tokens", AccessorID),
};
const named = (noun: string, plural: string): Source<ACLPolicy | ACLRole> => ({
  noun,
  plural,
  path: () => hasACLs && `/v1/acl/${plural}`,
  describe: ({ Name, Description, ID }) => ({ name: Name, detail: Description, hidden: ID }),
  page: ({ ID }) => page("acls", plural, ID),
});
const [policies, roles] = [named("policy", "policies"), named("role", "roles")];

/** The value once it has stayed the same for a moment. */
function useSettled(value: string): string {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), 200);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

interface Matches {
  plural: string;
  live: Live<unknown>;
  rows: Row[];
}

const exactFirst = <Item extends { name: string }>(items: Item[], search: string) => {
  const isExact = ({ name }: Item) => name.toLowerCase() === search.toLowerCase();
  return [...items.filter(isExact), ...items.filter((item) => !isExact(item))];
};

function useMatches<Item>(source: Source<Item>, search: string): Matches {
  const path = source.path(search);
  const live = useLive<Item[] | object>(search && path ? path : undefined, "rarely");
  const rows = useMemo(() => {
    const items = (Array.isArray(live.value) ? live.value : Object.entries(live.value ?? {})) as Item[];
    const described = items.map((item) => ({ item, ...source.describe(item) }));
    const found = exactFirst(
      matching(described, search, ({ name, detail, hidden }) => dotted(name, detail, hidden)),
      search,
    );
    return found.slice(0, matchesMax).map(({ item, name, detail }) => ({
      name,
      detail,
      to: source.page(item),
      state: <span className="muted">{source.noun}</span>,
    }));
  }, [source, search, live.value]);
  return { plural: source.plural, live: path ? live : { value: null }, rows };
}

function ServicesElsewhere({ search }: { search: string }): JSX.Element {
  const elsewhere = useElsewhere<InstanceMatch[]>(url`/v1/internal/ui/instances?stale&search=${search}`, (found) =>
    found.map(({ Namespace, Service }) => ({ namespace: Namespace, text: Service })),
  );
  return <OtherNamespaces of={elsewhere} path={["services"]} />;
}

/** One search for everything that has a name. */
export function Search(): JSX.Element {
  const search = useSettled(useParameter("filter")[0].trim());
  const all = [
    useMatches(services, search),
    useMatches(nodes, search),
    useMatches(instances, search),
    useMatches(keys, search),
    useMatches(entries, search),
    useMatches(intentions, search),
    useMatches(tokens, search),
    useMatches(policies, search),
    useMatches(roles, search),
  ];
  const rows = exactFirst(
    all.flatMap((matches) => matches.rows),
    search,
  );
  const isLoading = all.some(({ live }) => live.value === undefined && !live.failure);
  const those = (test: (matches: Matches) => unknown) =>
    all
      .filter(test)
      .map(({ plural }) => plural)
      .join(", ");
  const notes = {
    [`Only the first ${matchesMax} are shown of`]: those(({ rows }) => rows.length === matchesMax),
    "Your token may not read all": those(({ live }) => live.isFiltered || live.failure?.status === 403),
    "Cannot be searched right now": those(({ live }) => live.failure && live.failure.status !== 403),
  };
  return (
    <Page
      title="Search"
      summary={
        search && !isLoading
          ? inNamespace(count(rows.length, "match", "matches"))
          : "Services, addresses, IDs, metadata, nodes, keys, entries and tokens."
      }
    >
      <div className="bar">
        <SearchField label="everything" autoFocus />
      </div>
      {search && (
        <List
          label="matches"
          items={rows}
          id={({ to, name, detail }) => dotted(to, name, detail)}
          row={(row) => row}
          empty={
            isLoading ? (
              <p className="notice loading muted">Loading…</p>
            ) : (
              <Notice title={inNamespace("Nothing matches")} />
            )
          }
        />
      )}
      {search && <ServicesElsewhere search={search} />}
      {Object.entries(notes).map(
        ([note, kinds]) =>
          kinds && (
            <p key={note} className="muted">
              {note}: {kinds}.
            </p>
          ),
      )}
    </Page>
  );
}
