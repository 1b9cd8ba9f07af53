import Basics
import Model
import ProconsulTestSeed
import Testing

@testable import ProconsulGossip

@Suite struct ClusterTests {
  static let seeds = Seeds.range(defaultCount: 6)

  /// Gossip reaches everybody only with high probability, so the seeds of this test are fixed.
  @Test(arguments: UInt64(1)...6) func gossipUsuallySpreadsAJoinWithinSeconds(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    simulation.faults = .init(loss: 0.05, duplication: 0.05, delay: .milliseconds(1)...(.milliseconds(80)))
    try simulation.addCluster(20)
    #expect(simulation.run(.seconds(10)) { simulation.isWhole() } != nil)
  }

  @Test func aStateExchangeBringsTheJoinThatGossipMissed() throws {
    let simulation = GossipSimulation(seed: 1)
    // No datagram arrives, and no probe notices that, so only the periodic push/pull is left.
    simulation.faults.loss = 1
    try simulation.addCluster(5) { $0.probeInterval = .hours(1000) }
    #expect(simulation.run(.seconds(20)) { simulation.isWhole() } == nil)
    #expect(simulation.run(.minutes(5)) { simulation.isWhole() } != nil)
  }

  @Test(arguments: seeds) func allMembersLearnOfEachOther(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    simulation.faults = .init(loss: 0.05, duplication: 0.05, delay: .milliseconds(1)...(.milliseconds(80)))
    try simulation.addCluster(20)
    try simulation.runUntilWhole()
    #expect(simulation.hosts[3].joins[1]?.joined == 1)
    #expect(simulation.largestDatagram <= 1500)
  }

  @Test func aSeedReplaysExactly() throws {
    func fingerprint(_ seed: UInt64) throws -> UInt64 {
      let simulation = GossipSimulation(seed: seed)
      simulation.faults = .init(loss: 0.1, duplication: 0.1, delay: .milliseconds(1)...(.milliseconds(50)))
      try simulation.addCluster(8)
      simulation.run(.seconds(20))
      simulation.crash(3)
      simulation.run(.seconds(20))
      return simulation.fingerprint
    }
    #expect(try fingerprint(5) == fingerprint(5))
    #expect(try fingerprint(5) != fingerprint(6))
  }

  @Test(arguments: seeds) func aCrashedMemberIsDetectedByAll(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    simulation.faults = .init(loss: 0.01, duplication: 0.01)
    try simulation.addCluster(10)
    try simulation.runUntilWhole()
    simulation.run(.seconds(10))
    simulation.crash(4)
    // A round of probes, the probe itself, and the maximum suspicion timeout.
    let time = try #require(
      simulation.run(.seconds(60)) {
        simulation.hosts.indices.allSatisfy { $0 == 4 || simulation.status(of: "n4", at: $0) == .failed }
      }, "seed \(seed)")
    #expect(time >= .seconds(4), "seed \(seed)")
    #expect(time <= .seconds(40), "seed \(seed)")
  }

  @Test(arguments: Seeds.range(defaultCount: 4)) func nobodyIsDeclaredDeadUnderModestLoss(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    simulation.faults = .init(loss: 0.10, duplication: 0.05, delay: .milliseconds(1)...(.milliseconds(100)))
    try simulation.addCluster(12)
    try simulation.runUntilWhole()
    simulation.run(.minutes(4))
    for index in simulation.hosts.indices { #expect(simulation.failures(index) == [], "seed \(seed)") }
    #expect(simulation.isWhole())
  }

  @Test(arguments: seeds) func indirectProbesPreventFalsePositives(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    try simulation.addCluster(6)
    try simulation.runUntilWhole()
    simulation.faults.isDeaf = (1, 2)
    simulation.faults.refusesStreams = true
    simulation.run(.minutes(4))
    for index in simulation.hosts.indices { #expect(simulation.failures(index) == [], "seed \(seed)") }
    #expect(simulation.hosts[1].core.swim.nodes["n2"]?.incarnation == 1)
  }

  @Test func tcpPingsReachNodesWithoutUDP() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(2)
    try simulation.runUntilWhole()
    simulation.faults.isDeaf = (0, 1)
    simulation.run(.minutes(3))
    #expect(simulation.failures(0) == [] && simulation.failures(1) == [])
    #expect(simulation.log.contains { $0.contains("network may be misconfigured") })
    simulation.faults.refusesStreams = true
    simulation.run(.minutes(1))
    #expect(simulation.failures(0) == ["n1"] && simulation.failures(1) == ["n0"])
  }

  /// One member receives a leave intent, as from an old forced leave, which the member in question never received.
  @Test func aMemberRefutesALeaveIntentThatItNeverReceived() throws {
    let simulation = GossipSimulation(seed: 3)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.change(0) { _ = $0.handle(LeaveIntent(time: 40, node: "n2"), simulation.now) }
    #expect(simulation.status(of: "n2", at: 0) == .leaving)
    _ = try #require(simulation.run(.minutes(5)) { simulation.isWhole() })
  }

  @Test func aMemberHasLeftEvenIfItsIntentWasLost() throws {
    let simulation = GossipSimulation(seed: 4)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.change(3) { core in
      core.swim.leave(simulation.now)
      core.settle(simulation.now)
    }
    _ = try #require(
      simulation.run(.seconds(10)) { [0, 1, 2, 4].allSatisfy { simulation.status(of: "n3", at: $0) == .left } })
  }

  /// The leave intent has the same Lamport time as the member's own join intent, so neither overrides the other.
  @Test func aMemberStillAliveLongAfterALeaveIntentStays() throws {
    let simulation = GossipSimulation(seed: 3)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.run(.seconds(10))
    let time = try #require(simulation.hosts[2].core.members["n2"]?.statusTime)
    simulation.change(0) { core in
      core.members["n2"]?.statusTime = time - 1
      let isNews = core.handle(LeaveIntent(time: time, node: "n2"), simulation.now)
      #expect(isNews)
    }
    #expect(simulation.status(of: "n2", at: 0) == .leaving)
    _ = try #require(simulation.run(.minutes(2)) { simulation.isWhole() })
  }

  @Test func aLeaveIntentWithTheSameLamportTimeIsRefuted() throws {
    let simulation = GossipSimulation(seed: 3)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.run(.seconds(10))
    let time = try #require(simulation.hosts[2].core.members["n2"]?.statusTime)
    simulation.change(0) { core in
      core.members["n2"]?.statusTime = time - 1
      let intent = LeaveIntent(time: time, node: "n2")
      let isNews = core.handle(intent, simulation.now)
      #expect(isNews)
      core.swim.broadcast(intent.message(.leave), in: .intents)
    }
    #expect(simulation.status(of: "n2", at: 0) == .leaving)
    _ = try #require(simulation.run(.seconds(10)) { simulation.isWhole() })
  }

  @Test func aLargePoolConvergesInTime() throws {
    let simulation = GossipSimulation(seed: 7)
    simulation.faults = .init(loss: 0.02, duplication: 0.02, delay: .milliseconds(1)...(.milliseconds(30)))
    try simulation.addCluster(60)
    let joined = try #require(simulation.run(.minutes(2)) { simulation.isWhole() })
    #expect(joined <= .seconds(15))
    try simulation.change(17) { try $0.fire("deploy", [], coalesces: false, simulation.now) }
    let heard = try #require(
      simulation.run(.minutes(2)) { simulation.hosts.indices.allSatisfy { simulation.userEvents($0) == ["deploy"] } })
    #expect(heard <= .seconds(5))
  }

  @Test(arguments: seeds) func aPausedMemberRefutesItsDeath(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    try simulation.addCluster(6)
    try simulation.runUntilWhole()
    simulation.crash(2)
    _ = try #require(
      simulation.run(.seconds(60)) {
        simulation.hosts[0].core.swim.nodes["n2"]?.state == .suspect
      })
    simulation.resume(2)
    _ = try #require(
      simulation.run(.seconds(60)) {
        (simulation.hosts[0].core.swim.nodes["n2"]?.incarnation ?? 0) > 1 && simulation.isWhole()
      }, "seed \(seed)")
    #expect(simulation.failures(0) == [])
  }

  @Test(arguments: seeds) func aFailedMemberRejoinsByItself(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.crash(2)
    _ = try #require(simulation.run(.seconds(60)) { simulation.status(of: "n2", at: 0) == .failed })
    simulation.run(.minutes(2))
    simulation.resume(2)
    _ = try #require(simulation.run(.minutes(10)) { simulation.isWhole() }, "seed \(seed)")
  }

  @Test(arguments: seeds) func aRestartedMemberRejoinsFromItsSnapshot(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    for index in 0..<5 { try simulation.add(nil, snapshot: index == 3 ? SerfSnapshot() : nil) }
    for index in 1..<5 { simulation.join(index, [0]) }
    try simulation.runUntilWhole()
    try simulation.change(1) { try $0.fire("before", [], coalesces: false, simulation.now) }
    simulation.run(.seconds(10))
    #expect(simulation.userEvents(3) == ["before"])
    simulation.crash(3)
    simulation.run(.seconds(1))
    try simulation.restart(3, remembers: true)
    _ = try #require(
      simulation.run(.seconds(30)) { simulation.hosts[3].core.members.count == 5 && simulation.isWhole() },
      "seed \(seed)")
    // Its Lamport clocks continue: nothing is delivered twice.
    simulation.run(.minutes(2))
    #expect(simulation.userEvents(3) == ["before"])
    #expect(simulation.hosts[3].core.eventMinimum == 2)
  }

  @Test(arguments: seeds) func leavingIsNotFailing(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    simulation.faults = .init(loss: 0.02, duplication: 0.02)
    try simulation.addCluster(6)
    try simulation.runUntilWhole()
    simulation.change(5) { $0.leave(simulation.now) }
    let time = try #require(simulation.run(.seconds(20)) { simulation.hosts[5].hasLeft })
    #expect(time <= .seconds(11))
    simulation.run(.seconds(5))
    for index in 0..<5 { #expect(simulation.status(of: "n5", at: index) == .left, "seed \(seed)") }
    simulation.run(.seconds(60))
    for index in 0..<5 { #expect(simulation.failures(index) == [], "seed \(seed)") }
    // It may rejoin.
    try simulation.restart(5)
    simulation.join(5, [2])
    _ = try #require(simulation.run(.seconds(30)) { simulation.isWhole() }, "seed \(seed)")
  }

  @Test(arguments: seeds) func aPartitionHealsAndBothSidesAgree(_ seed: UInt64) throws {
    let simulation = GossipSimulation(seed: seed)
    try simulation.addCluster(8)
    try simulation.runUntilWhole()
    simulation.part([0, 1, 2], as: 1)
    _ = try #require(
      simulation.run(.minutes(3)) {
        simulation.status(of: "n7", at: 0) == .failed && simulation.status(of: "n0", at: 7) == .failed
      })
    simulation.run(.minutes(5))
    #expect(simulation.isWhole([0, 1, 2]))
    #expect(simulation.isWhole([3, 4, 5, 6, 7]))
    simulation.part([0, 1, 2], as: 0)
    _ = try #require(simulation.run(.minutes(15)) { simulation.isWhole() }, "seed \(seed)")
  }

  @Test func failedMembersAreReaped() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(4) {
      $0.reconnectTimeout = .minutes(10)
      $0.reconnectTimeoutTag = "rc_tm"
      if $0.name == "n3" { $0.tags = ["rc_tm": "2m"] }
    }
    try simulation.runUntilWhole()
    simulation.crash(2)
    simulation.crash(3)
    simulation.run(.minutes(5))
    #expect(simulation.status(of: "n2", at: 0) == .failed)
    #expect(simulation.status(of: "n3", at: 0) == nil)
    simulation.run(.minutes(10))
    #expect(simulation.status(of: "n2", at: 0) == nil)
  }

  @Test func aFailedMemberCanBeForcedToLeave() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(5)
    try simulation.runUntilWhole()
    simulation.crash(4)
    simulation.crash(3)
    _ = try #require(
      simulation.run(.minutes(2)) {
        [0, 1, 2].allSatisfy { index in
          ["n3", "n4"].allSatisfy { simulation.status(of: $0, at: index) == .failed }
        }
      })
    simulation.change(1) { $0.forceLeave("n4", prune: false, simulation.now) }
    simulation.change(1) { $0.forceLeave("n3", prune: true, simulation.now) }
    simulation.run(.seconds(10))
    for index in 0..<3 {
      #expect(simulation.status(of: "n4", at: index) == .left)
      #expect(simulation.status(of: "n3", at: index) == nil)
    }
  }

  @Test func tagsReachAllMembers() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(6)
    try simulation.runUntilWhole()
    try simulation.change(2) { try $0.setTags(["role": "web", "version": "2"], simulation.now) }
    _ = try #require(
      simulation.run(.seconds(10)) {
        simulation.hosts.allSatisfy { $0.core.members["n2"]?.member.tags == ["role": "web", "version": "2"] }
      })
    #expect(throws: GossipError.metaTooLarge(bytes: 607, limit: 512)) {
      try simulation.change(2) { try $0.setTags(["a": String(repeating: "x", count: 600)], simulation.now) }
    }
  }

  @Test func aRejectedMemberCannotJoin() throws {
    let simulation = GossipSimulation(seed: 1)
    let refusal: @Sendable ([Member]) -> String? = { members in
      members.contains { $0.tags["dc"] == "dc2" } ? "wrong datacenter" : nil
    }
    try simulation.add("a", refusal: refusal)
    try simulation.add("b", { $0.tags = ["dc": "dc2"] })
    simulation.join(1, [0])
    simulation.join(0, [1], request: 2)
    simulation.run(.seconds(30))
    #expect(simulation.hosts[0].core.members.keys.sorted() == ["a"])
    #expect(simulation.hosts[0].joins[2]?.failures == [.mergeRefused("wrong datacenter")])
  }

  @Test func addressesOutsideTheAllowedNetworksCannotJoin() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.add("a", { $0.allowedNetworks = CIDR("10.0.0.0/30").map { [$0] } })
    for name in ["b", "c", "d"] { try simulation.add(name) }
    for index in 1...3 { simulation.join(index, [0]) }
    simulation.run(.seconds(30))
    #expect(simulation.hosts[0].core.members.keys.sorted() == ["a", "b", "c"])
  }

  @Test func onlyTheNameOfAFailedOrLeftMemberCanBeTakenOver() throws {
    let simulation = GossipSimulation(seed: 1)
    try simulation.addCluster(3) { $0.deadNodeReclaimTime = .seconds(30) }
    try simulation.runUntilWhole()
    try simulation.add("n2", { $0.resolvesNameConflicts = true })
    simulation.join(3, [0])
    simulation.run(.seconds(10))
    #expect(simulation.hosts[0].core.members["n2"]?.member.address == simulation.hosts[2].address)
    #expect(simulation.hosts[3].hasLostName)
    #expect(!simulation.hosts[2].hasLostName)
    simulation.crash(2)
    simulation.crash(3)
    _ = try #require(simulation.run(.minutes(2)) { simulation.status(of: "n2", at: 0) == .failed })
    simulation.run(.seconds(31))
    try simulation.add("n2")
    simulation.join(4, [0])
    simulation.run(.seconds(10))
    #expect(simulation.hosts[0].core.members["n2"]?.member.address == simulation.hosts[4].address)
    #expect(simulation.status(of: "n2", at: 0) == .alive)
  }

  @Test(arguments: seeds) func aReplacementThatJoinsBeforeTheFailureIsDetectedGetsTheNameSoonAfter(
    _ seed: UInt64
  ) throws {
    let simulation = GossipSimulation(seed: seed)
    func settle(_ settings: inout GossipSettings) {
      settings = .agents(name: settings.name, advertised: settings.advertised, isServer: false)
    }
    try simulation.addCluster(5, settle)
    try simulation.runUntilWhole()
    simulation.crash(2)
    try simulation.add("n2", settle)
    simulation.join(5, [0])
    let time = simulation.run(.minutes(2)) {
      [0, 1, 3, 4].allSatisfy {
        simulation.hosts[$0].core.members["n2"]?.member.address == simulation.hosts[5].address
          && simulation.status(of: "n2", at: $0) == .alive
      }
    }
    #expect(try #require(time, "seed \(seed)") <= .seconds(45), "seed \(seed)")
    simulation.run(.minutes(2))
    #expect(!simulation.hosts[5].hasLostName, "seed \(seed)")
    #expect(simulation.status(of: "n2", at: 0) == .alive)
  }

  @Test func aLiveNodeKeepsItsNameAndTheOtherOneGivesUp() throws {
    let simulation = GossipSimulation(seed: 2)
    func settle(_ settings: inout GossipSettings) {
      settings = .agents(name: settings.name, advertised: settings.advertised, isServer: false)
    }
    try simulation.addCluster(4, settle)
    try simulation.runUntilWhole()
    try simulation.add("n2", settle)
    simulation.join(4, [0])
    simulation.run(.seconds(20))
    #expect(!simulation.hosts[4].hasLostName)
    _ = try #require(simulation.run(.minutes(2)) { simulation.hosts[4].hasLostName })
    #expect(simulation.hosts[0].core.members["n2"]?.member.address == simulation.hosts[2].address)
    #expect(simulation.failures(0) == [])
  }
}
