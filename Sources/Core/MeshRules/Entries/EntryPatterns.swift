package import Model

// Regular expressions are checked only when an entry is written. Consul and earlier releases store invalid ones, and such
// entries must still load and replay.

extension ConfigEntry {
  /// - Throws: `ConfigEntryError` for a regular expression that Envoy would reject.
  func checkPatterns() throws(ConfigEntryError) {
    switch record {
    case let router as ServiceRouter:
      for (index, route) in router.routes.enumerated() { try route.match?.http?.checkPatterns("Route[\(index)]") }
    case let intentions as ServiceIntentions:
      for (index, source) in intentions.sources.enumerated() where !source.permissions.isEmpty {
        try source.checkPatterns(prefix: "Sources[\(index)].")
      }
    case let route as HTTPRoute:
      for (index, rule) in route.rules.enumerated() {
        for (number, match) in rule.matches.enumerated() {
          try match.checkPatterns("Rule[\(index)], Match[\(number)]")
        }
      }
    case let defaults as ServiceDefaults:
      for (index, route) in (defaults.rateLimits?.instanceLevel.routes ?? []).enumerated() {
        try checkPattern(route.pathRegex, "RateLimits.InstanceLevel.Routes[\(index)].PathRegex")
      }
      try checkPatterns(of: defaults.envoyExtensions)
    case let defaults as ProxyDefaults: try checkPatterns(of: defaults.envoyExtensions)
    default: break
    }
  }

  private func checkPatterns(of extensions: [EnvoyExtension]) throws(ConfigEntryError) {
    let lists =
      [
        "AuthorizationRequest": ["AllowedHeaders"],
        "AuthorizationResponse": [
          "AllowedUpstreamHeaders", "AllowedUpstreamHeadersToAppend", "AllowedClientHeaders",
          "AllowedClientHeadersOnSuccess", "DynamicMetadataFromHeaders",
        ],
      ] as KeyValuePairs
    for (index, item) in extensions.enumerated() where item.name == "builtin/ext-authz" {
      let service = ExtensionArguments(item.arguments.members).at("Config", "HttpService")
      for (part, names) in lists {
        for name in names {
          for (number, matcher) in service.at(part).list(name).enumerated() {
            try checkPattern(matcher["SafeRegex"], "EnvoyExtensions[\(index)] \(name)[\(number)].SafeRegex")
          }
        }
      }
    }
  }
}

extension SourceIntention {
  /// - Parameter prefix: what precedes `Permissions` in an error.
  package func checkPatterns(prefix: String) throws(ConfigEntryError) {
    for (index, permission) in permissions.enumerated() {
      guard let http = permission.http else { continue }
      let place = "\(prefix)Permissions[\(index)].HTTP"
      try checkPattern(http.pathRegex, "\(place).PathRegex")
      for (number, header) in http.header.enumerated() {
        try checkPattern(header.regex, "\(place).Header[\(number)].Regex")
      }
    }
  }
}

extension ServiceRouteHTTPMatch {
  fileprivate func checkPatterns(_ place: String) throws(ConfigEntryError) {
    try checkPattern(pathRegex, "\(place) PathRegex")
    for (index, header) in header.enumerated() { try checkPattern(header.regex, "\(place) Header[\(index)] Regex") }
    for (index, parameter) in queryParam.enumerated() {
      try checkPattern(parameter.regex, "\(place) QueryParam[\(index)] Regex")
    }
  }
}

extension HTTPMatch {
  fileprivate func checkPatterns(_ place: String) throws(ConfigEntryError) {
    if path.match == "regex" { try checkPattern(path.value, "\(place), Path") }
    for (index, header) in headers.enumerated() where header.match == "regex" {
      try checkPattern(header.value, "\(place), Headers[\(index)]")
    }
    for (index, parameter) in query.enumerated() where parameter.match == "regex" {
      try checkPattern(parameter.value, "\(place), Query[\(index)]")
    }
  }
}

/// - Parameter place: the name of the pattern in error messages.
package func checkPattern(_ text: String, _ place: String) throws(ConfigEntryError) {
  if text.isEmpty { return }
  do throws(Pattern.Invalid) {
    _ = try Pattern(text)
  } catch {
    throw ConfigEntryError("\(place) is not a valid regular expression: \(error.reason); use the syntax of RE2")
  }
  do throws(Pattern.Invalid) {
    _ = try Pattern(text, .latin1)
  } catch {
    throw ConfigEntryError(
      "\(place) is not a valid regular expression for proxies, which match bytes: \(error.reason); write characters "
        + "above \\xFF as they are, and name groups in ASCII")
  }
}
