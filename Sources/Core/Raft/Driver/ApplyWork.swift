import ProconsulTelemetry
import Synchronization

/// Work for the apply thread, in order.
enum ApplyWork: Sendable {
  /// `completions` is parallel to `entries`, or empty.
  case entries(ArraySlice<LogEntry>, completions: ArraySlice<ProposalCompletion?>)
  case leadership(LeadershipChange)
  case fail([ProposalCompletion], RaftError)
  case call(@Sendable () -> Void)
  /// Capture the state machine's state; `capture` receives it with its index and term.
  case snapshot(capture: @Sendable (Result<any StateSnapshotWriter, RaftError>, LogIndex, Term) -> Void)
  /// Replace the state machine's state. Takes time proportional to its size, so it never runs on the consensus thread.
  case restore(
    any SnapshotReader, prepared: (any PreparedState)?, finished: @Sendable (Result<Void, RaftError>) -> Void)
}

/// Progress of the state machine: written by the thread that applies, read by any thread.
final class ApplyProgress: Sendable {
  let index = Atomic<UInt64>(0)
  let term = Atomic<UInt64>(0)
  /// Bytes of entries submitted but not applied yet.
  let pendingBytes = Atomic<Int>(0)
  /// The consensus thread waits for `pendingBytes` to shrink.
  let isAwaited = Atomic<Bool>(false)

  init() {}
}

/// Executes work on the state machine. Called from one thread at a time.
struct ApplyWorker: Sendable {
  let machine: any StateMachine
  let progress: ApplyProgress
  let observeLeadership: @Sendable (LeadershipChange) -> Void

  func run(_ work: ApplyWork) {
    switch work {
    case .entries(let entries, let completions): apply(entries, completions)
    case .leadership(let change): observeLeadership(change)
    case .fail(let completions, let error): for completion in completions { completion(.failure(error)) }
    case .call(let body): body()
    case .snapshot(let capture):
      let start = MetricClock.now
      let writer = Result { try machine.snapshot() }.mapError { RaftError.snapshotFailed("\($0)") }
      RaftMetrics.snapshotCreation.record(since: start)
      capture(writer, progress.index.load(ordering: .acquiring), progress.term.load(ordering: .acquiring))
    case .restore(let reader, let prepared, let finished):
      let result = Result { try machine.restore(from: reader, prepared: prepared) }.mapError {
        RaftError.stateMachine("\($0)")
      }
      if case .success = result {
        progress.term.store(reader.metadata.term, ordering: .releasing)
        progress.index.store(reader.metadata.index, ordering: .releasing)
      }
      finished(result)
    }
  }

  private func apply(_ entries: ArraySlice<LogEntry>, _ completions: ArraySlice<ProposalCompletion?>) {
    guard let last = entries.last else { return }
    var results: [any Sendable] = []
    results.reserveCapacity(entries.count)
    machine.apply(entries, results: &results)
    var cost = 0
    var commandCount = 0
    for entry in entries {
      cost += entry.cost
      if entry.kind == .command { commandCount += 1 }
    }
    precondition(results.count == commandCount, "a state machine returns one result per command")
    progress.term.store(last.term, ordering: .releasing)
    progress.index.store(last.index, ordering: .releasing)
    progress.pendingBytes.subtract(cost, ordering: .acquiringAndReleasing)
    guard !completions.isEmpty else { return }
    var next = 0
    for (entry, completion) in zip(entries, completions) {
      var result: any Sendable = ()
      if entry.kind == .command {
        result = results[next]
        next += 1
      }
      completion?(.success(Applied(index: entry.index, result: result)))
    }
  }
}
