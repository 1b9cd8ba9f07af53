import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulGossip

/// What happens when every copy of an alive message is lost. The periodic push/pull never runs in these tests.
@Suite struct LostAnnouncementTests {
  private func cluster(_ seed: UInt64) throws -> GossipSimulation {
    let simulation = GossipSimulation(seed: seed)
    // Each node joins all earlier nodes, so that forming the cluster needs no catch-up, which would delay the next one.
    for index in 0..<5 {
      simulation.join(try simulation.add(nil, Self.withoutPeriodicRepairs), Array(0..<index))
      try simulation.runUntilWhole()
    }
    simulation.run(.seconds(5))
    return simulation
  }

  private static func withoutPeriodicRepairs(_ settings: inout GossipSettings) {
    settings.pushPullInterval = .hours(1)
    settings.reconnectInterval = .hours(1)
  }

  /// Joins over TCP while all datagrams are lost, until the announcements are no longer retransmitted.
  private func joinUnheard(_ index: Int, in simulation: GossipSimulation) {
    simulation.faults.loss = 1
    simulation.join(index, [0], request: 2)
    simulation.run(.seconds(1))
    simulation.faults.loss = 0
  }

  private func catchUps(_ simulation: GossipSimulation, at index: Int) -> Int {
    simulation.log.count { $0.split(separator: " ")[1] == "\(index)" && $0.contains("is not a live member") }
  }

  @Test(arguments: Seeds.range(defaultCount: 8)) func aNewMemberBecomesKnownThroughItsPings(_ seed: UInt64) throws {
    let simulation = try cluster(seed)
    joinUnheard(try simulation.add(nil, Self.withoutPeriodicRepairs), in: simulation)
    #expect(simulation.status(of: "n5", at: 1) == nil, "seed \(seed)")
    #expect(simulation.run(.seconds(20)) { simulation.isWhole() } != nil, "seed \(seed)")
  }

  @Test(arguments: Seeds.range(defaultCount: 8))
  func aRestartedMemberWhoseRefutationWasLostIsAliveAgain(_ seed: UInt64) throws {
    let simulation = try cluster(seed)
    simulation.crash(4)
    _ = try #require(
      simulation.run(.minutes(1)) { (0..<4).allSatisfy { simulation.status(of: "n4", at: $0) == .failed } })
    simulation.run(.seconds(2))
    try simulation.restart(4)
    joinUnheard(4, in: simulation)
    #expect(simulation.status(of: "n4", at: 1) == .failed, "seed \(seed)")
    #expect(simulation.run(.seconds(20)) { simulation.isWhole() } != nil, "seed \(seed)")
  }

  @Test func aNodeThatIsRefusedCausesAtMostTwoPushPullsPerInterval() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.add()
    try simulation.add(refusal: { members in members.contains { $0.name == "n2" } ? "not welcome" : nil })
    simulation.join(1, [0])
    try simulation.runUntilWhole()
    simulation.join(try simulation.add(), [0])
    simulation.run(.minutes(5))
    #expect(simulation.status(of: "n2", at: 1) == nil)
    #expect((10...20).contains(catchUps(simulation, at: 1)))
  }

  @Test(arguments: Seeds.range(defaultCount: 4)) func aMemberThatLeavesCausesNoPushPull(_ seed: UInt64) throws {
    let simulation = try cluster(seed)
    let before = (0..<4).map { catchUps(simulation, at: $0) }
    simulation.change(4) { $0.leave(simulation.now) }
    _ = try #require(simulation.run(.minutes(1)) { simulation.hosts[4].hasLeft })
    #expect((0..<4).map { catchUps(simulation, at: $0) } == before, "seed \(seed)")
  }
}
