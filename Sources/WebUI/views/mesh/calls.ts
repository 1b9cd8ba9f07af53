// Who calls whom, from what proxies register and what intentions allow.

import { agent, datacenter, hasNamespaces, isOtherPartition, namespace, qualified } from "../../data/agent";
import { useLive } from "../../data/live";
import { destinationOf, sourceOf } from "../../data/records";
import { Intention, MeshCaller, Upstream } from "../../data/schema";
import { Arrow } from "../../parts/Graph";
import { page, pageIn } from "../../shell/route";

export type Verdict = "allowed" | "denied" | "by request" | "would be denied" | "by request, audited";

/** A typed name, such as `default/shop/web`, as the current namespace writes it. */
function relative(label: string): string {
  if (!hasNamespaces) return label;
  const [name, itsNamespace, itsPartition] = label.split("/").reverse();
  return qualified(name, itsNamespace, itsPartition);
}

/** The intention that decides a call between two services of this cluster. `intentions` are in the order of their precedence. */
export function deciding(intentions: Intention[], source: string, destination: string): Intention | undefined {
  // A wildcard takes the place of the name, or of the name and the namespace.
  const patterns = (service: string) => [
    service,
    service.replace(/[^/]*$/, "*"),
    service.replace(/([^/]*\/)?[^/]*$/, "*/*"),
  ];
  const fits = (name: string, service: string) =>
    patterns(relative(service)).some((one) => one.toLowerCase() === name.toLowerCase());
  return intentions.find(
    (one) => !one.SourcePeer && fits(sourceOf(one), source) && fits(destinationOf(one), destination),
  );
}

/** Whether default deny is in audit mode. */
export function useAuditsDefaultDeny(): boolean {
  const path = `/v1/config/mesh/mesh?stale${hasNamespaces ? "&ns=default" : ""}`;
  const entry = useLive<{ AuditDefaultDeny?: boolean }>(agent.intentions === "allow" ? path : undefined, "seldom");
  return !!entry.value?.AuditDefaultDeny;
}

/** `intention` is the one that decides the call, if any does. */
export function verdictOf(intention: Intention | undefined, auditsDefaultDeny: boolean): Verdict {
  if (intention?.Permissions?.length) {
    const audits = auditsDefaultDeny || [intention, ...intention.Permissions].some(({ AuditDeny }) => AuditDeny);
    return audits ? "by request, audited" : "by request";
  }
  if ((intention?.Action ?? agent.intentions) !== "allow") return "denied";
  return (intention ? intention.AuditDeny : auditsDefaultDeny) ? "would be denied" : "allowed";
}

/** Whether a denial in audit mode lets the call, or some of its requests, pass. */
export const isAudited = (verdict?: Verdict): boolean =>
  verdict === "would be denied" || verdict === "by request, audited";

/** `fault` is why the calls cannot arrive, and `figures` are those of the metrics. */
export function arrowLabels(
  verdict: Verdict | undefined,
  fault: string | false | undefined,
  figures: string[],
): Pick<Arrow, "lines" | "usual" | "isBroken" | "isAudited"> {
  const problem = verdict === "denied" ? verdict : fault;
  if (problem) return { lines: [`✕ ${problem}`, ...figures], isBroken: true };
  if (!verdict || verdict === "allowed") return { lines: figures, usual: verdict ?? "calls" };
  return { lines: [isAudited(verdict) ? `▲ ${verdict}` : verdict, ...figures], isAudited: isAudited(verdict) };
}

/** Where an upstream is that is not a service of this datacenter and namespace. */
export function elsewhere({
  DestinationType,
  DestinationPeer,
  DestinationNamespace,
  DestinationPartition,
  Datacenter,
}: Partial<Upstream>): string | undefined {
  if (DestinationType === "prepared_query") return "prepared query";
  if (DestinationPeer) return `at peer ${DestinationPeer}`;
  if (Datacenter && Datacenter !== datacenter.value) return `in ${Datacenter}`;
  if (isOtherPartition(DestinationPartition)) return `in partition ${DestinationPartition}`;
  return qualified("", DestinationNamespace) ? `in namespace ${DestinationNamespace}` : undefined;
}

/** The name of an upstream as the current namespace writes it. The partition of a peer's service is always the caller's. */
export const upstreamName = (upstream: Partial<Upstream> & Pick<Upstream, "DestinationName">): string =>
  qualified(
    upstream.DestinationName,
    upstream.DestinationNamespace || namespace.value,
    upstream.DestinationPeer ? undefined : upstream.DestinationPartition,
  );

/** Prepared queries have no page. */
export function upstreamPage({
  DestinationType,
  DestinationName,
  DestinationNamespace,
  DestinationPartition,
  DestinationPeer,
  Datacenter,
}: Upstream): string | undefined {
  if (DestinationType === "prepared_query") return undefined;
  return DestinationPeer
    ? pageIn({ namespace: DestinationNamespace }, "peers", DestinationPeer, DestinationName)
    : pageIn(
        { partition: DestinationPartition, namespace: DestinationNamespace, datacenter: Datacenter },
        "services",
        DestinationName,
      );
}

/** The registered upstreams, and for a caller that needs none the services that an intention of its own lets it call. */
export function upstreamsOf(caller: MeshCaller, intentions: Intention[]): Upstream[] {
  const registered = new Set(caller.Upstreams.filter((one) => !elsewhere(one)).map((one) => one.DestinationName));
  const allowed = !caller.CallsFreely
    ? []
    : intentions.filter(
        (one) =>
          sourceOf(one) === caller.Name &&
          !one.SourcePeer &&
          one.Action !== "deny" &&
          one.DestinationName !== "*" &&
          !registered.has(one.DestinationName),
      );
  return [...caller.Upstreams, ...allowed.map(({ DestinationName }) => ({ DestinationName }) as Upstream)];
}

export const callPage = (source: string, destination: string): string => page("mesh", source, destination);

/** Where an arrow leads. Only a peer knows its own intentions, and a query names no single service. */
export const arrowPage = (source: string, upstream: Upstream): string | undefined =>
  upstream.DestinationPeer || upstream.DestinationType === "prepared_query"
    ? upstreamPage(upstream)
    : callPage(source, upstreamName(upstream));

export const otherScopesNote =
  "Callers in other namespaces and partitions are not drawn. Arrows that lead to other namespaces show no verdict; select such an arrow to see whether the call is allowed.";
