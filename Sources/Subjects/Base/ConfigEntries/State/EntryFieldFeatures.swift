import Model
import ProconsulKernel
import ProconsulMeshRules

/// The fields of config entries that are newer than Consul 1.21.4, or that only Consul Enterprise has. Its servers would drop
/// or ignore them.
extension LogFeature {
  static let requestHeaderLimit = field("MaxRequestHeadersKB", since: ReleaseNumber(1, 21, 5))
  static let failureCounts = field("a count of 5xx or gateway failures", since: ReleaseNumber(2, 0))
  static let gatewayLimits = field("limits at an API gateway", since: ReleaseNumber(2, 0))
  static let gatewayTLS = field("SDS or TLS defaults at an API gateway", since: ReleaseNumber(2, 0))
  static let checkInLimits = field("a PassiveHealthCheck among its limits", since: ReleaseNumber(2, 1))
  static let gatewayHTTP2 = field("an http2 or grpc listener of an API gateway", since: ReleaseNumber(2, 1))
  static let invertedHeader = field("an inverted header match in an http-route", since: ReleaseNumber(2, 1))
  static let curves = field("ECDHCurves", since: ReleaseNumber(2, 1))
  static let localityPreference = field("PrioritizeByLocality", since: nil)
  static let rateLimits = field("RateLimits", since: nil)
  static let gatewayTokens = field("a JWT requirement at an API gateway", since: nil)
  static let faultInjection = field("the extension \(FaultInjection.name)", since: nil)
  /// Earlier releases of Consul cannot decode the entry, or any list that contains it.
  static let nullInConfig = LogFeature(name: "a null in the Config of proxy-defaults", consul: ReleaseNumber(1, 16))

  static let entryFields = [
    requestHeaderLimit, failureCounts, gatewayLimits, gatewayTLS, checkInLimits, gatewayHTTP2, invertedHeader, curves,
    localityPreference, rateLimits, gatewayTokens, faultInjection, nullInConfig,
  ]

  private static func field(_ name: String, since consul: ReleaseNumber?) -> LogFeature {
    LogFeature(name: "a config entry with \(name)", consul: consul)
  }

  /// The feature if an entry uses it.
  fileprivate func when(_ isUsed: Bool) -> [LogFeature] { isUsed ? [self] : [] }
}

extension ConfigEntry {
  /// Those of `LogFeature.entryFields` that the entry uses.
  var fieldFeatures: [LogFeature] {
    let used =
      ((record as? any NewerFields)?.features ?? []) + LogFeature.gatewayTokens.when(!tokenProviderNames.isEmpty)
    return LogFeature.entryFields.filter(used.contains)
  }
}

/// A record that can have such fields.
private protocol NewerFields {
  var features: [LogFeature] { get }
}

extension PassiveHealthCheck: NewerFields {
  fileprivate var features: [LogFeature] {
    let counts = [consecutive5xx, consecutiveGatewayFailure, enforcingConsecutiveGatewayFailure]
    return LogFeature.failureCounts.when(counts.contains { $0 != nil })
  }
}

extension UpstreamLimits: NewerFields {
  fileprivate var features: [LogFeature] { LogFeature.checkInLimits.when(passiveHealthCheck != nil) }
}

extension ServiceDefaults: NewerFields {
  fileprivate var features: [LogFeature] {
    var features = LogFeature.requestHeaderLimit.when(maxRequestHeadersKB != nil)
    features += LogFeature.rateLimits.when(rateLimits?.instanceLevel.limitsAnything == true)
    features += envoyExtensions.flatMap(\.features)
    for upstream in (upstreamConfig?.overrides ?? []) + [upstreamConfig?.defaults].compactMap(\.self) {
      features += upstream.passiveHealthCheck?.features ?? []
      features += upstream.limits?.features ?? []
    }
    return features
  }
}

extension EnvoyExtension: NewerFields {
  fileprivate var features: [LogFeature] { LogFeature.faultInjection.when(name == FaultInjection.name) }
}

extension LocalityPreference: NewerFields {
  fileprivate var features: [LogFeature] { LogFeature.localityPreference.when(mode == "failover") }
}

extension ProxyDefaults: NewerFields {
  fileprivate var features: [LogFeature] {
    (prioritizeByLocality?.features ?? []) + envoyExtensions.flatMap(\.features)
      + LogFeature.nullInConfig.when(Dynamic.object(config.members).containsNull)
  }
}

extension Dynamic {
  fileprivate var containsNull: Bool {
    switch self {
    case .null: true
    case .array(let elements): elements.contains(where: \.containsNull)
    case .object(let members): members.contains { $0.value.containsNull }
    default: false
    }
  }
}

extension ServiceResolver: NewerFields {
  fileprivate var features: [LogFeature] { prioritizeByLocality?.features ?? [] }
}

extension IngressGateway: NewerFields {
  fileprivate var features: [LogFeature] {
    let checks = listeners.flatMap(\.services).map(\.passiveHealthCheck) + [defaults?.passiveHealthCheck]
    return checks.flatMap { $0?.features ?? [] }
  }
}

extension MeshDefaults: NewerFields {
  fileprivate var features: [LogFeature] {
    LogFeature.curves.when([tls?.incoming, tls?.outgoing].contains { $0?.ecdhCurves.isEmpty == false })
  }
}

extension APIGateway: NewerFields {
  fileprivate var features: [LogFeature] {
    var features = gatewayFeatures(defaults, hasTLS: !tls.isEmptyValue)
    for listener in listeners {
      features += LogFeature.requestHeaderLimit.when(listener.maxRequestHeadersKB != nil)
      features += LogFeature.gatewayTLS.when(listener.tls.sds != nil)
      features += LogFeature.gatewayHTTP2.when(ServiceProtocol(rawValue: listener.protocol)?.isHTTP2 == true)
    }
    return features
  }
}

extension HTTPRoute: NewerFields {
  fileprivate var features: [LogFeature] {
    let isInverted = rules.flatMap(\.matches).flatMap(\.headers).contains(where: \.invert)
    return LogFeature.invertedHeader.when(isInverted)
      + rules.flatMap(\.services).flatMap { gatewayFeatures($0.limits, hasTLS: $0.tls != nil) }
  }
}

extension TCPRoute: NewerFields {
  fileprivate var features: [LogFeature] { services.flatMap { gatewayFeatures($0.limits, hasTLS: $0.tls != nil) } }
}

private func gatewayFeatures(_ limits: UpstreamLimits?, hasTLS: Bool) -> [LogFeature] {
  LogFeature.gatewayLimits.when(limits != nil) + LogFeature.gatewayTLS.when(hasTLS) + (limits?.features ?? [])
}
