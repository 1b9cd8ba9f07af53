import ProconsulAuthorization
import ProconsulACL
package import ProconsulKernel
package import Logging
package import Model
package import ProconsulStore

/// Creates, changes or deletes a partition.
package struct PartitionCommand: Record, RecordCommand {
  package static let commandType = CommandType(58, feature: .partitions)

  var operation = NamespaceCommand.Operation.set
  /// The partition's record. A deletion sets only the name, the ID and the time.
  package var partition = Partition()
  /// A policy to store in the partition if the partition is new.
  var policy: ACLPolicy?
  /// Whether `DeletedNamespaces` will list this deletion. Unset as long as any server does not support that list.
  var isRemembered = false
  /// If set, the command changes only the gossip keys, and `partition` carries the partition's name and the next key.
  var keyStep: KeyRotationStep?

  package init() {}

  init(_ operation: NamespaceCommand.Operation, _ partition: Partition) {
    self.operation = operation
    self.partition = partition
  }

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    let old = transaction.tables.partition(of: partition.scope)
    if let keyStep {
      guard var new = old, new.hasGossip else { throw NamespaceRefusal.missing(.partition(partition.name)) }
      new.rotateKey(keyStep, to: partition.nextGossipKey)
      new.modifyIndex = transaction.index
      transaction.store(new)
    } else if operation == .set {
      try set(replacing: old, &transaction)
    } else if var old, old.id == partition.id, !old.scope.isDefault {
      if operation == .delete, old.deletedAt == nil {
        old.deletedAt = partition.deletedAt ?? Timestamp()
        old.modifyIndex = transaction.index
        transaction.store(old)
        if isRemembered { transaction.rememberDeletion(of: transaction.tables.in(old.scope).scopes) }
        for scope in transaction.tables.in(old.scope).scopes { transaction.permissionsOfAllTokensChanged(in: scope) }
        transaction.bumpIndex(IndexName.partitionExports)
      }
      if old.deletedAt != nil { transaction.vacate(old) }
    }
    return .done
  }

  private func set(replacing old: Partition?, _ transaction: inout StateTransaction) throws {
    if old?.deletedAt != nil { throw NamespaceRefusal.beingDeleted(.partition(partition.name)) }
    var new = partition
    new.id = old?.id ?? new.id
    if let old { new.takeGossipKeys(from: old) }
    new.createIndex = old?.createIndex ?? transaction.index
    new.modifyIndex = old?.modifyIndex ?? 0
    if new == old { return }
    new.modifyIndex = transaction.index
    transaction.store(new)
    guard old == nil, let policy else { return }
    _ = try transaction.within(new.scope) {
      try AccessControlCommand.setPolicies(ACLPolicyBatchSetRequest([policy])).apply(to: &$0)
    }
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  /// Operators end an overload by giving a partition a quota.
  package var isEssential: Bool { true }

  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {
    if operation == .delete {
      logger.info("deleting a partition", metadata: ["partition": "\(partition.name)", "index": "\(index)"])
    }
  }

  package static let schema = Schema<PartitionCommand>("PartitionCommand") {
    $0.field("Op", \.operation)
    $0.field("Record", \.partition)
    $0.field("Policy", \.policy, .omitEmptyOnWire)
    $0.field("KeyStep", \.keyStep, .omitEmptyOnWire)
    $0.field("Remembered", \.isRemembered, .omitEmptyOnWire)
  }
}

extension StateTransaction {
  /// Stores a record unchanged, with its own indexes.
  mutating func store(_ partition: Partition) {
    tables.partitionRecords.put(Row(partition), owner: owner)
    create(partition.scope, at: partition.createIndex)
    bumpIndex(IndexName.partitions, to: partition.modifyIndex)
  }

  /// Removes some of a partition's namespaces, and the partition itself after the last namespace. The default
  /// namespace, which holds the nodes, is removed last.
  fileprivate mutating func vacate(_ partition: Partition) {
    var limit = NamespaceCommand.removalsAtOnce
    for scope in tables.in(partition.scope).scopes.reversed() where limit > 0 {
      vacate(scope, limit: &limit)
      limit -= 1
    }
    if tables.contains(partition.scope) { return }
    tables.partitionRecords.remove(.exact(partition.name), owner: owner)
    bumpIndex(IndexName.partitions)
  }
}
