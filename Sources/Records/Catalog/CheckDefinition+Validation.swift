extension CheckType {
  /// What is wrong with this check, in Consul's words; nil if an agent can run it.
  public var problemText: String? {
    let options = optionsInEffect
    let kinds = CheckKind.allCases.filter { $0.isNamed(by: options) }
    let needsInterval = kinds.contains(where: \.needsInterval)
    if options.interval > .zero, options.ttl > .zero { return "Interval and TTL cannot both be specified" }
    if needsInterval, options.interval <= .zero {
      return "Interval must be > 0 for Script, HTTP, H2PING, TCP, UDP or OSService checks"
    }
    if needsInterval, kinds.contains(.alias) { return "Interval cannot be set for Alias checks" }
    if kinds.isEmpty { return "TTL must be > 0 for TTL checks" }
    if outputMaxSize < 0 { return "MaxOutputMaxSize must be positive" }
    if failuresBeforeWarning > failuresBeforeCritical {
      return "FailuresBeforeWarning can't be higher than FailuresBeforeCritical"
    }
    return nil
  }

  /// What is wrong with the status that the check begins with. Consul reports it apart from the rest.
  public var statusProblem: String? {
    ["", "passing", "warning", "critical"].contains(status)
      ? nil : "Status for checks must 'passing', 'warning', 'critical'"
  }
}
