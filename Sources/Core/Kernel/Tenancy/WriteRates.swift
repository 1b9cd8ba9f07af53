import Basics
import Model
package import ProconsulStore

/// Holds namespaces to the writes per second of their budgets. A pure core, which only the leader runs.
package struct WriteRates: Sendable {
  private var buckets: [Scope: TokenBucket] = [:]

  package init() {}

  /// - Parameter now: monotonic nanoseconds.
  package mutating func admit(_ command: Command, in state: StateSnapshot, now: UInt64) throws(NamespaceRefusal) {
    if buckets.count > 2 * state.tables.namespaceRecords.count {
      buckets = buckets.filter { state.tables.contains($0.key) }
    }
    for scope in command.writtenScopes {
      let limit = try state.tables.writableNamespace(scope).budget?.writesPerSecond ?? 0
      guard limit > 0 else { continue }
      if buckets[scope]?.rate != Double(limit) { buckets[scope] = TokenBucket(rate: Double(limit), now: now) }
      if buckets[scope]?.take(now: now) == false { throw .overWriteRate(scope, limit: limit) }
    }
  }
}
