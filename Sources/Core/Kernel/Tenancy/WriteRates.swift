import Basics
import Model
import ProconsulStore

/// Each class of writes has the rate of the budget to itself, so a flood of one cannot hold up the others.
package enum RateClass: Sendable, Hashable {
  case ordinary
  /// A check recovers, maintenance begins, a semaphore is released, or a transaction does what would be relief on its own.
  case health
  /// A token, a policy, a role or an intention is changed, or former values are purged.
  case permissions
  /// Removes, releases or fails something that exists. It has no limit, since a limited write must undo it before it can be repeated.
  case relief

}

/// Holds namespaces and partitions to the writes per second of their budgets. A pure core, which only the leader runs.
package struct WriteRates: Sendable {
  private struct Account {
    var buckets: [RateClass: TokenBucket] = [:]
    /// In monotonic nanoseconds.
    var lastRefusal: UInt64?
  }

  /// Writes per second for the other classes than `ordinary`, since a cure may take several in a row.
  private static let cureRateMin = 20

  private var accounts: [Tenant: Account] = [:]

  package init() {}

  /// - Parameter now: monotonic nanoseconds.
  package mutating func admit(_ command: Command, in state: StateSnapshot, now: UInt64) throws(NamespaceRefusal) {
    // Most of them then belong to tenants that are gone.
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

  /// The tenants that were refused a write within the last minute.
  package func throttled(now: UInt64) -> [Tenant] {
    accounts.filter { $0.value.lastRefusal.map { now < $0 + 60_000_000_000 } ?? false }.map(\.key)
  }
}
