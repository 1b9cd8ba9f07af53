// Answers that the agent composes from the records in schema.ts, and what several views derive from records.

import { qualified } from "./agent";
import { ACLToken, CatalogNode, HealthCheck, Intention, KVEntry, NodeService, UIServiceListing } from "./schema";
import { hostPort } from "./text";

export type Health = "passing" | "maintenance" | "warning" | "critical";

/** A service with named ports has no `Port`. */
export const defaultPort = ({ Port, Ports }: NodeService): number | undefined =>
  Port || Ports?.find((one) => one.Default)?.Port;

export interface Instance {
  Node: CatalogNode;
  Service: NodeService;
  Checks: HealthCheck[];
}

export const instanceAddress = ({ Node, Service }: Instance): string =>
  hostPort(Service.Address || Node.Address, defaultPort(Service));
export const instanceIdentity = ({ Node, Service }: Instance): string => `${Node.Node}/${Service.ID}`;

/** A service with its checks counted, as topologies and gateways list it. */
export type ServiceSummary = Omit<UIServiceListing, "ConnectedWithProxy" | "ConnectedWithGateway">;

export const isInMesh = (service: UIServiceListing): boolean =>
  service.ConnectedWithProxy || service.ConnectedWithGateway || service.ConnectNative || !!service.Kind;

export type IntentionEnds = Pick<Intention, "SourceName" | "DestinationName"> &
  Partial<
    Pick<
      Intention,
      "SourceNS" | "SourcePartition" | "SourcePeer" | "SourceSamenessGroup" | "DestinationNS" | "DestinationPartition"
    >
  >;
/** A record leaves out the default partition. A name that was typed has no namespace field, and is qualified already. */
const storedEnd = (name: string, namespace?: string, partition?: string): string =>
  qualified(name, namespace, partition || (namespace && "default"));
export const sourceOf = (one: IntentionEnds): string =>
  (originOf(one) ? qualified : storedEnd)(one.SourceName, one.SourceNS, one.SourcePartition);
/** The peer or the sameness group of a source; undefined for a single service of this datacenter. */
export const originOf = ({ SourcePeer, SourceSamenessGroup }: IntentionEnds): string | undefined =>
  SourcePeer ? `peer ${SourcePeer}` : SourceSamenessGroup ? `group ${SourceSamenessGroup}` : undefined;
export const destinationOf = (one: IntentionEnds): string =>
  storedEnd(one.DestinationName, one.DestinationNS, one.DestinationPartition);

/** What tokens and roles get their rights from. */
export type Grants = Partial<
  Pick<ACLToken, "Policies" | "Roles" | "ServiceIdentities" | "NodeIdentities" | "TemplatedPolicies">
>;

/** `Flags` are a text where they are too large for a number. A key that is not UTF-8 has `KeyBase64`. */
export type StoredKey = Omit<KVEntry, "Flags"> & { Flags: number | string; KeyBase64?: string };
