package import Model
import ProconsulACL
package import ProconsulAuthorization
import ProconsulHTTPServer
package import ProconsulKernel
import ProconsulRoutes
package import ProconsulStore

/// Reads a partition's gossip key, for an agent that is allowed to register its node there; empty if the partition has
/// no gossip.
package struct PartitionGossipKey: DescribedQuery, IndexedQuery, PartitionedQuery {
  package static let method = "Partition.GossipKey"

  private var node = ""
  /// Whether the response is the whole list `gossipKeys`. Otherwise it is the key in use.
  private var wantsAll = false

  package init() {}

  package init(node: String) {
    self.node = node
    wantsAll = true
  }

  package func evaluate(_ state: StateSnapshot) -> QueryResult<Secret> {
    let partition = state.tables.partition(of: state.scope)
    var key = Secret()
    if let partition, partition.hasGossip { key = wantsAll ? partition.gossipKeys : partition.gossipKey }
    return QueryResult(index: partition?.modifyIndex ?? 0, value: key, watch: [.partitions])
  }

  package func permission(_ reader: Reader) -> Permission? { .nodeWrite(node) }

  package func limit(_ reply: inout Secret, to reader: Reader) -> Bool { false }

  package typealias Response = IndexedReply<Self>

  package static let empty = Secret()
  package static let arguments = describe("PartitionGossipKeyRequest") {
    $0.field("Node", \.query.node)
    $0.field("All", \.query.wantsAll)
  }
  package static let schema = describe("PartitionGossipKeyResponse", "Key")
}

/// The steps of a rotation, in their order. Agents that are one step apart still understand each other.
package enum KeyRotationStep: String, FieldChoice {
  /// Agents also accept a new key.
  case install
  /// Agents encrypt with the new key.
  case use
  /// Agents reject the old key.
  case retire
}

extension Partition {
  /// The keys that the partition's agents accept, separated by commas. Agents encrypt with the first key.
  package var gossipKeys: Secret {
    Secret([gossipKey, nextGossipKey, formerGossipKey].filter { !$0.isEmpty }.map(\.revealed).joined(separator: ","))
  }

  mutating func takeGossipKeys(from other: Partition) {
    gossipKey = other.gossipKey
    nextGossipKey = other.nextGossipKey
    formerGossipKey = other.formerGossipKey
  }

  /// Applies one step of a rotation. It is safe to repeat a step.
  mutating func rotateKey(_ step: KeyRotationStep, to new: Secret) {
    switch step {
    case .install: if nextGossipKey.isEmpty { nextGossipKey = new }
    case .use:
      if nextGossipKey.isEmpty { return }
      formerGossipKey = gossipKey
      gossipKey = exchange(&nextGossipKey, with: Secret())
    case .retire: formerGossipKey = Secret()
    }
  }
}

/// Takes one step of a rotation.
struct PartitionKeyRotate: DescribedWrite {
  static let method = "Partition.RotateKey"
  var name = ""
  var step = KeyRotationStep.install

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    try context.require(.operatorWrite)
    guard let stored = context.state.tables.partition(of: Scope(partition: name)), stored.hasGossip else {
      throw .invalid(
        "there is no partition \(name.goQuoted) with a gossip key of its own; for the default partition, use consul keyring"
      )
    }
    var command = PartitionCommand(.set, Partition(name: stored.name))
    command.partition.nextGossipKey = .randomKey()
    command.keyStep = step
    return .command(Command(command)) { (result) throws(ServerError) in _ = try result.success(prefix: "") }
  }

  typealias Response = RPCEmpty
  static let arguments = describe("PartitionKeyRotateRequest") {
    $0.field("Name", \.write.name)
    $0.field("Step", \.write.step)
  }

  static let endpoint = Endpoint(
    "/v1/partition-key/", .needsTenancy,
    Route(
      .put, .servers { _, _ in .operatorWrite }, in: .datacenter, handle,
      doc: .init(
        "Performs one step of rotating a partition's gossip key: `install`, `use` or `retire`.", suffix: ":name",
        needs: "operator:write", parameters: ["step"], isAddition: true)))

  private static func handle(_ api: API, _ request: inout ProconsulRoutes.Request, _ exchange: Exchange)
    throws(HTTPError)
  {
    guard let step = KeyRotationStep(rawValue: request.query["step"] ?? "") else {
      throw .badRequest("?step must be install, use or retire")
    }
    exchange.write(Self(name: request.suffix, step: step), datacenter: request.datacenter) { exchange.empty() }
  }
}
