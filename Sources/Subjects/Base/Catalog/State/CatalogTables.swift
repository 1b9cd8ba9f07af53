package import Model
package import ProconsulStore

extension Tables {
  package var nodes: Table<NodeEntry> {
    _read { yield self[ofPartition: Schemas.nodes] }
    _modify { yield &self[ofPartition: Schemas.nodes] }
  }

  package var services: Table<ServiceEntry> {
    _read { yield self[Schemas.services] }
    _modify { yield &self[Schemas.services] }
  }

  package var checks: Table<Row<HealthCheck>> {
    _read { yield self[Schemas.checks] }
    _modify { yield &self[Schemas.checks] }
  }

  package var kindNames: Table<KindName> {
    _read { yield self[Schemas.kindNames] }
    _modify { yield &self[Schemas.kindNames] }
  }
}

/// The keys of nodes and everything on them contain the peer that they were imported from, as the first part if possible: for
/// local objects that is one byte, which the tree stores once for all keys.
extension Schemas {
  enum NodeIndex {
    static let id = 0
    static let address = 1
  }
  static let nodes = TableKey<NodeEntry>(
    primary: { .of($0.node.value.peerName, $0.name) },
    indexes: [
      .init { $0.node.value.id.isEmpty ? [] : [.of($0.node.value.peerName, $0.node.value.id)] },
      .init { entry in
        Key.ofAddress(entry.node.value.address).map { [$0 + Key.of(entry.node.value.peerName, entry.name)] } ?? []
      },
    ])

  package enum ServiceIndex {
    package static let name = 0
    /// Excludes typical services.
    static let kind = 1
    /// By the service that the instance provides in the mesh.
    package static let connect = 2
    /// Only instances with their own address.
    static let address = 3
  }
  static let services = TableKey<ServiceEntry>(
    primary: { .of($0.service.value.peerName, $0.nodeName, $0.service.value.id) },
    indexes: [
      .init { [$0.key(below: $0.service.value.service)] },
      .init { $0.service.value.kind.isEmpty ? [] : [$0.key(below: $0.service.value.kind)] },
      .init { entry in entry.service.value.connectDestination.map { [entry.key(below: $0)] } ?? [] },
      .init { entry in
        Key.ofAddress(entry.service.value.address)
          .map { [$0 + Key.of(entry.service.value.peerName, entry.nodeName, entry.service.value.id)] } ?? []
      },
    ])

  enum CheckIndex {
    /// Excludes passing checks, which are nearly all.
    static let status = 0
    /// Only checks that follow a session, by node and the session's name.
    static let session = 1
  }
  static let checks = TableKey<Row<HealthCheck>>(
    primary: { .of($0.value.peerName, $0.value.node, $0.value.checkID) },
    indexes: [
      .init {
        $0.value.status == CheckStatus.passing.rawValue
          ? [] : [.of($0.value.peerName, $0.value.status, $0.value.node, $0.value.checkID)]
      },
      .init { check in
        guard check.value.followsSession else { return [] }
        return [
          .of(check.value.peerName, check.value.node, check.value.definition.value.sessionName, check.value.checkID)
        ]
      },
    ])

  static let kindNames = TableKey<KindName>(primary: { .of($0.kind, $0.name) })
}

extension ServiceEntry {
  /// The key in an index that groups instances by `name`.
  fileprivate func key(below name: String) -> Key {
    .of(service.value.peerName, name, nodeName, service.value.id)
  }
}

/// The local part of the catalog and that of each peer have separate rows (`of`). For whole tables and kinds there is also one row
/// for all parts, under the plain name.
extension IndexName {
  static let nodes = "nodes"
  package static let services = "services"
  static let checks = "checks"
  static let nodeExtinction = "node_last_extinction"
  static let serviceExtinction = "service_last_extinction"
  /// The last time that an instance stopped providing a service in the mesh.
  static let meshDeparture = "mesh_last_departure"

  private static func prefix(_ peer: String) -> String { peer.isEmpty ? "peer.~:" : "peer.\(peer.folded):" }
  /// The row for the part of a table imported from `peer`, or for the local part if it is "".
  package static func of(_ peer: String, _ name: String) -> String { prefix(peer) + name }
  static func node(_ node: NodeKey) -> String { "\(prefix(node.peer))node.\(node.name)" }
  static func service(_ service: ServiceKey) -> String { "\(prefix(service.peer))service.\(service.name)" }
  static func kind(_ kind: String) -> String { "service_kind.\(KindOf.name(kind))" }
  package static func kindNames(_ kind: String) -> String { "kind_service_names.\(KindOf.name(kind))" }
}

/// The names of service kinds in indexes and counts.
package enum KindOf {
  package static let typical = "typical"
  /// Services that are available in the mesh.
  package static let connectEnabled = "connect-enabled"

  static func name(_ kind: String) -> String { kind.isEmpty ? typical : kind }
}

extension StateTransaction {
  /// Bumps the row of a whole table or kind, and the one for `peer`.
  mutating func bumpIndex(_ name: String, of peer: String) {
    bumpIndex(name)
    bumpIndex(IndexName.of(peer, name))
  }
}
