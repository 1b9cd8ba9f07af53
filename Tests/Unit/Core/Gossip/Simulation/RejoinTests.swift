import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulGossip

/// How nodes find their pool after a restart, with nothing but their snapshot files.
@Suite struct RejoinTests {
  private static let seeds = Seeds.range(defaultCount: 16, slowdown: 2)

  private func cluster(of count: Int, _ seed: UInt64) throws -> GossipSimulation {
    let simulation = GossipSimulation(seed: seed)
    for _ in 0..<count { try simulation.add(snapshot: SerfSnapshot()) }
    for index in 1..<count { simulation.join(index, [0]) }
    try simulation.runUntilWhole()
    simulation.run(.seconds(10))
    return simulation
  }

  private func attempts(of index: Int, in simulation: GossipSimulation) -> Int {
    simulation.log.count { $0.split(separator: " ")[1] == "\(index)" && $0.contains("rejoining through") }
  }

  @Test(arguments: [4, 9], seeds) func nodesThatRestartTogetherFormOnePool(_ count: Int, _ seed: UInt64) throws {
    let simulation = try cluster(of: count, seed)
    for index in 0..<count { try simulation.restart(index, remembers: true) }
    #expect(simulation.run(.minutes(5)) { simulation.isWhole() } != nil, "seed \(seed)")
  }

  @Test(arguments: seeds) func aPeerThatKnowsNobodyDoesNotEndTheRejoin(_ seed: UInt64) throws {
    let simulation = try cluster(of: 6, seed)
    // Without datagrams, no ping reveals the others.
    simulation.faults.loss = 1
    for index in 1..<3 { try simulation.restart(index) }
    try simulation.restart(0, remembers: true)
    simulation.run(.milliseconds(100))
    #expect(simulation.hosts[0].core.members.count == 6, "seed \(seed)")
  }

  @Test(arguments: seeds) func theAddressOfAMemberThatHasLeftIsNotTriedOnceThePoolIsFound(_ seed: UInt64) throws {
    let simulation = try cluster(of: 5, seed)
    simulation.crash(0)
    simulation.change(4) { $0.leave(simulation.now) }
    simulation.run(.minutes(2))
    try simulation.restart(0, remembers: true)
    _ = try #require(simulation.run(.seconds(10)) { simulation.hosts[0].core.members.count >= 4 }, "seed \(seed)")
    let before = attempts(of: 0, in: simulation)
    simulation.run(.minutes(1))
    #expect(before <= 2 && attempts(of: 0, in: simulation) == before, "seed \(seed)")
    #expect(simulation.log.last { $0.contains("rejoining through") }?.contains("n4") == false, "seed \(seed)")
  }

  @Test func aNodeThatFindsNoMajorityTriesEachPeerOnce() throws {
    let simulation = try cluster(of: 6, 1)
    for index in 0..<6 { simulation.crash(index) }
    try simulation.restart(1)
    try simulation.restart(0, remembers: true)
    simulation.run(.minutes(5))
    #expect(simulation.isWhole())
    #expect(attempts(of: 0, in: simulation) == 5)
  }
}
