import { hasACLs, url } from "../../data/agent";
import { Live, useLive } from "../../data/live";
import { CatalogChange, ConfigChange } from "../../data/schema";
import { Change, KeyChange, LatestChange, latestBySubject, ofKey, ofPolicy, ofTimeline } from "./changes";

/** The number of changes that are read from each history. */
const readMax = 100;
/** Earlier changes do not count as "just before". This is also how long servers keep the history of keys by default. */
export const justBeforeMinutes = 15;

export interface Changes {
  /** Undefined while the histories are being read. */
  latest?: LatestChange[];
  /** Why some histories are missing. */
  gaps: string[];
}

function merged(histories: Record<string, Live<unknown> | false>, changes: Change[]): Changes {
  const read = Object.entries(histories).flatMap(([name, live]) => (live ? [{ name, ...live }] : []));
  return {
    latest: read.every(({ value, failure }) => value !== undefined || failure) ? latestBySubject(changes) : undefined,
    gaps: read.flatMap(({ name, failure }) => {
      if (!failure?.status) return [];
      return `Changes of ${name} are not shown: ${failure.status === 403 ? "your token may not read them." : failure.message}`;
    }),
  };
}

/** `narrowing` selects within the catalog's history, and `before` is a log index. */
function useHistories(narrowing: string, before?: number): Changes & { all: Change[] } {
  const query = `stale&limit=${readMax}${before ? `&before=${before}` : ""}`;
  // Only the latest changes can still grow.
  const urgency = before ? "rarely" : "seldom";
  const catalog = useLive<CatalogChange[]>(
    `/v1/catalog/history?config-entries&${query}${narrowing}`,
    before ? "rarely" : "soon",
  );
  const keys = useLive<KeyChange[]>(`/v1/kv-history/?recurse&${query}`, urgency);
  const policies = useLive<ConfigChange[]>(hasACLs ? `/v1/acl/policy-history?${query}` : undefined, urgency);
  const all = [
    ...ofTimeline(catalog.value ?? []),
    ...(keys.value ?? []).map(ofKey),
    ...(policies.value ?? []).map(ofPolicy),
  ];
  return { all, ...merged({ "the catalog": catalog, keys, "ACL policies": hasACLs && policies }, all) };
}

/** The latest changes of the catalog, config entries, intentions, keys and ACL policies. */
export const useRecentChanges = (): Changes => useHistories("");

/** What was written or registered shortly before a change of a service or a node. The results of checks are left out. */
export function useChangesBefore(change: Change, of: { service: string } | { node: string }): Changes {
  const { all, latest, gaps } = useHistories(
    "service" in of ? url`&service=${of.service}` : url`&node=${of.node}`,
    change.index,
  );
  const isRelevant = ({ health, time }: Change) => !health && change.time - time <= justBeforeMinutes * 60000;
  return { latest: latest && latestBySubject(all.filter(isRelevant)), gaps };
}
