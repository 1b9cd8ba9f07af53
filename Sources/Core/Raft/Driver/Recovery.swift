/// Combines the contents of the three stores at startup.
struct Recovery {
  private(set) var restored = RaftCore.Restored()
  private(set) var snapshot: SnapshotMetadata?
  /// Nil if the file is missing or damaged.
  private(set) var commit: CommitFile.Content?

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
      try storage.forgetFormerLog()
      let state = HardState(term: found.term, loss: .everything)
      try storage.term.store(state)
      hardState = state
      log = RecoveredLog()
    }
    snapshot = try storage.snapshots.newestUsable().snapshot
    let snapshotIndex = snapshot?.index ?? 0
    let snapshotTerm = snapshot?.term ?? 0

    if log.isEmpty, snapshot == nil, log.baseIndex == 0, hardState?.isUntouched ?? true {
      try storage.cluster?.remove()
      if let bootstrap {
        hardState = HardState(term: 1)
        // An identity without a term would mean that files were lost.
        try storage.term.store(HardState(term: 1))
        if let identity, bootstrap.servers.count == 1 { try storage.cluster?.store(identity) }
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
      throw .gap(file: "log", expected: snapshotIndex + 1, found: log.baseIndex + 1)
    }
    if log.term(at: snapshotIndex) != snapshotTerm {
      try storage.log.continue(after: LogPosition(index: snapshotIndex, term: snapshotTerm))
      log = RecoveredLog(baseIndex: snapshotIndex, baseTerm: snapshotTerm)
    }
    restored.hardState = hardState
    restored.log = LogView(log, snapshotIndex: snapshotIndex, snapshotTerm: snapshotTerm)
    restored.membership = try Self.membership(snapshot, log)
    do { commit = try storage.commit?.load() } catch { guard error.isDamage else { throw error } }
    restored.acknowledged = commit?.acknowledged ?? [:]
    if hardState.isIncomplete, let salvage = storage.salvage {
      restored.salvaged = salvage.runs
      restored.contacts = salvage.configuration?.servers.servers ?? []
    }
    if hardState.isIncomplete, restored.contacts.isEmpty {
      // Gossip knows their addresses.
      restored.contacts = restored.acknowledged.keys.sorted().map { RaftServer(id: $0, address: "") }
    }
    // The log may have been replaced since the commit was stored. If it contains this entry, all earlier entries match
    // too (the paper, section 5.3).
    if let position = commit?.position, position.index > snapshotIndex,
      restored.log.term(at: position.index) == position.term
    {
      restored.commitIndex = position.index
    }
  }

  /// How far the server may have come before, if damage keeps it from applying that much now; else 0.
  var formerCommitIndex: LogIndex {
    if let position = commit?.position { return position > restored.log.lastPosition ? position.index : 0 }
    // Nothing is committed in the first term.
    return restored.hardState.term > 1 ? max(restored.log.lastIndex, restored.hardState.loss?.certain.index ?? 0) : 0
  }

  /// - Throws: `lost` if entries are missing and this is the only server, so that waiting would not help.
  func requireEntries(ifAlone id: ServerID, _ storage: RaftStorage) throws(StorageError) {
    let log = restored.log
    guard let loss = restored.hardState.loss, log.lastPosition < loss.certain || loss.possible == .unknown else {
      return
    }
    // What is left of the log may end before other servers were added.
    let configuration = storage.salvage?.configuration.flatMap { $0.position > log.lastPosition ? $0.servers : nil }
    let servers = (configuration ?? restored.membership.latest).servers.map(\.id) + restored.acknowledged.keys
    guard Set(servers) == [id], commit != nil || !loss.includesVotes else { return }
    let needed = loss.possible == .unknown ? .max : max(loss.certain.index, log.lastIndex + 1)
    guard let gap = RepairPlan.gap(after: log.lastIndex, upTo: needed, runs: restored.salvaged) else { return }
    throw .lost(entries: gap, cause: storage.damage.first?.error.description)
  }

  private static func bootstrapLog(
    _ storage: RaftStorage, _ configuration: RaftConfiguration
  ) throws(StorageError) -> RecoveredLog {
    let entry = LogEntry(index: 1, term: 1, kind: .configuration, data: configuration.encoded())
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
