import Basics
package import Logging
import ProconsulSystem
import Synchronization

/// Writes audit events to files, off the event loops. Delivery is best effort: no request waits for the disk, and what cannot be
/// written is counted and logged.
package final class AuditLog: Sendable {
  /// Bytes of events that may wait for the disk.
  private static let waitingMax = 64 << 20
  private static let dropped = MetricsRegistry.shared.counter("audit.dropped")

  private let files: [RotatingFile]
  private let includesValues: Bool
  private let logger: Logger
  private let writer = WorkerThread(name: "audit")
  private let waiting = Atomic(0)
  /// The minute in which a loss was logged last.
  private let reportedIn = Atomic<Int64>(0)

  package init(_ files: [RotatingFile], includesValues: Bool, logger: Logger) {
    self.files = files
    self.includesValues = includesValues
    self.logger = logger
  }

  package func record(_ event: AuditEvent) {
    let event = event.shortened
    guard waiting.load(ordering: .relaxed) < Self.waitingMax else { return lost("the disk does not keep up") }
    waiting.add(event.size, ordering: .relaxed)
    writer.run { [self] in
      defer { waiting.subtract(event.size, ordering: .relaxed) }
      let line = event.line(withValues: includesValues)
      for file in files {
        do { try file.append(line, at: WallClock.nanoseconds) } catch { lost("\(error)") }
      }
    }
  }

  /// Blocks until everything recorded so far is written.
  package func flush() { writer.runAndWait() }

  private func lost(_ reason: String) {
    Self.dropped.increment()
    let minute = WallClock.seconds / 60
    guard reportedIn.exchange(minute, ordering: .relaxed) != minute else { return }
    logger.error("dropping audit events", metadata: ["error": "\(reason)"])
  }
}
