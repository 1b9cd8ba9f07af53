// Who calls whom, from what proxies register and what intentions allow.

import { agent, datacenter, isOtherPartition, qualified } from "../../data/agent";
import { destinationOf, sourceOf } from "../../data/records";
import { Intention, MeshCaller, Upstream } from "../../data/schema";
import { page, pageIn } from "../../shell/route";

export type Verdict = "allowed" | "denied" | "by request";

/** The intention that decides a call between two local services. `intentions` are in the order of their precedence. */
export function deciding(intentions: Intention[], source: string, destination: string): Intention | undefined {
  // The wildcard of a service's own namespace is what precedes its name, and a star.
  const fits = (name: string, service: string) =>
    [service, service.replace(/[^/]*$/, "*"), "*/*"].some((one) => one.toLowerCase() === name.toLowerCase());
  return intentions.find(
    (one) => !one.SourcePeer && fits(sourceOf(one), source) && fits(destinationOf(one), destination),
  );
}

export function verdictOf(intention?: Intention): Verdict {
  if (intention?.Permissions?.length) return "by request";
  return (intention?.Action ?? agent.intentions) === "allow" ? "allowed" : "denied";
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
    ? page("peers", DestinationPeer, DestinationName)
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
