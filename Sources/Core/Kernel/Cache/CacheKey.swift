import Model

/// Identifies a cached response. Includes the token, since servers filter results by ACLs. It is a class because
/// a lookup would copy a structure several times.
package final class CacheKey: Hashable, Sendable {
  package let query: any Hashable & Sendable
  package let datacenter: String
  package let token: String
  let scope: Scope
  /// Computed once: a lookup compares a key with several others, and queries are slow to compare.
  private let digest: Int

  package init(query: any Hashable & Sendable, _ options: QueryOptions, ownDatacenter: String = "") {
    self.query = query
    datacenter = options.datacenter == ownDatacenter ? "" : options.datacenter
    token = options.token
    scope = options.scope
    var hasher = Hasher()
    hasher.combine(ObjectIdentifier(type(of: query)))
    query.hash(into: &hasher)
    if !datacenter.isEmpty { hasher.combine(datacenter) }
    hasher.combine(token)
    if !scope.isDefault { hasher.combine(scope) }
    digest = hasher.finalize()
  }

  package static func == (a: CacheKey, b: CacheKey) -> Bool {
    a.digest == b.digest && a.datacenter == b.datacenter && a.token == b.token && a.scope == b.scope
      && isEqual(a.query, b.query)
  }

  private static func isEqual<Query: Equatable, Other: Equatable>(_ query: Query, _ other: Other) -> Bool {
    Query.self == Other.self && query == unsafeBitCast(other, to: Query.self)
  }

  package func hash(into hasher: inout Hasher) {
    hasher.combine(digest)
  }
}

/// How old a cached response may be, in seconds, for entries that are fetched on demand.
package struct CacheFreshness: Sendable, Equatable {
  /// Maximum age; nil for any, 0 to always fetch.
  package var maxAge: UInt64?
  /// Whether to fetch regardless of the age.
  package var mustRevalidate = false
  /// Maximum age of a response that is used if the servers are unreachable.
  package var staleIfError: UInt64 = 0

  package init() {}

  /// Whether a response of this age is acceptable.
  package func accepts(age: UInt64) -> Bool {
    if mustRevalidate || maxAge == 0 { return false }
    return age <= maxAge ?? .max
  }

  func acceptsAfterError(age: UInt64) -> Bool { staleIfError > 0 && age <= staleIfError }
}
