import Basics
import Model
import ProconsulStore

/// A class of writes. Each class gets the quota's full write rate, so a flood of writes in one class cannot block the
/// others.
package enum RateClass: Sendable, Hashable {
  case ordinary
  /// A check recovers, maintenance begins, a semaphore is released, or a transaction contains operations that would
  /// count as `relief` on their own.
  case health
  /// A token, a policy, a role or an intention is changed, or former values are purged.
  case permissions
  /// Removes, releases or fails something that exists. This class is unlimited, because such a write can be repeated
  /// only after a rate-limited write has undone it.
  case relief

}

/// Enforces the write rates in the quotas of namespaces and partitions. Only the leader uses it. It performs no I/O.
package struct WriteRates: Sendable {
  private struct Account {
    var buckets: [RateClass: TokenBucket] = [:]
    /// When a write was last rejected, in monotonic nanoseconds.
    var lastRefusal: UInt64?
  }

  /// The minimum writes per second for classes other than `ordinary`, since fixing a problem may take several writes in
  /// a row.
  private static let cureRateMin = 20

  private var accounts: [Tenant: Account] = [:]

  package init() {}

  /// - Parameter now: monotonic nanoseconds.
  package mutating func admit(_ command: Command, in state: StateSnapshot, now: UInt64) throws(NamespaceRefusal) {
    // Most accounts then belong to deleted tenants.
    if accounts.count > 2 * (state.tables.namespaceRecords.count + state.tables.partitionRecords.count) {
      accounts = [:]
    }
    let limited = try state.tables.budgets(toWrite: command.writtenScopes).filter { $0.budget.writesPerSecond > 0 }
    if limited.isEmpty { return }
    let kind = command.body.rateClass(in: state.in(command.scope))
    for (tenant, budget) in limited where kind != .relief {
      let rate = Double(kind == .ordinary ? budget.writesPerSecond : max(budget.writesPerSecond, Self.cureRateMin))
      if accounts[tenant]?.buckets[kind]?.rate != rate {
        accounts[tenant, default: Account()].buckets[kind] = TokenBucket(rate: rate, now: now)
      }
      guard accounts[tenant]?.buckets[kind]?.take(now: now) == false else { continue }
      accounts[tenant]?.lastRefusal = now
      throw .overWriteRate(tenant, limit: budget.writesPerSecond)
    }
  }

  /// The tenants that had a write rejected within the last minute.
  package func throttled(now: UInt64) -> [Tenant] {
    accounts.filter { $0.value.lastRefusal.map { now < $0 + 60_000_000_000 } ?? false }.map(\.key)
  }
}
