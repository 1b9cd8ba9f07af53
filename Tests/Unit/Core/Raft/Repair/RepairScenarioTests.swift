import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

@Suite struct RepairScenarioTests {
  enum Mishap: CaseIterable {
    case flippedBit, zeros, deletedLog, deletedFolder, deletedSegment, oldCopy
  }

  @Test(arguments: Mishap.allCases, UInt64(0)..<3)
  func aWriteSurvivesTheLossOfItsOnlyOtherCopy(mishap: Mishap, seed: UInt64) throws {
    var world = try DamagedCluster(seed: seed)
    let copy = world.a.disk.state.withLock { $0 }
    for number in 0..<100 { try world.write("early \(number)") }
    try world.run(seconds: 2)
    world.cluster.kill(world.b)
    try world.write("last")
    world.cluster.losePowerEverywhere()
    switch mishap {
    case .flippedBit: try world.a.disk.flipBit(in: "last")
    case .zeros: try world.a.disk.zero(from: "last")
    case .deletedLog: world.a.disk.delete("/log")
    case .deletedFolder: world.a.disk.delete("")
    case .deletedSegment: world.a.disk.delete("/log/" + LogSegment.name(sequence: 2))
    case .oldCopy:
      world.a.disk.state.withLock { $0 = copy }
      world.a.disk.losePower()
    }
    try world.start(world.a, world.b)
    try world.expectNoLeader()
    try world.start(world.leader)
    try world.expectHealing()
  }

  @Test(arguments: [false, true]) func serversWithDamageInDifferentEntriesRepairEachOther(isThirdDown: Bool) throws {
    var world = try DamagedCluster()
    for number in 0..<200 { try world.write("key \(number)") }
    try world.run(seconds: 1)
    world.cluster.losePowerEverywhere()
    for (server, key) in [(world.a, "key 20"), (world.b, "key 150"), (world.leader, "key 199")] {
      try server.disk.flipBit(in: key)
    }
    try world.start(world.a, world.b)
    if !isThirdDown { try world.start(world.leader) }
    try world.expectHealing()
    try world.run(seconds: 1)
    #expect(!world.a.disk.paths.contains { $0.contains("damaged-log") })
  }

  @Test func oneServerThatHasEverythingRestoresTwoEmptyOnes() throws {
    var world = try DamagedCluster()
    try world.write("key")
    world.cluster.losePowerEverywhere()
    for server in [world.a, world.b] { server.disk.delete("") }
    try world.start(world.leader, world.a)
    try world.expectNoLeader()
    try world.start(world.b)
    try world.expectHealing()
  }

  @Test func withoutACopyTheServersNameTheEntry() throws {
    var world = try DamagedCluster()
    for key in ["one", "two", "three"] { try world.write(key) }
    try world.run(seconds: 1)
    world.cluster.losePowerEverywhere()
    for server in world.cluster.servers { try server.disk.flipBit(in: "two") }
    try world.cluster.startAll()
    try world.expectNoLeader()
    #expect(world.cluster.servers.allSatisfy { $0.replica?.core.lostEntries == 4...4 })
    #expect(world.a.replica?.formerCommitIndex == 5)
  }

  @Test func serversThatAnOperatorRecoversWaitForTheLongestLog() throws {
    var world = try DamagedCluster()
    for number in 0..<20 { try world.write("key \(number)") }
    try world.run(seconds: 1)
    let configuration = try #require(world.a.replica?.core.membership.latest)
    world.cluster.losePowerEverywhere()
    for server in [world.a, world.b] { try server.disk.flipBit(in: "key 3") }
    for server in world.cluster.servers {
      let storage = try RaftStorage.open(dataDirectory: "/data", disk: server.disk, log: .init(seed: 1) { $0() })
      let dropped = try ManualRecovery.perform(configuration, on: storage, machine: RecordingMachine())
      #expect(dropped == (server === world.leader ? nil : 6...22))
      server.disk.losePower()
    }
    try world.start(world.a, world.b)
    try world.expectNoLeader()
    try world.start(world.leader)
    try world.expectHealing()
  }

  @Test func aSecondRecoveryWithFewerServersReplacesOneThatElectedNobody() throws {
    var world = try DamagedCluster()
    for number in 0..<20 { try world.write("key \(number)") }
    try world.run(seconds: 1)
    let configuration = try #require(world.a.replica?.core.membership.latest)
    let identity = HistoryIdentity(createdAt: WallTime(seconds: 1, nanoseconds: 0), random: 1)
    world.cluster.losePowerEverywhere()
    var identities: [String?] = []
    for server in [world.a, world.b] {
      try server.disk.flipBit(in: "key 18")
      let storage = try RaftStorage.open(dataDirectory: "/data", disk: server.disk, log: .init(seed: 1) { $0() })
      try storage.cluster?.store(identity)
      try ManualRecovery.perform(configuration, on: storage, machine: RecordingMachine())
      // It has fetched an entry meanwhile.
      let end = storage.log.recovered()
      let entry = LogEntry(index: end.lastIndex + 1, term: end.lastTerm, kind: .noop)
      if server === world.a { try storage.log.write(LogBatch([.append([entry])])) }
      var fewer = configuration
      fewer.servers.removeAll { $0.id == world.leader.id }
      try ManualRecovery.perform(fewer, on: storage, machine: RecordingMachine())
      identities.append(try storage.cluster?.load()?.id)
    }
    #expect(identities[0] != nil && identities[0] == identities[1])
  }

  @Test func withoutAnySnapshotTheServersNameWhatItCovered() throws {
    var world = try DamagedCluster(snapshots: SnapshotPolicy(trailingEntries: 0))
    for number in 0..<200 { try world.write("key \(number)") }
    for server in world.cluster.servers { server.handle(.snapshot { _ in }, now: world.cluster.now) }
    try world.run(seconds: 2)
    world.cluster.losePowerEverywhere()
    for server in world.cluster.servers { server.disk.delete("/snapshots") }
    try world.cluster.startAll()
    // As gossip would.
    for server in world.cluster.servers {
      for other in world.cluster.servers { server.peers.heard(other.id, at: other.address) }
    }
    try world.expectNoLeader()
    #expect(world.cluster.servers.allSatisfy { $0.replica?.core.lostEntries?.lowerBound == 1 })
  }

  @Test func aWriteThatACrashToreOnEveryServerHoldsNobodyUp() throws {
    var world = try DamagedCluster()
    try world.write("kept")
    world.cluster.losePowerEverywhere()
    for server in world.cluster.servers {
      let storage = try RaftStorage.open(dataDirectory: "/data", disk: server.disk, log: .init(seed: 1) { $0() })
      let log = storage.log.recovered()
      let entry = LogEntry(index: log.lastIndex + 1, term: log.lastTerm, kind: .command, data: Array("torn".utf8))
      try storage.log.write(LogBatch([.append([entry])]))
      server.disk.losePower()
      try server.disk.zero(from: "torn")
    }
    try world.cluster.startAll()
    try world.expectHealing()
  }

  @Test(arguments: [false, true])
  func aLeaderThatMeetsDamageStillBringsAFollowerUpToDate(isInSnapshot: Bool) throws {
    var world = try DamagedCluster(snapshots: SnapshotPolicy(trailingEntries: isInSnapshot ? 0 : 1000))
    world.cluster.kill(world.b)
    for number in 0..<50 { try world.write("key \(number)") }
    world.leader.handle(.snapshot { _ in }, now: world.cluster.now)
    try world.run(seconds: 1)
    if isInSnapshot {
      world.leader.disk.flip(
        bit: 0, at: 9, of: try #require(world.leader.disk.paths.last { $0.hasSuffix("state.bin") }))
    } else {
      try world.leader.disk.flipBit(in: "key 7")
    }
    try world.start(world.b)
    try world.expectHealing()
    #expect(world.leader.replica?.core.isLeader == true)
  }

  @Test(arguments: ["/term", "/commit", "/state.bin", "/meta", "0001.log", "0002.log", ""])
  func aRunningServerFindsDamageThatNobodyReads(file: String) throws {
    var world = try DamagedCluster()
    for number in 0..<100 { try world.write("key \(number)") }
    world.a.handle(.snapshot { _ in }, now: world.cluster.now)
    try world.run(seconds: 2)
    if file.isEmpty {
      world.a.disk.delete("")
    } else {
      let path = try #require(world.a.disk.paths.first { $0.hasSuffix(file) })
      world.a.disk.flip(bit: 0, at: file.hasSuffix(".log") ? 4200 : 9, of: path)
    }
    try world.wait("the damage is found") { $0.a.replica?.isSound == false }
    try world.expectHealing()
    world.cluster.losePowerEverywhere()
    try world.start(world.a)
    #expect(world.a.replica?.storage.damage == [] && world.a.machine.commands == world.written)
  }

  @Test func afterACleanStopAServerHasAllThatItHadApplied() throws {
    var world = try DamagedCluster()
    for key in ["one", "two"] { try world.write(key) }
    try world.expectHealing()
    for server in world.cluster.servers {
      server.closeInOrder()
      server.disk.losePower()
    }
    try world.start(world.a)
    #expect(world.a.machine.commands == world.written)
  }
}
