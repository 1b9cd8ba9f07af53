import Testing

@testable import ProconsulRaft
@testable import ProconsulSimulation

struct CommitFileTests {
  /// What a server with three entries of term 2 after its first knows to be committed when it starts.
  private func recoveredCommit(after change: (CommitFile) throws -> Void) throws -> LogIndex {
    let disk = SimulatedDisk(seed: 1)
    let options = FileLog.Options(seed: 1) { $0() }
    let storage = try RaftStorage.open(dataDirectory: "/data", disk: disk, log: options)
    _ = try Recovery(storage, bootstrap: RaftConfiguration(servers: [RaftServer(id: "a", address: "a:1")]))
    try storage.term.store(HardState(term: 2))
    try storage.log.write(LogBatch([.append(CoreHarness.entries(2, terms: [2, 2, 2])[...])]))
    try change(try #require(storage.commit))
    storage.close()
    let reopened = try RaftStorage.open(dataDirectory: "/data", disk: disk, log: options)
    return try Recovery(reopened, bootstrap: nil).restored.commitIndex
  }

  @Test(arguments: [(3, 2, 3), (3, 1, 0), (9, 2, 0)] as [(LogIndex, Term, LogIndex)])
  func `A stored position counts only if the log has that entry`(index: LogIndex, term: Term, expected: LogIndex) throws
  {
    #expect(try recoveredCommit { try $0.store(.init(position: LogPosition(index: index, term: term))) } == expected)
  }

  @Test func `A damaged file counts as absent`() throws {
    let commit = try recoveredCommit { file in
      try file.store(.init(position: LogPosition(index: 3, term: 2)))
      try file.disk.open("/data/raft/commit", .readWrite).write([4], at: 0)
    }
    #expect(commit == 0)
  }
}
