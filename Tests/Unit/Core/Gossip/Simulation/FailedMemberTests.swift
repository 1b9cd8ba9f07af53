import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulGossip

/// The log lines and events for a failed member.
@Suite struct FailedMemberTests {
  /// The first node's log lines above debug level.
  private func lines(_ simulation: GossipSimulation) -> [String] {
    simulation.log.compactMap { line in
      let words = line.split(separator: " ", maxSplits: 2)
      return words[1] == "0" && !words[2].hasPrefix("debug") ? String(words[2]) : nil
    }
  }

  private func flaps(_ simulation: GossipSimulation) -> [String] {
    simulation.hosts[0].events.compactMap { if case .flapped(let member) = $0 { member.name } else { nil } }
  }

  @Test(arguments: Seeds.range(defaultCount: 4)) func theLogSaysEverythingOfAFailureOnce(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    try simulation.addCluster(3)
    try simulation.runUntilWhole()
    let before = lines(simulation).count
    simulation.crash(1)
    simulation.crash(2)
    simulation.run(.minutes(10))
    let told = lines(simulation).dropFirst(before)
    #expect(told.contains { $0.contains("EventMemberFailed: n1") }, "seed \(seed)")
    #expect(told.contains { $0.contains("attempting reconnect to n1") }, "seed \(seed)")
    #expect(Set(told).count == told.count, "seed \(seed): \(told)")
    simulation.run(.minutes(60))
    #expect(lines(simulation).count == before + told.count, "seed \(seed)")
  }

  @Test func theNextFailureIsReportedAgain() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(3)
    for round in 1...2 {
      _ = try #require(simulation.run(.minutes(2)) { simulation.isWhole() })
      simulation.crash(1)
      simulation.run(.minutes(10))
      #expect(lines(simulation).count { $0.contains("attempting reconnect to n1") } == round)
      try simulation.restart(1)
      simulation.join(1, [0], request: UInt64(round + 1))
    }
  }

  @Test(arguments: [(GoDuration.seconds(0), ["n1"]), (.seconds(120), [])])
  func aMemberThatRejoinsSoonAfterFailingIsFlapping(_ absence: GoDuration, _ flapping: [String]) throws {
    let simulation = GossipSimulation(seed: 1)
    // No other member notices the rejoin.
    try simulation.addCluster(3) { $0.reconnectInterval = .hours(1) }
    try simulation.runUntilWhole()
    simulation.crash(1)
    _ = try #require(simulation.run(.seconds(60)) { simulation.status(of: "n1", at: 0) == .failed })
    simulation.run(absence)
    try simulation.restart(1)
    simulation.join(1, [0], request: 2)
    _ = try #require(simulation.run(.seconds(20)) { simulation.isWhole() })
    #expect(flaps(simulation) == flapping)
  }

  @Test func aMemberThatLeftIsNotFlapping() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(3)
    try simulation.runUntilWhole()
    simulation.change(1) { $0.leave(simulation.now) }
    _ = try #require(simulation.run(.seconds(30)) { simulation.status(of: "n1", at: 0) == .left })
    try simulation.restart(1)
    simulation.join(1, [0], request: 2)
    _ = try #require(simulation.run(.seconds(20)) { simulation.isWhole() })
    #expect(flaps(simulation) == [])
  }
}
