/// Defaults for all instances of a service in the mesh.
public struct ServiceDefaults: ConfigEntryRecord {
  public static let kind = ConfigEntryKind.serviceDefaults

  public var common = ConfigEntryFields(kind)
  /// `tcp`, `http`, `http2` or `grpc`; "" falls back to the proxy defaults, then to `tcp`.
  public var `protocol` = ""
  /// "", `direct` or `transparent`.
  public var mode = ""
  public var transparentProxy = TransparentProxyConfig()
  /// "", `strict` or `permissive`.
  public var mutualTLSMode = ""
  public var meshGateway = MeshGatewayConfig()
  public var expose = ExposeConfig()
  /// The SNI that callers send to a service outside the mesh.
  public var externalSNI = ""
  /// Settings for the service's upstreams.
  public var upstreamConfig: UpstreamConfiguration?
  /// Where a service outside the mesh is reached through a terminating gateway.
  public var destination: DestinationConfig?
  public var maxInboundConnections = 0
  /// Milliseconds.
  public var localConnectTimeoutMs = 0
  /// Milliseconds.
  public var localRequestTimeoutMs = 0
  /// "" or `exact_balance`.
  public var balanceInboundConnections = ""
  public var rateLimits: RateLimits?
  public var envoyExtensions: [EnvoyExtension] = []
  /// KiB; nil or 0 falls back to `max_request_headers_kb` of the proxy defaults.
  public var maxRequestHeadersKB: UInt32?

  public init() {}

  public static let schema = Schema<ServiceDefaults>("structs.ServiceConfigEntry") {
    $0.kind(\.common)
    $0.name(\.common)
    $0.field("Protocol", \.protocol)
    $0.field("Mode", \.mode, .omitEmpty)
    $0.field("TransparentProxy", \.transparentProxy)
    $0.field("MutualTLSMode", \.mutualTLSMode, .omitEmpty)
    $0.field("MeshGateway", \.meshGateway)
    $0.field("Expose", \.expose)
    $0.field("ExternalSNI", \.externalSNI, .omitEmpty)
    $0.field("UpstreamConfig", \.upstreamConfig, .omitEmpty)
    $0.field("Destination", \.destination, .omitEmpty)
    $0.field("MaxInboundConnections", \.maxInboundConnections, .omitEmpty)
    $0.field("LocalConnectTimeoutMs", \.localConnectTimeoutMs, .omitEmpty)
    $0.field("LocalRequestTimeoutMs", \.localRequestTimeoutMs, .omitEmpty)
    $0.field("BalanceInboundConnections", \.balanceInboundConnections, .omitEmpty)
    $0.field("RateLimits", \.rateLimits, .omitEmpty)
    $0.field("EnvoyExtensions", \.envoyExtensions, .omitEmpty)
    $0.field("MaxRequestHeadersKB", \.maxRequestHeadersKB, [.omitEmpty, .omitEmptyOnWire])
    $0.history(\.common)
  }
}

extension ServiceDefaults: ConfigEntryDefinition {
  package static let traits = ConfigEntryTraits(since: (1, 5), read: .service, write: .service)

  package var referencedServices: [ServiceName] { [] }
}

/// Default and per-upstream settings for the upstreams of a service.
public struct UpstreamConfiguration: Record {
  public var overrides: [UpstreamConfig] = []
  public var defaults: UpstreamConfig?

  public init() {}

  public static let schema = Schema<UpstreamConfiguration>("structs.UpstreamConfiguration") {
    $0.field("Overrides", \.overrides, .omitEmpty)
    $0.field("Defaults", \.defaults, .omitEmpty)
  }
}

/// How a proxy reaches one upstream, or all.
public struct UpstreamConfig: Record {
  /// The service; "" in the defaults.
  public var name = ""
  /// The referenced namespace; "" for the namespace of the entry.
  public var namespace = ""
  /// The referenced partition; "" for the partition of the entry.
  public var partition = ""
  public var peer = ""
  public var envoyListenerJSON = ""
  public var envoyClusterJSON = ""
  public var `protocol` = ""
  /// Milliseconds.
  public var connectTimeoutMs = 0
  public var limits: UpstreamLimits?
  public var passiveHealthCheck: PassiveHealthCheck?
  public var meshGateway = MeshGatewayConfig()
  /// "" or `exact_balance`.
  public var balanceOutboundConnections = ""

  public init() {}

  public static let schema = Schema<UpstreamConfig>("structs.UpstreamConfig") {
    $0.field("Name", \.name, .omitEmpty)
    $0.reference(\.namespace, \.partition)
    $0.field("Peer", \.peer)
    $0.field("EnvoyListenerJSON", \.envoyListenerJSON, .omitEmpty)
    $0.field("EnvoyClusterJSON", \.envoyClusterJSON, .omitEmpty)
    $0.field("Protocol", \.protocol, .omitEmpty)
    $0.field("ConnectTimeoutMs", \.connectTimeoutMs, .omitEmpty)
    $0.field("Limits", \.limits, .omitEmpty)
    $0.field("PassiveHealthCheck", \.passiveHealthCheck, .omitEmpty)
    $0.field("MeshGateway", \.meshGateway)
    $0.field("BalanceOutboundConnections", \.balanceOutboundConnections, .omitEmpty)
  }
}

/// Circuit breaker limits for one upstream. Nil keeps the proxy's default; 0 allows nothing.
public struct UpstreamLimits: Record {
  public var maxConnections: Int?
  public var maxPendingRequests: Int?
  public var maxConcurrentRequests: Int?
  /// For API gateways, which have no other place for it. That of an `UpstreamConfig` takes precedence.
  public var passiveHealthCheck: PassiveHealthCheck?

  public init() {}

  public static let schema = Schema<UpstreamLimits>("structs.UpstreamLimits") {
    $0.field("MaxConnections", \.maxConnections, .omitEmpty)
    $0.field("MaxPendingRequests", \.maxPendingRequests, .omitEmpty)
    $0.field("MaxConcurrentRequests", \.maxConcurrentRequests, .omitEmpty)
    $0.field("PassiveHealthCheck", \.passiveHealthCheck, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// Outlier detection: when a proxy ejects an instance that returns errors.
public struct PassiveHealthCheck: Record {
  public var interval = GoDuration.zero
  public var maxFailures: UInt32 = 0
  /// Percent.
  public var enforcingConsecutive5xx: UInt32?
  /// Percent.
  public var maxEjectionPercent: UInt32?
  public var baseEjectionTime: GoDuration?
  /// Takes precedence over `maxFailures`; 0 ejects no instance for 5xx responses.
  public var consecutive5xx: UInt32?
  /// Counts only 502, 503, 504 and failed connections.
  public var consecutiveGatewayFailure: UInt32?
  /// Percent; nil is 0.
  public var enforcingConsecutiveGatewayFailure: UInt32?

  public init() {}

  public static let schema = Schema<PassiveHealthCheck>("structs.PassiveHealthCheck") {
    $0.field("Interval", \.interval, .omitEmpty)
    $0.field("MaxFailures", \.maxFailures, .omitEmpty)
    $0.field("EnforcingConsecutive5xx", \.enforcingConsecutive5xx, .omitEmpty)
    $0.field("MaxEjectionPercent", \.maxEjectionPercent, .omitEmpty)
    $0.field("BaseEjectionTime", \.baseEjectionTime, .omitEmpty)
    $0.field("Consecutive5xx", \.consecutive5xx, [.omitEmpty, .omitEmptyOnWire])
    $0.field("ConsecutiveGatewayFailure", \.consecutiveGatewayFailure, [.omitEmpty, .omitEmptyOnWire])
    $0.field(
      "EnforcingConsecutiveGatewayFailure", \.enforcingConsecutiveGatewayFailure, [.omitEmpty, .omitEmptyOnWire])
  }
}

/// The addresses of a service outside the mesh.
public struct DestinationConfig: Record {
  /// Host names or IP addresses.
  public var addresses: [String] = []
  public var port = 0

  public init() {}

  public static let schema = Schema<DestinationConfig>("structs.DestinationConfig") {
    $0.field("Addresses", \.addresses, .omitEmpty)
    $0.field("Port", \.port, .omitEmpty)
  }
}

/// The request rate limits of a service.
public struct RateLimits: Record {
  public var instanceLevel = InstanceLevelRateLimits()

  public init() {}

  public static let schema = Schema<RateLimits>("structs.RateLimits") {
    $0.field("InstanceLevel", \.instanceLevel)
  }
}

/// Per-instance rate limits, overall and for individual paths.
public struct InstanceLevelRateLimits: Record {
  public var requestsPerSecond = 0
  public var requestsMaxBurst = 0
  public var routes: [InstanceLevelRouteRateLimits] = []

  public init() {}

  public static let schema = Schema<InstanceLevelRateLimits>("structs.InstanceLevelRateLimits") {
    $0.field("RequestsPerSecond", \.requestsPerSecond)
    $0.field("RequestsMaxBurst", \.requestsMaxBurst, .omitEmpty)
    $0.field("Routes", \.routes, .omitEmpty)
  }
}

/// A per-instance rate limit for matching paths.
public struct InstanceLevelRouteRateLimits: Record {
  public var pathExact = ""
  public var pathPrefix = ""
  public var pathRegex = ""
  public var requestsPerSecond = 0
  public var requestsMaxBurst = 0

  public init() {}

  public static let schema = Schema<InstanceLevelRouteRateLimits>("structs.InstanceLevelRouteRateLimits") {
    $0.field("PathExact", \.pathExact, .omitEmpty)
    $0.field("PathPrefix", \.pathPrefix, .omitEmpty)
    $0.field("PathRegex", \.pathRegex, .omitEmpty)
    $0.field("RequestsPerSecond", \.requestsPerSecond)
    $0.field("RequestsMaxBurst", \.requestsMaxBurst, .omitEmpty)
  }
}
