package import Model
import ProconsulBaseSubjects
import ProconsulKernel
package import ProconsulStore

/// The records are JSON in the system metadata, so Consul and earlier releases can still restore a snapshot.
enum EnrollmentKey {
  static let prefix = "proconsul-enrollment/"
  static let datacenter = prefix + "datacenter"
  static let revision = prefix + "revision"
  static let machines = prefix + "machine/"
  static let expelled = prefix + "expelled/"
  static let joinTokens = prefix + "join-token/"

  /// Like the catalog, the table ignores the case of letters.
  static func machine(_ node: String, in scope: Scope) -> String { "\(machines)\(scope.partition)/\(node)" }
}

extension StateSnapshot {
  /// The datacenter's enrollment record; nil unless enrollment was enabled.
  package var enrolledDatacenter: EnrolledDatacenter? { record(EnrollmentKey.datacenter) }

  /// The current revision. Every agent queries it, so it is stored in its own entry.
  var enrollmentRevision: String { systemMetadata(EnrollmentKey.revision)?.value.value.revealed ?? "" }

  package func machine(_ node: String, in scope: Scope) -> Machine? { record(EnrollmentKey.machine(node, in: scope)) }

  var machines: [Machine] { records(EnrollmentKey.machines) }
  package var expelledMachines: [Machine] { records(EnrollmentKey.expelled) }
  var joinTokens: [JoinTokenRecord] { records(EnrollmentKey.joinTokens).map(revokedWithItsPartition) }

  /// Reads only the keys, because decoding thousands of records would take too long for one request.
  func nodeNames(ofMachinesOtherThan machine: Machine) -> [String] {
    let own = EnrollmentKey.machine(machine.node, in: machine.scope)
    return systemMetadata(prefix: EnrollmentKey.machines).value.map(\.value.key).filter { !$0.isSameName(as: own) }
      .compactMap { $0.split(separator: "/").last.map(String.init) }
  }

  /// Whether gossip, rather than an external registration, has put the node into the catalog.
  func hasAgent(_ node: Node) -> Bool { check(CheckID.serfHealth, node: node.node) != nil }

  package func isExpelled(_ machine: Machine) -> Bool { systemMetadata(EnrollmentKey.expelled + machine.id) != nil }

  /// The nodes that the catalog has as servers, with their RPC ports.
  package var catalogServers: [(node: Node, port: Int)] {
    nodes().value.compactMap { row in service("consul", node: row.value.node).map { (row.value, $0.value.port) } }
  }

  func joinToken(id: String) -> JoinTokenRecord? {
    id.isEmpty ? nil : record(EnrollmentKey.joinTokens + id).map(revokedWithItsPartition)
  }

  /// The partition's ID; "" for the default partition, and nil if the partition does not exist or is being deleted.
  func partitionID(of scope: Scope) -> String? {
    if scope.isDefault { return "" }
    return tables.isWritable(scope) ? tables.partition(of: scope)?.id : nil
  }

  private func revokedWithItsPartition(_ token: JoinTokenRecord) -> JoinTokenRecord {
    var token = token
    if token.partitionID != partitionID(of: Scope(partition: token.partition)) { token.status = .revoked }
    return token
  }

  private func record<Value: Record>(_ key: String) -> Value? { systemMetadata(key).flatMap(Self.decode) }

  private func records<Value: Record>(_ prefix: String) -> [Value] {
    systemMetadata(prefix: prefix).value.compactMap(Self.decode)
  }

  private static func decode<Value: Record>(_ row: Row<SystemMetadataEntry>) -> Value? {
    try? Value(from: Dynamic(json: Array(row.value.value.revealed.utf8)), DecodingContext(.api))
  }

  /// The index and the watch of a list. Decoding thousands of records is left to `refine`, which runs off the event loops.
  func enrollmentListing<Element>() -> QueryResult<[Element]> {
    systemMetadata(prefix: EnrollmentKey.revision).map { _ in [] }
  }

  /// An index that changes whenever a machine's record does.
  var machinesIndex: UInt64 { systemMetadata(prefix: EnrollmentKey.revision).index }

  /// The log index at which the datacenter's record was written; 0 if there is none.
  var enrollmentIndex: UInt64 { systemMetadata(EnrollmentKey.datacenter)?.value.modifyIndex ?? 0 }
}

extension WatchPoint {
  /// Fires when the datacenter's record changes. All agents watch it, so a join must not fire it.
  package static let enrolledDatacenter = WatchPoint.part(
    WatchTopic { old, new, _, _ in
      StateSnapshot(tables: old, appliedIndex: 0).enrollmentIndex
        != StateSnapshot(tables: new, appliedIndex: 0).enrollmentIndex
    })
}
