/// Combines the contents of the three stores at startup.
struct Recovery {
  private(set) var restored = RaftCore.Restored()
  private(set) var snapshot: SnapshotMetadata?
  /// Damaged snapshots that were skipped.
  private(set) var warnings: [StorageError] = []
  /// Why the stored commit index was ignored, if its file is damaged.
  private(set) var commitProblem: (path: String, error: StorageError)?

  /// - Parameter identity: that of a cluster which this server bootstraps alone. Several servers agree on one through
  ///   the log.
  init(_ storage: RaftStorage, bootstrap: RaftConfiguration?, as identity: HistoryIdentity? = nil) throws(StorageError)
  {
    var hardState = try storage.term.load()
    var log = storage.log.recovered()
    if let found = hardState, found.votedFor == HardState.discardsLog {
      // If this is interrupted, the next start repeats it.
      try storage.log.write(LogBatch([.reset(next: 1, previousTerm: 0)]))
      try storage.snapshots.removeAll()
      let state = HardState(term: found.term, votedFor: HardState.incompleteLog)
      try storage.term.store(state)
      hardState = state
      log = RecoveredLog()
    }
    let (newest, skipped) = try storage.snapshots.newestUsable()
    snapshot = newest
    warnings = skipped
    let snapshotIndex = snapshot?.index ?? 0
    let snapshotTerm = snapshot?.term ?? 0

    if log.isEmpty, snapshot == nil, log.baseIndex == 0, Self.isUntouched(hardState) {
      try storage.cluster?.remove()
      if let bootstrap {
        if let identity, bootstrap.servers.count == 1 { try storage.cluster?.store(identity) }
        hardState = HardState(term: 1)
        log = try Self.bootstrapLog(storage, bootstrap)
      }
    }
    guard let hardState else {
      guard log.isEmpty, snapshot == nil else {
        throw .corrupt(file: "term", offset: 0, reason: "the file is missing although there is a log or a snapshot")
      }
      return
    }
    guard log.lastTerm <= hardState.term, snapshotTerm <= hardState.term else {
      throw .corrupt(
        file: "term", offset: 16, reason: "term \(hardState.term) is older than term \(log.lastTerm) of the log")
    }
    guard log.baseIndex <= snapshotIndex else {
      if let reason = warnings.first { throw .noUsableSnapshot(directory: "snapshots", reason: reason.description) }
      throw .gap(file: "log", expected: snapshotIndex + 1, found: log.baseIndex + 1)
    }
    // A snapshot from the leader or an operator was stored, but the log was not replaced yet.
    if snapshotIndex > log.lastIndex || log.term(at: snapshotIndex) != snapshotTerm {
      try storage.log.write(LogBatch([.reset(next: snapshotIndex + 1, previousTerm: snapshotTerm)]))
      log = RecoveredLog(baseIndex: snapshotIndex, baseTerm: snapshotTerm)
    }
    restored.hardState = hardState
    restored.log = LogView(log, snapshotIndex: snapshotIndex, snapshotTerm: snapshotTerm)
    restored.membership = try Self.membership(snapshot, log)
    var commit: (index: LogIndex, term: Term)?
    if let file = storage.commit {
      do { commit = try file.load() } catch { commitProblem = (file.path, error) }
    }
    // The log may have been replaced since the commit was stored. If it contains this entry, all earlier entries match
    // too (the paper, section 5.3).
    if let commit, commit.index > snapshotIndex,
      restored.log.term(at: commit.index) == commit.term
    {
      restored.commitIndex = commit.index
    }
  }

  /// Whether this server never voted or committed anything: at most an earlier bootstrap was interrupted.
  private static func isUntouched(_ hardState: HardState?) -> Bool {
    guard let hardState else { return true }
    return hardState.term <= 1 && hardState.votedFor == nil
  }

  private static func bootstrapLog(
    _ storage: RaftStorage, _ configuration: RaftConfiguration
  ) throws(StorageError) -> RecoveredLog {
    let entry = LogEntry(index: 1, term: 1, kind: .configuration, data: configuration.encoded())
    try storage.term.store(HardState(term: 1))
    try storage.log.write(LogBatch([.append([entry])]))
    var log = RecoveredLog()
    log.append(index: 1, term: 1, configuration: entry.data)
    return log
  }

  private static func membership(_ snapshot: SnapshotMetadata?, _ log: RecoveredLog) throws(StorageError) -> Membership
  {
    var membership = Membership(
      snapshot?.position.configuration ?? RaftConfiguration(), index: snapshot?.position.configurationIndex ?? 0)
    for entry in log.configurations where entry.index > (snapshot?.index ?? 0) {
      do {
        membership.append(try RaftConfiguration(decoding: entry.data), index: entry.index)
      } catch {
        throw .corrupt(file: "log", offset: 0, reason: "configuration entry \(entry.index): \(error)")
      }
    }
    return membership
  }
}
