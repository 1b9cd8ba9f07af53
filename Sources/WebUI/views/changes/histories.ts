import { hasACLs, isInTeamNamespace, url } from "../../data/agent";
import { Live, useLive } from "../../data/live";
import { CatalogChange, ConfigChange } from "../../data/schema";
import { exactClock } from "../../data/text";
import {
  Change,
  KeyChange,
  LatestChange,
  latestBySubject,
  ofKey,
  ofPolicy,
  ofSharedEntry,
  ofTimeline,
  sharedKinds,
  timeOf,
} from "./changes";

/** The number of changes that are read from each history. */
const readMax = 100;
/** Earlier changes do not count as "just before". This is also how long servers keep the history of keys by default. */
export const justBeforeMinutes = 15;

export interface Changes {
  /** Undefined while the histories are being read. */
  latest?: LatestChange[];
  /** Why some changes are missing. */
  gaps: string[];
}

type History = Live<{ Time?: string }[]>;

/** `since` is the time from which the caller wants to know every change. */
function gapsOf(name: string, { value, failure }: History, since: number): string[] {
  if (failure?.status)
    return [
      `Changes of ${name} are not shown: ${failure.status === 403 ? "your token may not read them." : failure.message}`,
    ];
  const oldest = value?.length === readMax ? timeOf(value[readMax - 1]) : 0;
  if (oldest <= since) return [];
  return [
    `Only the last ${readMax} changes of ${name} are shown, back to ${exactClock(oldest)}. There are earlier ones.`,
  ];
}

/** `narrowing` selects within the catalog's history. With `end`, the result has what was written shortly before it. */
function useHistories(narrowing: string, end?: Change): Changes {
  const query = `stale&limit=${readMax}${end ? `&before=${end.index}` : ""}`;
  // Only the latest changes can still grow.
  const urgency = end ? "rarely" : "seldom";
  const catalog = useLive<CatalogChange[]>(
    `/v1/catalog/history?config-entries&${query}${narrowing}`,
    end ? "rarely" : "soon",
  );
  const keys = useLive<KeyChange[]>(`/v1/kv-history/?recurse&${query}`, urgency);
  const policies = useLive<ConfigChange[]>(hasACLs ? `/v1/acl/policy-history?${query}` : undefined, urgency);
  const shared = useLive<ConfigChange[]>(
    isInTeamNamespace() ? `/v1/config-history?ns=default&${query}` : undefined,
    urgency,
  );
  const since = (end?.time ?? Date.now()) - justBeforeMinutes * 60000;
  const all = [
    ...ofTimeline(catalog.value ?? []),
    ...(keys.value ?? []).map(ofKey),
    ...(policies.value ?? []).map(ofPolicy),
    ...(shared.value ?? []).filter(({ Kind }) => sharedKinds.includes(Kind)).map(ofSharedEntry),
  ].filter(({ health, time }) => !end || (!health && time >= since));
  const histories: [string, History][] = [
    ["the catalog", catalog],
    ["keys", keys],
  ];
  if (hasACLs) histories.push(["ACL policies", policies]);
  if (isInTeamNamespace()) histories.push(["the default namespace’s config entries", shared]);
  return {
    latest: histories.every(([, { value, failure }]) => value !== undefined || failure)
      ? latestBySubject(all)
      : undefined,
    gaps: histories.flatMap(([name, history]) => gapsOf(name, history, since)),
  };
}

/** The latest changes of the catalog, config entries, intentions, keys and ACL policies. */
export const useRecentChanges = (): Changes => useHistories("");

/** What was written or registered shortly before a change of a service or a node. The results of checks are left out. */
export function useChangesBefore(change: Change, of: { service: string } | { node: string }): Changes {
  return useHistories("service" in of ? url`&service=${of.service}` : url`&node=${of.node}`, change);
}
