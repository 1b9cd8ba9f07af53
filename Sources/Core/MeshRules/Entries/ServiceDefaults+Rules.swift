import Model

extension ServiceDefaults: EntryRules {
  mutating func normalize() {
    `protocol` = `protocol`.lowercased()
    guard var upstreams = upstreamConfig else { return }
    for index in upstreams.overrides.indices { upstreams.overrides[index].normalize() }
    upstreams.defaults?.normalize()
    upstreamConfig = upstreams
  }

  func validate() throws(ConfigEntryError) {
    try requireName()
    try require(name != "*", "Name cannot be \"*\"; name one service, or use proxy-defaults for all of them")
    try checkMeta()
    try checkMutualTLSMode(mutualTLSMode)
    var problems: [String] = []
    if !`protocol`.isEmpty, ServiceProtocol(rawValue: `protocol`) == nil {
      problems.append("unknown Protocol \(`protocol`); use tcp, http, http2 or grpc")
    }
    if !balanceModes.contains(balanceInboundConnections) {
      problems.append("unknown BalanceInboundConnections \(balanceInboundConnections); use exact_balance, or omit it")
    }
    if let problem = RequestHeaderLimit.problem(maxRequestHeadersKB) { problems.append(problem) }
    problems += upstreamConfig?.problems ?? []
    problems += destination?.problems ?? []
    if upstreamConfig != nil, destination != nil {
      problems.append(
        "a service with a Destination is outside the mesh and has no upstreams; remove UpstreamConfig or "
          + "Destination")
    }
    problems += EnvoyExtensionRules.problems(envoyExtensions)
    problems += rateLimits?.instanceLevel.problems ?? []
    if !problems.isEmpty { throw ConfigEntryError(list: problems) }
  }
}

/// The modes for balancing connections over Envoy's threads.
private let balanceModes: Set<String> = ["", "exact_balance"]

func checkMutualTLSMode(_ mode: String) throws(ConfigEntryError) {
  try require(
    MutualTLSMode(rawValue: mode) != nil,
    "unknown MutualTLSMode \(mode.goQuoted); use strict or permissive")
}

extension UpstreamConfiguration {
  fileprivate var problems: [String] {
    var problems: [String] = []
    for upstream in overrides {
      let place = "UpstreamConfig.Overrides[\(upstream.name):\(upstream.peer)]: "
      if upstream.name.isEmpty {
        problems.append(place + "Name is required")
      } else if upstream.name == "*" {
        problems.append(place + "Name cannot be \"*\"; use UpstreamConfig.Defaults for all upstreams")
      } else if !upstream.problems.isEmpty {
        problems.append(place + ErrorList.text(upstream.problems))
      }
    }
    if let defaults {
      let place = "UpstreamConfig.Defaults: "
      if !defaults.name.isEmpty {
        problems.append(place + "defaults apply to all upstreams; remove Name, or move the settings to Overrides")
      } else if !defaults.problems.isEmpty {
        problems.append(place + ErrorList.text(defaults.problems))
      }
    }
    return problems
  }
}

extension UpstreamConfig {
  fileprivate mutating func normalize() {
    `protocol` = `protocol`.lowercased()
    connectTimeoutMs = max(connectTimeoutMs, 0)
  }

  fileprivate var problems: [String] {
    var problems = passiveHealthCheck?.problems ?? []
    problems += limits?.problems(in: "Limits") ?? []
    if !balanceModes.contains(balanceOutboundConnections) {
      problems.append("unknown BalanceOutboundConnections \(balanceOutboundConnections); use exact_balance, or omit it")
    }
    return problems
  }
}

extension UpstreamLimits {
  /// - Parameter field: the path of the limits in their entry.
  fileprivate func problems(in field: String) -> [String] {
    let limits = [
      ("MaxConnections", maxConnections), ("MaxPendingRequests", maxPendingRequests),
      ("MaxConcurrentRequests", maxConcurrentRequests),
    ]
    let negative = limits.filter { ($0.1 ?? 0) < 0 }.map { "\($0.0) must be 0 or more" }
    return (negative + (passiveHealthCheck?.problems ?? [])).map { "\(field).\($0)" }
  }

  /// - Parameter field: the path of the limits in their entry.
  func check(_ field: String) throws(ConfigEntryError) {
    if let problem = problems(in: field).first { throw ConfigEntryError(problem) }
  }
}

extension PassiveHealthCheck {
  fileprivate var problems: [String] {
    var problems: [String] = []
    if interval < .zero { problems.append("PassiveHealthCheck.Interval must be 0 or more") }
    if let enforcingConsecutive5xx, enforcingConsecutive5xx > 100 {
      problems.append("PassiveHealthCheck.EnforcingConsecutive5xx is above 100 percent; lower it")
    }
    if let enforcingConsecutiveGatewayFailure, enforcingConsecutiveGatewayFailure > 100 {
      problems.append("PassiveHealthCheck.EnforcingConsecutiveGatewayFailure is above 100 percent; lower it")
    }
    if let maxEjectionPercent, maxEjectionPercent > 100 {
      problems.append("PassiveHealthCheck.MaxEjectionPercent is above 100 percent; lower it")
    }
    if let baseEjectionTime, baseEjectionTime < .zero {
      problems.append("PassiveHealthCheck.BaseEjectionTime must be 0 or more")
    }
    return problems
  }
}

extension DestinationConfig {
  fileprivate var problems: [String] {
    var problems: [String] = []
    if addresses.isEmpty { problems.append("Destination.Addresses is empty; add a host name or an IP address") }
    var seen: Set<String> = []
    for address in addresses {
      if !seen.insert(address).inserted {
        problems.append("Destination.Addresses lists '\(address)' twice; remove one")
      }
      if IPAddress(address) == nil, !address.isHostname {
        problems.append(
          "Destination.Addresses lists '\(address)'; use a host name or an IP address, without wildcard or port")
      }
    }
    if !(1...65535).contains(port) { problems.append("Destination.Port \(port) is out of range; use 1 to 65535") }
    return problems
  }
}

extension String {
  /// Whether this is a host name: labels of letters, digits and inner hyphens (RFC 1123, section 2.1).
  var isHostname: Bool {
    guard (1...253).contains(utf8.count) else { return false }
    return split(separator: ".", omittingEmptySubsequences: false).allSatisfy { label in
      guard let first = label.utf8.first, let last = label.utf8.last, label.utf8.count <= 63 else { return false }
      return first.isASCIIAlphanumeric && last.isASCIIAlphanumeric && label.isName(allowing: "-")
    }
  }
}
