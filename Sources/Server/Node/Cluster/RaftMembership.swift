import Model
import ProconsulRaft

/// Determines how the leader has to change the Raft configuration when servers join, move or leave. A pure core.
struct RaftMembership: Sendable {
  /// The leader.
  let ownID: ServerID
  let configuration: RaftConfiguration
  /// Servers that responded to the leader recently, whatever gossip says.
  var heard: Set<ServerID> = []
  /// Servers that may have just failed or store no entries, and so must not be counted on for a quorum.
  var silent: Set<ServerID> = []

  /// The next change that brings the configuration closer to the live servers and their addresses; nil if it matches.
  ///
  /// - Parameter servers: all servers of the pool, including this one.
  func nextChange(among servers: [ServerMember]) -> ConfigurationChange? {
    let present = Self.present(servers)
    for server in servers where server.status == .left {
      if let change = removal(of: server, present) { return change }
    }
    return addressUpdate(present) ?? addition(present, among: servers)
  }

  /// Whether a change has to wait: the address of a new server belongs to another one, or the quorum needs a server that left.
  func isBlocked(among servers: [ServerMember]) -> Bool {
    servers.contains { $0.status == .left && isNeededForQuorum($0.id) }
      || Self.present(servers).values.contains { server in
        configuration.server(server.id) == nil && configuration.servers.contains { $0.address == server.rpcAddress }
      }
  }

  /// The change after a server has left or was reaped.
  func change(afterLeaving server: ServerMember, among servers: [ServerMember]) -> ConfigurationChange? {
    removal(of: server, Self.present(servers))
  }

  private static func present(_ servers: [ServerMember]) -> [ServerID: ServerMember] {
    let alive = servers.filter { $0.status == .alive && !$0.id.isEmpty }
    return Dictionary(alive.map { ($0.id, $0) }, uniquingKeysWith: { first, _ in first })
  }

  /// A renamed server has not left.
  private func removal(of server: ServerMember, _ present: [ServerID: ServerMember]) -> ConfigurationChange? {
    guard server.id != ownID, present[server.id] == nil, configuration.server(server.id) != nil else { return nil }
    return isNeededForQuorum(server.id) ? nil : .removeServer(id: server.id)
  }

  /// A server that leaves while another one is down keeps its vote, so that starting it again restores the quorum. Its removal
  /// could not be committed, and only the server that is down could end the outage.
  private func isNeededForQuorum(_ id: ServerID) -> Bool {
    let others = configuration.servers.filter { $0.suffrage == .voter && $0.id != id }
    return configuration.isVoter(id) && others.count { !silent.contains($0.id) } <= others.count / 2
  }

  /// Updates the addresses of all moved servers, including this one, at once: two of them may have swapped addresses.
  ///
  /// No server loses its vote. An absent server stays in the configuration; if another one has taken its address, it gets an
  /// address that has become free until its new one is known, since addresses must be unique.
  private func addressUpdate(_ present: [ServerID: ServerMember]) -> ConfigurationChange? {
    // If gossip reports two servers at one address, one of them is gone, and gossip will soon know which.
    let claims = Dictionary(grouping: present.values, by: \.rpcAddress)
    var addresses: [ServerID: ServerAddress] = [:]
    for entry in configuration.servers {
      guard let address = present[entry.id]?.rpcAddress, claims[address]?.count == 1 else { continue }
      addresses[entry.id] = address
    }
    let taken = Set(addresses.values)
    let rest = configuration.servers.filter { addresses[$0.id] == nil }
    let kept = Set(rest.map(\.address)).subtracting(taken)
    var free = configuration.servers.map(\.address).filter { !taken.contains($0) && !kept.contains($0) }[...]
    for entry in rest where taken.contains(entry.address) { addresses[entry.id] = free.popFirst() }
    let changed = addresses.filter { configuration.server($0.key)?.address != $0.value }
    return changed.isEmpty ? nil : .updateAddresses(changed)
  }

  /// A new server is added as a non-voter; autopilot promotes it once it is stable.
  private func addition(
    _ present: [ServerID: ServerMember], among servers: [ServerMember]
  ) -> ConfigurationChange? {
    for server in present.values.sorted(by: { $0.id < $1.id }) where configuration.server(server.id) == nil {
      // Two servers with `bootstrap` set must not join the same cluster.
      if server.bootstraps, servers.contains(where: { $0.bootstraps && $0.id != server.id }) { continue }
      guard let holder = configuration.servers.first(where: { $0.address == server.rpcAddress }) else {
        return .addNonVoter(id: server.id, address: server.rpcAddress)
      }
      // The address belonged to another server. It is removed, unless it is known to be alive: then its address is updated
      // first.
      if holder.id != ownID, present[holder.id] == nil, !heard.contains(holder.id) {
        return .removeServer(id: holder.id)
      }
    }
    return nil
  }
}
