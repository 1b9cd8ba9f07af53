// The JSON of the API's records. `make docs` writes this file from their schemas.

export interface ACLAuthMethod {
  MaxTokenTTL?: string;
  Name: string;
  Type: string;
  DisplayName?: string;
  Description?: string;
  TokenLocality?: string;
  TokenNameFormat?: string;
  Config: unknown;
  NamespaceRules?: ACLNamespaceRule[];
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ACLBindingRule {
  ID: string;
  Description: string;
  AuthMethod: string;
  Selector: string;
  BindType: string;
  BindName: string;
  BindVars?: ACLTemplatedPolicyVariables;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ACLLink {
  ID: string;
  Name: string;
}

export interface ACLNamespaceRule {
  Selector?: string;
  BindNamespace?: string;
}

export interface ACLNodeIdentity {
  NodeName: string;
  Datacenter: string;
}

export interface ACLPolicy {
  ID: string;
  Name: string;
  Description: string;
  Rules: string;
  Datacenters?: string[];
  Template?: boolean;
  Hash: string | null;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ACLRole {
  ID: string;
  Name: string;
  Description: string;
  Policies?: ACLLink[];
  ServiceIdentities?: ACLServiceIdentity[];
  NodeIdentities?: ACLNodeIdentity[];
  TemplatedPolicies?: ACLTemplatedPolicy[];
  Hash: string | null;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ACLServiceIdentity {
  ServiceName: string;
  Datacenters?: string[];
}

export interface ACLTemplatedPolicy {
  TemplateID?: string;
  TemplateName: string;
  TemplateVariables?: ACLTemplatedPolicyVariables;
  Datacenters?: string[];
}

export interface ACLTemplatedPolicyVariables {
  name?: string;
}

export interface ACLToken {
  AccessorID: string;
  SecretID: string;
  Name?: string;
  Description: string;
  Policies?: ACLLink[];
  Roles?: ACLLink[];
  ServiceIdentities?: ACLServiceIdentity[];
  NodeIdentities?: ACLNodeIdentity[];
  TemplatedPolicies?: ACLTemplatedPolicy[];
  Local: boolean;
  AuthMethod?: string;
  AuthMethodNamespace?: string;
  ExpirationTime?: string;
  ExpirationTTL?: string;
  CreateTime: string;
  Disabled?: boolean;
  Recording?: ACLTokenRecording;
  Hash: string | null;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ACLTokenRecording {
  Since: string;
}

export interface AccessLogsConfig {
  Enabled?: boolean;
  DisableListenerLogs?: boolean;
  Type?: string;
  Path?: string;
  JSONFormat?: string;
  TextFormat?: string;
}

export interface AffectedInstance {
  ID: string;
  Service: string;
  Address: string;
  Port: number;
  Namespace?: string;
  Partition?: string;
}

export interface AgentMember {
  Name: string;
  Addr: string;
  Port: number;
  Tags: Record<string, string> | null;
  Status: number;
  ProtocolMin: number;
  ProtocolMax: number;
  ProtocolCur: number;
  DelegateMin: number;
  DelegateMax: number;
  DelegateCur: number;
}

export interface AuditReport {
  AuditDefaultDeny: boolean;
  Calls: AuditedCall[];
  SilentAgents?: string[];
  MissingDatacenters?: string[];
  Caveats?: string[];
}

export interface AuditedCall {
  SourceName: string;
  SourceNS: string;
  SourcePartition?: string;
  SourcePeer?: string;
  DestinationName: string;
  DestinationNS: string;
  DestinationPartition?: string;
  Count: number;
  First: string;
  Last: string;
  Requests?: Request[];
}

export interface CallChange {
  Source: ServiceName;
  SourcePeer?: string;
  Destination: ServiceName;
  Upstream?: ServiceName;
  Before: string;
  After: string;
  Registered: boolean;
}

export interface CatalogChange {
  Index: number;
  Time?: string;
  Operation: string;
  NodeName?: string;
  Node?: CatalogNode;
  Service?: NodeService;
  Check?: HealthCheck;
  PreviousStatus?: string;
  EntryKind?: string;
  EntryName?: string;
  AccessorID?: string;
  Cause?: string;
}

export interface CatalogNode {
  ID: string;
  Node: string;
  Address: string;
  Datacenter: string;
  Partition?: string;
  PeerName?: string;
  TaggedAddresses: Record<string, string> | null;
  Meta: Record<string, string> | null;
  Locality?: Locality;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface CheckType {
  CheckID?: string;
  Name?: string;
  Status?: string;
  Notes?: string;
  ScriptArgs?: string[];
  HTTP?: string;
  H2PING?: string;
  H2PingUseTLS?: boolean;
  Header?: Record<string, string[]>;
  Method?: string;
  Body?: string;
  DisableRedirects?: boolean;
  TCP?: string;
  TCPUseTLS?: boolean;
  UDP?: string;
  Interval?: string;
  AliasNode?: string;
  AliasService?: string;
  DockerContainerID?: string;
  Shell?: string;
  GRPC?: string;
  OSService?: string;
  GRPCUseTLS?: boolean;
  TLSServerName?: string;
  TLSSkipVerify?: boolean;
  Timeout?: string;
  TTL?: string;
  SuccessBeforePassing?: number;
  FailuresBeforeWarning?: number;
  FailuresBeforeCritical?: number;
  ProxyHTTP?: string;
  ProxyGRPC?: string;
  DeregisterCriticalServiceAfter?: string;
  OutputMaxSize?: number;
  ExpectedStatus?: number[];
  ExpectedText?: string;
}

export interface CompiledDiscoveryChain {
  ServiceName: string;
  Namespace: string;
  Partition: string;
  Datacenter: string;
  CustomizationHash?: string;
  Default?: boolean;
  Protocol: string;
  ServiceMeta?: Record<string, string>;
  EnvoyExtensions?: EnvoyExtension[];
  StartNode?: string;
  Nodes?: Record<string, DiscoveryGraphNode>;
  Targets?: Record<string, DiscoveryTarget>;
  AutoVirtualIPs: string[];
  ManualVirtualIPs: string[];
  PortVirtualIPs?: Record<string, string[]>;
}

export interface ConfigChange {
  Index?: number;
  Time?: string;
  Kind: string;
  Name: string;
  Namespace?: string;
  Partition?: string;
  Before?: unknown;
  After?: unknown;
  PolicyBefore?: ACLPolicy;
  PolicyAfter?: ACLPolicy;
  BatchSize: number;
  AccessorID?: string;
  Cause?: string;
}

export interface ConfigReport {
  Index: number;
  Datacenter: string;
  Changes: ConfigChange[];
  Calls: CallChange[];
  OmittedCalls?: number;
  Traffic: StrandedTraffic[];
  Warnings: string[];
  Harms: Harm[];
  ListsHarms?: boolean;
  Problems: Problem[];
}

export interface ConnectProxyConfig {
  EnvoyExtensions?: EnvoyExtension[];
  DestinationServiceName?: string;
  DestinationServiceID?: string;
  LocalServiceAddress?: string;
  LocalServicePort?: number;
  LocalServicePorts?: ServicePort[];
  LocalServiceSocketPath?: string;
  Mode: string;
  Config?: unknown;
  Upstreams?: Upstream[];
  MeshGateway: MeshGatewayConfig;
  Expose: ExposeConfig;
  TransparentProxy?: TransparentProxyConfig;
  MutualTLSMode?: string;
  AccessLogs?: AccessLogsConfig;
}

export interface Consumers {
  Peers?: string[];
  Partitions?: string[];
}

export interface CookieConfig {
  Session?: boolean;
  TTL?: number;
  Path?: string;
}

export interface Coordinate {
  Vec: number[];
  Error: number;
  Adjustment: number;
  Height: number;
}

export interface Defaults {
  PolicyDefaults: ACLLink[];
  RoleDefaults: ACLLink[];
}

export interface Diagnosis {
  Status: string;
  Findings: Finding[];
}

export interface Difference {
  Rule: string;
  Policy?: string;
  Line?: number;
  Used?: boolean;
  ByDefault?: boolean;
}

export interface DiscoveryFailover {
  Targets: string[] | null;
  Policy?: FailoverPolicy;
  Regions?: string[];
}

export interface DiscoveryGraphNode {
  Type: string;
  Name: string;
  Routes?: DiscoveryRoute[];
  Splits?: DiscoverySplit[];
  Resolver?: DiscoveryResolver;
  LoadBalancer?: LoadBalancer;
}

export interface DiscoveryResolver {
  ConnectTimeout: string;
  RequestTimeout?: number;
  Default?: boolean;
  Target: string;
  Failover?: DiscoveryFailover;
}

export interface DiscoveryRoute {
  Definition?: ServiceRoute;
  NextNode?: string;
}

export interface DiscoverySplit {
  Definition?: ServiceSplit;
  Weight?: number;
  NextNode?: string;
}

export interface DiscoveryTarget {
  ConnectTimeout: string;
  ID?: string;
  Service?: string;
  ServiceSubset?: string;
  Namespace?: string;
  Partition?: string;
  Datacenter?: string;
  Peer?: string;
  Locality?: Locality;
  MeshGateway: MeshGatewayConfig;
  Subset: ServiceResolverSubset;
  TransparentProxy: TransparentProxyConfig;
  External?: boolean;
  SNI?: string;
  Name?: string;
  PrioritizeByLocality?: LocalityPreference;
}

export interface EnrollmentStatus {
  Enabled: boolean;
  Stage: string;
  CACertificates: string[];
  Changes: string[];
  StepsTaken: number;
  WaitingFor: string[];
}

export interface EnvoyExtension {
  Name: string;
  Required: boolean;
  Arguments: unknown | null;
  ConsulVersion: string;
  EnvoyVersion: string;
}

export interface ExportedService {
  Name: string;
  Namespace?: string;
  Consumers: ServiceConsumer[] | null;
}

export interface ExportedServices {
  Kind: string;
  Name: string;
  Services?: ExportedService[];
  Meta?: Record<string, string>;
  Namespace?: string;
  Partition?: string;
  Hash?: number;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ExposeConfig {
  Checks?: boolean;
  Paths?: ExposePath[];
}

export interface ExposePath {
  ListenerPort?: number;
  Path?: string;
  LocalPathPort?: number;
  Protocol?: string;
  ParsedFromCheck?: boolean;
}

export interface FailoverPolicy {
  Mode?: string;
  Regions?: string[];
}

export interface Finding {
  Check: string;
  Status: string;
  Finding: string;
  Remedy?: string;
  DownNodes?: string[];
  Items?: string[];
}

export interface HTTPHeaderModifiers {
  Add?: Record<string, string>;
  Set?: Record<string, string>;
  Remove?: string[];
}

export interface Harm {
  Kind: string;
  Text: string;
}

export interface HashPolicy {
  Field?: string;
  FieldValue?: string;
  CookieConfig?: CookieConfig;
  SourceIP?: boolean;
  Terminal?: boolean;
}

export interface HealthCheck {
  Node: string;
  CheckID: string;
  Name: string;
  Status: string;
  Notes: string;
  Output: string;
  ServiceID: string;
  ServiceName: string;
  ServiceTags: string[];
  Type: string;
  Interval: string;
  Timeout: string;
  ExposedPort: number;
  Definition: HealthCheckDefinition;
  PeerName?: string;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface HealthCheckDefinition {
  HTTP?: string;
  TLSServerName?: string;
  TLSSkipVerify?: boolean;
  Header?: Record<string, string[]>;
  Method?: string;
  Body?: string;
  DisableRedirects?: boolean;
  TCP?: string;
  TCPUseTLS?: boolean;
  UDP?: string;
  H2PING?: string;
  OSService?: string;
  H2PingUseTLS?: boolean;
  Interval?: string;
  OutputMaxSize?: number;
  Timeout?: string;
  DeregisterCriticalServiceAfter?: string;
  ScriptArgs?: string[];
  DockerContainerID?: string;
  Shell?: string;
  GRPC?: string;
  GRPCUseTLS?: boolean;
  AliasNode?: string;
  AliasService?: string;
  TTL?: string;
  ExpectedStatus?: number[];
  ExpectedText?: string;
  SessionName?: string;
}

export interface HealthProblem {
  Check: HealthCheck;
  Since?: string;
  Instances: AffectedInstance[];
}

export interface InstanceMatch {
  Node: string;
  ID: string;
  Service: string;
  Address: string;
  PeerName?: string;
  Namespace?: string;
  Partition?: string;
  Labels: string[];
}

export interface Intention {
  CreatedAt?: string;
  UpdatedAt?: string;
  ID?: string;
  Description?: string;
  SourcePartition?: string;
  SourceNS: string;
  SourceName: string;
  SourcePeer?: string;
  SourceSamenessGroup?: string;
  DestinationPartition?: string;
  DestinationNS: string;
  DestinationName: string;
  SourceType: string;
  Action?: string;
  AuditDeny?: boolean;
  Permissions?: IntentionPermission[];
  JWT?: IntentionJWTRequirement;
  Meta?: Record<string, string>;
  Precedence: number;
  Hash?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface IntentionHTTPHeaderPermission {
  Name: string;
  Present?: boolean;
  Exact?: string;
  Prefix?: string;
  Suffix?: string;
  Contains?: string;
  Regex?: string;
  Invert?: boolean;
  IgnoreCase?: boolean;
}

export interface IntentionHTTPPermission {
  PathExact?: string;
  PathPrefix?: string;
  PathRegex?: string;
  Header?: IntentionHTTPHeaderPermission[];
  Methods?: string[];
}

export interface IntentionJWTClaimVerification {
  Path?: string[];
  Value?: string;
}

export interface IntentionJWTProvider {
  Name?: string;
  VerifyClaims?: IntentionJWTClaimVerification[];
}

export interface IntentionJWTRequirement {
  Providers?: IntentionJWTProvider[];
}

export interface IntentionPermission {
  Action: string;
  AuditDeny?: boolean;
  HTTP?: IntentionHTTPPermission;
  JWT?: IntentionJWTRequirement;
}

export interface IntentionSummary {
  Allowed: boolean;
  HasPermissions: boolean;
  ExternalSource: string;
  HasExact: boolean;
  DefaultAllow: boolean;
}

export interface JoinTokenRecord {
  ID: string;
  Description: string;
  Server: boolean;
  Node: string;
  Partition: string;
  PartitionID?: string;
  MaxUses: number;
  Uses: number;
  ForgetAfter?: string;
  CreateTime: string;
  ExpirationTime: string;
  Status: string;
  SecretHash?: string;
}

export interface KVEntry {
  LockIndex: number;
  Key: string;
  Flags: number;
  Value: string | null;
  Session?: string;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
  ExpirationTime?: string;
}

export interface LeastPolicyReport {
  AccessorID: string;
  Since: string;
  Recording: boolean;
  Incomplete: boolean;
  Rules: string;
  Removed: Difference[];
  Added: Difference[];
  SilentAgents?: string[];
  MissingDatacenters?: string[];
  Caveats?: string[];
}

export interface LeastRequestConfig {
  ChoiceCount?: number;
}

export interface ListedMachine {
  Node: string;
  Partition: string;
  Server: boolean;
  Status: string;
  EnrolledAt: string | null;
  JoinTokenID: string;
  ForgetAfter?: string;
}

export interface LoadBalancer {
  Policy?: string;
  RingHashConfig?: RingHashConfig;
  LeastRequestConfig?: LeastRequestConfig;
  HashPolicies?: HashPolicy[];
}

export interface Locality {
  Region?: string;
  Zone?: string;
}

export interface LocalityPreference {
  Mode?: string;
}

export interface MeshCaller {
  Name: string;
  CallsFreely: boolean;
  Upstreams: Upstream[];
}

export interface MeshGatewayConfig {
  Mode?: string;
}

export interface Namespace {
  Name: string;
  Description?: string;
  ACLs?: Defaults;
  Meta?: Record<string, string>;
  Budget?: NamespaceBudget;
  Usage?: NamespaceUsage;
  DeletedAt?: string;
  Orphaned?: boolean;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface NamespaceBudget {
  Keys?: number;
  Bytes?: number;
  Instances?: number;
  Sessions?: number;
  Tokens?: number;
  ConfigEntries?: number;
  WritesPerSecond?: number;
}

export interface NamespaceUsage {
  Keys: number;
  Bytes: number;
  Instances: number;
  Sessions: number;
  Tokens: number;
  ConfigEntries: number;
}

export interface NodeCoordinate {
  Node: string;
  Segment: string;
  Partition?: string;
  Coord: Coordinate | null;
}

export interface NodeService {
  Kind?: string;
  ID: string;
  Service: string;
  Tags: string[];
  Address: string;
  TaggedAddresses?: Record<string, ServiceAddress>;
  Meta: Record<string, string> | null;
  Port?: number;
  Ports?: ServicePort[];
  SocketPath?: string;
  Weights: Weights | null;
  EnableTagOverride: boolean;
  Proxy: ConnectProxyConfig;
  Connect: ServiceConnect;
  Locality?: Locality;
  PeerName: string;
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ParsedDraft {
  Error?: string;
  Warnings: string[];
  JSON?: string;
}

export interface Partition {
  Name: string;
  Description?: string;
  DisableGossip?: boolean;
  Budget?: NamespaceBudget;
  Usage?: NamespaceUsage;
  DeletedAt?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface Peering {
  ID: string;
  Name: string;
  Partition?: string;
  DeletedAt?: string;
  Meta?: Record<string, string>;
  State: string;
  PeerID?: string;
  PeerCAPems?: string[];
  PeerServerName?: string;
  PeerServerAddresses?: string[];
  ManualServerAddresses?: string[];
  StreamStatus: PeeringStreamStatus | null;
  CreateIndex: number;
  ModifyIndex: number;
  Remote: PeeringRemote | null;
}

export interface PeeringRemote {
  Partition: string;
  Datacenter: string;
  Locality?: Locality;
}

export interface PeeringServiceMeta {
  SNI: string[];
  SpiffeID: string[];
  Protocol: string;
}

export interface PeeringStreamStatus {
  ImportedServices: string[] | null;
  ExportedServices: string[] | null;
  LastHeartbeat: string | null;
  LastReceive: string | null;
  LastSend: string | null;
  Problem?: string;
  NeedsNewToken?: boolean;
}

export interface PermissionMatch {
  Position: number | null;
}

export interface Problem {
  Position?: number;
  Entry?: string;
  Text: string;
}

export interface RaftPeer {
  ID: string;
  Node: string;
  Address: string;
  Leader: boolean;
  ProtocolVersion: string;
  Voter: boolean;
  LastIndex: number;
}

export interface Request {
  Method: string;
  Path: string;
}

export interface ResolvedExportedService {
  Service: string;
  Namespace?: string;
  Partition?: string;
  Consumers: Consumers;
}

export interface RingHashConfig {
  MinimumRingSize?: number;
  MaximumRingSize?: number;
}

export interface RollbackOutcome {
  Restored: string[];
  Deleted: string[];
  Skipped: string[];
}

export interface SamenessGroup {
  Kind: string;
  Name: string;
  DefaultForFailover?: boolean;
  IncludeLocal?: boolean;
  Members: SamenessGroupMember[] | null;
  Meta?: Record<string, string>;
  Namespace?: string;
  Partition?: string;
  Hash?: number;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface SamenessGroupMember {
  Partition?: string;
  Peer?: string;
}

export interface ServiceAddress {
  Address: string;
  Port: number;
}

export interface ServiceConnect {
  Native?: boolean;
  SidecarService?: ServiceDefinition;
  PeerMeta?: PeeringServiceMeta;
}

export interface ServiceConsumer {
  Partition?: string;
  Peer?: string;
  SamenessGroup?: string;
}

export interface ServiceDefinition {
  Kind?: string;
  ID?: string;
  Name?: string;
  Tags?: string[];
  Address?: string;
  TaggedAddresses?: Record<string, ServiceAddress>;
  Meta?: Record<string, string>;
  Port?: number;
  Ports?: ServicePort[];
  SocketPath?: string;
  Check?: CheckType;
  Checks?: CheckType[];
  Weights?: Weights;
  Token?: string;
  EnableTagOverride?: boolean;
  Proxy?: ConnectProxyConfig;
  Connect?: ServiceConnect;
  Locality?: Locality;
  Namespace?: string;
  Partition?: string;
}

export interface ServiceName {
  Name: string;
  Namespace?: string;
  Partition?: string;
}

export interface ServicePort {
  Name: string;
  Port: number;
  Default: boolean;
}

export interface ServiceResolver {
  ConnectTimeout?: string;
  RequestTimeout?: string;
  Kind: string;
  Name: string;
  DefaultSubset?: string;
  Subsets?: Record<string, ServiceResolverSubset>;
  Redirect?: ServiceResolverRedirect;
  Failover?: Record<string, ServiceResolverFailover>;
  LoadBalancer?: LoadBalancer;
  PrioritizeByLocality?: LocalityPreference;
  Meta?: Record<string, string>;
  Namespace?: string;
  Partition?: string;
  Hash?: number;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface ServiceResolverFailover {
  Service?: string;
  ServiceSubset?: string;
  Namespace?: string;
  Datacenters?: string[];
  Targets?: ServiceResolverFailoverTarget[];
  Policy?: FailoverPolicy;
  SamenessGroup?: string;
}

export interface ServiceResolverFailoverTarget {
  Service?: string;
  ServiceSubset?: string;
  Partition?: string;
  Namespace?: string;
  Datacenter?: string;
  Peer?: string;
}

export interface ServiceResolverRedirect {
  Service?: string;
  ServiceSubset?: string;
  Namespace?: string;
  Partition?: string;
  Datacenter?: string;
  Peer?: string;
  SamenessGroup?: string;
}

export interface ServiceResolverSubset {
  Filter?: string;
  OnlyPassing?: boolean;
}

export interface ServiceRoute {
  Match?: ServiceRouteMatch;
  Destination?: ServiceRouteDestination;
}

export interface ServiceRouteDestination {
  RequestTimeout?: string;
  IdleTimeout?: string;
  Service?: string;
  ServiceSubset?: string;
  Namespace?: string;
  Partition?: string;
  PrefixRewrite?: string;
  NumRetries?: number;
  RetryOnConnectFailure?: boolean;
  RetryOn?: string[];
  RetryOnStatusCodes?: number[];
  RequestHeaders?: HTTPHeaderModifiers;
  ResponseHeaders?: HTTPHeaderModifiers;
}

export interface ServiceRouteHTTPMatch {
  PathExact?: string;
  PathPrefix?: string;
  PathRegex?: string;
  CaseInsensitive?: boolean;
  Header?: ServiceRouteHTTPMatchHeader[];
  QueryParam?: ServiceRouteHTTPMatchQueryParam[];
  Methods?: string[];
}

export interface ServiceRouteHTTPMatchHeader {
  Name: string;
  Present?: boolean;
  Exact?: string;
  Prefix?: string;
  Suffix?: string;
  Regex?: string;
  Invert?: boolean;
}

export interface ServiceRouteHTTPMatchQueryParam {
  Name: string;
  Present?: boolean;
  Exact?: string;
  Regex?: string;
}

export interface ServiceRouteMatch {
  HTTP?: ServiceRouteHTTPMatch;
}

export interface ServiceSplit {
  Weight: number;
  Service?: string;
  ServiceSubset?: string;
  Namespace?: string;
  Partition?: string;
  RequestHeaders?: HTTPHeaderModifiers;
  ResponseHeaders?: HTTPHeaderModifiers;
}

export interface ServiceSplitter {
  Kind: string;
  Name: string;
  Splits: ServiceSplit[] | null;
  Meta?: Record<string, string>;
  Namespace?: string;
  Partition?: string;
  Hash?: number;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface Session {
  ID: string;
  Name: string;
  Node: string;
  LockDelay: number;
  Behavior: string;
  TTL: string;
  NodeChecks: string[];
  ServiceChecks: SessionServiceCheck[] | null;
  Checks?: string[];
  Namespace?: string;
  Partition?: string;
  CreateIndex: number;
  ModifyIndex: number;
}

export interface SessionServiceCheck {
  ID: string;
  Namespace: string;
}

export interface StrandedTraffic {
  Service: ServiceName;
  Target: ServiceName;
  Subset?: string;
  Datacenter: string;
  Percent: number;
  FailsOver: boolean;
  Text: string;
}

export interface TapFailure {
  Proxy: string;
  Error: string;
}

export interface TokenUse {
  AccessorID: string;
  LastUsed: string;
  Agent: string;
  Datacenter: string;
}

export interface TokenUses {
  TrackedSince?: string;
  Uses: TokenUse[];
  SilentAgents?: string[];
  MissingDatacenters?: string[];
  Caveats?: string[];
}

export interface TransparentProxyConfig {
  OutboundListenerPort?: number;
  DialedDirectly?: boolean;
}

export interface UIGatewayConfig {
  AssociatedServiceCount?: number;
  Addresses?: string[];
}

export interface UINeighbor {
  Kind?: string;
  Name: string;
  Datacenter: string;
  Tags: string[] | null;
  Nodes: string[] | null;
  ExternalSources: string[] | null;
  InstanceCount: number;
  ChecksPassing: number;
  ChecksWarning: number;
  ChecksCritical: number;
  GatewayConfig: UIGatewayConfig;
  TransparentProxy: boolean;
  ConnectNative: boolean;
  PeerName?: string;
  Namespace?: string;
  Partition?: string;
  Source: string;
  Intention: IntentionSummary;
}

export interface UIServiceListing {
  Kind?: string;
  Name: string;
  Datacenter: string;
  Tags: string[] | null;
  Nodes: string[] | null;
  ExternalSources: string[] | null;
  InstanceCount: number;
  ChecksPassing: number;
  ChecksWarning: number;
  ChecksCritical: number;
  GatewayConfig: UIGatewayConfig;
  TransparentProxy: boolean;
  ConnectNative: boolean;
  PeerName?: string;
  Namespace?: string;
  Partition?: string;
  ConnectedWithProxy: boolean;
  ConnectedWithGateway: boolean;
}

export interface UITopology {
  Protocol: string;
  TransparentProxy: boolean;
  Upstreams: UINeighbor[];
  Downstreams: UINeighbor[];
  FilteredByACLs: boolean;
}

export interface Upstream {
  DestinationType: string;
  DestinationNamespace?: string;
  DestinationPartition?: string;
  DestinationPeer?: string;
  DestinationName: string;
  DestinationPort?: string;
  Datacenter: string;
  LocalBindAddress?: string;
  LocalBindPort?: number;
  LocalBindSocketPath?: string;
  LocalBindSocketMode?: string;
  Config?: unknown;
  MeshGateway: MeshGatewayConfig;
  CentrallyConfigured?: boolean;
}

export interface Weights {
  Passing: number;
  Warning: number;
}
