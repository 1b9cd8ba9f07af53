// Whether calls through the mesh can arrive anywhere.

import { useMemo } from "react";
import { datacenter, url } from "../../data/agent";
import { useEach, useLive } from "../../data/live";
import { Instance, isInMesh } from "../../data/records";
import { DiscoveryTarget, UIServiceListing } from "../../data/schema";

const routingPaths = ["router", "splitter", "resolver"].map((kind) => `/v1/config/service-${kind}?stale`);

type Destination = Partial<Pick<DiscoveryTarget, "Service" | "Subset" | "Peer" | "Datacenter" | "External">>;

/** What a proxy would be sent for a destination. Empty for one that is elsewhere. */
function endpointsPath({ Service = "", Subset, Peer, Datacenter, External }: Destination): string {
  if (Peer || External || (Datacenter && Datacenter !== datacenter.value)) return "";
  return url`/v1/health/connect/${Service}?stale` + (Subset?.Filter ? url`&filter=${Subset.Filter}` : "");
}

/** Tells the destinations that are known to have no sidecar, native instance or terminating gateway. */
export function useUnreachable(destinations: Destination[]): (destination: Destination) => boolean {
  const live = useEach<Instance[]>([...new Set(destinations.map(endpointsPath))].filter(Boolean));
  return (destination) => !live.isFiltered && live.value?.get(endpointsPath(destination))?.length === 0;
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
