package import Model
import ProconsulKernel
import ProconsulStore

package struct ExpulsionOrder: Record {
  package var nodes: [String] = []
  package var partition = ""
  /// Whether the keys that the machines know stay in use, because their disks were erased.
  package var keepsKeys = false

  package init() {}

  package static let schema = Schema<ExpulsionOrder>("ExpulsionOrder") {
    $0.field("Nodes", \.nodes)
    $0.field("Partition", \.partition, .omitEmpty)
    $0.field("KeepKeys", \.keepsKeys)
  }
}

/// The consequences of expelling machines.
package struct Expulsion: Record {
  /// The changes that the leader now carries out.
  package var changes: [KeyChange] = []
  package var hasServers = false
  /// The IDs of the join tokens that the machines used, if those tokens could enroll them again.
  package var validJoinTokens: [String] = []
  package var services: [ExposedService] = []
  /// When the mesh certificates that the machines have now expire at the latest; nil without a mesh.
  package var leafExpiry: Timestamp?

  package init() {}

  package static let schema = Schema<Expulsion>("Expulsion") {
    $0.field("Changes", \.changes, .neverNil)
    $0.field("HasServers", \.hasServers)
    $0.field("ValidJoinTokens", \.validJoinTokens, .neverNil)
    $0.field("Services", \.services, .neverNil)
    $0.field("LeafExpiry", \.leafExpiry)
  }
}

struct MachineExpel: DescribedWrite {
  static let method = "Enrollment.Expel"
  static let nodesMax = 1000

  var order = ExpulsionOrder()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Expulsion> {
    try context.requireEnrollmentPermissions()
    guard (1...Self.nodesMax).contains(order.nodes.count) else { throw .invalid("name 1 to \(Self.nodesMax) nodes") }
    return try context.byEnrollmentLeader {
      try await $0.expel(order.nodes, in: Scope(partition: order.partition), keepsKeys: order.keepsKeys)
    }
  }

  typealias Response = Expulsion
  static let arguments = describe("MachineExpelRequest") { $0.field("Order", \.write.order) }
}
