import { Health, ServiceSummary } from "./records";
import { HealthCheck } from "./schema";
import { dotted } from "./text";

const severity: Record<Health, number> = { passing: 0, maintenance: 1, warning: 2, critical: 3 };

/** The worst first; among equals those with the greater `share` in that state, and otherwise as they were. */
export function worstFirst<Item>(
  items: Item[],
  health: (item: Item) => Health,
  share?: (item: Item) => number,
): Item[] {
  return items
    .map((item) => ({ item, rank: severity[health(item)], share: share?.(item) ?? 0 }))
    .sort((a, b) => b.rank - a.rank || b.share - a.share)
    .map(({ item }) => item);
}

export const isMaintenance = ({ CheckID }: HealthCheck): boolean =>
  /^_(node_maintenance$|service_maintenance:)/.test(CheckID);

/** A sidecar has such a check, which repeats the health of its service. */
export const isAlias = (check?: HealthCheck): boolean => check?.Type === "alias";

/** The catalog takes any text as a status; all but two count as critical. */
export function checkHealth(check?: HealthCheck): Health {
  if (!check || check.Status === "passing") return "passing";
  if (isMaintenance(check)) return "maintenance";
  return check.Status === "warning" ? "warning" : "critical";
}

/** The check that explains a state. What fails during maintenance is expected to. */
export const worstCheck = (checks: HealthCheck[]): HealthCheck | undefined =>
  checks.find(isMaintenance) ?? worstFirst(checks, checkHealth).find((check) => check.Status !== "passing");
export const healthOf = (checks: HealthCheck[]): Health => checkHealth(worstCheck(checks));

/** From the counts of checks alone, in which maintenance is critical. */
export const countedHealth = (service: ServiceSummary): Health =>
  service.ChecksCritical ? "critical" : service.ChecksWarning ? "warning" : "passing";

export function reason(check?: HealthCheck): string {
  if (!check) return "";
  const silence = check.Type === "ttl" ? "has not reported yet" : "gives no reason";
  const text = (check.Output || check.Notes || `${check.Name} ${silence}`).slice(0, 300);
  // A row cuts off the end, which is where a failed connection has its cause, and an HTTP check its status.
  const [, request, status, body] = /^(HTTP \w+ \S+): (\d{3}\b.*?)(?: Output: ([^]*))?$/.exec(text) ?? [];
  if (request) return dotted(status, body?.trim(), request);
  return text.replace(/^((?:\w+ "[^"]+"|dial \w+ \S+)): (?:.*: )?(.+)$/, "$2: $1");
}
