import Model
import ProconsulProxySpec

/// Builds the outbound listener of a transparent proxy. Envoy rejects two chains with the same match, so an address
/// belongs to the first chain that claims it.
struct OutboundListener {
  private var chains: [ListenerChain] = []
  private var taken: Set<String> = []
  private var readsServerName = false

  /// - Parameter port: 0 for all.
  mutating func add(_ filterChain: ListenerChain, to addresses: [String], port: Int = 0) {
    let networks = addresses.compactMap { IPAddress($0) }.map { "\($0)/\($0.isIPv4 ? 32 : 128)" }.sorted()
    var filterChain = filterChain
    filterChain.match.destinations = networks.filter { taken.insert("\($0):\(port)").inserted }
    filterChain.match.destinationPort = port
    if !filterChain.match.destinations.isEmpty { chains.append(filterChain) }
  }

  /// - Parameter host: the SNI to match; nil matches all connections to the port.
  mutating func add(_ filterChain: ListenerChain, host: String?, port: Int) {
    guard taken.insert("\(host ?? ""):\(port)").inserted else { return }
    var filterChain = filterChain
    filterChain.match.serverNames = host.map { [$0] } ?? []
    filterChain.match.destinationPort = port
    chains.append(filterChain)
    if host != nil { readsServerName = true }
  }

  /// The listener to which connections are redirected; nil if it would have no chains.
  ///
  /// - Parameter rest: handles connections to other destinations; nil closes them.
  func listener(port: Int, rest: ListenerChain?) -> ProxyListener? {
    // Once a port matches, Envoy ignores the chains without a port, so those are repeated for each port.
    let ports = Set(chains.map(\.match.destinationPort)).subtracting([0]).sorted()
    let repeated = chains.filter { $0.match.destinationPort == 0 }.flatMap { chain in
      ports.compactMap { port -> ListenerChain? in
        var copy = chain
        copy.match.destinationPort = port
        copy.match.destinations.removeAll { taken.contains("\($0):\(port)") }
        return copy.match.destinations.isEmpty ? nil : copy
      }
    }
    var listener = ProxyListener("outbound_listener", "127.0.0.1", port, .outbound)
    listener.isRedirected = true
    listener.readsServerName = readsServerName
    // The order must be stable, since a change would drain connections.
    let all = chains + repeated
    let order = all.map(\.match.order)
    listener.chains = all.indices.sorted { order[$0] < order[$1] }.map { all[$0] }
    listener.defaultChain = rest
    return listener.chains.isEmpty && rest == nil ? nil : listener
  }
}

extension ChainMatch {
  fileprivate var order: String { (destinations + serverNames + [String(destinationPort)]).joined(separator: " ") }
}
