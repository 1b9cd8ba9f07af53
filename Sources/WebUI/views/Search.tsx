import { useEffect, useState } from "react";
import { hasACLs, url } from "../data/agent";
import { Live, useLive } from "../data/live";
import { ACLPolicy, ACLRole, ACLToken, CatalogNode, InstanceMatch, Intention } from "../data/schema";
import { count, dotted, matching } from "../data/text";
import { List, Row } from "../parts/List";
import { Notice } from "../parts/Loaded";
import { Page } from "../parts/Page";
import { SearchField } from "../parts/SearchedList";
import { page, useParameter } from "../shell/route";
import { Entry, nameOf } from "./config/entry";
import { intention, intentionPage } from "./intentions/intention";
import { folderPage, keyPage } from "./keys/paths";
import { instancePage } from "./services/links";

/** As the agent limits the instances that it finds. */
const matchesMax = 50;

/** The value once it has stayed the same for a moment. */
function useSettled(value: string): string {
  const [settled, setSettled] = useState(value);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(value), 200);
    return () => clearTimeout(timer);
  }, [value]);
  return settled;
}

interface Source {
  plural: string;
  live: Live<unknown>;
  rows: Row[];
}

/** The rows of one kind that match by name, detail or `hidden`. The secrets of tokens are never searched: the text is in the address. */
function useSource<Item>(
  [noun, plural]: [string, string],
  path: string | false,
  search: string,
  row: (item: Item) => Row & { hidden?: string },
): Source {
  const live = useLive<Item[] | object>(search && path ? path : undefined, "rarely");
  const items = (Array.isArray(live.value) ? live.value : Object.entries(live.value ?? {})) as Item[];
  const found = matching(items.map(row), search, ({ name, detail, hidden }) => dotted(name, detail, hidden));
  return {
    plural,
    live: path ? live : { value: null },
    rows: found.slice(0, matchesMax).map((one) => ({ ...one, state: <span className="muted">{noun}</span> })),
  };
}

function useSources(search: string): Source[] {
  const pairs = (map: Record<string, string> | null) => Object.entries(map ?? {}).map((pair) => pair.join("="));
  return [
    useSource<[string, string[] | null]>(
      ["service", "services"],
      "/v1/catalog/services?stale",
      search,
      ([name, tags]) => ({ to: page("services", name), name, detail: dotted(...(tags ?? [])) }),
    ),
    useSource<CatalogNode>(["node", "nodes"], "/v1/catalog/nodes?stale", search, (node) => ({
      to: page("nodes", node.Node),
      name: node.Node,
      detail: dotted(node.Address, ...pairs(node.Meta)),
      hidden: dotted(node.ID, ...pairs(node.TaggedAddresses)),
    })),
    useSource<InstanceMatch>(
      ["instance", "instances"],
      url`/v1/internal/ui/instances?stale&search=${search}`,
      search,
      (one) => ({
        to: instancePage(one.Service, one.Node, one.ID),
        name: one.ID,
        hidden: one.Service,
        detail: dotted(one.Address, `on ${one.Node}`, ...one.Labels),
      }),
    ),
    useSource<string>(["key", "keys"], "/v1/kv/?keys&stale", search, (key) => ({
      to: key.endsWith("/") ? folderPage(key) : keyPage(key),
      name: key,
    })),
    useSource<Entry>(["config entry", "config entries"], "/v1/config/?stale", search, (one) => ({
      to: page("config", one.Kind, nameOf(one)),
      name: nameOf(one),
      detail: one.Kind,
    })),
    useSource<Intention>(["intention", "intentions"], "/v1/connect/intentions?stale", search, (one) => ({
      to: intentionPage(one),
      name: intention.title(one),
      detail: one.Description,
    })),
    useSource<ACLToken>(["token", "tokens"], hasACLs && "/v1/acl/tokens", search, (one) => ({
      to: page("acls", "tokens", one.AccessorID),
      name: one.Description || one.AccessorID,
      detail: one.AccessorID,
    })),
    useSource<ACLPolicy>(["policy", "policies"], hasACLs && "/v1/acl/policies", search, (one) => ({
      to: page("acls", "policies", one.ID),
      name: one.Name,
      detail: one.Description,
      hidden: one.ID,
    })),
    useSource<ACLRole>(["role", "roles"], hasACLs && "/v1/acl/roles", search, (one) => ({
      to: page("acls", "roles", one.ID),
      name: one.Name,
      detail: one.Description,
      hidden: one.ID,
    })),
  ];
}

/** One search for everything that has a name. */
export function Search(): JSX.Element {
  const search = useSettled(useParameter("filter")[0].trim());
  const sources = useSources(search);
  const isExact = ({ name }: Row) => name.toLowerCase() === search.toLowerCase();
  const rows = sources.flatMap((source) => source.rows).sort((a, b) => Number(isExact(b)) - Number(isExact(a)));
  const isLoading = sources.some(({ live }) => live.value === undefined && !live.failure);
  const those = (test: (source: Source) => unknown) =>
    sources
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
          ? count(rows.length, "match", "matches")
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
          empty={isLoading ? <p className="notice loading muted">Loading…</p> : <Notice title="Nothing matches" />}
        />
      )}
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
