import Logging
import Model
import NIOCore
import Synchronization

/// Writes the lines of a check's `CheckJournal` to the agent's log.
final class CheckLog: Sendable {
  private let logger: Logger
  private let names: Logger.Metadata
  private let journal: Mutex<CheckJournal>

  /// - Parameter serviceID: "" for a check of the node.
  init(id: String, serviceID: String, initial: CheckStatus, logger: Logger) {
    self.logger = logger
    names = serviceID.isEmpty ? ["check": "\(id)"] : ["check": "\(id)", "service": "\(serviceID)"]
    journal = Mutex(CheckJournal(initial: initial))
  }

  /// - Parameters:
  ///   - status: the check's status after the result; nil if a threshold holds the result back.
  ///   - message: replaces the journal's message, and is logged even if the journal has no line.
  func record(_ result: ProbeResult, as status: CheckStatus?, message: String? = nil) {
    let line = journal.withLock { $0.record(result, as: status, now: NIODeadline.now().uptimeNanoseconds) }
    guard let message = message ?? line?.message else { return }
    var metadata = names
    if let reason = line?.reason { metadata["reason"] = "\(reason)" }
    logger.log(level: line?.isWarning == false ? .info : .warning, "\(message)", metadata: metadata)
  }
}
