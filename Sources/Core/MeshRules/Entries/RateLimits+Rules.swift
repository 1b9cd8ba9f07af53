package import Model

extension InstanceLevelRateLimits {
  package var limitsAnything: Bool { requestsPerSecond > 0 || !routes.isEmpty }

  var problems: [String] {
    let place = "RateLimits.InstanceLevel"
    var problems = Self.problems(rate: requestsPerSecond, burst: requestsMaxBurst, place)
    for (index, route) in routes.enumerated() {
      let place = "\(place).Routes[\(index)]"
      problems += Self.problems(rate: route.requestsPerSecond, burst: route.requestsMaxBurst, place)
      if route.requestsPerSecond == 0, route.requestsMaxBurst == 0 {
        problems.append("\(place) limits nothing; set RequestsPerSecond")
      }
      if (route.pathExact + route.pathPrefix + route.pathRegex).isEmpty {
        problems.append("\(place) matches no path; set PathExact, PathPrefix or PathRegex")
      }
      do throws(ConfigEntryError) {
        try checkPath(exact: route.pathExact, prefix: route.pathPrefix, regex: route.pathRegex, place, separator: ".")
      } catch {
        problems.append("\(error)")
      }
    }
    return problems
  }

  private static func problems(rate: Int, burst: Int, _ place: String) -> [String] {
    let range = 0...Int(Int32.max)
    let invalid = [("RequestsPerSecond", rate), ("RequestsMaxBurst", burst)].filter { !range.contains($0.1) }
    if invalid.isEmpty, rate == 0, burst > 0 { return ["\(place) has a burst but no rate; set RequestsPerSecond"] }
    return invalid.map { "\(place).\($0.0) is out of range; use 1 to \(range.upperBound)" }
  }
}

extension ServiceDefaults {
  /// Only requests can be limited, and the protocol may come from the proxy defaults.
  func checkLimitedProtocol(in source: some ConfigEntrySource) throws(ConfigEntryError) {
    guard rateLimits?.instanceLevel.limitsAnything == true else { return }
    try require(
      ServiceProtocol.hasRequests(ServiceProtocol.of(self, source.globalProxyDefaults)),
      "RateLimits apply to requests, but \(name) speaks tcp; set Protocol to http, http2 or grpc")
  }
}
