package import Model
package import ProconsulStore

extension Tables {
  /// The records of all namespaces. The default has one only once it was edited.
  package var namespaceRecords: Table<Row<Namespace>> {
    _read { yield self[shared: Schemas.namespaces] }
    _modify { yield &self[shared: Schemas.namespaces] }
  }

  package func record(of scope: Scope) -> Namespace? { namespaceRecords[exact: scope.namespace]?.value }

  /// Not counted in the default namespace, which has no budget.
  package var usage: NamespaceUsage { self[Schemas.usage] }
}

extension Schemas {
  fileprivate static let namespaces = TableKey<Row<Namespace>>(primary: { .exact($0.value.name) })
  fileprivate static let usage = StateKey(initially: NamespaceUsage())
}

extension IndexName {
  package static let namespaces = "namespaces"
}

extension WatchPoint {
  /// The records of all namespaces.
  package static let namespaces = WatchPoint.index(IndexName.namespaces).in(.default)
}

extension LogFeature {
  package static let namespaces = LogFeature(name: "a namespace", consul: nil, own: ReleaseNumber(0, 4))
}

/// Why a namespace does not take a write.
package enum NamespaceRefusal: Error, Equatable, CustomStringConvertible {
  case missing(Scope)
  case beingDeleted(Scope)
  case overBudget(Scope, of: String, limit: Int)
  case overWriteRate(Scope, limit: Int)

  package var description: String {
    switch self {
    case .missing(let scope): "\(MatchedPhrase.unwritableNamespace) \"\(scope)\": it does not exist"
    case .beingDeleted(let scope): "\(MatchedPhrase.unwritableNamespace) \"\(scope)\": it is being deleted"
    case .overBudget(let scope, let name, let limit):
      "\(MatchedPhrase.overBudget) \"\(scope)\": it may hold \(limit) \(name). Remove some, or ask an operator for more"
    case .overWriteRate(let scope, let limit):
      "\(MatchedPhrase.overWriteRate) \"\(scope)\": it may write \(limit) times a second. Slow down, or ask an operator for more"
    }
  }

  private static let phrases = [
    MatchedPhrase.unwritableNamespace, MatchedPhrase.overBudget, MatchedPhrase.overWriteRate,
  ]

  /// Whether this is the description of one. Commands report errors as text.
  package static func isDescription(_ text: String) -> Bool { phrases.contains(where: text.hasPrefix) }

  /// The description in an error that has passed other servers; nil if it has none.
  package static func description(in text: String) -> String? {
    phrases.lazy.compactMap { text.firstRange(of: $0) }.first.map { String(text[$0.lowerBound...]) }
  }
}

extension Tables {
  /// The record of a namespace other than the default that takes writes.
  package func writableNamespace(_ scope: Scope) throws(NamespaceRefusal) -> Namespace {
    guard let namespace = record(of: scope) else { throw .missing(scope) }
    if namespace.deletedAt != nil { throw .beingDeleted(scope) }
    return namespace
  }
}

extension StateTransaction {
  /// Subjects call it whenever they add or remove something that budgets limit.
  @inline(__always) package mutating func countUsage(_ change: (inout NamespaceUsage) -> Void) {
    if !scope.isDefault { change(&tables[Schemas.usage]) }
  }

  /// Runs a command that writes into these namespaces. It changes nothing if it takes one of them past a limit.
  ///
  /// - Throws: `NamespaceRefusal`, or what `body` throws.
  mutating func writing(into scopes: [Scope], _ body: (inout StateTransaction) throws -> CommandResult) throws
    -> CommandResult
  {
    let limited = try scopes.map(tables.writableNamespace).filter { $0.budget?.limits.isEmptyValue == false }
    if limited.isEmpty { return try body(&self) }
    let before = limited.map { tables.in($0.scope).usage }
    return try attempt { transaction in
      let result = try body(&transaction)
      for (namespace, before) in zip(limited, before) {
        let after = transaction.tables.in(namespace.scope).usage
        for (name, count) in NamespaceUsage.counts {
          let limit = namespace.budget?.limits[keyPath: count] ?? 0
          // A namespace whose limit was lowered can still replace and remove what it has.
          if limit > 0, after[keyPath: count] > max(limit, before[keyPath: count]) {
            throw NamespaceRefusal.overBudget(namespace.scope, of: name, limit: limit)
          }
        }
      }
      return result
    }
  }
}
