import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

/// Opening a data directory as a whole.
@Suite struct RaftStorageTests {
  private func open(_ disk: SimulatedDisk) throws(StorageError) -> RaftStorage {
    try RaftStorage.open(
      dataDirectory: "/data", disk: disk,
      log: .init(firstSegmentBytes: 8 << 10, segmentBytes: 8 << 10, seed: 1) { $0() })
  }

  private let alone = RaftConfiguration(servers: [RaftServer(id: "a", address: "a:1")])

  @Test func dataOfConsulIsLeftAlone() throws {
    let disk = SimulatedDisk(seed: 1)
    try disk.createDirectory("/data/raft")
    _ = try disk.open("/data/raft/raft.db", .create)
    #expect(throws: StorageError.foreign(path: "/data/raft/raft.db")) { try open(disk) }
    #expect(try disk.list("/data/raft").sorted() == ["raft.db"])
  }

  @Test(arguments: [
    nil, StorageLoss(certain: LogPosition(index: 3, term: 1), possible: LogPosition(index: 4, term: 2)),
  ])
  func earlierReleasesStayLockedOutAfterAnElectionAndARestart(loss: StorageLoss?) throws {
    let disk = SimulatedDisk(seed: 1)
    try disk.createDirectory("/raft")
    func version() throws -> UInt8 { try disk.open("/raft/term", .read).read(12, at: 0)[8] }
    var state = HardState(term: 2, loss: loss)
    try FileTermStorage(disk: disk, directory: "/raft").store(state)
    #expect(try version() == (loss == nil ? 1 : 2))
    try FileTermStorage(disk: disk, directory: "/raft").lockOutEarlierReleases()
    let restarted = FileTermStorage(disk: disk, directory: "/raft")
    #expect(try restarted.load() == state && version() == 3)
    state.term = 3
    try restarted.store(state)
    #expect(try restarted.load() == state && version() == 3)
  }

  @Test func aClusterIsBootstrappedOnlyOnce() throws {
    let disk = SimulatedDisk(seed: 1)
    let first = try Recovery(open(disk), bootstrap: alone)
    #expect(first.restored.membership.latest == alone && first.restored.hardState.term == 1)
    disk.losePower()
    let other = RaftConfiguration(servers: [RaftServer(id: "b", address: "b:1")])
    let again = try Recovery(open(disk), bootstrap: other)
    #expect(again.restored.membership.latest == alone)
    #expect(again.restored.log.lastIndex == 1)
  }

  @Test func aServerWhoseLogWasDeletedNeitherVotesNorBootstrapsAgain() throws {
    let disk = SimulatedDisk(seed: 1)
    _ = try Recovery(open(disk), bootstrap: alone)
    disk.losePower()
    let intact = try open(disk)
    #expect(intact.damage.isEmpty)
    try intact.term.store(HardState(term: 2, votedFor: "a"))
    disk.losePower()
    for name in try disk.list("/data/raft/log") { try disk.remove("/data/raft/log/" + name) }
    let storage = try open(disk)
    let restored = try Recovery(storage, bootstrap: alone).restored
    #expect(storage.damage.map(\.file) == [.log] && restored.hardState.isIncomplete && restored.log.lastIndex == 0)
  }

  @Test(arguments: 0..<30) func anInterruptedStartDoesNotMakeAnEmptyLogLookLost(operations: Int) throws {
    let disk = SimulatedDisk(seed: 1)
    try open(disk).term.store(HardState(term: 2))
    disk.killProcess()
    disk.planCrash(afterOperations: operations)
    _ = try? open(disk)
    disk.killProcess()
    #expect(try open(disk).damage.isEmpty)
  }

  @Test func aServerWithoutItsTermFileKeepsItsLogAndDoubtsItsVotes() throws {
    let disk = SimulatedDisk(seed: 1)
    _ = try Recovery(open(disk), bootstrap: alone)
    disk.losePower()
    try disk.remove("/data/raft/term")
    let restored = try Recovery(open(disk), bootstrap: alone).restored
    #expect(restored.hardState.loss?.includesVotes == true && restored.log.lastIndex == 1)
  }

  @Test func aGapBetweenSnapshotAndLogIsAnError() throws {
    let disk = SimulatedDisk(seed: 1)
    let storage = try open(disk)
    try storage.term.store(HardState(term: 3))
    try storage.log.write(LogBatch([.reset(next: 50, previousTerm: 2)]))
    #expect(throws: StorageError.gap(file: "log", expected: 1, found: 50)) {
      try Recovery(storage, bootstrap: nil)
    }
  }

  @Test func aSnapshotAheadOfTheLogReplacesIt() throws {
    let disk = SimulatedDisk(seed: 1)
    let storage = try open(disk)
    _ = try Recovery(storage, bootstrap: alone)
    try storage.term.store(HardState(term: 4))
    let sink = try storage.snapshots.create(
      SnapshotPosition(index: 20, term: 4, configuration: alone, configurationIndex: 9))
    _ = try sink.seal()
    try sink.publish()
    let recovery = try Recovery(storage, bootstrap: alone)
    #expect(recovery.restored.log.lastIndex == 20 && recovery.restored.log.baseIndex == 20)
    #expect(recovery.restored.membership.latestIndex == 9)
    disk.losePower()
    #expect(try Recovery(open(disk), bootstrap: alone).restored.log.lastIndex == 20)
  }

  @Test func theTermFileIsNeverHalfWritten() throws {
    for crash in 0..<12 {
      let disk = SimulatedDisk(seed: UInt64(crash))
      try disk.createDirectory("/t")
      try disk.synchronizeDirectory("/")
      let storage = FileTermStorage(disk: disk, directory: "/t")
      try storage.store(HardState(term: 1, votedFor: "a"))
      disk.planCrash(afterOperations: crash)
      let isStored = (try? storage.store(HardState(term: 2, votedFor: "b"))) != nil
      disk.losePower()
      let found = try FileTermStorage(disk: disk, directory: "/t").load()
      #expect(found == HardState(term: 2, votedFor: "b") || (!isStored && found == HardState(term: 1, votedFor: "a")))
    }
  }

  @Test func storingATermCanBeRetried() throws {
    let disk = SimulatedDisk(seed: 1)
    try disk.createDirectory("/t")
    try disk.synchronizeDirectory("/")
    let storage = FileTermStorage(disk: disk, directory: "/t")
    try storage.store(HardState(term: 1))
    for faults in [SimulatedDisk.Faults(syncFailure: 1000), .init(capacity: 10), .init(shortage: 1000)] {
      disk.setFaults(faults)
      #expect(throws: StorageError.self) { try storage.store(HardState(term: 2, votedFor: "b")) }
    }
    disk.setFaults(.init())
    try storage.store(HardState(term: 3, votedFor: "c"))
    disk.losePower()
    #expect(try FileTermStorage(disk: disk, directory: "/t").load() == HardState(term: 3, votedFor: "c"))
  }
}
