package import Logging
package import Model
import ProconsulACL
import ProconsulAuthorization
import ProconsulBaseSubjects
package import ProconsulKernel
package import ProconsulStore
import ProconsulSubjectAPI

/// Creates, changes or deletes a namespace.
package struct NamespaceCommand: Record, RecordCommand {
  enum Operation: String, FieldChoice {
    case set
    /// Marks the namespace for deletion, and starts emptying it.
    case delete
    /// Continues emptying a namespace that is marked for deletion.
    case vacate
    /// In a secondary datacenter: like `set`, but also replaces the id, and always counts as a change.
    case adopt
  }

  package static let commandType = CommandType(60, feature: .namespaces)
  /// The maximum number of instances, sessions and tokens that one command removes, which takes a few milliseconds.
  /// Keys do not count.
  static let removalsAtOnce = 128

  var operation = Operation.set
  /// The namespace's record. A deletion sets only the name, the ID and the time.
  package var namespace = Namespace()
  /// A policy to store in the namespace if the namespace is new.
  var policy: ACLPolicy?
  /// Whether `DeletedNamespaces` will list this deletion. Unset as long as any server does not support that list.
  var isRemembered = false

  package init() {}

  init(_ operation: Operation, _ namespace: Namespace) {
    self.operation = operation
    self.namespace = namespace
  }

  package func apply(to transaction: inout StateTransaction) throws -> CommandResult {
    let old = transaction.tables.record(of: namespace.scope)
    if operation == .set || operation == .adopt {
      try set(
        replacing: old?.holdsOnlyImports == true ? nil : old, createIndex: old?.createIndex ?? transaction.index,
        &transaction)
    } else if let old, old.holdsOnlyImports {
      var limit = Self.removalsAtOnce
      if transaction.tables.isDueForRemoval(old) { transaction.vacate(old.scope, limit: &limit) }
    } else if var old, old.id == namespace.id, !old.scope.isDefaultNamespace {
      if operation == .delete, old.deletedAt == nil {
        old.deletedAt = namespace.deletedAt ?? Timestamp()
        old.modifyIndex = transaction.index
        transaction.store(old)
        if isRemembered { transaction.rememberDeletion(of: [old.scope]) }
        transaction.permissionsOfAllTokensChanged(in: old.scope)
      }
      var limit = Self.removalsAtOnce
      if old.deletedAt != nil { transaction.vacate(old.scope, limit: &limit) }
    }
    return .done
  }

  private func set(replacing old: Namespace?, createIndex: UInt64, _ transaction: inout StateTransaction) throws {
    if old?.deletedAt != nil { throw NamespaceRefusal.beingDeleted(.namespace(namespace.scope)) }
    try transaction.tables.requireWritable(namespace.scope.defaultNamespace)
    var new = namespace
    if operation == .set { new.id = old?.id ?? new.id }
    new.createIndex = createIndex
    new.modifyIndex = old?.modifyIndex ?? 0
    if new == old, operation == .set { return }
    new.modifyIndex = transaction.index
    transaction.store(new)
    if new.defaults != old?.defaults ?? Namespace.Defaults() {
      transaction.permissionsOfAllTokensChanged(in: new.scope)
    }
    guard old == nil, let policy else { return }
    _ = try transaction.within(new.scope) {
      try AccessControlCommand.setPolicies(ACLPolicyBatchSetRequest([policy])).apply(to: &$0)
    }
  }

  package func requiredPermissions(in state: StateSnapshot) -> [RequiredPermission] {
    [RequiredPermission(.operatorWrite)]
  }

  package var requiredFeatures: [LogFeature] {
    [.namespaces] + (namespace.scope.isDefaultPartition ? [] : [.partitions])
  }

  /// Operators end an overload by giving a namespace a quota.
  package var isEssential: Bool { true }

  package func log(_ result: CommandResult, index: UInt64, to logger: Logger) {
    if operation == .delete {
      logger.info("deleting a namespace", metadata: ["namespace": "\(namespace.scope)", "index": "\(index)"])
    }
  }

  package static let schema = Schema<NamespaceCommand>("NamespaceCommand") {
    $0.field("Op", \.operation)
    $0.field("Record", \.namespace)
    $0.field("Policy", \.policy, .omitEmptyOnWire)
    $0.field("Remembered", \.isRemembered, .omitEmptyOnWire)
  }
}

extension StateTransaction {
  /// Removes a batch of the objects that a namespace has outside its own tables. When none remain, removes the
  /// namespace.
  mutating func vacate(_ scope: Scope, limit: inout Int) {
    within(scope) { transaction in
      for subject in Subjects.all where limit > 0 { subject.vacate(&transaction, limit: &limit) }
    }
    guard limit > 0 else { return }
    within(scope) { $0.releaseUsage() }
    removeTables(of: scope)
    tables.namespaceRecords.remove(.exact(scope.description), owner: owner)
    bumpIndex(IndexName.namespaces)
  }
}

extension Tables {
  func isDueForRemoval(_ namespace: Namespace) -> Bool {
    namespace.deletedAt != nil || (namespace.holdsOnlyImports && self.in(namespace.scope).services.count == 0)
  }
}
