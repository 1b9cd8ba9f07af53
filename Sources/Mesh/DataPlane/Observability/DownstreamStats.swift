import ProconsulProxySpec

/// One worker's counters for its listeners and filter chains. They survive changes of the configuration. What is open at the
/// moment is counted only when the metrics are read.
final class DownstreamStats {
  /// Chains with the same label share their counters.
  struct Chain: Hashable {
    let label: String
    let isTCP: Bool

    init(_ chain: FilterChain) {
      label = chain.settings.label
      isTCP = chain.isTCP
    }
  }

  struct ListenerCounts {
    var accepted = 0
    /// Because of `max_inbound_connections`.
    var overLimit = 0
  }

  var listeners: [ListenAddress: ListenerCounts] = [:]
  private(set) var chains: [Chain: TrafficStats] = [:]

  /// Adds the counters of new listeners and chains, and forgets those of removed ones.
  func follow(_ current: [ListenAddress: Listener]) {
    listeners = Dictionary(uniqueKeysWithValues: current.keys.map { ($0, listeners[$0] ?? ListenerCounts()) })
    let keys = Set(current.values.flatMap(\.allChains).map(Chain.init))
    chains = Dictionary(uniqueKeysWithValues: keys.map { ($0, chains[$0] ?? TrafficStats()) })
  }
}
