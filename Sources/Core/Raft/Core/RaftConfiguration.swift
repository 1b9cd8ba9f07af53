/// The members of the cluster, as stored in a configuration entry.
package struct RaftConfiguration: Sendable, Equatable {
  package var servers: [RaftServer]

  package init(servers: [RaftServer] = []) { self.servers = servers }

  /// Servers that count towards the quorum.
  package var voters: [RaftServer] { servers.filter { $0.suffrage == .voter } }

  /// Number of voters that form a majority.
  package var quorum: Int { servers.reduce(0) { $0 + ($1.suffrage == .voter ? 1 : 0) } / 2 + 1 }

  package func server(_ id: ServerID) -> RaftServer? { servers.first { $0.id == id } }

  /// The member that sent a message. Older servers send no id and are identified by their address.
  func sender(of header: RaftHeader) -> RaftServer? {
    header.id.isEmpty ? servers.first { $0.address == header.address } : server(header.id)
  }

  package func isVoter(_ id: ServerID) -> Bool {
    servers.indices.contains { servers[$0].id == id && servers[$0].suffrage == .voter }
  }
}

/// One member.
package struct RaftServer: Sendable, Hashable {
  /// Numbers are those of the wire.
  package enum Suffrage: Int, Sendable {
    case voter = 0
    /// Receives the log but does not vote.
    case nonVoter = 1
    /// A legacy non-voter that is promoted automatically; treated as a non-voter.
    case staging = 2
  }

  package var id: ServerID
  package var address: ServerAddress
  package var suffrage: Suffrage

  package init(id: ServerID, address: ServerAddress, suffrage: Suffrage = .voter) {
    self.id = id
    self.address = address
    self.suffrage = suffrage
  }
}

/// A membership change, one server at a time (the dissertation, section 4.1).
package enum ConfigurationChange: Sendable, Equatable {
  /// Adds a voter, promotes a non-voter or updates a voter's address.
  case addVoter(id: ServerID, address: ServerAddress)
  /// Adds a non-voter or updates the address of a server; a voter stays a voter.
  case addNonVoter(id: ServerID, address: ServerAddress)
  case demoteVoter(id: ServerID)
  case removeServer(id: ServerID)
  /// Updates the addresses of any number of servers. Members and votes stay the same, so this is safe in one step, and the only
  /// way for two servers to swap addresses.
  case updateAddresses([ServerID: ServerAddress])
}

/// Why a membership change was refused.
package enum ConfigurationChangeError: Error, Sendable, Equatable, CustomStringConvertible {
  case changedSince(expected: LogIndex, latest: LogIndex)
  case emptyID
  case emptyAddress(id: ServerID)
  case duplicateID(ServerID)
  case duplicateAddress(ServerAddress)
  case noVoterLeft

  package var description: String {
    switch self {
    case .changedSince(let expected, let latest):
      "configuration changed since \(expected) (latest is \(latest))"
    case .emptyID: "empty ID in configuration"
    case .emptyAddress(let id): "empty address in configuration: server \"\(id)\""
    case .duplicateID(let id): "found duplicate ID in configuration: \(id)"
    case .duplicateAddress(let address): "found duplicate address in configuration: \(address)"
    case .noVoterLeft: "need at least one voter in configuration"
    }
  }
}

extension RaftConfiguration {
  /// The configuration after a change.
  /// - Throws: when the result would be invalid.
  func applying(_ change: ConfigurationChange) throws(ConfigurationChangeError) -> RaftConfiguration {
    var next = self
    switch change {
    case .addVoter(let id, let address):
      next.put(RaftServer(id: id, address: address, suffrage: .voter))
    case .addNonVoter(let id, let address):
      let suffrage: RaftServer.Suffrage = isVoter(id) ? .voter : .nonVoter
      next.put(RaftServer(id: id, address: address, suffrage: suffrage))
    case .demoteVoter(let id):
      for position in next.servers.indices where next.servers[position].id == id {
        next.servers[position].suffrage = .nonVoter
      }
    case .removeServer(let id):
      next.servers.removeAll { $0.id == id }
    case .updateAddresses(let addresses):
      for position in next.servers.indices {
        if let address = addresses[next.servers[position].id] { next.servers[position].address = address }
      }
    }
    try next.validate()
    return next
  }

  private mutating func put(_ server: RaftServer) {
    if let position = servers.firstIndex(where: { $0.id == server.id }) {
      servers[position] = server
    } else {
      servers.append(server)
    }
  }

  /// Checks that ids and addresses are present and unique, and that there is a voter.
  package func validate() throws(ConfigurationChangeError) {
    var ids = Set<ServerID>()
    var addresses = Set<ServerAddress>()
    var hasVoter = false
    for server in servers {
      if server.id.isEmpty { throw .emptyID }
      if server.address.isEmpty { throw .emptyAddress(id: server.id) }
      if !ids.insert(server.id).inserted { throw .duplicateID(server.id) }
      if !addresses.insert(server.address).inserted { throw .duplicateAddress(server.address) }
      if server.suffrage == .voter { hasVoter = true }
    }
    if !hasVoter { throw .noVoterLeft }
  }
}
