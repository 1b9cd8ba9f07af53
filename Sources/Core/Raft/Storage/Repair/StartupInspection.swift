import ProconsulPlantedBugs

/// Opens a server's files, and works out what it has lost. The loss is stored before any file changes, so that no crash can make
/// a shortened log look complete.
struct StartupInspection {
  private(set) var damage: [StorageDamage] = []
  /// The entries of a last batch that a crash may have torn.
  private(set) var torn: ClosedRange<LogIndex>?
  private(set) var salvage: Salvage

  private let disk: any Disk
  private let directory: String
  private var loss: StorageLoss?

  private var logDirectory: String { directory + "/log" }

  init(disk: any Disk, directory: String) throws(StorageError) {
    self.disk = disk
    self.directory = directory
    salvage = try Salvage(disk: disk, directory: directory)
  }

  /// - Throws: if files cannot be used for another reason than damage.
  mutating func openLog(
    _ options: FileLog.Options, term terms: any TermStorage, snapshots: any SnapshotStorage, commit file: CommitFile
  ) throws(StorageError) -> FileLog {
    let stored = try unlessDamaged(.term) { () throws(StorageError) in try terms.load() }
    let commit = try unlessDamaged(.commit) { () throws(StorageError) in try file.load() }?.position ?? .start
    let (newest, skipped) = try snapshots.newestUsable()
    damage += skipped.map { StorageDamage(file: .snapshot, error: $0) }
    let snapshot = newest.map { LogPosition(index: $0.index, term: $0.term) } ?? .start
    let hasIdentity = try onDisk { () throws(DiskError) in
      try disk.exists(ClusterFile(disk: disk, directory: directory).path)
    }
    let hasState =
      (stored?.term ?? 0) > 1 || snapshot > .start || commit > .start || !damage.isEmpty || !salvage.folders.isEmpty
      || (hasIdentity && stored == nil)
    let found = try loadLog(after: snapshot, isExpected: hasState && stored?.loss == nil)

    var state = stored ?? HardState()
    let end = max(found?.table.log.lastPosition ?? loss?.certain ?? .start, snapshot)
    // A bootstrap that a crash has torn promised nothing, and has to be repeated.
    let isBeforeBootstrap = stored?.isUntouched == true && end == .start
    if let batch = found?.tornBatch, !isBeforeBootstrap { noteTear(batch, after: end, in: state.term) }
    noteCommit(commit, after: end, state.loss)
    noteTerm(&state, isMissing: stored == nil && (hasState || end > .start), log: end)
    if let loss {
      // The loss says that the log reached `end`, which after a failed sync may be true only of the page cache.
      try onDisk { () throws(DiskError) in try found?.rewriteLastBatch() }
      state.record(loss)
    }
    if state != stored ?? HardState() { try terms.store(state) }

    if state.loss == nil { try salvage.remove() }
    if found == nil { try salvage.putAside(logDirectory) }
    // A full disk must not keep the server from starting.
    if let batch = found?.tornBatch, state.loss != nil { try? salvage.keep(batch) }
    let log = try FileLog(disk: disk, directory: logDirectory, options: options, found: found)
    if found == nil { try onDisk { () throws(DiskError) in try disk.synchronizeDirectory(directory) } }
    try salvage.load()
    if let newest = salvage.runs.last?.term, newest > state.term {
      state.term = newest
      state.loss?.includesVotes = true
      try terms.store(state)
    }
    if state.votedFor != HardState.discardsLog { try rebuild(log, after: snapshot) }
    return log
  }

  private mutating func unlessDamaged<Value>(
    _ file: StorageDamage.File, _ read: () throws(StorageError) -> Value?
  ) throws(StorageError) -> Value? {
    do {
      return try read()
    } catch {
      guard error.isDamage else { throw error }
      damage.append(StorageDamage(file: file, error: error))
      return nil
    }
  }

  private mutating func record(_ new: StorageLoss) { loss = loss.map { $0.combined(with: new) } ?? new }

  /// Nil if the log has to be put aside.
  ///
  /// - Parameter isExpected: whether the server must have a log. The last segment that was written to is never removed.
  private mutating func loadLog(after snapshot: LogPosition, isExpected: Bool) throws(StorageError) -> LoadedLog? {
    let folder = logDirectory
    try onDisk { () throws(DiskError) in try disk.createDirectory(folder) }
    let found = try unlessDamaged(.log) { [disk] () throws(StorageError) in try LoadedLog(disk: disk, directory: folder)
    }
    if let found, found.table.log.baseIndex <= snapshot.index {
      if isExpected, found.table.segments.isEmpty, found.spares.isEmpty {
        damage.append(StorageDamage(file: .log, error: .missing(path: folder)))
        record(StorageLoss(certain: .start, possible: .unknown))
      }
      return found
    }
    if let base = found?.table.log.baseIndex, !damage.contains(where: { $0.file == .snapshot }) {
      let error = StorageError.gap(file: folder, expected: snapshot.index + 1, found: base + 1)
      damage.append(StorageDamage(file: snapshot == .start ? .snapshot : .log, error: error))
    }
    record(StorageLoss(of: try Salvage.segments(in: folder, on: disk)))
    return nil
  }

  private mutating func noteTear(_ batch: LoadedLog.TornBatch, after end: LogPosition, in term: Term) {
    let possible = batch.end ?? LogPosition(index: .max, term: max(term, end.term))
    guard possible > end else { return }
    record(StorageLoss(certain: end, possible: possible))
    torn = (end.index + 1)...max(end.index + 1, batch.end?.index ?? 0)
  }

  /// The stored commit index was on the disk once.
  private mutating func noteCommit(_ commit: LogPosition, after end: LogPosition, _ earlier: StorageLoss?) {
    guard commit > end, !PlantedBug.damageAsTornWrite.isActive else { return }
    let possible = max(loss?.possible ?? .start, earlier?.possible ?? .start)
    record(StorageLoss(certain: commit, possible: commit <= possible ? possible : .unknown))
    guard earlier == nil, !damage.contains(where: { $0.file == .log || $0.file == .snapshot }) else { return }
    torn = nil
    let reason = "it ends with entry \(end.index), although entry \(commit.index) was committed"
    damage.append(StorageDamage(file: .log, error: .corrupt(file: logDirectory, offset: 0, reason: reason)))
  }

  private mutating func noteTerm(_ state: inout HardState, isMissing: Bool, log end: LogPosition) {
    let seen = max(end.term, loss?.certain.term ?? 0)
    guard isMissing || state.term < seen else { return }
    if !damage.contains(where: { $0.file == .term }) {
      let path = directory + "/term"
      let reason = "term \(state.term) is older than term \(seen) of the log"
      damage.append(
        StorageDamage(
          file: .term, error: isMissing ? .missing(path: path) : .corrupt(file: path, offset: 16, reason: reason)))
    }
    state.term = max(state.term, seen)
    // The file may have recorded an earlier loss, of which only the salvaged files still tell.
    record(StorageLoss(certain: end, possible: salvage.folders.isEmpty ? end : .unknown, includesVotes: true))
  }

  /// Appends the salvaged entries that continue the log.
  private mutating func rebuild(_ log: FileLog, after snapshot: LogPosition) throws(StorageError) {
    let offers = salvage.runs.map { RepairPlan.Offer(source: "", run: $0) }
    guard !offers.isEmpty else { return }
    try log.continue(after: snapshot)
    while true {
      let view = LogView(log.recovered(), snapshotIndex: snapshot.index, snapshotTerm: snapshot.term)
      guard let run = RepairPlan(log: view, commitIndex: snapshot.index, offers: offers)?.step.run,
        run.first > view.lastIndex
      else { return }
      try log.write(LogBatch([.append(try salvage.entries(of: run, bytesMax: 4 << 20)[...])]))
    }
  }
}
