import Model
import ProconsulOperator
import ProconsulRaft

/// Which servers should vote, and the next steps towards that. A pure core without memory: a new leader comes to the same plan.
///
/// Without read replicas, zones and upgrades, that is every server.
struct VoterPlan: Sendable {
  typealias Server = AutopilotState.Server

  enum Step: Sendable, Equatable {
    case promote(ServerID)
    case demote(ServerID)
    case transferLeadership(to: ServerID)
  }

  /// The servers with their roles, and the progress of an upgrade.
  private(set) var state: AutopilotState
  private var wanted: [Server] = []
  private let usable: Set<ServerID>

  /// - Parameter usable: the servers that are fit to get a vote, or to keep theirs.
  init(_ state: AutopilotState, usable: Set<ServerID>, configuration: AutopilotConfiguration, expectedServers: Int) {
    self.state = state
    self.usable = usable
    let candidates = state.servers.filter { !$0.observation.isReadReplica }
    let upgrade = Upgrade(
      candidates, usable: usable, configuration: configuration, leastServers: expectedServers)
    guard let upgrade, upgrade.isUnderWay else {
      choose(from: candidates)
      self.state.upgrade = upgrade?.progress(steps, among: state.servers)
      return
    }
    if upgrade.isReady {
      choose(from: upgrade.newer)
    } else {
      // Newer servers vote early only where older ones are missing.
      let present = upgrade.older + upgrade.newer.filter(\.observation.isVoter)
      choose(from: present, reserve: upgrade.newer.filter { !$0.observation.isVoter }, seats: upgrade.leastVoters)
    }
    self.state.upgrade = upgrade.progress(steps, among: state.servers)
  }

  // MARK: Who should vote

  private mutating func choose(from servers: [Server]) {
    // A server that has just joined has no zone until its node is synced. If it counted as a voting seat, that seat
    // would go to another zone's standby.
    let seated = servers.filter { !$0.zone.isEmpty || isUsable($0) || $0.observation.isVoter }
    choose(from: servers, reserve: [], seats: seated.seats)
  }

  /// - Parameters:
  ///   - reserve: servers that vote only if the others cannot fill the seats.
  ///   - seats: how many voters there should be at least.
  private mutating func choose(from servers: [Server], reserve: [Server], seats: Int) {
    let ranked = (byPreference(servers) + byPreference(reserve)).filter { isUsable($0) || $0.observation.isVoter }
    // Failed voters without a zone stay until they are removed as dead.
    wanted = byPreference(servers).filter { $0.zone.isEmpty && (isUsable($0) || $0.observation.isVoter) }
    for server in ranked where isUsable(server) && !server.zone.isEmpty {
      if !wanted.contains(where: { $0.zone == server.zone }) { wanted.append(server) }
    }
    let first = wanted
    var seats = max(seats, wanted.count)
    // Fewer than three voters tolerate no failure, and an even number no more than one voter less.
    if ranked.contains(where: { !$0.zone.isEmpty }) { seats = max(seats, 3) | 1 }
    while wanted.count < seats, let extra = ranked.filter({ !isWanted($0) }).min(by: isBetterExtra) {
      wanted.append(extra)
    }
    for (position, server) in state.servers.enumerated() { state.servers[position].role = role(of: server, first) }
  }

  private func role(of server: Server, _ first: [Server]) -> ServerRole {
    if server.observation.isReadReplica { return .readReplica }
    if server.zone.isEmpty { return .voter }
    guard isWanted(server) else { return .zoneStandby }
    let zoneVoter = first.first { $0.zone == server.zone } ?? wanted.first { $0.zone == server.zone }
    return zoneVoter?.id == server.id ? .zoneVoter : .zoneExtraVoter
  }

  /// The leader, then voters, so that as little as possible changes.
  private func byPreference(_ servers: [Server]) -> [Server] {
    func rank(_ server: Server) -> Int { server.isLeader ? 0 : server.observation.isVoter ? 1 : 2 }
    return servers.sorted { (rank($0), $0.id) < (rank($1), $1.id) }
  }

  /// Usable servers first, and among them those of the zones with the fewest voters.
  private func isBetterExtra(_ one: Server, than other: Server) -> Bool {
    func cost(_ server: Server) -> (Int, Int, Int) {
      (isUsable(server) ? 0 : 1, wanted.count { $0.zone == server.zone }, server.observation.isVoter ? 0 : 1)
    }
    return cost(one) < cost(other)
  }

  private func isUsable(_ server: Server) -> Bool { usable.contains(server.id) }
  private func isWanted(_ server: Server) -> Bool { wanted.contains { $0.id == server.id } }

  // MARK: Steps

  /// Votes are given before any is taken away, and taken away one at a time, the leader's last.
  var steps: [Step] {
    let promotions = wanted.filter { !$0.observation.isVoter }
    guard promotions.isEmpty else { return promotions.map { .promote($0.id) } }
    let surplus = state.servers.filter { $0.observation.isVoter && !isWanted($0) }
    guard let server = surplus.first(where: { !$0.isHealthy }) ?? byPreference(surplus).last, canSpare(server) else {
      return []
    }
    guard server.isLeader else { return [.demote(server.id)] }
    return wanted.first.map { [.transferLeadership(to: $0.id)] } ?? []
  }

  /// A healthy voter is needed while one of those that should stay is not healthy.
  private func canSpare(_ server: Server) -> Bool {
    let rest = state.servers.filter { $0.observation.isVoter && $0.id != server.id }
    guard rest.count(where: \.isHealthy) > rest.count / 2 else { return false }
    return !server.isHealthy || wanted.allSatisfy(\.isHealthy)
  }
}

extension AutopilotState.Server {
  var id: ServerID { observation.id }
  var zone: String { observation.zone }
}

extension [AutopilotState.Server] {
  /// How many of these servers would vote: one of each zone, and all without a zone.
  var seats: Int { Set(map(\.zone)).subtracting([""]).count + count { $0.zone.isEmpty } }
}
