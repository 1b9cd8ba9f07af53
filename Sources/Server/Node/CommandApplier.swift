import Basics
import Logging
import Model
import ProconsulKernel
import ProconsulRaft
import ProconsulStore
import ProconsulSubjectAPI
import ProconsulSubjects
import ProconsulTelemetry
import Synchronization

/// The Raft state machine: decodes committed commands and applies them to the store, one batch at a time.
final class CommandApplier: StateMachine {
  private let store: StateStore
  private let tasks: ServerTasks
  private let compared: ComparedState?
  private let members: MemberTable?
  private let logger: Logger
  private let stop: @Sendable (_ reason: String) -> Never
  private let applied: @Sendable (AppliedBatch) -> Void
  /// Incomplete chunked commands. The lock is uncontended: calls are sequential, but come from two threads.
  private let chunks = Mutex(ChunkedCommands())

  /// - Parameters:
  ///   - tasks: the server tasks of `store`; by default they keep everything in memory.
  ///   - compared: tracks whether this server's state differs from the majority's.
  ///   - members: is told the format of the state.
  ///   - logger: logs invalid entries.
  ///   - stop: ends the process, without changing the state, if the log contains commands of another release.
  ///   - applied: called after each batch, on the thread that applies it.
  init(
    store: StateStore, tasks: ServerTasks? = nil, compared: ComparedState? = nil, members: MemberTable? = nil,
    logger: Logger,
    stop: @escaping @Sendable (_ reason: String) -> Never,
    applied: @escaping @Sendable (AppliedBatch) -> Void
  ) {
    self.store = store
    self.tasks = tasks ?? ServerTasks(ServerTaskContext(store: store))
    self.compared = compared
    self.members = members
    self.logger = logger
    self.stop = stop
    self.applied = applied
  }

  func apply(_ entries: ArraySlice<LogEntry>, results: inout [any Sendable]) {
    var batch = AppliedBatch()
    store.write { transaction in
      var start = MetricClock.now
      for entry in entries {
        // Consul begins each of its terms with a barrier; our leaders log none.
        if entry.kind == .barrier { transaction.consulLeads(in: entry.term) }
        transaction.time = entry.appendedAt.timestamp
        if entry.kind == .command { results.append(apply(entry, to: &transaction, &batch, since: &start)) }
      }
      if let partial = chunks.withLock({ $0.changes() }) { transaction.setPartialCommands(partial) }
    }
    if let last = entries.last { tasks.applied(through: last.index) }
    if !batch.commands(FormatRaise.self).isEmpty { members?.setFormat(store.current.tables.format) }
    applied(batch)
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
    do throws(CommandError) {
      command = try Subjects.commands.decode(bytes)
    } catch {
      // An entry that does not decode as a command of a known type is invalid for every server of this release. All of them
      // skip it, so their states stay equal, and the writer receives an error. An unknown type, kind of config entry or field
      // belongs to another release, whose servers apply it. A server that skipped it would diverge for good (wire/raft.md part C).
      if error.isOfAnotherRelease { stop("log entry \(entry.index) cannot be applied: \(error). \(error.advice)") }
      return skip(entry, error.description, in: &transaction)
    }
    let origin = transaction.origin(ofCommand: bytes.first ?? 0, term: entry.term)
    let result = transaction.apply(command, index: entry.index, origin: origin)
    batch.record(command, result, index: entry.index, in: transaction.enteredScopes)
    command.body.log(result, index: entry.index, to: logger)
    let end = MetricClock.now
    let milliseconds = Double(end &- start) / 1_000_000
    ServerMetrics.fsmApply.record(milliseconds)
    command.body.applyMetric?.record(milliseconds)
    start = end
    return result
  }

  /// Skips an invalid entry. Only the index of the state changes.
  private func skip(
    _ entry: LogEntry, _ reason: String, in transaction: inout StateTransaction
  ) -> CommandResult {
    let type = entry.data.first ?? 0
    ServerMetrics.refusedEntries.increment()
    logger.error(
      "log entry cannot be applied and is skipped by all servers",
      metadata: ["index": "\(entry.index)", "type": "\(type & ~Command.ignoreFlag)", "reason": "\(reason)"])
    _ = transaction.apply(Command(IgnoredCommand(type: type)), index: entry.index)
    return .failed("log entry \(entry.index) cannot be applied: \(reason)")
  }

  func snapshot() throws -> any StateSnapshotWriter { SnapshotStream(snapshot: store.current, tasks: tasks) }

  func restore(from reader: any SnapshotReader, prepared: (any PreparedState)?) throws {
    let start = MetricClock.now
    let index = reader.metadata.index
    let state =
      try (prepared as? StreamingRestore)?.state().restored(at: index) ?? RestoredState(stored: reader, logger: logger)
    tasks.replaceState(with: state, snapshotIndex: index)
    chunks.withLock { $0 = ChunkedCommands(store.current.partialCommands) }
    members?.setFormat(state.tables.format)
    compared?.stateReplaced()
    ServerMetrics.restore.record(since: start)
    ServerMetrics.lastRestore.set(Int(clamping: (MetricClock.now &- start) / 1_000_000))
  }

  var isDamaged: Bool { compared?.isSuspended ?? false }
  var hasFormatNumber: Bool { store.current.tables.format > .unnumbered }

  func keepDamagedState(replacedBy snapshot: SnapshotPosition) throws {
    try compared?.keep(store.current, replacedBy: snapshot)
  }
}

/// Writes one version of the state to a snapshot.
private struct SnapshotStream: StateSnapshotWriter {
  let snapshot: StateSnapshot
  let tasks: ServerTasks

  func write(to sink: any SnapshotSink) throws {
    let start = MetricClock.now
    try snapshot.write(Subjects.snapshotFormat) { try sink.write($0) }
    // Runs after the state is written, so that an attachment uses only the disk space that is left.
    tasks.snapshotWritten()
    ServerMetrics.persist.record(since: start)
  }
}

extension WallTime {
  /// Consul logs no time before its release 1.10; this server's clock stands in for it.
  fileprivate var timestamp: Timestamp {
    self == .unset ? WallClock.now() : Timestamp(unixSeconds: seconds, nanoseconds: Int32(clamping: nanoseconds))
  }
}
