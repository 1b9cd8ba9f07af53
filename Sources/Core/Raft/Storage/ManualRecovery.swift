/// Manual recovery: an operator gives servers that permanently lost their quorum a new configuration.
///
/// Raft cannot do this itself: a majority of the old configuration would have to agree. The operator guarantees that the lost
/// servers will not return, and accepts all entries in these servers' logs, committed or not.
package enum ManualRecovery {
  /// Bytes of entries applied at a time.
  private static let batchBytesMax = 4 << 20

  /// Replaces the stored state with one snapshot of the whole applied log and the new configuration. Can be repeated if
  /// interrupted.
  ///
  /// - Parameters:
  ///   - storage: Storage of a stopped server.
  ///   - machine: A state machine that is discarded afterwards.
  /// - Throws: `configurationChange` for an invalid configuration, `nothingToRecover` without any state, `storage`,
  ///   `stateMachine`. Nothing is changed then.
  /// - Returns: the entries that the server had behind damage, and has now given up.
  @discardableResult
  package static func perform(
    _ configuration: RaftConfiguration, on storage: RaftStorage, machine: any StateMachine
  ) throws(RaftError) -> ClosedRange<LogIndex>? {
    do {
      try configuration.validate()
      let (snapshot, _) = try storage.snapshots.newestUsable()
      let log = storage.log.recovered()
      guard snapshot != nil || !log.isEmpty else { throw RaftError.nothingToRecover }
      let snapshotIndex = snapshot?.index ?? 0
      guard log.baseIndex <= snapshotIndex else {
        throw StorageError.gap(file: "log", expected: snapshotIndex + 1, found: log.baseIndex + 1)
      }
      if let snapshot {
        do {
          try machine.restore(from: try storage.snapshots.open(snapshot), prepared: nil)
        } catch let error as StorageError {
          throw error
        } catch {
          throw RaftError.stateMachine("\(error)")
        }
      }
      try apply(log, after: snapshotIndex, storage, machine)
      let isLogLonger = log.lastIndex > snapshotIndex
      let position = SnapshotPosition(
        index: max(log.lastIndex, snapshotIndex), term: isLogLonger ? log.lastTerm : snapshot?.term ?? 0,
        configuration: configuration, configurationIndex: 1)
      try store(position, storage, machine)
      // Followers must not receive the old log entries: the new configuration is only in the snapshot.
      try storage.log.write(
        LogBatch([
          .truncate(from: log.baseIndex + 1, previousTerm: log.baseTerm),
          .reset(next: position.index + 1, previousTerm: position.term),
        ]))
      // This state becomes authoritative, even if the cluster had not committed it.
      let former = try storage.term.load() ?? HardState()
      try storage.forgetFormerLog()
      try storage.term.store(recovered(former, at: position))
      try renewIdentity(storage, position, isRepeated: former.loss?.isRecovery == true)
      let reached = former.loss?.certain.index ?? 0
      return reached > position.index ? (position.index + 1)...reached : nil
    } catch let error as RaftError {
      throw error
    } catch let error as StorageError {
      throw .storage(error)
    } catch let error as ConfigurationChangeError {
      throw .configurationChange(error)
    } catch {
      throw .stateMachine("\(error)")
    }
  }

  private static func recovered(_ former: HardState, at end: SnapshotPosition) -> HardState {
    let mayHaveVoted = former.votedFor != nil || former.isIncomplete
    var state = HardState(term: former.term, votedFor: mayHaveVoted ? HardState.spentVote : nil)
    if former.isIncomplete, end.configuration.voters.count > 1 {
      state.loss = StorageLoss(
        certain: LogPosition(index: end.index, term: end.term), possible: .unknown, isRecovery: true)
    }
    return state
  }

  /// The lost servers may have continued the history, so the recovered cluster is a different one. Several servers without
  /// an identity agree on one later.
  private static func renewIdentity(_ storage: RaftStorage, _ end: SnapshotPosition, isRepeated: Bool)
    throws(StorageError)
  {
    guard let file = storage.cluster else { return }
    let random = UInt64.random(in: 0...(.max))
    if let former = try file.loadUnlessDamaged() {
      try file.store(
        former.recovered(
          with: end.configuration, lastIndex: end.index, term: end.term, random: random, isRepeated: isRepeated))
    } else if end.configuration.servers.count == 1 {
      try file.store(.random())
    }
  }

  private static func apply(
    _ log: RecoveredLog, after index: LogIndex, _ storage: RaftStorage, _ machine: any StateMachine
  ) throws(StorageError) {
    var next = max(index, log.baseIndex) + 1
    while next <= log.lastIndex {
      let entries = try storage.log.entries(first: next, last: log.lastIndex, bytesMax: batchBytesMax)
      guard let last = entries.last else {
        throw .gap(file: "log", expected: next, found: log.lastIndex)
      }
      var results: [any Sendable] = []
      machine.apply(entries[...], results: &results)
      next = last.index + 1
    }
  }

  private static func store(
    _ position: SnapshotPosition, _ storage: RaftStorage, _ machine: any StateMachine
  ) throws {
    let writer = try machine.snapshot()
    let sink = try storage.snapshots.create(position)
    do {
      try writer.write(to: sink)
      _ = try sink.seal()
      try sink.publish()
    } catch {
      sink.abort()
      throw error
    }
  }
}
