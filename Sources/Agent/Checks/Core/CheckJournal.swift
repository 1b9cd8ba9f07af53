import Model

/// Decides which results of a check are logged. An operator needs each change of the status with its cause, but not the
/// same line for every run. Times are monotonic nanoseconds.
struct CheckJournal: Sendable {
  struct Line: Equatable {
    var message: String
    var isWarning: Bool
    /// Why the check does not pass; nil if it passes.
    var reason: String?
  }

  /// The least time between two lines about a lasting failure, because some outputs differ in every run.
  static let pause: UInt64 = 60_000_000_000
  /// In characters. The cause comes first in an output, and the rest may be a whole web page.
  static let reasonMax = 300

  /// The status that needs no line. A registered status other than passing has no known cause, so it is nil then.
  private var knownStatus: CheckStatus?
  private var lastWarning: (reason: String, time: UInt64)?

  init(initial: CheckStatus) { knownStatus = initial == .passing ? initial : nil }

  /// - Parameter status: the check's status after the result; nil if a threshold holds the result back.
  mutating func record(_ result: ProbeResult, as status: CheckStatus?, now: UInt64) -> Line? {
    let former = knownStatus
    knownStatus = status ?? former
    if result.status == .passing {
      guard status == .passing, former != .passing else { return nil }
      lastWarning = nil
      return Line(message: "Check is now passing", isWarning: false)
    }
    let reason = Self.reason(of: result)
    if knownStatus == former, let lastWarning {
      guard now &- lastWarning.time >= Self.pause, reason != lastWarning.reason || status == nil else { return nil }
    }
    lastWarning = (reason, now)
    let message =
      switch status {
      case nil: "Check failed, but not often enough to change its status"
      case let status? where status == former: "Check is still \(status)"
      case let status?: "Check is now \(status)"
      }
    return Line(message: message, isWarning: true, reason: reason)
  }

  private static func reason(of result: ProbeResult) -> String {
    let start = result.output.prefix(reasonMax)
    var text = start.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    if start.endIndex < result.output.endIndex { text += "…" }
    guard let code = result.exitCode else { return text.isEmpty ? "no output" : text }
    return text.isEmpty ? "exit code \(code)" : "exit code \(code): \(text)"
  }
}
