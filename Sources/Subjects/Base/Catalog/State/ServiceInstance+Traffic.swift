import Model

extension ServiceInstance {
  /// Its weight at proxies, which depends on whether a check warns.
  package var currentWeight: Int {
    let warns = checks.contains { $0.value.status == CheckStatus.warning.rawValue }
    return service.value.weight(for: warns ? .warning : .passing)
  }

  /// Whether proxies take it for healthy. They do not accept a weight of 0, so such an instance is not.
  ///
  /// - Parameter onlyPassing: whether a warning counts as unhealthy.
  package func receivesTraffic(onlyPassing: Bool) -> Bool {
    let status = CheckStatus.aggregate(checks.map(\.value))
    return (status == .passing || (status == .warning && !onlyPassing)) && currentWeight > 0
  }
}
