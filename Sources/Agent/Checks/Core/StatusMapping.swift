import Model

extension CheckStatus {
  /// The status for an HTTP status code.
  init(httpStatus code: Int) {
    switch code {
    case 200...299: self = .passing
    case 429: self = .warning
    default: self = .critical
    }
  }

  /// The status for the exit code of a program.
  init(exitCode code: Int) {
    switch code {
    case 0: self = .passing
    case 1: self = .warning
    default: self = .critical
    }
  }
}

/// The result of one run of a check.
struct ProbeResult: Sendable, Equatable {
  var status: CheckStatus
  var output: String
  /// Set if a program has run. Many programs fail without output.
  var exitCode: Int?

  static func passing(_ output: String) -> ProbeResult { ProbeResult(status: .passing, output: output) }
  static func critical(_ output: String) -> ProbeResult { ProbeResult(status: .critical, output: output) }
  static func exited(_ code: Int, output: String) -> ProbeResult {
    ProbeResult(status: CheckStatus(exitCode: code), output: output, exitCode: code)
  }
}
