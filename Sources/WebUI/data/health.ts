import { useMemo } from "react";
import { useLive } from "./live";
import { Check, Health, ServiceSummary } from "./records";

const severity: Record<Health, number> = { passing: 0, warning: 1, critical: 2 };

/** The worst first, and otherwise as they were. */
export function worstFirst<Item>(items: Item[], health: (item: Item) => Health): Item[] {
  return [...items].sort((a, b) => severity[health(b)] - severity[health(a)]);
}

/** The catalog takes any text as a status; all but two count as critical. */
export const checkHealth = (check?: Check): Health =>
  !check || check.Status === "passing" ? "passing" : check.Status === "warning" ? "warning" : "critical";
export const worstCheck = (checks: Check[]): Check | undefined =>
  worstFirst(checks, checkHealth).find((check) => check.Status !== "passing");
export const healthOf = (checks: Check[]): Health => checkHealth(worstCheck(checks));
export const serviceHealth = (service: ServiceSummary): Health =>
  service.ChecksCritical ? "critical" : service.ChecksWarning ? "warning" : "passing";
export const reason = (check?: Check): string =>
  check ? (check.Output || check.Notes || check.Name).slice(0, 300) : "";

export interface Trouble {
  /** Critical checks, then warnings. */
  checks: Check[];
  isKnown: boolean;
  ofNode(name: string): Check | undefined;
  ofService(service: ServiceSummary): Check | undefined;
}

/** The checks of the datacenter that do not pass. */
export function useTrouble(): Trouble {
  const critical = useLive<Check[]>("/v1/health/state/critical?stale").value;
  const warning = useLive<Check[]>("/v1/health/state/warning?stale").value;
  return useMemo(() => {
    const checks = [...(critical ?? []), ...(warning ?? [])];
    const [nodes, services] = [new Map<string, Check>(), new Map<string, Check>()];
    for (const check of [...checks].reverse()) {
      if (check.ServiceID) services.set(check.ServiceName, check);
      else nodes.set(check.Node, check);
    }
    return {
      checks,
      isKnown: !!critical && !!warning,
      ofNode: (name) => nodes.get(name),
      ofService: ({ Name, Nodes }) =>
        worstCheck(
          [
            ...(Nodes ?? []).map((node) => nodes.get(node)),
            services.get(Name),
            services.get(`${Name}-sidecar-proxy`),
          ].flatMap((check) => check ?? []),
        ),
    };
  }, [critical, warning]);
}
