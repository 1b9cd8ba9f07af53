// The records of the API that several views show, with the fields that they use.

import { hostPort } from "./text";

export type Health = "passing" | "warning" | "critical";
export type Metadata = Record<string, string> | null;

export interface Check {
  Node: string;
  CheckID: string;
  Name: string;
  Status: Health;
  Notes: string;
  Output: string;
  Type: string;
  ServiceID: string;
  ServiceName: string;
}

export interface CatalogNode {
  ID: string;
  Node: string;
  Address: string;
  Meta: Metadata;
  TaggedAddresses: Metadata;
}

export interface Upstream {
  DestinationType?: string;
  DestinationName: string;
  DestinationPort?: string;
  DestinationPeer?: string;
  Datacenter?: string;
  LocalBindAddress?: string;
  LocalBindPort?: number;
  LocalBindSocketPath?: string;
}

export interface Service {
  Kind?: string;
  ID: string;
  Service: string;
  Address: string;
  Port?: number;
  Tags: string[] | null;
  Meta: Metadata;
  Ports?: { Name: string; Port: number; Default: boolean }[];
  Proxy?: { DestinationServiceID?: string; Upstreams?: Upstream[] };
}

/** A service with named ports has no `Port`. */
export const defaultPort = ({ Port, Ports }: Service): number | undefined =>
  Port || Ports?.find((one) => one.Default)?.Port;

export interface Instance {
  Node: CatalogNode;
  Service: Service;
  Checks: Check[];
}

export const instanceAddress = ({ Node, Service }: Instance): string =>
  hostPort(Service.Address || Node.Address, defaultPort(Service));
export const instanceIdentity = ({ Node, Service }: Instance): string => `${Node.Node}/${Service.ID}`;

export interface ServiceSummary {
  /** Set for services imported from a peer. */
  PeerName?: string;
  Kind?: string;
  Name: string;
  Tags: string[] | null;
  Nodes: string[] | null;
  InstanceCount: number;
  ChecksPassing: number;
  ChecksWarning: number;
  ChecksCritical: number;
  ConnectNative: boolean;
  ConnectedWithProxy?: boolean;
  ConnectedWithGateway?: boolean;
}

export interface Intention {
  SourceName: string;
  SourcePeer?: string;
  DestinationName: string;
  Action?: "allow" | "deny";
  Permissions?: unknown[];
  Description?: string;
  Precedence?: number;
  /** Only those that were written through the older endpoints have one. */
  ID?: string;
}

export interface ACLLink {
  ID: string;
  Name: string;
}

/** What tokens and roles get their rights from. */
export interface Grants {
  Policies?: ACLLink[] | null;
  Roles?: ACLLink[] | null;
  ServiceIdentities?: { ServiceName: string; Datacenters?: string[] }[];
  NodeIdentities?: { NodeName: string; Datacenter: string }[];
  TemplatedPolicies?: { TemplateName: string; TemplateVariables?: { Name: string } }[];
}

export interface Token extends Grants {
  AccessorID?: string;
  SecretID?: string;
  Description: string;
  Local?: boolean;
  AuthMethod?: string;
  CreateTime?: string;
  ExpirationTime?: string;
  ExpirationTTL?: string;
}

export interface RaftServer {
  ID: string;
  Node: string;
  Address: string;
  Leader: boolean;
  Voter: boolean;
  LastIndex: number;
}
