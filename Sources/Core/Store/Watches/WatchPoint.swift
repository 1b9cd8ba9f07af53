import Model

/// A part of the state that can be watched. Subjects add theirs as static members that return `part`, `path` or `pathPrefix`.
package enum WatchPoint: Hashable, Sendable {
  /// A row of the index table, such as `peer.~:service.web`.
  case index(String)
  /// The rows that a topic selects by a name within a scope, such as a peer. Both are compared exactly.
  case part(WatchTopic, name: String = "", scope: String = "")
  /// One row of a table whose keys form a hierarchy.
  case path(WatchTopic, String)
  /// All rows of such a table whose keys have this prefix.
  case pathPrefix(WatchTopic, String)
  /// A point in the given namespace. Unscoped points are in the namespace of the state that was read.
  indirect case scoped(Scope, WatchPoint)

  /// This point placed in a namespace, unless it already has one.
  package func `in`(_ scope: Scope) -> WatchPoint {
    if case .scoped = self { return self }
    return .scoped(scope, self)
  }

  /// Whether this part may differ between two versions.
  package func differs(_ a: Tables, _ b: Tables) -> Bool {
    switch self {
    case .index(let name): a.index(of: name) != b.index(of: name)
    case .part(let topic, let name, let scope): topic.differs(a, b, name, scope)
    case .path(let topic, let name), .pathPrefix(let topic, let name): topic.differs(a, b, name, "")
    case .scoped(let scope, let point): point.differsOrWasReplaced(a.in(scope), b.in(scope))
    }
  }

  private func differsOrWasReplaced(_ a: Tables, _ b: Tables) -> Bool { a.scopeIndex != b.scopeIndex || differs(a, b) }
}

/// A kind of watch point, such as the checks of a node. Create each topic once, in a static constant.
package final class WatchTopic: Hashable, Sendable {
  package typealias Comparison = @Sendable (_ old: Tables, _ new: Tables, _ name: String, _ scope: String) -> Bool

  package let differs: Comparison

  /// - Parameter differs: finds changes between a query and the registration of its watch. It may return true for equal parts,
  ///   but never false for different ones.
  package init(differs: @escaping Comparison) { self.differs = differs }

  package static func == (a: WatchTopic, b: WatchTopic) -> Bool { a === b }
  package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}

extension RadixTree {
  /// Whether the rows below a prefix may differ from those in another version of the tree.
  package func differs(from other: Self, below prefix: Key) -> Bool {
    identity(prefix: prefix) != other.identity(prefix: prefix)
  }

  /// Whether any row may differ from those in another version of the tree.
  package func differs(from other: Self) -> Bool { root !== other.root }
}

/// A change recorded by a transaction.
package enum Change: Sendable {
  case point(WatchPoint)
  /// One path, which also notifies watches of its prefixes.
  case path(String)
  /// The removal of all paths with this prefix.
  case subtree(prefix: String, removed: Listing<String>)
  /// The whole state was replaced.
  case everything
  /// A change in a namespace other than the default.
  indirect case scoped(Scope, Change)
}
