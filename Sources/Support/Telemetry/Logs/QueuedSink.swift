import Basics
package import ProconsulCodec
import ProconsulSystem
import Synchronization

/// Decouples logging threads from a destination that can block: an unread pipe, a disk, syslog. Lines that do not fit
/// are dropped and counted, and the count is logged once the destination recovers.
package final class QueuedSink: AdjustableLogSink {
  private struct State {
    var waitingBytes = 0
    /// Lines that were dropped since the last one that was accepted.
    var dropped = 0
  }

  static let bytesMax = 4 << 20
  /// What a waiting line occupies beside its text.
  private static let overhead = 128
  /// The number of lines that wait in all queues.
  static let pending = Monitor(0)
  private static let dropped = MetricsRegistry.shared.counter("log.dropped")

  private let writer = WorkerThread(name: "log")
  private let state = Mutex(State())
  private let current: Mutex<LogLevel>
  private let json: Bool
  private let output: @Sendable (_ line: String, LogRecord) -> Void

  /// - Parameter output: called on one thread at a time, in order.
  init(level: LogLevel, json: Bool, output: @escaping @Sendable (_ line: String, LogRecord) -> Void) {
    current = Mutex(level)
    self.json = json
    self.output = output
  }

  package var level: LogLevel {
    get { current.withLock { $0 } }
    set { current.withLock { $0 = newValue } }
  }

  package func write(_ record: LogRecord) { add(record) }

  /// Writes a line that is not a record, in order with the records.
  package func writeText(_ text: String) {
    add(LogRecord(level: .info, name: "", message: "", fields: [], time: WallClock.nanoseconds), as: text)
  }

  /// - Parameter text: written instead of the record's own line.
  func add(_ record: LogRecord, as text: String? = nil) {
    let line = text ?? (json ? record.json : record.line)
    let size = line.utf8.count + Self.overhead
    let missed: Int? = state.withLock { state in
      guard state.waitingBytes < Self.bytesMax else {
        state.dropped += 1
        return nil
      }
      state.waitingBytes += size
      defer { state.dropped = 0 }
      return state.dropped
    }
    guard let missed else { return Self.dropped.increment() }
    Self.pending.withLock { $0 += 1 }
    writer.run { [self] in
      defer { Self.pending.withLockAndNotify { $0 -= 1 } }
      reportDropped(missed)
      output(line, record)
      let missedSince = state.withLock { state in
        state.waitingBytes -= size
        guard state.waitingBytes == 0 else { return 0 }
        defer { state.dropped = 0 }
        return state.dropped
      }
      reportDropped(missedSince)
    }
  }

  private func reportDropped(_ count: Int) {
    guard count > 0 else { return }
    let record = LogRecord(
      level: .warn, name: "agent", message: "dropped log lines, because this destination did not take them in time",
      fields: [("count", String(count))], time: WallClock.nanoseconds)
    output(json ? record.json : record.line, record)
  }

  /// Blocks until everything that was added is written.
  func flush() { writer.runAndWait() }
}

extension LogOutput {
  /// Waits until all lines are written, but not for a destination that hangs. Call it before the process ends.
  package static func flush() {
    QueuedSink.pending.wait(until: MonotonicClock.now() + 2_000_000_000) { $0 == 0 ? () : nil }
  }
}
