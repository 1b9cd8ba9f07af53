import Model
import ProconsulBaseSubjects
package import ProconsulStore

/// Counts the instances of each service that are not critical. A service that has left the catalog counts as 0 for a while, so
/// that an alert can fire.
package struct ServiceCensus: Sendable {
  /// Seconds.
  static let memory: Int64 = 15 * 60

  private var lastSeen: [String: Int64] = [:]

  package init() {}

  /// - Parameter now: seconds.
  package mutating func take(_ state: StateSnapshot, now: Int64) -> [String: Int] {
    for service in state.services().value { lastSeen[service.name] = now }
    lastSeen = lastSeen.filter { now - $0.value <= Self.memory }
    return lastSeen.keys.reduce(into: [:]) { counts, name in
      counts[name] = state.healthServiceNodes(name).value.count { $0.checks.areHealthy(onlyPassing: false) }
    }
  }
}
