import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

/// A server replaces a Consul server on the same data directory.
@Suite struct ForeignStateTests {
  private let alone = RaftConfiguration(servers: [RaftServer(id: "a", address: "a:1")])

  /// A data directory as Consul leaves it, fully synced.
  private func disk(seed: UInt64 = 1, _ files: [String] = ["raft.db", "peers.info"]) throws -> SimulatedDisk {
    let disk = SimulatedDisk(seed: seed)
    try disk.createDirectory("/data/raft/snapshots/2-5-1700000000000")
    if files.contains(where: { $0.hasPrefix("wal/") }) { try disk.createDirectory("/data/raft/wal") }
    for name in files + ["snapshots/2-5-1700000000000/meta.json"] {
      let file = try disk.open("/data/raft/" + name, .create)
      try file.write([1, 2, 3], at: 0)
      try file.synchronize()
    }
    for folder in ["/", "/data", "/data/raft", "/data/raft/snapshots", "/data/raft/snapshots/2-5-1700000000000"] {
      try disk.synchronizeDirectory(folder)
    }
    return disk
  }

  private func open(_ disk: SimulatedDisk) throws(StorageError) -> RaftStorage {
    try RaftStorage.open(
      dataDirectory: "/data", disk: disk,
      log: .init(firstSegmentBytes: 8 << 10, segmentBytes: 8 << 10, seed: 1) { $0() })
  }

  @Test func theStateIsPutAsideAsAWholeAndNoClusterIsBootstrapped() throws {
    let disk = try disk()
    let state = try #require(try ForeignState.find(dataDirectory: "/data", disk: disk))
    #expect(state.path == "/data/raft/raft.db")
    #expect(try state.putAside() == "/data/raft.consul")
    #expect(try disk.list("/data/raft.consul") == ["peers.info", "raft.db", "snapshots"])
    #expect(disk.content(of: "/data/raft.consul/snapshots/2-5-1700000000000/meta.json") == [1, 2, 3])
    #expect(try ForeignState.find(dataDirectory: "/data", disk: disk) == nil)
    let storage = try open(disk)
    #expect(try storage.awaitsState)
    // Not even a server configured to bootstrap does so.
    let recovery = try Recovery(storage, bootstrap: alone)
    #expect(recovery.restored.log.lastIndex == 0 && recovery.restored.membership.latest.servers.isEmpty)
    #expect(recovery.restored.hardState.isIncomplete)
  }

  @Test func everyMoveKeepsTheOldStateUnderItsOwnName() throws {
    let disk = try disk()
    _ = try ForeignState.find(dataDirectory: "/data", disk: disk)?.putAside()
    // Consul ran again for a while, beside the files of this implementation.
    try disk.createDirectory("/data/raft/wal")
    _ = try disk.open("/data/raft/wal/wal-meta.db", .create)
    let state = try #require(try ForeignState.find(dataDirectory: "/data", disk: disk))
    #expect(try state.putAside() == "/data/raft.consul.2")
    #expect(try ForeignState.lastPutAside(dataDirectory: "/data", disk: disk) == "/data/raft.consul.2")
    #expect(try disk.list("/data/raft.consul.2") == ["term", "wal"])
    #expect(try disk.list("/data/raft.consul").contains("raft.db"))
  }

  @Test(arguments: [["raft.db"], ["wal/wal-meta.db"]])
  func aRunningConsulKeepsItsFiles(files: [String]) throws {
    let disk = try disk(files)
    let lock = try #require(try disk.lock("/data/raft/" + files[0]))
    let state = try #require(try ForeignState.find(dataDirectory: "/data", disk: disk))
    #expect(throws: StorageError.inUse(path: "/data/raft")) { try state.putAside() }
    #expect(disk.content(of: "/data/raft/" + files[0]) == [1, 2, 3])
    lock.release()
    #expect(try state.putAside() == "/data/raft.consul")
  }

  @Test func afterACrashTheServerNeverMistakesItselfForANewOne() throws {
    for crash in 0..<40 {
      let disk = try disk(seed: UInt64(crash))
      disk.planCrash(afterOperations: crash)
      _ = try? ForeignState.find(dataDirectory: "/data", disk: disk)?.putAside()
      disk.losePower()
      _ = try ForeignState.find(dataDirectory: "/data", disk: disk)?.putAside()
      #expect(disk.content(of: "/data/raft.consul/raft.db") == [1, 2, 3], "crash after \(crash)")
      #expect(try open(disk).awaitsState, "crash after \(crash)")
    }
  }

  @Test func withoutForeignStateNothingHappens() throws {
    let disk = SimulatedDisk(seed: 1)
    #expect(try ForeignState.find(dataDirectory: "/data", disk: disk) == nil)
    #expect(try ForeignState.lastPutAside(dataDirectory: "/data", disk: disk) == nil)
    let storage = try open(disk)
    #expect(try !storage.awaitsState)
    _ = try Recovery(storage, bootstrap: alone)
    #expect(try !storage.awaitsState)
    #expect(try ForeignState.find(dataDirectory: "/data", disk: disk) == nil)
  }
}
