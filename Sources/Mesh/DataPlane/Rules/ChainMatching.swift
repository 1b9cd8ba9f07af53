import Basics
import ProconsulProxySpec

/// What is known of a connection before anything is done with it.
struct Arrival {
  var source: IPAddress?
  /// Where it was going before it was redirected; nil if it was not.
  var destination: (address: IPAddress, port: Int)?
  var serverName = ""
}

/// A `ChainMatch` with its networks parsed.
struct ChainCondition {
  private let match: ChainMatch
  private let destinations: [CIDR]
  private let sources: [CIDR]

  init(_ match: ChainMatch) {
    func networks(_ texts: [String]) -> [CIDR] {
      texts.compactMap { text in CIDR(text) ?? IPAddress(text).map { CIDR($0, length: $0.isIPv4 ? 32 : 128) } }
    }
    (self.match, destinations, sources) = (match, networks(match.destinations), networks(match.sources))
  }

  /// How specific the condition is, by port, destination, server name and source; nil for a connection that does not meet it.
  func rank(_ arrival: Arrival) -> (Int, Int, Int, Int)? {
    func longest(_ networks: [CIDR], _ address: IPAddress?) -> Int? {
      address.flatMap { address in networks.lazy.filter { $0.contains(address) }.map(\.length).max() }
    }
    guard match.destinationPort == 0 || match.destinationPort == arrival.destination?.port,
      let destination = match.destinations.isEmpty ? -1 : longest(destinations, arrival.destination?.address),
      let name = match.serverNames.isEmpty
        ? -1 : match.serverNames.compactMap({ closeness(of: $0.asciiLowercased, to: arrival.serverName) }).max(),
      let source = match.sources.isEmpty ? -1 : longest(sources, arrival.source)
    else { return nil }
    return (match.destinationPort, destination, name, source)
  }
}
