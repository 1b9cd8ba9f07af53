import Model
import ProconsulProxySpec

/// The listener of a transparent proxy for connections that its service opens, chain by chain. Envoy takes no two chains with
/// the same match, so an address belongs to the first that asks for it.
struct OutboundListener {
  private var chains: [ListenerChain] = []
  private var taken: Set<String> = []
  private var readsServerName = false

  /// - Parameter port: 0 for all.
  mutating func add(_ way: ListenerChain, to addresses: [String], port: Int = 0) {
    let networks = addresses.compactMap { IPAddress($0) }.map { "\($0)/\($0.isIPv4 ? 32 : 128)" }.sorted()
    var way = way
    way.match.destinations = networks.filter { taken.insert("\($0):\(port)").inserted }
    way.match.destinationPort = port
    if !way.match.destinations.isEmpty { chains.append(way) }
  }

  /// - Parameter host: which server is asked for when TLS begins; nil for everybody who goes to the port.
  mutating func add(_ way: ListenerChain, host: String?, port: Int) {
    guard taken.insert("\(host ?? ""):\(port)").inserted else { return }
    var way = way
    way.match.serverNames = host.map { [$0] } ?? []
    way.match.destinationPort = port
    chains.append(way)
    if host != nil { readsServerName = true }
  }

  /// The listener to which connections are redirected; nil where it would have nothing to do.
  ///
  /// - Parameter rest: what happens to connections to anybody else; nil closes them.
  func listener(port: Int, rest: ListenerChain?) -> ProxyListener? {
    // A proxy that has chains for a port looks at no others.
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
    // The same order each time: another one would close connections.
    listener.chains = (chains + repeated).sorted { $0.match.order < $1.match.order }
    listener.defaultChain = rest
    return listener.chains.isEmpty && rest == nil ? nil : listener
  }
}

extension ChainMatch {
  fileprivate var order: String { (destinations + serverNames + [String(destinationPort)]).joined(separator: " ") }
}
