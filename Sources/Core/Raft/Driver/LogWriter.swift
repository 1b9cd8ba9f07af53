import ProconsulSystem
import ProconsulTelemetry
import Synchronization

/// The thread that writes the log while the consensus thread handles proposals and messages. Batches submitted during one write
/// form the next, so the disk never waits for another thread.
final class LogWriter: Sendable {
  private struct State {
    var queue = LogQueue()
    var isBusy = false
    /// A batch was rejected: later ones must not be written before it.
    var isHeld = false
    var isStopping = false
  }

  private let state = Monitor(State())
  /// Consul measures the writes of leaders and followers under different names.
  let isLeading = Atomic(false)
  let busy = BusyTime()
  private let log: any LogStorage
  private let limits: RaftLimits
  private let report: @Sendable (LogBatch, Result<Void, StorageError>) -> Void

  init(
    log: any LogStorage, limits: RaftLimits,
    report: @escaping @Sendable (LogBatch, Result<Void, StorageError>) -> Void
  ) {
    self.log = log
    self.limits = limits
    self.report = report
  }

  static func write(_ batch: LogBatch, to log: any LogStorage) -> Result<Void, StorageError> {
    Result { () throws(StorageError) in try log.write(batch) }
  }

  /// Writes on the calling thread.
  func write(_ batch: LogBatch) -> Result<Void, StorageError> {
    let start = MetricClock.now
    busy.begin(at: start)
    let result = Self.write(batch, to: log)
    busy.end()
    guard batch.entryCount > 0 else { return result }
    if isLeading.load(ordering: .relaxed) {
      RaftMetrics.dispatch.record(since: start)
      RaftMetrics.dispatched.set(Double(batch.entryCount))
    } else {
      RaftMetrics.store.record(since: start)
    }
    return result
  }

  func runLoop() {
    while true {
      let batch = state.waitUntil { state -> LogBatch?? in
        state.isBusy = false
        if state.isStopping { return .some(nil) }
        guard !state.queue.isEmpty, !state.isHeld else { return nil }
        state.isBusy = true
        return .some(state.queue.takeBatch(limits))
      }
      guard let batch else { return }
      let result = write(batch)
      if case .failure(let error) = result, error.leavesLogIntact { state.withLock { $0.isHeld = true } }
      report(batch, result)
    }
  }

  /// Removes and returns the operations submitted after a rejected batch, and resumes writing. The rejected batch itself was
  /// already reported.
  func takeBack() -> [LogBatch.Operation] {
    state.withLock { state in
      state.isHeld = false
      return state.queue.takeAll()
    }
  }

  /// Whether every submitted batch was written, so that another thread may write the next one.
  var isIdle: Bool { state.withLock { !$0.isBusy && !$0.isHeld && $0.queue.isEmpty } }

  /// Called only by the consensus thread. Batches written together are reported together.
  func submit(_ batch: LogBatch) {
    state.withLockNotifying { state in
      let wasIdle = !state.isBusy && state.queue.isEmpty
      for operation in batch.operations { state.queue.append(operation) }
      return wasIdle
    }
  }

  /// Ends the thread after the current write; waiting batches are not written.
  func stop() {
    state.withLockNotifying { state in
      state.isStopping = true
      return true
    }
  }
}
