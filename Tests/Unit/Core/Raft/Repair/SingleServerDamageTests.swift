import Basics
import Synchronization
import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

/// A server without peers has only its own disk.
@Suite struct SingleServerDamageTests {
  private static let alone = RaftConfiguration(servers: [RaftServer(id: "a", address: "a:1")])
  private static let keys = (0..<100).map { "key \($0)" }

  private let server = SimulatedServer(
    id: "a", address: "a:1", disk: SimulatedDisk(seed: 1), settings: RaftSettings(), snapshots: SnapshotPolicy(),
    makeMachine: { _, _ in RecordingMachine() })

  private func settle() {
    var random = SeededRandom(seed: 1)
    for step in 1...UInt64(3) {
      while server.act(now: MonotonicInstant(nanoseconds: step), random: &random) {}
    }
  }

  private func start() throws(RaftError) {
    try server.start(bootstrap: Self.alone, now: MonotonicInstant(nanoseconds: 1), seed: 1)
    settle()
  }

  /// Key N is entry N + 3.
  private func fill(snapshotAfter: String? = nil, isStopClean: Bool = true) throws {
    try start()
    for key in Self.keys {
      server.propose([Array(key.utf8)], now: MonotonicInstant(nanoseconds: 1)) { _ in }
      settle()
      if key == snapshotAfter { server.handle(.snapshot { _ in }, now: MonotonicInstant(nanoseconds: 1)) }
      settle()
    }
    if isStopClean { server.closeInOrder() } else { server.stop() }
    server.disk.losePower()
  }

  private func lostEntries() -> ClosedRange<LogIndex>? {
    defer {
      server.stop()
      server.disk.killProcess()
    }
    do { try start() } catch { if case .storage(.lost(let entries, _)) = error { return entries } }
    return nil
  }

  private func expectKeys(_ count: Int) throws {
    try start()
    #expect(server.replica?.core.isLeader == true)
    #expect(server.machine.commands == Self.keys.prefix(count).map { Array($0.utf8) })
  }

  @Test func zerosAtTheEndAfterACleanStopAreNamedUntilAnOperatorGivesThemUp() throws {
    try fill()
    try server.disk.zero(from: "key 80")
    #expect(lostEntries() == 83...102)
    #expect(lostEntries() == 83...102)
    let storage = try RaftStorage.open(dataDirectory: "/data", disk: server.disk, log: .init(seed: 1) { $0() })
    try ManualRecovery.perform(Self.alone, on: storage, machine: RecordingMachine())
    server.disk.losePower()
    try expectKeys(80)
    #expect(server.disk.paths.contains("/data/raft/discarded-log-1"))
  }

  @Test func aFlippedBitInTheLastRecordIsNoTornWrite() throws {
    try fill(isStopClean: false)
    try server.disk.flipBit(in: "key 99")
    #expect(lostEntries() == 102...102)
  }

  @Test func aTornWriteIsDropped() throws {
    try fill(isStopClean: false)
    try server.disk.zero(from: "key 99")
    try expectKeys(99)
  }

  @Test(arguments: 0..<60)
  func anEntryThatAFailedSyncLeftInTheCacheIsNotMissedAfterACrash(operationsBeforeCrash: Int) throws {
    try fill(isStopClean: false)
    let path = try #require(server.disk.paths.first { $0.hasSuffix("0002.log") })
    var cached = try #require(server.disk.content(of: path))
    // It looks like the remains of a torn write.
    cached[cached.count - 1] = 1
    try server.disk.zero(from: "key 99")
    server.disk.state.withLock { state in
      if case .file(let id)? = state.names[path] { state.files[id]?.content = cached }
    }
    server.disk.planCrash(afterOperations: operationsBeforeCrash)
    try? start()
    server.stop()
    server.disk.losePower()
    try start()
    #expect(server.replica?.core.isLeader == true && server.machine.commands.count >= 99)
  }

  @Test func aTornBootstrapIsRepeated() throws {
    let storage = try RaftStorage.open(
      dataDirectory: "/data", disk: server.disk, log: .init(firstSegmentBytes: 8 << 10, seed: 1) { $0() })
    _ = try Recovery(storage, bootstrap: Self.alone)
    server.disk.losePower()
    let path = try #require(server.disk.paths.first { $0.hasSuffix("0001.log") })
    let content = try #require(server.disk.content(of: path))
    server.disk.setContent(content.indices.map { $0 < LogSegment.recordsStart ? content[$0] : 0 }, of: path)
    try expectKeys(0)
  }

  @Test func aDeletedLogIsNamed() throws {
    try fill(snapshotAfter: "key 50")
    server.disk.delete("/log")
    #expect(lostEntries() == 54...LogIndex.max)
  }

  @Test func aServerWithOnlyItsClusterIDLeftBeginsNoNewCluster() throws {
    try fill()
    for path in ["/log", "/term", "/commit"] { server.disk.delete(path) }
    try start()
    #expect(server.replica?.core.log.lastIndex == 0 && server.replica?.core.hardState.isIncomplete == true)
  }

  @Test func damageThatTheSnapshotCoversCostsNothing() throws {
    try fill(snapshotAfter: "key 50")
    try server.disk.flipBit(in: "key 20")
    try expectKeys(100)
  }

  @Test(arguments: ["/term", "/commit", "/cluster-id", "/state.bin", "0002.log"], [9, 33])
  func damageOutsideTheEntriesCostsNothing(file: String, offset: Int) throws {
    try fill(snapshotAfter: "key 10")
    let path = try #require(server.disk.paths.first { $0.hasSuffix(file) })
    server.disk.flip(bit: 0, at: offset, of: path)
    try expectKeys(100)
  }
}
