import Basics
import Model
import ProconsulStore

/// Holds namespaces and partitions to the writes per second of their budgets. A pure core, which only the leader runs.
package struct WriteRates: Sendable {
  private var buckets: [Tenant: TokenBucket] = [:]

  package init() {}

  /// - Parameter now: monotonic nanoseconds.
  package mutating func admit(_ command: Command, in state: StateSnapshot, now: UInt64) throws(NamespaceRefusal) {
    // Most of them then belong to tenants that are gone.
    if buckets.count > 2 * (state.tables.namespaceRecords.count + state.tables.partitionRecords.count) { buckets = [:] }
    for (tenant, budget) in try state.tables.budgets(toWrite: command.writtenScopes) where budget.writesPerSecond > 0 {
      let rate = Double(budget.writesPerSecond)
      if buckets[tenant]?.rate != rate { buckets[tenant] = TokenBucket(rate: rate, now: now) }
      if buckets[tenant]?.take(now: now) == false { throw .overWriteRate(tenant, limit: budget.writesPerSecond) }
    }
  }
}
