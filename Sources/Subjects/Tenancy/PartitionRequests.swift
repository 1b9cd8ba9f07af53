import ProconsulACL
import ProconsulAuthorization
import ProconsulKernel
package import Model
import ProconsulStore

/// Reads one partition with its usage. For a token without any permission in it, the partition appears not to exist.
struct PartitionRead: DescribedQuery, IndexedQuery {
  static let method = "Partition.Read"

  var name = ""

  func evaluate(_ state: StateSnapshot) -> QueryResult<Partition?> {
    result(state.partition(Scope(partition: name)), state)
  }

  func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<Partition?> {
    LimitedResult(reader.knows(partition: Scope(partition: name)) ? evaluate(state) : result(nil, state))
  }

  private func result(_ partition: Partition?, _ state: StateSnapshot) -> QueryResult<Partition?> {
    let index = partition?.modifyIndex ?? state.tables.index(of: IndexName.removalInPartitions)
    return QueryResult(index: index, value: partition, watch: [.partitions])
  }

  func limit(_ reply: inout Partition?, to reader: Reader) -> Bool { false }

  typealias Value = Partition?
  typealias Response = IndexedReply<Self>

  static let arguments = describe("PartitionReadRequest") { $0.field("Name", \.query.name) }
  static let schema = describe("PartitionResponse", "Record")
}

/// The partitions in which the token has any permission, ordered by name.
struct PartitionList: PlainQuery, IndexedQuery {
  static let method = "Partition.List"

  func evaluate(_ state: StateSnapshot) -> QueryResult<[Partition]> { list(state.tables.partitions, state) }

  func evaluate(_ state: StateSnapshot, for reader: Reader) -> LimitedResult<[Partition]> {
    LimitedResult(list(state.tables.partitions.filter(reader.knows(partition:)), state))
  }

  private func list(_ scopes: [Scope], _ state: StateSnapshot) -> QueryResult<[Partition]> {
    let found = scopes.compactMap(state.partition)
    let index = found.reduce(state.tables.index(of: IndexName.removalInPartitions)) { max($0, $1.modifyIndex) }
    return QueryResult(index: index, value: found.sorted { bytewiseLess($0.name, $1.name) }, watch: [.partitions])
  }

  func limit(_ reply: inout [Partition], to reader: Reader) -> Bool { false }

  typealias Value = [Partition]
  typealias Response = IndexedReply<Self>

  static let schema = describe("PartitionListResponse", "Records", .neverNil)
}

/// Creates a partition or replaces its record, and returns the stored record.
struct PartitionWrite: DescribedWrite {
  static let method = "Partition.Write"
  static let countMax = 1000
  /// The maximum number of partitions with a gossip pool. Every server is a member of each pool, and runs all pools on
  /// the thread of its LAN pool.
  static let poolsMax = 250

  var partition = Partition()

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Partition> {
    try context.require(.operatorWrite)
    guard context.hasTenancy else {
      throw .featureUnavailable("partitions are not enabled on the leader: set tenancy.enabled on all servers")
    }
    if let primary = context.primaryDatacenter {
      throw .invalid("only the primary datacenter, \(primary), has partitions: peer with it instead")
    }
    if let problem = partition.problem { throw .invalid(problem) }
    let scope = partition.scope
    let old = context.state.tables.partition(of: scope)
    if old == nil, !scope.isDefault, context.state.tables.partitions.count > Self.countMax {
      throw .invalid("a datacenter can have at most \(Self.countMax) partitions besides the default")
    }
    if !scope.isDefault, !partition.disableGossip, old?.hasGossip != true,
      context.state.tables.partitionRecords.rows.values.count(where: \.value.hasGossip) >= Self.poolsMax
    {
      throw .invalid("at most \(Self.poolsMax) partitions besides the default can have gossip: set DisableGossip")
    }
    var new = Partition(name: scope.partition)
    new.description = partition.description
    new.disableGossip = partition.disableGossip
    new.budget = (partition.budget ?? old?.budget).flatMap { $0.isEmptyValue ? nil : $0 }
    var command = PartitionCommand(.set, new)
    if !scope.isDefault {
      command.partition.id = Identifier.random()
      command.partition.gossipKey = .randomKey()
      if context.components[AccessControlSettings.self] != nil {
        command.policy = BuiltinPolicies.partitionManagement(id: Identifier.random())
      }
    }
    return .command(Command(command)) { [new] (result) throws(ServerError) in
      _ = try result.success(prefix: "")
      return context.current().partition(scope) ?? new
    }
  }

  static let arguments = describe("PartitionWriteRequest") { $0.field("Record", \.write.partition) }
}

/// Deletes a partition and everything in it. Deleting a partition that does not exist is not an error.
struct PartitionDelete: DescribedWrite {
  static let method = "Partition.Delete"

  var name = ""

  func prepare(_ context: WriteContext) throws(ServerError) -> PreparedWrite<Void> {
    try context.require(.operatorWrite)
    let scope = Scope(partition: name)
    if scope.isDefault { throw .invalid("the default partition cannot be deleted") }
    guard let stored = context.state.tables.partition(of: scope) else { return .immediate(()) }
    var partition = Partition(name: stored.name)
    partition.id = stored.id
    partition.deletedAt = context.now
    var command = PartitionCommand(.delete, partition)
    command.isRemembered = true
    return .command(Command(command)) { (result) throws(ServerError) in
      _ = try result.success(prefix: "")
    }
  }

  typealias Response = RPCEmpty

  static let arguments = describe("PartitionDeleteRequest") { $0.field("Name", \.write.name) }
}

extension Partition {
  var problem: String? {
    commonProblem
      ?? (scope.isDefault && disableGossip ? "the servers gossip in the default partition: remove DisableGossip" : nil)
  }

  /// Whether the servers run a gossip pool for this partition, in addition to the default partition's pool.
  package var hasGossip: Bool { !gossipKey.isEmpty && !disableGossip && deletedAt == nil }
}

extension Reader {
  fileprivate func knows(partition scope: Scope) -> Bool {
    !self.in(scope).isOutsideOfPartition || allows(.operatorRead)
  }
}

extension StateSnapshot {
  /// A partition as the API shows it.
  fileprivate func partition(_ scope: Scope) -> Partition? {
    guard var partition = tables.partition(of: scope) else {
      var builtIn = Partition(name: Scope.defaultName)
      builtIn.description = MatchedPhrase.Stored.defaultPartition
      return scope.isDefault ? builtIn : nil
    }
    partition.takeGossipKeys(from: Partition())
    if !scope.isDefault { partition.usage = tables.usage(of: .partition(partition.name)) }
    return partition
  }
}
