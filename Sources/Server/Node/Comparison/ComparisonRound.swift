import Model
import ProconsulComparison
import ProconsulKernel
import ProconsulRaft

/// One comparison of the servers' states, on the leader.
struct ComparisonRound: Sendable {
  private enum Reply: Sendable {
    case hashes(StateHashes)
    case skipped(reason: String)
  }

  /// Followers have this long to hash their state, plus twice the time that the leader took.
  private static let patience = Duration.seconds(3)
  private static let hashingMax = Duration.seconds(300)
  private static let pollInterval = Duration.milliseconds(50)

  let own: ComparedState
  let raft: RaftNode
  let members: MemberTable
  let ask: StateComparer.Ask?

  func run() async throws(ServerError) -> StateComparison {
    let configuration = raft.configuration.servers
    if let obstacle = obstacle(configuration) {
      var comparison = StateComparison()
      comparison.servers = configuration.servers.map { row(of: $0, .skipped, reason: obstacle) }
      return comparison
    }
    var request = ComparisonCommand()
    request.key = Bytes((0..<16).map { _ in UInt8.random(in: 0 ... .max) })
    let index = try await log(request)
    let replies = await replies(of: configuration.servers, at: index)
    var hashes: [ServerID: StateHashes] = [:]
    for case (let id, .hashes(let found)) in replies { hashes[id] = found }
    let ballots = configuration.servers.compactMap { server in
      hashes[server.id].map { StateVote.Ballot(server: server, tables: $0.tables, isSuspended: $0.isSuspended) }
    }
    let vote = StateVote(ballots, voters: configuration.voters.count)

    var comparison = StateComparison()
    comparison.index = index
    var announcement = ComparisonCommand()
    for server in configuration.servers {
      switch replies[server.id] {
      case .hashes(let found):
        let (status, tables) = vote.outcome(of: StateVote.Ballot(server: server, tables: found.tables))
        comparison.servers.append(row(of: server, status, tables: tables))
        guard vote.hasMajority, status == .differs || found.isSuspended else { continue }
        var verdict = ComparisonCommand.Verdict()
        verdict.process = found.process
        verdict.tables = tables
        announcement.verdicts.append(verdict)
      case .skipped(let reason): comparison.servers.append(row(of: server, .skipped, reason: reason))
      case nil: break
      }
    }
    if !announcement.verdicts.isEmpty { _ = try await log(announcement) }
    return comparison
  }

  /// Waits until the followers that differ have applied their verdict. Only then do they save their state before a
  /// snapshot replaces it.
  func suspendedServers(of comparison: StateComparison) async -> Set<ServerID> {
    let differing = Set(comparison.servers(.differs).map(\.id)).subtracting([raft.options.id])
    var suspended: Set<ServerID> = []
    for server in raft.configuration.servers.servers where differing.contains(server.id) {
      let reply = await reply(until: .now + Self.patience, when: \.isSuspended) { try await ask?(address(of: server)) }
      if case .hashes = reply { suspended.insert(server.id) }
    }
    return suspended
  }

  private func address(of server: RaftServer) -> String { members.server(id: server.id)?.rpcAddress ?? server.address }

  private func obstacle(_ configuration: RaftConfiguration) -> String? {
    if configuration.servers.count < 2 { return "it is the only server" }
    // A snapshot from Consul may differ from the state that our servers derive from the same log.
    return members.hasConsulServers ? "a server runs Consul" : nil
  }

  private func row(
    of server: RaftServer, _ status: StateComparison.Status, tables: [String] = [], reason: String = ""
  ) -> StateComparison.Server {
    var row = StateComparison.Server()
    row.id = server.id
    row.node = members.server(id: server.id)?.name ?? server.address
    row.status = status.rawValue
    row.tables = tables
    row.reason = reason
    return row
  }

  /// - Returns: the index of the entry.
  private func log(_ command: ComparisonCommand) async throws(ServerError) -> UInt64 {
    let result = await withCheckedContinuation { continuation in
      raft.propose(Command(command), among: members) { continuation.resume(returning: $0.map(\.index)) }
    }
    return try result.mapError { ServerError($0) }.get()
  }

  private func replies(of servers: [RaftServer], at index: UInt64) async -> [ServerID: Reply] {
    let start = ContinuousClock.now
    let isHashed = { @Sendable (hashes: StateHashes) in hashes.index == index }
    let ownReply = await reply(until: start + Self.hashingMax, when: isHashed) { own.hashes }
    let deadline = ContinuousClock.now + Self.patience + start.duration(to: .now) * 2
    return await withTaskGroup { group in
      for server in servers where server.id != raft.options.id {
        group.addTask {
          (server.id, await reply(until: deadline, when: isHashed) { try await ask?(address(of: server)) })
        }
      }
      return await group.reduce(into: [raft.options.id: ownReply]) { $0[$1.0] = $1.1 }
    }
  }

  private func reply(
    until deadline: ContinuousClock.Instant, when isReady: (StateHashes) -> Bool,
    _ fetch: () async throws -> StateHashes?
  ) async -> Reply {
    do {
      while ContinuousClock.now < deadline, let hashes = try await fetch() {
        guard hashes.build == own.hashes.build else { return .skipped(reason: "it runs another release") }
        if isReady(hashes) { return .hashes(hashes) }
        try await Task.sleep(for: Self.pollInterval)
      }
      return .skipped(reason: "it is behind the leader")
    } catch {
      return .skipped(reason: "it does not respond, or runs an earlier release: \(error)")
    }
  }
}
