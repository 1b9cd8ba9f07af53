// Whether calls through the mesh can arrive anywhere.

import { useMemo } from "react";
import { datacenter, url } from "../../data/agent";
import { healthOf } from "../../data/health";
import { useEach, useLive } from "../../data/live";
import { Instance, isInMesh } from "../../data/records";
import { DiscoveryTarget, ServiceResolver, UIServiceListing, Upstream } from "../../data/schema";
import { elsewhere } from "./calls";

const routingPaths = ["router", "splitter", "resolver"].map((kind) => `/v1/config/service-${kind}?stale`);

type Destination = Partial<Pick<DiscoveryTarget, "Service" | "Subset" | "Peer" | "Datacenter" | "External">>;

/** What a proxy would be sent for a destination. Empty for one that is elsewhere. */
function endpointsPath({ Service = "", Subset, Peer, Datacenter, External }: Destination): string {
  if (Peer || External || (Datacenter && Datacenter !== datacenter.value)) return "";
  return url`/v1/health/connect/${Service}?stale` + (Subset?.Filter ? url`&filter=${Subset.Filter}` : "");
}

/**
 * Tells the destinations that are known to have no sidecar, native instance or terminating gateway, or none that gets
 * traffic.
 */
export function useShortage(
  destinations: Destination[],
): (destination: Destination) => "empty" | "unhealthy" | undefined {
  const live = useEach<Instance[]>([...new Set(destinations.map(endpointsPath))].filter(Boolean));
  return (destination) => {
    const instances = live.isFiltered ? undefined : live.value?.get(endpointsPath(destination));
    if (!instances) return undefined;
    const accepted = destination.Subset?.OnlyPassing ? ["passing"] : ["passing", "warning"];
    if (instances.some(({ Checks }) => accepted.includes(healthOf(Checks)))) return undefined;
    return instances.length ? "unhealthy" : "empty";
  };
}

/** Tells the services that have instances, but neither a way into the mesh nor an entry that sends their calls elsewhere. */
export function useLacksSidecar(): (service: string) => boolean {
  const services = useLive<UIServiceListing[]>("/v1/internal/ui/services?stale");
  const entries = useEach<{ Name: string }[]>(routingPaths);
  const outside = useMemo(() => {
    if (services.isFiltered || entries.value?.size !== routingPaths.length) return new Set<string>();
    const routed = new Set([...entries.value.values()].flatMap((list) => list ?? []).map(({ Name }) => Name));
    return new Set(
      services.value?.filter((one) => !one.PeerName && !isInMesh(one) && !routed.has(one.Name)).map(({ Name }) => Name),
    );
  }, [services.value, services.isFiltered, entries.value]);
  return (service) => outside.has(service);
}

/** Replaces an upstream by the service of a peer, if its resolver redirects it there. */
export function useRedirection(): (upstream: Upstream) => Upstream {
  const resolvers = useLive<ServiceResolver[]>("/v1/config/service-resolver?stale", "seldom").value;
  const redirects = useMemo(() => new Map(resolvers?.map(({ Name, Redirect }) => [Name, Redirect])), [resolvers]);
  return (upstream) => {
    const redirect = elsewhere(upstream) ? undefined : redirects.get(upstream.DestinationName);
    if (!redirect?.Peer) return upstream;
    return {
      ...upstream,
      DestinationName: redirect.Service || upstream.DestinationName,
      DestinationNamespace: redirect.Namespace,
      DestinationPeer: redirect.Peer,
    };
  };
}
