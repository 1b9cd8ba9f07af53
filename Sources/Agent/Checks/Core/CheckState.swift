import Model

/// How many consecutive results change a status.
struct StatusThresholds: Sendable, Equatable {
  var successBeforePassing: Int
  /// At most `failuresBeforeCritical`; equal to it if not configured, so that the status changes directly to critical.
  var failuresBeforeWarning: Int
  var failuresBeforeCritical: Int

  init(successBeforePassing: Int = 0, failuresBeforeWarning: Int = 0, failuresBeforeCritical: Int = 0) {
    self.successBeforePassing = max(0, successBeforePassing)
    self.failuresBeforeCritical = max(0, failuresBeforeCritical)
    self.failuresBeforeWarning = failuresBeforeWarning > 0 ? failuresBeforeWarning : self.failuresBeforeCritical
  }

  init(_ definition: CheckType) {
    self.init(
      successBeforePassing: definition.successBeforePassing, failuresBeforeWarning: definition.failuresBeforeWarning,
      failuresBeforeCritical: definition.failuresBeforeCritical)
  }
}

/// Derives the status of a check from the results of its runs.
struct CheckState: Sendable, Equatable {
  let thresholds: StatusThresholds
  /// Consecutive results; one of the two is zero after the first result.
  private(set) var successes: Int
  private(set) var failures: Int

  /// Starts with both counters at their thresholds, so that the first result counts immediately: the registered status is a
  /// placeholder, not an observation.
  init(_ thresholds: StatusThresholds) {
    self.thresholds = thresholds
    successes = thresholds.successBeforePassing
    failures = thresholds.failuresBeforeCritical
  }

  /// Records the result of one run. A warning counts as a success here: the service responded.
  ///
  /// - Returns: the status to report, or nil if the threshold is not reached yet.
  mutating func record(_ result: CheckStatus) -> CheckStatus? {
    switch result {
    case .passing, .warning:
      failures = 0
      successes = min(successes, Int.max - 1) + 1
      return successes >= thresholds.successBeforePassing ? result : nil
    case .critical, .maintenance:
      successes = 0
      failures = min(failures, Int.max - 1) + 1
      if failures >= thresholds.failuresBeforeCritical { return .critical }
      return failures >= thresholds.failuresBeforeWarning ? .warning : nil
    }
  }
}
