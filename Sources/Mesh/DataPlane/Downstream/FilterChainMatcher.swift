import Basics
import ProconsulProxySpec

/// A `ChainMatch` with its networks parsed.
struct FilterChainMatcher {
  /// How specifically a chain matches. Earlier criteria outrank later ones.
  struct Specificity: Comparable {
    var port: Int
    var destination: Int
    var serverName: Int
    var source: Int

    static func < (a: Self, b: Self) -> Bool {
      (a.port, a.destination, a.serverName, a.source) < (b.port, b.destination, b.serverName, b.source)
    }
  }

  /// The score of a criterion that the chain does not use.
  private static let unspecified = -1

  private let match: ChainMatch
  private let destinations: [CIDR]
  private let sources: [CIDR]

  init(_ match: ChainMatch) {
    self.match = match
    destinations = match.destinations.compactMap(Self.network)
    sources = match.sources.compactMap(Self.network)
  }

  private static func network(_ string: String) -> CIDR? {
    CIDR(string) ?? IPAddress(string).map { CIDR($0, length: $0.isIPv4 ? 32 : 128) }
  }

  /// Nil if a connection with this SNI does not match.
  func specificity(for info: ConnectionInfo, serverName: String) -> Specificity? {
    guard match.destinationPort == 0 || match.destinationPort == info.originalDestination?.port,
      let destination = destinationScore(info.originalDestination?.address),
      let name = serverNameScore(serverName),
      let source = sourceScore(info.sourceIP)
    else { return nil }
    return Specificity(port: match.destinationPort, destination: destination, serverName: name, source: source)
  }

  private func destinationScore(_ address: IPAddress?) -> Int? {
    match.destinations.isEmpty ? Self.unspecified : Self.longestPrefix(in: destinations, containing: address)
  }

  private func sourceScore(_ address: IPAddress?) -> Int? {
    match.sources.isEmpty ? Self.unspecified : Self.longestPrefix(in: sources, containing: address)
  }

  private func serverNameScore(_ name: String) -> Int? {
    if match.serverNames.isEmpty { return Self.unspecified }
    return match.serverNames.compactMap { domainSpecificity(of: $0.asciiLowercased, for: name) }.max()
  }

  private static func longestPrefix(in networks: [CIDR], containing address: IPAddress?) -> Int? {
    guard let address else { return nil }
    return networks.lazy.filter { $0.contains(address) }.map(\.length).max()
  }
}
