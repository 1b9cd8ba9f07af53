import Model
import ProconsulProxySpec

/// Builds the outbound listener of a transparent proxy. Envoy rejects two chains with the same match, so an address
/// belongs to the first chain that claims it.
struct OutboundListener {
  private var chains: [OutboundChain] = []
  private var taken: Set<String> = []
  private var readsServerName = false

  mutating func add(_ wanted: OutboundChain) {
    let free = wanted.claims.indices.filter { taken.insert(wanted.claims[$0]).inserted }
    if free.isEmpty { return }
    if free.count == wanted.claims.count { return chains.append(wanted) }
    var filterChain = wanted.filterChain
    filterChain.match.destinations = free.map { filterChain.match.destinations[$0] }
    chains.append(OutboundChain(filterChain))
  }

  /// - Parameter host: the SNI to match; nil matches all connections to the port.
  mutating func add(_ filterChain: ListenerChain, host: String?, port: Int) {
    guard taken.insert("\(host ?? ""):\(port)").inserted else { return }
    var filterChain = filterChain
    filterChain.match.serverNames = host.map { [$0] } ?? []
    filterChain.match.destinationPort = port
    chains.append(OutboundChain(filterChain))
    if host != nil { readsServerName = true }
  }

  /// The listener to which connections are redirected; nil if it would have no chains.
  ///
  /// - Parameters:
  ///   - rest: handles connections to other destinations; nil closes them.
  ///   - mayBeEnvoy: false if the proxy is known to be the built-in one.
  func listener(port: Int, rest: ListenerChain?, mayBeEnvoy: Bool) -> ProxyListener? {
    // Once a port matches, Envoy ignores the chains without a port, so those are repeated for each port. The built-in
    // proxy ignores them only if the address matches too.
    let hiding = chains.lazy.map { $0.filterChain.match }.filter { mayBeEnvoy || $0.destinations.isEmpty }
    let ports = Set(hiding.map(\.destinationPort).filter { $0 != 0 }).sorted()
    var all = chains
    for chain in chains where !ports.isEmpty && chain.filterChain.match.destinationPort == 0 {
      for port in ports {
        var copy = chain.filterChain
        copy.match.destinationPort = port
        copy.match.destinations.removeAll { taken.contains("\($0):\(port)") }
        if !copy.match.destinations.isEmpty { all.append(OutboundChain(copy)) }
      }
    }
    var listener = ProxyListener("outbound_listener", "127.0.0.1", port, .outbound)
    listener.isRedirected = true
    listener.readsServerName = readsServerName
    // The order must be stable, since a change would drain connections.
    listener.chains = all.sorted { $0.order < $1.order }.map { $0.filterChain }
    listener.defaultChain = rest
    return listener.chains.isEmpty && rest == nil ? nil : listener
  }
}

/// A filter chain of the outbound listener. A class, because thousands are sorted whenever one is added.
final class OutboundChain: Sendable {
  fileprivate let filterChain: ListenerChain
  /// Each of the chain's destinations, including the port.
  fileprivate let claims: [String]
  fileprivate let order: String

  fileprivate init(_ filterChain: ListenerChain) {
    let match = filterChain.match
    self.filterChain = filterChain
    claims = match.destinations.map { "\($0):\(match.destinationPort)" }
    order = (match.destinations + match.serverNames + [String(match.destinationPort)]).joined(separator: " ")
  }

  /// - Parameter port: 0 for all.
  convenience init(_ filterChain: ListenerChain, to addresses: [String], port: Int = 0) {
    var filterChain = filterChain
    filterChain.match.destinations = addresses.compactMap { IPAddress($0) }.map { "\($0)/\($0.isIPv4 ? 32 : 128)" }
      .sorted()
    filterChain.match.destinationPort = port
    self.init(filterChain)
  }
}
