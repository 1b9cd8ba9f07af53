import Logging
import Model
import ProconsulSystem
import Synchronization

/// Writes the access log off the event loops. The file is opened for each batch, so it can be rotated at any time.
final class LogFile: Sendable {
  private struct State {
    var pending: [UInt8] = []
    var hasDroppedLines = false
    /// Whether the last batch lost lines. Only the first of a series of losses is logged.
    var wasFailing = false
  }

  /// Beyond this many bytes, lines are dropped: a slow disk must not stall requests.
  private static let pendingMax = 8 << 20

  let settings: AccessLogsConfig
  private let logger: Logger
  private let writer = WorkerThread(name: "access-log")
  private let state = Mutex(State())

  init(_ settings: AccessLogsConfig, logger: Logger) {
    self.settings = settings
    self.logger = logger
  }

  func append(_ line: String) {
    let startsBatch = state.withLock { state in
      let wasEmpty = state.pending.isEmpty
      if state.pending.count < Self.pendingMax {
        state.pending += line.utf8
      } else {
        state.hasDroppedLines = true
      }
      return wasEmpty
    }
    if startsBatch { writer.run(after: .milliseconds(50), writePending) }
  }

  /// Blocks until everything is written.
  func flush() { writer.runAndWait(writePending) }

  @Sendable private func writePending() {
    let (batch, hasDroppedLines) = state.withLock { state in
      (exchange(&state.pending, with: []), exchange(&state.hasDroppedLines, with: false))
    }
    let problem = writeAll(batch) ?? (hasDroppedLines ? "they arrive faster than they can be written" : nil)
    let wasFailing = state.withLock { exchange(&$0.wasFailing, with: problem != nil) }
    if let problem, !wasFailing { logger.error("access log lines were dropped", metadata: ["error": "\(problem)"]) }
  }

  /// - Returns: the system's error message, if not all bytes were written.
  private func writeAll(_ bytes: [UInt8]) -> String? {
    do throws(SystemError) {
      let file: OpenFile =
        switch settings.type {
        case "file": try OpenFile(settings.path, .append, permissions: 0o640)
        case "stderr": .standardError
        default: .standardOutput
        }
      try file.write(bytes)
      return nil
    } catch {
      return bytes.isEmpty ? nil : error.message
    }
  }
}
