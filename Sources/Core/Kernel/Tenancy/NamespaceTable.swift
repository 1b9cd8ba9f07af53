import ProconsulSystem
import Model
import ProconsulStore

extension Tables {
  /// The records of all namespaces. A default namespace has a record only after it has been edited.
  package var namespaceRecords: Table<Row<Namespace>> {
    _read { yield self[shared: Schemas.namespaces] }
    _modify { yield &self[shared: Schemas.namespaces] }
  }

  package func record(of scope: Scope) -> Namespace? { namespaceRecords[exact: scope.description]?.value }

  /// The current namespace's usage. It is not counted for the default namespace of the default partition, which has no
  /// quota.
  package var usage: NamespaceUsage { self[Schemas.usage] }
}

extension Schemas {
  fileprivate static let namespaces = TableKey<Row<Namespace>>(primary: { .exact($0.value.scope.description) })
  fileprivate static let usage = StateKey(initially: NamespaceUsage())
  fileprivate static let partitionUsage = StateKey(initially: NamespaceUsage())
}

extension IndexName {
  package static let namespaces = "namespaces"
}

extension WatchPoint {
  /// The records of all namespaces.
  package static let namespaces = WatchPoint.index(IndexName.namespaces).in(.default)
}

extension LogFeature {
  package static let namespaces = LogFeature(name: "a namespace", consul: nil)
}

/// A namespace or a partition: something that can have a quota and can be deleted.
package enum Tenant: Sendable, Hashable, CustomStringConvertible {
  case namespace(Scope)
  case partition(String)

  /// The tenant's name in reports, such as `namespace shop`.
  package var title: String {
    switch self {
    case .namespace(let scope): "namespace \(scope)"
    case .partition(let name): "partition \(name)"
    }
  }

  /// The tenant's name in a `NamespaceRefusal`. It follows a fixed phrase that ends with the word "namespace".
  package var description: String {
    switch self {
    case .namespace(let scope): "\"\(scope)\""
    case .partition(let name): "\"*\" of partition \"\(name)\""
    }
  }
}

/// Why a namespace or its partition rejects a write.
package enum NamespaceRefusal: ServerFailure, Equatable, CustomStringConvertible {
  case missing(Tenant)
  case beingDeleted(Tenant)
  case overBudget(Tenant, of: String, limit: Int)
  case overWriteRate(Tenant, limit: Int)

  package var description: String {
    switch self {
    case .missing(let tenant): "\(MatchedPhrase.unwritableNamespace) \(tenant): it does not exist"
    case .beingDeleted(let tenant): "\(MatchedPhrase.unwritableNamespace) \(tenant): it is being deleted"
    case .overBudget(let tenant, let name, let limit):
      "\(MatchedPhrase.overBudget) \(tenant): its quota of \(name) is \(limit). "
        + "Remove some, or ask an operator to raise the quota"
    case .overWriteRate(let tenant, let limit):
      "\(MatchedPhrase.overWriteRate) \(tenant): its quota of writes per second is \(limit). "
        + "Slow down, or ask an operator to raise the quota"
    }
  }

  package var serverError: ServerError {
    switch self {
    case .missing, .beingDeleted: .unwritableNamespace(description)
    case .overBudget: .overBudget(description)
    case .overWriteRate: .overWriteRate(description)
    }
  }
}

extension Tables {
  /// - Throws: unless the namespace and its partition exist, and neither is being deleted.
  package func requireWritable(_ scope: Scope) throws(NamespaceRefusal) {
    if !scope.isDefaultPartition {
      guard let partition = partition(of: scope) else { throw .missing(.partition(scope.partition)) }
      if partition.deletedAt != nil { throw .beingDeleted(.partition(scope.partition)) }
    }
    if scope.isDefaultNamespace { return }
    guard let namespace = record(of: scope), !namespace.holdsOnlyImports else { throw .missing(.namespace(scope)) }
    if namespace.deletedAt != nil { throw .beingDeleted(.namespace(scope)) }
  }

  package func isWritable(_ scope: Scope) -> Bool { (try? requireWritable(scope)) != nil }

  /// The distinct quotas that a write to these namespaces counts against.
  func budgets(toWrite scopes: [Scope]) throws(NamespaceRefusal) -> [(tenant: Tenant, budget: NamespaceBudget)] {
    var budgets: [(tenant: Tenant, budget: NamespaceBudget)] = []
    for scope in scopes {
      try requireWritable(scope)
      if let budget = record(of: scope)?.budget { budgets.append((.namespace(scope), budget)) }
      if let budget = partition(of: scope)?.budget,
        !budgets.contains(where: { $0.tenant == .partition(scope.partition) })
      {
        budgets.append((.partition(scope.partition), budget))
      }
    }
    return budgets
  }

  package func usage(of tenant: Tenant) -> NamespaceUsage {
    switch tenant {
    case .namespace(let scope): self.in(scope)[Schemas.usage]
    case .partition(let name): self.in(Scope(partition: name))[Schemas.partitionUsage]
    }
  }
}

extension StateTransaction {
  /// Stores a record unchanged, with its own indexes.
  package mutating func store(_ namespace: Namespace) {
    tables.namespaceRecords.put(Row(namespace), owner: owner)
    create(namespace.scope, at: namespace.createIndex)
    bumpIndex(IndexName.namespaces, to: namespace.modifyIndex)
  }

  /// Creates the tables of a namespace, unless they exist.
  package mutating func create(_ scope: Scope, at createIndex: UInt64) {
    if tables.contains(scope) { return }
    // Queries watch other namespaces only if any exist, so the first namespace has to wake them all.
    if !tables.hasNamespaces { notifyAllWatchers() }
    addTables(for: scope, createIndex: createIndex)
  }

  /// Runs a command that stores or removes what a peer exports from a namespace, which need not exist here.
  mutating func importing(into scope: Scope, _ body: (inout StateTransaction) throws -> CommandResult) throws
    -> CommandResult
  {
    checkInvariant(
      !scope.isDefaultNamespace, "a default namespace exists with its partition, and needs no import record")
    let stored = tables.record(of: scope)
    try tables.requireWritable(stored?.holdsOnlyImports == false ? scope : scope.defaultNamespace)
    if stored != nil { return try within(scope, body) }
    return try attempt { transaction in
      var namespace = Namespace(scope)
      namespace.holdsOnlyImports = true
      namespace.createIndex = transaction.index
      namespace.modifyIndex = transaction.index
      transaction.store(namespace)
      return try transaction.within(scope, body)
    }
  }

  /// Updates the usage of the namespace and its partition. Subjects call this whenever they add or remove something
  /// that quotas limit.
  @inline(__always) package mutating func countUsage(_ change: (inout NamespaceUsage) -> Void) {
    if scope.isDefault { return }
    change(&tables[Schemas.usage])
    if !scope.isDefaultPartition { change(&tables[ofPartition: Schemas.partitionUsage]) }
  }

  /// Subtracts the current namespace's usage from its partition. Call this before the namespace's tables are dropped.
  package mutating func releaseUsage() {
    let held = tables.usage
    countUsage { usage in
      for (_, count) in NamespaceUsage.counts { usage[keyPath: count] -= held[keyPath: count] }
    }
  }

  /// Runs a command that writes to these namespaces. If the command would exceed a quota, it changes nothing.
  ///
  /// - Throws: `NamespaceRefusal`, or what `body` throws.
  mutating func writing(into scopes: [Scope], isLimited: Bool, _ body: (inout StateTransaction) throws -> CommandResult)
    throws
    -> CommandResult
  {
    let limited = try tables.budgets(toWrite: scopes).filter { isLimited && !$0.budget.limits.isEmptyValue }
    if limited.isEmpty { return try body(&self) }
    let before = limited.map { tables.usage(of: $0.tenant) }
    return try attempt { transaction in
      let result = try body(&transaction)
      for ((tenant, budget), before) in zip(limited, before) {
        let after = transaction.tables.usage(of: tenant)
        for (name, count) in NamespaceUsage.counts {
          let limit = budget.limits[keyPath: count]
          // A namespace that is over a lowered limit can still replace and remove its data.
          if limit > 0, after[keyPath: count] > max(limit, before[keyPath: count]) {
            throw NamespaceRefusal.overBudget(tenant, of: name, limit: limit)
          }
        }
      }
      return result
    }
  }
}
