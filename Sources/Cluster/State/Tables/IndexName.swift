import Model

/// The row names of the index table (wire/raft.md part D). The local part of the catalog and that of each peer have separate
/// rows (`of`); for whole tables and kinds there is also one row for all parts under the plain name.
enum IndexName {
  static let nodes = "nodes"
  static let services = "services"
  static let checks = "checks"
  static let nodeExtinction = "node_last_extinction"
  static let serviceExtinction = "service_last_extinction"
  static let kvs = "kvs"
  static let tombstones = "tombstones"
  static let sessions = "sessions"
  static let coordinates = "coordinates"
  static let virtualIPs = "service-virtual-ips"
  static let importedVirtualIPs = "service-virtual-ips.imported"
  static let preparedQueries = "prepared-queries"
  static let configEntries = "config-entries"
  /// The services behind gateways.
  static let gatewayServices = "gateway-services"
  static let aclTokens = "acl-tokens"
  static let aclPolicies = "acl-policies"
  static let aclRoles = "acl-roles"
  static let aclBindingRules = "acl-binding-rules"
  static let aclAuthMethods = "acl-auth-methods"
  static let caRoots = "connect-ca-roots"
  static let caProvider = "connect-ca-builtin"
  /// Contains the last serial number instead of an index.
  static let caSerial = "connect-ca-builtin-serial"
  /// The index of the ACL bootstrap, which a bootstrap reset must specify.
  static let aclBootstrap = "acl-token-bootstrap"

  static let federationStates = "federation-states"
  static let peerings = "peering"
  static let trustBundles = "peering-trust-bundles"
  static let systemMetadata = "system-metadata"

  /// The log index of the last restore.
  static let restore = "snapshot-restore"
  /// Contains the last term in which a server of Consul led, instead of an index.
  static let consulTerm = "consul-leader-term"

  private static func prefix(_ peer: String) -> String { peer.isEmpty ? "peer.~:" : "peer.\(peer.folded):" }
  /// The row for the part of a table imported from `peer`, or for the local part if it is "".
  static func of(_ peer: String, _ name: String) -> String { prefix(peer) + name }
  static func node(_ node: NodeKey) -> String { "\(prefix(node.peer))node.\(node.name)" }
  static func service(_ service: ServiceKey) -> String { "\(prefix(service.peer))service.\(service.name)" }
  static func kind(_ kind: String) -> String { "service_kind.\(KindOf.name(kind))" }
  static func kindNames(_ kind: String) -> String { "kind_service_names.\(KindOf.name(kind))" }

  /// The tables that determine the `LastIndex` of a snapshot.
  static let tables: Set<String> = [
    nodes, services, checks, kvs, tombstones, sessions, coordinates, aclAuthMethods, aclBindingRules, aclPolicies,
    aclRoles, aclTokens, configEntries, caProvider, caRoots,
    "connect-intentions", federationStates, gatewayServices, "mesh-topology", peerings, trustBundles,
    preparedQueries, virtualIPs, systemMetadata,
  ]
}

/// The names of service kinds in indexes and counts.
package enum KindOf {
  package static let typical = "typical"
  /// Services that are available in the mesh.
  package static let connectEnabled = "connect-enabled"

  static func name(_ kind: String) -> String { kind.isEmpty ? typical : kind }
}
