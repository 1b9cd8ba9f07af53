import Model

extension ServiceInstance {
  /// The instance's weight in proxies' load balancing, which depends on whether a check is in the warning state.
  package var currentWeight: Int {
    let warns = checks.contains { $0.value.status == CheckStatus.warning.rawValue }
    return service.value.weight(for: warns ? .warning : .passing)
  }

  /// Whether proxies treat the instance as healthy. They do not accept a weight of 0, so an instance with that weight
  /// is unhealthy.
  ///
  /// - Parameter onlyPassing: whether a warning counts as unhealthy.
  package func receivesTraffic(onlyPassing: Bool) -> Bool {
    let status = CheckStatus.aggregate(checks.map(\.value))
    return (status == .passing || (status == .warning && !onlyPassing)) && currentWeight > 0
  }
}
