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
  /// What `open` has found.
  package var damage: [StorageDamage] = []
  private(set) var torn: ClosedRange<LogIndex>?
  /// Nil unless damaged files have been put aside.
  private(set) var salvage: Salvage?

  package init(log: any LogStorage, term: any TermStorage, snapshots: any SnapshotStorage) {
    self.log = log
    self.term = term
    self.snapshots = snapshots
  }

  /// Storage in memory, for the lifetime of the process.
  package static func memory() -> RaftStorage {
    RaftStorage(log: MemoryLog(), term: MemoryTermStorage(), snapshots: MemorySnapshots())
  }

  /// Opens `<dataDirectory>/raft`, creating it on a first start. Damage is repaired as far as that needs no other server.
  ///
  ///     raft/LOCK  raft/term  raft/commit  raft/cluster-id  raft/log/…0001.log
  ///     raft/snapshots/<term>-<index>-<n>/{meta,state.bin}  raft/damaged-log-<n>/
  ///
  /// - Throws: if another process uses it, or if it holds Consul's state (see `ForeignState`). Nothing is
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
    let options =
      options
      ?? FileLog.Options(seed: UInt64.random(in: 0...UInt64.max)) { work in
        SystemThread.detached(name: "raft-prepare", work)
      }
    let snapshots = try FileSnapshots(disk: disk, directory: directory + "/snapshots")
    let commit = CommitFile(disk: disk, directory: directory)
    var inspection = try StartupInspection(disk: disk, directory: directory)
    let log = try inspection.openLog(options, term: term, snapshots: snapshots, commit: commit)
    var storage = RaftStorage(log: log, term: term, snapshots: snapshots)
    storage.commit = commit
    storage.cluster = ClusterFile(disk: disk, directory: directory)
    storage.lock = lock
    storage.damage = inspection.damage
    storage.torn = inspection.torn
    storage.salvage = inspection.salvage.folders.isEmpty ? nil : inspection.salvage
    return storage
  }

  /// Puts away what tells of a longer log than the one that is about to replace it.
  func forgetFormerLog() throws(StorageError) {
    try commit?.remove()
    try salvage?.retire()
  }

  package var isEmpty: Bool { log.recovered().lastIndex == 0 && (try? snapshots.names()) == [] }

  /// Whether this server lost its state and waits for a leader to send it.
  package var awaitsState: Bool {
    get throws(StorageError) { try term.load()?.isIncomplete == true && log.recovered().lastIndex == 0 }
  }

  func close() {
    log.close()
    lock?.release()
  }
}
