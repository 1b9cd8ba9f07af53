import Logging
import Model
import ProconsulMeshRules
import ProconsulRaft
import ProconsulState
import ProconsulTelemetry
import Synchronization

/// The Raft state machine: decodes committed commands and applies them to the store, one batch at a time.
final class CommandApplier: StateMachine {
  private let store: StateStore
  private let logger: Logger
  private let stop: @Sendable (_ reason: String) -> Never
  private let applied: @Sendable (AppliedBatch) -> Void
  /// Incomplete chunked commands. The lock is uncontended: calls are sequential, but come from two threads.
  private let chunks = Mutex(ChunkedCommands())

  /// - Parameters:
  ///   - logger: logs invalid entries.
  ///   - stop: ends the process if the log contains commands of another release. Nothing is changed then.
  ///   - applied: called after each batch, on the thread that applies it.
  init(
    store: StateStore, logger: Logger, stop: @escaping @Sendable (_ reason: String) -> Never,
    applied: @escaping @Sendable (AppliedBatch) -> Void
  ) {
    self.store = store
    self.logger = logger
    self.stop = stop
    self.applied = applied
  }

  func apply(_ entries: ArraySlice<LogEntry>, results: inout [any Sendable]) {
    var batch = AppliedBatch()
    recordCommitLatency(entries)
    store.write { transaction in
      var start = MetricClock.now
      for entry in entries {
        // Consul begins each of its terms with a barrier; our leaders log none.
        if entry.kind == .barrier { transaction.consulLeads(in: entry.term) }
        if entry.kind == .command { results.append(apply(entry, to: &transaction, &batch, since: &start)) }
      }
      if let partial = chunks.withLock({ $0.changes() }) { transaction.setPartialCommands(partial) }
    }
    applied(batch)
  }

  /// Records the time from the leader's clock to the commit. Ignores entries replayed after a start.
  private func recordCommitLatency(_ entries: ArraySlice<LogEntry>) {
    ServerMetrics.commitLogs.set(Double(entries.count))
    let now = SystemClock.wallTime()
    for entry in entries {
      // The timestamp may come from any clock or release.
      let (seconds, overflow) = now.seconds.subtractingReportingOverflow(entry.appendedAt.seconds)
      guard !overflow, (0...60).contains(seconds) else { continue }
      let milliseconds =
        Double(seconds) * 1000 + (Double(now.nanoseconds) - Double(entry.appendedAt.nanoseconds)) / 1_000_000
      ServerMetrics.commitTime.record(max(milliseconds, 0))
    }
  }

  private func apply(
    _ entry: LogEntry, to transaction: inout StateTransaction, _ batch: inout AppliedBatch, since start: inout UInt64
  ) -> CommandResult {
    let bytes: [UInt8]
    switch chunks.withLock({ $0.take(entry) }) {
    case .single: bytes = entry.data
    case .complete(let whole): bytes = whole
    case .partial: return .done
    case .malformed(let reason): return skip(entry, "invalid chunk of a command: \(reason)", in: &transaction)
    }
    let command: Command
    do throws(StateError) {
      command = try Command(decoding: bytes)
    } catch {
      // An entry that does not decode as a command of a known type is invalid for every server of this release. All of them
      // skip it, so their states stay equal, and the writer receives an error. An unknown type, kind of config entry or field
      // belongs to another release, whose servers apply it. A server that skipped it would diverge for good (wire/raft.md part C).
      if error.isOfAnotherRelease { stop("log entry \(entry.index) cannot be applied: \(error). \(error.advice)") }
      return skip(entry, error.description, in: &transaction)
    }
    let origin = transaction.origin(ofCommand: bytes.first ?? 0, term: entry.term)
    let result = transaction.apply(command, index: entry.index, origin: origin)
    batch.record(command, result, index: entry.index)
    if case .kvs(let request) = command { log(request, result, index: entry.index) }
    let end = MetricClock.now
    let milliseconds = Double(end &- start) / 1_000_000
    ServerMetrics.fsmApply.record(milliseconds)
    ServerMetrics.sample(command)?.record(milliseconds)
    start = end
    return result
  }

  /// Shows why a write to a key had no effect.
  private func log(_ request: KVSRequest, _ result: CommandResult, index: UInt64) {
    let outcome =
      switch result {
      case .bool(let isDone): "\(isDone)"
      case .failed(let reason): reason
      default: "true"
      }
    logger.debug(
      "KV.Apply",
      metadata: [
        "key": "\(request.dirEnt.key)", "op": "\(request.op)", "expected_index": "\(request.dirEnt.modifyIndex)",
        "index": "\(index)", "result": "\(outcome)",
      ])
  }

  /// Skips an invalid entry. Only the index of the state changes.
  private func skip(
    _ entry: LogEntry, _ reason: String, in transaction: inout StateTransaction
  ) -> CommandResult {
    let type = entry.data.first ?? 0
    ServerMetrics.refusedEntries.increment()
    logger.error(
      "log entry cannot be applied and is passed over by all servers",
      metadata: ["index": "\(entry.index)", "type": "\(type & ~Command.ignoreFlag)", "reason": "\(reason)"])
    _ = transaction.apply(.ignored(type: type), index: entry.index)
    return .failed("log entry \(entry.index) cannot be applied: \(reason)")
  }

  func snapshot() throws -> any StateSnapshotWriter { SnapshotStream(snapshot: store.current) }

  func restore(from reader: any SnapshotReader, prepared: (any PreparedState)?) throws {
    let start = MetricClock.now
    if let prepared = prepared as? StreamingRestore {
      store.replace(with: try prepared.state().restored(at: reader.metadata.index))
    } else {
      store.replace(with: try RestoredState(stored: reader, logger: logger))
    }
    chunks.withLock { $0 = ChunkedCommands(store.current.partialCommands) }
    ServerMetrics.restore.record(since: start)
    ServerMetrics.lastRestore.set(Int(clamping: (MetricClock.now &- start) / 1_000_000))
  }
}

/// Writes one version of the state to a snapshot.
private struct SnapshotStream: StateSnapshotWriter {
  let snapshot: StateSnapshot

  func write(to sink: any SnapshotSink) throws {
    let start = MetricClock.now
    try snapshot.write { try sink.write($0) }
    ServerMetrics.persist.record(since: start)
  }
}

/// The changes of a batch that concern the leader's tasks.
struct AppliedBatch: Sendable {
  var createdSessions: [String] = []
  var destroyedSessions: [String] = []
  /// Whether tokens may have changed.
  var changedTokens = false
  /// Whether config entries of gateways may have changed.
  var changedEntries = false
  /// The lowest index at which keys may have been deleted; 0 if there was none.
  private(set) var deletionIndex: UInt64 = 0

  mutating func record(_ command: Command, _ result: CommandResult, index: UInt64) {
    switch command {
    case .session(let request):
      if request.op == "create", case .text(let id) = result { createdSessions.append(id) }
      if request.op == "destroy" {
        destroyedSessions.append(request.session.id)
        // Destroying a session may delete the keys that it holds.
        recordDeletion(index)
      }
    case .kvs(let request):
      switch KVOp(rawValue: request.op) {
      case .delete, .deleteCAS, .deleteTree: recordDeletion(index)
      default: break
      }
    case .register, .deregister: recordDeletion(index)
    case .txn(let request):
      guard case .transaction(let response) = result, response.errors.isEmpty else { break }
      destroyedSessions += request.ops.compactMap { $0.session?.value.session.id }
      recordDeletion(index)
    case .accessControl: changedTokens = true
    case .tombstone, .coordinates, .preparedQuery, .autopilot, .certificateAuthority, .leafIndex, .intention,
      .federationState, .systemMetadata, .carried, .manualAddresses, .ignored:
      break
    case .configEntry(let request):
      if APIGatewayBinding.isConcerned(by: request.entry.kind) { changedEntries = true }
    }
  }

  private mutating func recordDeletion(_ index: UInt64) {
    if deletionIndex == 0 { deletionIndex = index }
  }
}
