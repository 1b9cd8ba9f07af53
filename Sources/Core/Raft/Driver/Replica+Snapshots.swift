import Basics
import Logging
import ProconsulTelemetry

// Snapshots: taken locally, installed by the leader, restored by an operator.

/// The stages of an operator's restore. Proposals are rejected meanwhile.
struct OperatorRestore: Sendable {
  enum Stage: Sendable {
    /// The content is being written to storage.
    case receiving
    /// Stored; earlier entries are still being committed and applied.
    case draining(any SnapshotSink)
    /// The state machine is restoring the content.
    case restoring(any SnapshotSink)
    /// Restored, but the content could not be made the newest snapshot yet; retried at `retryAt`.
    case adopting(any SnapshotSink, retryAt: MonotonicInstant)
  }

  var stage = Stage.receiving
  var content: any SnapshotContent
  var size: Int64
  /// The highest index in the content.
  var lastIndex: LogIndex
  /// The bytes after the content, given the log index of the restore.
  var ending: @Sendable (LogIndex) -> [UInt8]
  var prepared: (any PreparedState)?
  var completion: ProposalCompletion
}

extension Replica {
  // MARK: Policy

  func checkSnapshotPolicy() {
    guard failure == nil, snapshotCheckAt <= now else { return }
    snapshotCheckAt = now + snapshotRandom.timeout(options.snapshots.interval.clampedNanoseconds)
    let since = options.snapshots.storesSnapshots ? core.log.snapshotIndex : core.log.baseIndex
    if submittedIndex > since, submittedIndex - since >= options.snapshots.threshold { shortenLog() }
  }

  /// Takes a snapshot early when the log has grown too large.
  func checkLogSize() {
    let since = options.snapshots.storesSnapshots ? core.log.snapshotIndex : core.log.baseIndex
    // Require some new entries, so that one huge entry does not cause a snapshot per write.
    guard failure == nil, !isSnapshotting, submittedIndex > since + 64,
      storage.log.retainedBytes > options.snapshots.logBytesMax
    else { return }
    shortenLog()
  }

  private func shortenLog() {
    if options.snapshots.storesSnapshots {
      if !isSnapshotting { startSnapshot() }
    } else {
      step(.compactLog(through: min(submittedIndex, compactionIndex)))
    }
  }

  /// The last entry that followers no longer need.
  private var compactionIndex: LogIndex {
    let log = core.log
    let count = log.lastIndex - log.baseIndex
    let average = max(1, UInt64(storage.log.retainedBytes) / max(count, 1))
    // A server with a damaged state keeps as much log as it can, because it cannot send a snapshot to a follower.
    let wanted = machine.isDamaged ? .max : options.snapshots.trailingEntries
    let trailing = min(wanted, UInt64(options.snapshots.logBytesMax / 2) / average)
    return log.lastIndex > trailing ? log.lastIndex - trailing : 0
  }

  // MARK: Local snapshots

  func requestSnapshot(_ completion: @escaping @Sendable (Result<any SnapshotReader, RaftError>) -> Void) {
    if isSnapshotting {
      // The snapshot in progress may be older than what the caller has seen.
      snapshotQueue.append(completion)
    } else {
      snapshotWaiters.append(completion)
      startSnapshot()
    }
  }

  func snapshotNeeded() {
    if !isSnapshotting { startSnapshot() }
  }

  private func startSnapshot() {
    isSnapshotting = true
    emit(.snapshot { [post] writer, index, term in post(.snapshotCaptured(writer, index, term)) })
  }

  func snapshotCaptured(_ writer: Result<any StateSnapshotWriter, RaftError>, index: LogIndex, term: Term) {
    let membership = core.membership
    switch writer {
    case .failure(let error): finishSnapshot(.failure(error))
    case .success where index == 0: finishSnapshot(.failure(.nothingToSnapshot))
    // The state machine has a restored state that is not adopted yet, and may never be.
    case .success where index > core.commitIndex: finishSnapshot(.failure(.abortedByRestore))
    case .success where index < membership.committedIndex:
      finishSnapshot(
        .failure(.snapshotBelowConfiguration(applied: index, configuration: membership.committedIndex)))
    case .success(let writer):
      let position = SnapshotPosition(
        index: index, term: term, configuration: membership.committed,
        configurationIndex: membership.committedIndex)
      let isSame = index == latestSnapshot?.index && term == latestSnapshot?.term && !storage.snapshots.hasCondemned
      emit(job: { [storage, machine, post, same = isSame ? latestSnapshot : nil] in
        do {
          if let same {
            try storage.snapshots.open(same).verify()
            return post(.snapshotWritten(.success(same)))
          }
        } catch {
          if let same, let error = error as? StorageError, error.isDamage {
            storage.snapshots.condemn(same.name)
            post(.snapshotDamaged(same.name, error))
          }
        }
        let start = MetricClock.now
        post(.snapshotWritten(Self.write(writer, of: machine, position: position, to: storage)))
        RaftMetrics.snapshotPersistence.record(since: start)
      })
    }
  }

  private static func write(
    _ writer: any StateSnapshotWriter, of machine: any StateMachine, position: SnapshotPosition, to storage: RaftStorage
  ) -> Result<SnapshotMetadata, RaftError> {
    do {
      if machine.hasFormatNumber { try storage.lockOutEarlierReleases() }
      let sink = try storage.snapshots.create(position)
      do {
        try writer.write(to: sink)
        let metadata = try sink.seal()
        try sink.publish()
        return .success(metadata)
      } catch {
        sink.abort()
        throw error
      }
    } catch {
      return .failure(.snapshotFailed("\(error)"))
    }
  }

  func snapshotWritten(_ result: Result<SnapshotMetadata, RaftError>) {
    if case .success(let metadata) = result, metadata != latestSnapshot {
      options.logger.info(
        "snapshot complete up to", metadata: ["index": "\(metadata.index)", "size": "\(metadata.size)"])
      if metadata.index >= latestSnapshot?.index ?? 0 { latestSnapshot = metadata }
      if scrubbing.mendAt != nil { mendSoon() }
      if metadata.index > core.log.snapshotIndex {
        step(.snapshotTaken(index: metadata.index, term: metadata.term, compactThrough: compactionIndex))
      }
    }
    finishSnapshot(result)
  }

  private func finishSnapshot(_ result: Result<SnapshotMetadata, RaftError>) {
    isSnapshotting = false
    if case .failure(let error) = result {
      if case .snapshotFailed = error { snapshotFailedAt = now }
      options.logger.warning("failed to take snapshot", metadata: ["reason": "\(error)"])
    }
    let waiters = snapshotWaiters
    snapshotWaiters = []
    if !waiters.isEmpty {
      // Open it here, before a later snapshot replaces it.
      let readers = waiters.map { _ in
        result.flatMap { metadata -> Result<any SnapshotReader, RaftError> in
          do throws(StorageError) { return .success(try openSnapshot(metadata)) } catch {
            return .failure(.storage(error))
          }
        }
      }
      emit(.call { for (completion, reader) in zip(waiters, readers) { completion(reader) } })
    }
    if !snapshotQueue.isEmpty {
      snapshotWaiters = snapshotQueue
      snapshotQueue = []
      startSnapshot()
    }
  }

  // MARK: Snapshots between servers

  func sendSnapshot(_ request: OutgoingRequest) {
    if machine.isDamaged {
      options.logger.error(
        "a follower needs a snapshot, but this server's state is damaged: start a server whose state is intact",
        metadata: ["peer": "\(request.to.id)"])
      return post(.response(.failure(.unreachable("damaged state")), from: request.to.id, request.context))
    }
    guard let latest = latestSnapshot, latest.index == core.log.snapshotIndex, !scrubbing.isSnapshotDamaged else {
      return post(.response(.failure(.unreachable("no snapshot")), from: request.to.id, request.context))
    }
    do throws(StorageError) {
      let reader = try openSnapshot(latest)
      let message = InstallSnapshotRequest(
        snapshotVersion: machine.hasFormatNumber ? 2 : 1, term: request.term, lastLogIndex: latest.index,
        lastLogTerm: latest.term,
        configuration: latest.position.configuration, configurationIndex: latest.position.configurationIndex,
        size: Int64(clamping: latest.size))
      emit(.snapshot(message, reader, to: request.to, request.context))
    } catch {
      options.logger.error("failed to open snapshot", metadata: ["error": "\(error)"])
      post(.response(.failure(.unreachable(error.description)), from: request.to.id, request.context))
    }
  }

  /// The follower's side: stores the snapshot, then restores the state machine if it is still newer.
  func receiveSnapshot(_ request: InstallSnapshotRequest, token: UInt64) {
    guard let content = incomingContent[token] else {
      return emit(.reply(token: token, .installSnapshot(InstallSnapshotResponse(term: core.term, success: false))))
    }
    let position = SnapshotPosition(
      index: request.lastLogIndex, term: request.lastLogTerm, configuration: request.configuration,
      configurationIndex: request.configurationIndex)
    options.logger.info(
      "installing snapshot from leader", metadata: ["index": "\(position.index)", "bytes": "\(request.size)"])
    emit(job: { [storage, machine, post] in
      let sink = Self.store(content, size: request.size, position: position, in: storage.snapshots) {
        if request.snapshotVersion > 1 { try storage.lockOutEarlierReleases() }
        if machine.isDamaged { try machine.keepDamagedState(replacedBy: position) }
      }
      post(.snapshotReceived(token: token, request, sink))
    })
  }

  private static func store(
    _ content: any SnapshotContent, size: Int64, ending: [UInt8] = [], position: SnapshotPosition,
    in storage: any SnapshotStorage, whenSealed: () throws -> Void = {}
  ) -> Result<any SnapshotSink, RaftError> {
    do {
      let sink = try storage.create(position)
      do {
        try content.copy(to: sink, size: size)
        try sink.write(ending)
        _ = try sink.seal()
        try whenSealed()
        return .success(sink)
      } catch {
        sink.abort()
        throw error
      }
    } catch {
      return .failure(.restoreFailed("\(error)"))
    }
  }

  func snapshotReceived(
    token: UInt64, _ request: InstallSnapshotRequest, _ result: Result<any SnapshotSink, RaftError>
  ) {
    switch result {
    case .failure(let error):
      options.logger.error("failed to install snapshot", metadata: ["error": "\(error)"])
      replyToInstall(token, success: false)
    case .success(let sink):
      // Open it first: once the log is replaced, there is no way back.
      let reader: any SnapshotReader
      do throws(StorageError) { reader = try sink.reader() } catch {
        sink.abort()
        return snapshotReceived(token: token, request, .failure(.storage(error)))
      }
      adoptedSink = sink
      adopted = nil
      let refused = step(.snapshotInstalled(request))
      adoptedSink = nil
      guard failure == nil else { return }
      guard adopted != nil else {
        sink.abort()
        return replyToInstall(token, success: refused == nil)
      }
      emit(.restore(reader, prepared: nil) { [post] result in post(.snapshotInstalled(token: token, result)) })
    }
  }

  func snapshotInstalled(token: UInt64, _ result: Result<Void, RaftError>) {
    switch result {
    case .success: replyToInstall(token, success: true)
    // The log was already replaced; only a restart makes state and log consistent again.
    case .failure(let error): fail(error)
    }
  }

  private func replyToInstall(_ token: UInt64, success: Bool) {
    emit(.reply(token: token, .installSnapshot(InstallSnapshotResponse(term: core.term, success: success))))
  }

  /// Publishes the stored content as the newest snapshot before it replaces the log.
  func adoptSnapshot() throws(StorageError) {
    guard let sink = adoptedSink else { return }
    let metadata = try sink.reader().metadata
    try sink.publish()
    latestSnapshot = metadata
    adopted = metadata.position
  }

  // MARK: An operator's restore

  func beginRestore(_ wanted: OperatorRestore) {
    if let error = step(.beginRestore(above: wanted.lastIndex)) { return emit(.fail([wanted.completion], error)) }
    restore = wanted
    guard let reserved = core.leadership?.restore else { return }
    let position = SnapshotPosition(
      index: reserved.index, term: reserved.term, configuration: core.membership.latest,
      configurationIndex: core.membership.latestIndex)
    emit(job: { [storage, machine, post] in
      let sink = Self.store(
        wanted.content, size: wanted.size, ending: wanted.ending(position.index), position: position,
        in: storage.snapshots
      ) { if machine.hasFormatNumber { try storage.lockOutEarlierReleases() } }
      post(.restoreReceived(sink, position.term))
    })
  }

  func restoreReceived(_ result: Result<any SnapshotSink, RaftError>, term: Term) {
    // This server may have lost and regained leadership; the current restore is then another one.
    let isWanted = restore != nil && term == core.term
    switch result {
    case .failure(let error):
      guard isWanted, let restore else { return }
      self.restore = nil
      step(.finishRestore(success: false))
      emit(.fail([restore.completion], error))
    case .success(let sink):
      if isWanted { restore?.stage = .draining(sink) } else { sink.abort() }
    }
  }

  /// When to retry publishing the restored snapshot.
  var restoreRetryAt: MonotonicInstant? {
    if case .adopting(_, let retryAt)? = restore?.stage, retryAt > now { retryAt } else { nil }
  }

  /// Once no entries are pending, lets the state machine restore the content.
  func advanceRestore() {
    if case .adopting(_, let retryAt)? = restore?.stage, retryAt <= now { return restoreApplied(.success(())) }
    guard let wanted = restore, case .draining(let sink) = wanted.stage,
      core.commitIndex == core.log.lastIndex, submittedIndex == core.commitIndex
    else { return }
    do throws(StorageError) {
      let reader = try sink.reader()
      restore?.stage = .restoring(sink)
      emit(.restore(reader, prepared: wanted.prepared) { [post] result in post(.restoreApplied(result)) })
    } catch {
      restoreApplied(.failure(.storage(error)))
    }
  }

  func restoreApplied(_ result: Result<Void, RaftError>) {
    guard let restore else { return }
    let sink: any SnapshotSink
    switch restore.stage {
    case .receiving: return
    case .draining(let stored), .restoring(let stored), .adopting(let stored, _): sink = stored
    }
    self.restore = nil
    switch result {
    case .failure(let error):
      sink.abort()
      step(.finishRestore(success: false))
      emit(.fail([restore.completion], .restoreFailed(error.description)))
    case .success:
      adoptedSink = sink
      let refused = step(.finishRestore(success: true))
      adoptedSink = nil
      if case .storage? = refused, failure == nil {
        self.restore = restore
        self.restore?.stage = .adopting(sink, retryAt: now + LogStall.backoff.nanoseconds(after: .max))
      } else if let refused {
        // The state machine has the new state, the cluster does not. A restart brings the cluster's state back.
        sink.abort()
        emit(.fail([restore.completion], refused))
        fail(refused)
      } else {
        cache.setCompletion(restore.completion, at: core.log.lastIndex)
      }
    }
  }

  func leadershipLostDuringRestore() {
    guard let restore else { return }
    switch restore.stage {
    case .receiving:
      self.restore = nil
      emit(.fail([restore.completion], .leadershipLost))
    case .draining(let sink):
      self.restore = nil
      sink.abort()
      emit(.fail([restore.completion], .leadershipLost))
    case .restoring: break
    // Only this server's state machine has the new state: do not wait.
    case .adopting(let sink, _): self.restore?.stage = .adopting(sink, retryAt: now)
    }
  }
}
