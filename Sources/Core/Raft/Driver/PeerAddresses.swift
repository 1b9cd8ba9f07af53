/// The addresses of the other servers. A leader keeps them in the configuration, but if all servers restart with new addresses,
/// there is no leader to update it. So the latest address counts, whether from the server itself or from gossip; if the server
/// is not there, the next known address is tried. A pure core.
package struct PeerAddresses: Sendable {
  private struct Place {
    /// The address in the server's own requests.
    var announced: ServerAddress?
    /// The address in gossip.
    var gossiped: ServerAddress?
    /// Whichever of the two changed last.
    var newest: ServerAddress?
    /// Addresses where the server did not respond since the last reset.
    var unreachable: Set<ServerAddress> = []

    mutating func learn(_ address: ServerAddress) {
      newest = address
      unreachable.remove(address)
    }
  }

  private let own: ServerAddress
  private var places: [ServerID: Place] = [:]

  /// - Parameter own: this server's address, which no other server can have, whatever the configuration says.
  package init(own: ServerAddress) { self.own = own }

  /// A server sent a request that names its address.
  package mutating func heard(_ id: ServerID, at address: ServerAddress) {
    guard !id.isEmpty, !address.isEmpty else { return }
    var place = places[id] ?? Place()
    if place.announced != address || place.unreachable.contains(address) { place.learn(address) }
    place.announced = address
    places[id] = place
  }

  /// The address to try next; nil if none is known.
  ///
  /// - Parameters:
  ///   - server: the server's entry in the configuration.
  ///   - gossiped: its address in gossip.
  package mutating func address(of server: RaftServer, told gossiped: ServerAddress?) -> ServerAddress? {
    var place = places[server.id] ?? Place()
    if let gossiped, gossiped != place.gossiped {
      place.gossiped = gossiped
      place.learn(gossiped)
    }
    let known = [place.newest, place.gossiped, place.announced, server.address].compactMap { $0 }.filter {
      $0 != own && !$0.isEmpty
    }
    var chosen = known.first { !place.unreachable.contains($0) }
    if chosen == nil {
      place.unreachable = []
      chosen = known.first
    }
    places[server.id] = place
    return chosen
  }

  /// The server did not respond at this address, or another one did.
  package mutating func missed(_ id: ServerID, at address: ServerAddress) {
    places[id, default: Place()].unreachable.insert(address)
  }

  /// The server responded at this address.
  package mutating func found(_ id: ServerID, at address: ServerAddress) {
    guard places[id]?.unreachable.contains(address) == true else { return }
    places[id]?.unreachable.remove(address)
  }
}
