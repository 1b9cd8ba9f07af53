extension CheckType {
  /// Why this check is invalid; nil if an agent can run it.
  public var problemText: String? {
    let options = optionsInEffect
    let kinds = CheckKind.allCases.filter { $0.isNamed(by: options) }
    let needsInterval = kinds.contains(where: \.needsInterval)
    if options.interval > .zero, options.ttl > .zero {
      return
        "the check sets both Interval and TTL; use Interval for a check that the agent runs, TTL for one that reports in"
    }
    if needsInterval, options.interval <= .zero {
      return "the check has no positive Interval; set how often the agent should run it, such as \"10s\""
    }
    if needsInterval, kinds.contains(.alias) {
      return "an alias check mirrors other checks and runs nothing itself; remove either the alias or the probe and "
        + "its Interval"
    }
    if kinds.isEmpty {
      return "the check has nothing to do; set a probe such as HTTP or TCP with an Interval, or a positive TTL"
    }
    if outputMaxSize < 0 { return "OutputMaxSize is negative; set a size in bytes, or omit it for the default" }
    if failuresBeforeWarning > failuresBeforeCritical {
      return "FailuresBeforeWarning exceeds FailuresBeforeCritical, so the check would never warn; lower the former "
        + "or raise the latter"
    }
    return options.expectationProblem
  }

  /// Why the check's initial status is invalid. Separate from `problemText` because the API reports it separately.
  public var statusProblem: String? {
    ["", "passing", "warning", "critical"].contains(status)
      ? nil : "unknown initial check status \(status.goQuoted); use passing, warning or critical"
  }
}
