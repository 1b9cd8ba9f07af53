// Who calls whom, from what proxies register and what intentions allow.

import { agent, datacenter, url } from "../../data/agent";
import { Intention, MeshCaller, Upstream } from "../../data/schema";
import { page } from "../../shell/route";

export type Verdict = "allowed" | "denied" | "by request";

/** The intention that decides a call between two local services. `intentions` are in the order of their precedence. */
export function deciding(intentions: Intention[], source: string, destination: string): Intention | undefined {
  const fits = (name: string, service: string) => name === "*" || name.toLowerCase() === service.toLowerCase();
  return intentions.find(
    (one) => !one.SourcePeer && fits(one.SourceName, source) && fits(one.DestinationName, destination),
  );
}

export function verdictOf(intention?: Intention): Verdict {
  if (intention?.Permissions?.length) return "by request";
  return (intention?.Action ?? agent.intentions) === "allow" ? "allowed" : "denied";
}

/** Where an upstream is that is not a service of this datacenter. */
export function elsewhere({ DestinationType, DestinationPeer, Datacenter }: Partial<Upstream>): string | undefined {
  if (DestinationType === "prepared_query") return "prepared query";
  if (DestinationPeer) return `at peer ${DestinationPeer}`;
  return Datacenter && Datacenter !== datacenter.value ? `in ${Datacenter}` : undefined;
}

/** Prepared queries have no page. */
export function upstreamPage({
  DestinationType,
  DestinationName,
  DestinationPeer,
  Datacenter,
}: Upstream): string | undefined {
  if (DestinationType === "prepared_query") return undefined;
  return DestinationPeer
    ? page("peers", DestinationPeer, DestinationName)
    : agent.root + url`${Datacenter || datacenter.value}/services/${DestinationName}`;
}

/** The registered upstreams, and for a caller that needs none the services that an intention of its own lets it call. */
export function upstreamsOf(caller: MeshCaller, intentions: Intention[]): Upstream[] {
  const registered = new Set(caller.Upstreams.filter((one) => !elsewhere(one)).map((one) => one.DestinationName));
  const allowed = !caller.CallsFreely
    ? []
    : intentions.filter(
        (one) =>
          one.SourceName === caller.Name &&
          !one.SourcePeer &&
          one.Action !== "deny" &&
          one.DestinationName !== "*" &&
          !registered.has(one.DestinationName),
      );
  return [...caller.Upstreams, ...allowed.map(({ DestinationName }) => ({ DestinationName }) as Upstream)];
}

export const callPage = (source: string, destination: string): string => page("mesh", source, destination);
