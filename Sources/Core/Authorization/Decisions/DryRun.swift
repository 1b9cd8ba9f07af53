import Model
import Synchronization

/// Records the permissions that a dry run would have denied.
package final class DryRunLedger: Sendable {
  package struct Denial: Sendable, Equatable {
    /// The accessor ID of the token; for an unknown token, that of the anonymous token.
    package var accessor: String
    /// In terms of the rule language.
    package var access: String
    package var resource: String
    package var scope: Scope
    package var count: UInt64
    package var first: Timestamp
    package var last: Timestamp
  }

  private struct Subject: Hashable {
    var accessor: String
    var permission: Permission
    var scope: Scope
  }

  private struct Contents {
    var denials: [Subject: Denial] = [:]
    var total: UInt64 = 0
    var dropped: UInt64 = 0
  }

  /// Maximum number of distinct denials in the list; further ones are only counted.
  package static let limit = 4096

  private let contents = Mutex(Contents())
  private let now: @Sendable () -> Timestamp
  private let report: @Sendable (AccessRefusal) -> Void

  /// - Parameter report: called once for each distinct denial.
  package init(now: @escaping @Sendable () -> Timestamp, report: @escaping @Sendable (AccessRefusal) -> Void) {
    self.now = now
    self.report = report
  }

  func note(_ permission: Permission, in scope: Scope, accessor: String) {
    let time = now()
    let isNew = contents.withLock { contents in
      contents.total &+= 1
      let subject = Subject(accessor: accessor, permission: permission, scope: scope)
      if contents.denials[subject] != nil {
        contents.denials[subject]?.count &+= 1
        contents.denials[subject]?.last = time
        return false
      }
      guard contents.denials.count < Self.limit else {
        contents.dropped &+= 1
        return false
      }
      let words = permission.words
      contents.denials[subject] = Denial(
        accessor: accessor, access: words.access, resource: words.resource ?? "", scope: scope, count: 1, first: time,
        last: time)
      return true
    }
    if isNew { report(AccessRefusal(permission, in: scope, accessor: accessor, isAnonymous: false)) }
  }

  /// The number of denials, and how many of them are not in the list.
  package var counts: (total: UInt64, dropped: UInt64) { contents.withLock { ($0.total, $0.dropped) } }

  /// Most frequent first.
  package var denials: [Denial] {
    contents.withLock { Array($0.denials.values) }.sorted {
      ($1.count, $0.accessor, $0.access, $0.resource) < ($0.count, $1.accessor, $1.access, $1.resource)
    }
  }
}

/// Allows everything and records what the rules would have denied. ACL operations stay protected: they could end the dry run.
package final class DryRunResolver: AuthorizerResolver {
  private struct Lenient: Authorizer {
    let inner: any Authorizer
    let ledger: DryRunLedger
    var scope = Scope.default

    var ownScope: Scope { inner.ownScope }
    var namespaceAccess: NamespaceAccess { inner.namespaceAccess == .owner ? .owner : .member }
    func `in`(_ scope: Scope) -> any Authorizer { Lenient(inner: inner.in(scope), ledger: ledger, scope: scope) }

    var accessorID: String { inner.accessorID }
    var isUnlimited: Bool { inner.isUnlimited }
    var identity: RulesIdentity? { inner.identity }
    func willNeed(_ permissions: () -> [Permission]) { inner.willNeed(permissions) }

    func allows(_ permission: Permission) -> Bool {
      if inner.allows(permission) { return true }
      if permission == .aclRead || permission == .aclWrite { return false }
      ledger.note(permission, in: scope, accessor: accessorID)
      return true
    }

    /// Denials have to be recorded per key.
    func allowsReadingKeys(under prefix: String) -> Bool? {
      inner.allowsReadingKeys(under: prefix) == true ? true : nil
    }
  }

  package let ledger: DryRunLedger
  private let inner: any AuthorizerResolver

  package init(_ inner: any AuthorizerResolver, ledger: DryRunLedger) {
    self.inner = inner
    self.ledger = ledger
  }

  /// An unknown token counts as anonymous: without ACLs, tokens were never checked.
  package func authorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    if let found = try? inner.authorizer(for: token) { return Lenient(inner: found, ledger: ledger) }
    return Lenient(inner: try inner.authorizer(for: ""), ledger: ledger)
  }

  package func knows(_ token: String) -> Bool { inner.knows(token) }
  package func find(_ token: String, _ done: @escaping @Sendable () -> Void) { inner.find(token, done) }
  package func lifetime(of token: String) -> Int64? { inner.lifetime(of: token) }

  /// The actual decision of the rules.
  package func strictAuthorizer(for token: String) throws(AccessControlError) -> any Authorizer {
    try inner.authorizer(for: token)
  }
}
