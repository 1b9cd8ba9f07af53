import Synchronization

@testable import ProconsulRaft

extension SimulatedCluster {
  /// Damages the disks of one server, several or all, running or not, as far as the guarantee allows.
  mutating func damageDisks() throws {
    let count = Bool.random(using: &random) ? 1 : Int.random(in: 1...servers.count, using: &random)
    let victims = servers.shuffled(using: &random).prefix(count)
    if Int.random(in: 0..<4, using: &random) == 0 { losePowerEverywhere() }
    for server in victims {
      if server.isRunning, Int.random(in: 0..<3, using: &random) > 0 { kill(server) }
      try damage(server)
    }
  }

  private mutating func damage(_ server: SimulatedServer<Machine>) throws {
    guard let fault = DiskFault.allCases.randomElement(using: &random), !server.disk.isCrashed else { return }
    let unlinks = fault.deletes && server.isRunning
    // Later entries would have no copy either.
    if unlinks, running.contains(where: { $0 !== server && $0.unlinkedInLife == $0.life }) { return }
    var state = server.disk.state.withLock { $0 }
    let before = try DiskSurvey(state)
    guard let description = state.suffer(fault, using: &random) else { return }
    // A server that runs may be about to delete what it has salvaged.
    let after = try DiskSurvey(state, withSalvage: !server.isRunning)
    // Two faults can erase both the end of the log and every sign of it.
    guard after.evidence >= before.evidence else { return }
    let surveys = try voters.map { other in
      other === server ? after : try DiskSurvey(other.disk.state.withLock { $0 }, withSalvage: !other.isRunning)
    }
    guard keepsACopy(of: before, in: surveys) else { return }
    server.disk.state.withLock { $0 = state }
    server.hasBeenDamaged = true
    if unlinks { server.unlinkedInLife = server.life }
    damages.append("step \(step), \(server.id)\(server.isRunning ? " (running)" : ""): \(description)")
  }

  /// The servers that vote in the last committed configuration, and in each later one that is on some disk.
  private var voters: [SimulatedServer<Machine>] {
    let committed = checker.state.withLock {
      $0.committed.values.filter { $0.kind == .configuration }.max { $0.index < $1.index }
    }
    let later = servers.flatMap(\.storedConfigurations).filter { $0.index > committed?.index ?? 0 }.map(\.data)
    let configurations = ((committed.map { [$0.data] } ?? []) + later).compactMap {
      try? RaftConfiguration(decoding: $0)
    }
    return servers.filter { server in configurations.allSatisfy { $0.isVoter(server.id) } }
  }

  /// Whether the servers wait for an entry that only ever went to a deleted file. It was not acknowledged, but they cannot know.
  var waitsForEntryWithoutCopy: Bool {
    guard servers.contains(where: { $0.unlinkedInLife != nil }),
      let lost = servers.compactMap({ $0.replica?.core.lostEntries }).first
    else { return false }
    let stored = servers.flatMap { (try? DiskSurvey($0.disk.state.withLock { $0 }))?.entries ?? [] }
    return lost.lowerBound > checker.state.withLock { $0.lastCommitted }
      && !stored.contains { $0.index == lost.lowerBound }
  }

  /// Whether each entry that is committed, or that was on the damaged disk, is still in some log or snapshot.
  private func keepsACopy(of before: DiskSurvey, in surveys: [DiskSurvey]) -> Bool {
    let covered = surveys.map(\.snapshot).max() ?? 0
    let committed = checker.state.withLock { $0.committed.values.map { LogPosition(index: $0.index, term: $0.term) } }
    return (committed + before.entries).allSatisfy { entry in
      entry.index <= covered || surveys.contains { $0.entries.contains(entry) }
    }
  }
}

extension RaftCore {
  var lossSummary: String {
    guard let loss = hardState.loss else { return "" }
    func text(_ position: LogPosition) -> String { position == .unknown ? "?" : "\(position.term):\(position.index)" }
    let runs = (log.entryRuns + salvaged).map {
      "\($0.previousTerm.map(String.init) ?? "?")>\($0.term):\($0.first)-\($0.last)"
    }
    return "had \(text(loss.certain)) to \(text(loss.possible)), votes lost: \(loss.includesVotes), offers \(runs), "
      + "knows \(knownCommitIndex), misses \(lostEntries?.description ?? "none")"
  }
}
