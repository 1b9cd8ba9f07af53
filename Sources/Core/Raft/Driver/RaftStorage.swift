import ProconsulSystem

/// The three stores of one server.
package struct RaftStorage: Sendable {
  package var log: any LogStorage
  package var term: any TermStorage
  package var snapshots: any SnapshotStorage
  /// The file with the last known commit position; nil for in-memory storage.
  private(set) var commit: CommitFile?
  /// Nil for in-memory storage, whose server neither has nor checks an identity.
  private(set) var cluster: ClusterFile?
  /// Locks the files against other processes.
  private var lock: (any DiskLock)?
  /// Whether `open` found that the files of the log are gone.
  package private(set) var hasLostLog = false

  package init(log: any LogStorage, term: any TermStorage, snapshots: any SnapshotStorage) {
    self.log = log
    self.term = term
    self.snapshots = snapshots
  }

  /// Storage in memory, for the lifetime of the process.
  package static func memory() -> RaftStorage {
    RaftStorage(log: MemoryLog(), term: MemoryTermStorage(), snapshots: MemorySnapshots())
  }

  /// Opens `<dataDirectory>/raft`, creating it on a first start.
  ///
  ///     raft/LOCK  raft/term  raft/commit  raft/cluster-id  raft/log/…0001.log
  ///     raft/snapshots/<term>-<index>-<n>/{meta,state.bin}
  ///
  /// - Throws: if another process uses it, if it is damaged, or if it holds Consul's state (see `ForeignState`). Nothing is
  ///   changed then.
  package static func open(
    dataDirectory: String, disk: any Disk = FileSystemDisk(), log options: FileLog.Options? = nil
  ) throws(StorageError) -> RaftStorage {
    let directory = dataDirectory + "/raft"
    try onDisk { () throws(DiskError) in try disk.createDirectory(directory) }
    guard let lock = try onDisk({ () throws(DiskError) in try disk.lock(directory + "/LOCK") }) else {
      throw .inUse(path: directory)
    }
    if let path = try ForeignState.path(in: directory, disk) { throw .foreign(path: path) }
    let term = FileTermStorage(disk: disk, directory: directory)
    let hasLostLog = try markIfLogIsLost(directory + "/log", term, disk)
    let options =
      options
      ?? FileLog.Options(seed: UInt64.random(in: 0...UInt64.max)) { work in
        SystemThread.detached(name: "raft-prepare", work)
      }
    var storage = RaftStorage(
      log: try FileLog(disk: disk, directory: directory + "/log", options: options), term: term,
      snapshots: try FileSnapshots(disk: disk, directory: directory + "/snapshots"))
    storage.commit = CommitFile(disk: disk, directory: directory)
    storage.cluster = ClusterFile(disk: disk, directory: directory)
    storage.lock = lock
    storage.hasLostLog = hasLostLog
    return storage
  }

  /// The last segment that was written to is never removed. So a term without a segment means that entries are gone which this
  /// server may have acknowledged: it must not vote, or lead with the state of its last snapshot.
  private static func markIfLogIsLost(
    _ directory: String, _ term: FileTermStorage, _ disk: any Disk
  ) throws(StorageError) -> Bool {
    let names = try onDisk { () throws(DiskError) in try disk.exists(directory) ? disk.list(directory) : [] }
    guard !names.contains(where: { LogSegment.sequence(ofName: $0) != nil }), let state = try term.load() else {
      return false
    }
    if state.isIncomplete || state.votedFor == HardState.discardsLog { return false }
    // No leader has a term that low: a bootstrap was interrupted.
    if state.term <= 1 { return false }
    try term.store(HardState(term: state.term, votedFor: HardState.incompleteLog))
    return true
  }

  /// Whether this server lost its state and waits for a leader to send it.
  package var awaitsState: Bool {
    get throws(StorageError) { try term.load()?.isIncomplete == true && log.recovered().lastIndex == 0 }
  }

  func close() {
    log.close()
    lock?.release()
  }
}
