import Model

extension ServiceRouter: EntryRules {
  mutating func normalize() {
    for index in routes.indices {
      guard let methods = routes[index].match?.http?.methods else { continue }
      routes[index].match?.http?.methods = methods.map { $0.uppercased() }
    }
  }

  func validate() throws(ConfigEntryError) {
    try requireName()
    try checkMeta()
    for (index, route) in routes.enumerated() { try route.check("Route[\(index)]") }
  }
}

extension ServiceRoute {
  /// The retry conditions (Consul documentation, "Service router configuration entry").
  fileprivate static let retryConditions: Set<String> = [
    "5xx", "gateway-error", "reset", "connect-failure", "envoy-ratelimited", "retriable-4xx",
    "refused-stream", "cancelled", "deadline-exceeded", "internal", "resource-exhausted", "unavailable",
  ]

  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    let http = match?.http
    try http?.check(place)
    guard let destination else { return }
    let canRewrite = http.map { !$0.pathExact.isEmpty || !$0.pathPrefix.isEmpty } ?? false
    try require(
      destination.prefixRewrite.isEmpty || canRewrite,
      "\(place) has no matched prefix for PrefixRewrite to replace; match on PathPrefix or PathExact")
    for condition in destination.retryOn {
      let known = Self.retryConditions
      try require(
        known.contains(condition),
        "\(place) has the unknown RetryOn \(condition.goQuoted); use one of \(known.sorted().joined(separator: ", "))")
    }
  }
}

extension ServiceRouteHTTPMatch {
  fileprivate func check(_ place: String) throws(ConfigEntryError) {
    try checkPath(exact: pathExact, prefix: pathPrefix, regex: pathRegex, place, separator: " ")
    for (index, header) in header.enumerated() {
      try require(!header.name.isEmpty, "\(place) Header[\(index)]: Name is required")
      let ways = [header.exact, header.prefix, header.suffix, header.regex].count { !$0.isEmpty }
      try require(
        ways + (header.present ? 1 : 0) == 1,
        "\(place) Header[\(index)] needs a single condition; choose among Exact, Prefix, Suffix, Regex and Present")
    }
    for (index, parameter) in queryParam.enumerated() {
      try require(!parameter.name.isEmpty, "\(place) QueryParam[\(index)]: Name is required")
      let ways = [parameter.exact, parameter.regex].count { !$0.isEmpty }
      try require(
        ways + (parameter.present ? 1 : 0) == 1,
        "\(place) QueryParam[\(index)] needs a single condition; choose among Exact, Regex and Present")
    }
    try checkMethods(methods, "\(place) Methods")
  }
}

/// Validates the three path matches of routers and intentions.
///
/// - Parameter separator: separates the location from the field name.
func checkPath(
  exact: String, prefix: String, regex: String, _ place: String, separator: String
) throws(ConfigEntryError) {
  for (name, path) in [("PathExact", exact), ("PathPrefix", prefix)] where !path.isEmpty {
    try require(
      path.utf8.first == UInt8(ascii: "/"),
      "\(place)\(separator)\(name) \(path.goQuoted) can never match; start it with '/'")
  }
  try require(
    [exact, prefix, regex].count { !$0.isEmpty } < 2,
    "\(place) matches the path in several ways; keep one of PathPrefix, PathExact and PathRegex")
}
