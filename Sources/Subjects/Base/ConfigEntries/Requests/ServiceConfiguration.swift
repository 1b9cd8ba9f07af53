package import Model
import ProconsulMeshRules

/// The central configuration for the proxies of one service. An agent merges it into a proxy's registration.
package struct ServiceConfiguration: Record {
  /// The opaque proxy configuration.
  package var proxyConfig = DynamicMap()
  package var upstreams: [UpstreamSettings] = []
  package var mode = ""
  package var transparentProxy = TransparentProxyConfig()
  package var mutualTLSMode = ""
  package var meshGateway = MeshGatewayConfig()
  package var expose = ExposeConfig()
  package var accessLogs = AccessLogsConfig()
  package var envoyExtensions: [EnvoyExtension] = []
  package var destination = DestinationConfig()
  package var rateLimits = RateLimits()
  /// The metadata of the service's own entry.
  package var serviceMeta = StringMap()

  package init() {}

  package static let schema = Schema<ServiceConfiguration>("structs.ServiceConfigResponse") {
    $0.field("ProxyConfig", \.proxyConfig)
    $0.field("UpstreamConfigs", \.upstreams)
    $0.field("Mode", \.mode)
    $0.field("TransparentProxy", \.transparentProxy)
    $0.field("MutualTLSMode", \.mutualTLSMode)
    $0.field("MeshGateway", \.meshGateway)
    $0.field("Expose", \.expose)
    $0.field("AccessLogs", \.accessLogs)
    $0.field("EnvoyExtensions", \.envoyExtensions)
    $0.field("Destination", \.destination)
    $0.field("RateLimits", \.rateLimits)
    $0.field("Meta", \.serviceMeta)
  }
}

/// The central configuration of one upstream; `*` applies to upstreams that are not listed.
package struct UpstreamSettings: Record {
  package var upstream = PeeredServiceName()
  package var config = DynamicMap()

  package init() {}

  init(_ upstream: PeeredServiceName, _ config: DynamicMap) {
    self.upstream = upstream
    self.config = config
  }

  package static let schema = Schema<UpstreamSettings>("structs.OpaqueUpstreamConfig") {
    $0.field("Upstream", \.upstream)
    $0.field("Config", \.config)
  }
}

/// The values in a proxy's own registration; "" if unset.
struct ProxyOverrides: Sendable {
  var mode = ""
  var meshGateway = MeshGatewayConfig()
}

/// Resolves a `ServiceConfiguration`. Service defaults override proxy defaults, and an upstream's overrides take precedence
/// over the upstream defaults.
struct ServiceConfigurationResolver<Source: ConfigEntrySource> {
  private let source: Source
  private let own: ServiceDefaults
  private let global: ProxyDefaults
  private let registered: ProxyOverrides

  init(_ service: String, _ registered: ProxyOverrides, in source: Source) {
    self.source = source
    self.registered = registered
    own = source.entry(ServiceDefaults.self, service) ?? ServiceDefaults()
    global = source.globalProxyDefaults ?? ProxyDefaults()
  }

  /// - Parameter upstreams: those that the registration names.
  func configuration(upstreams: [PeeredServiceName]) -> ServiceConfiguration {
    var result = ServiceConfiguration()
    result.proxyConfig = proxyConfig
    result.mode = Self.first(own.mode, global.mode)
    result.transparentProxy = own.transparentProxy.completed(with: global.transparentProxy)
    result.mutualTLSMode = Self.first(own.mutualTLSMode, global.mutualTLSMode)
    result.meshGateway.mode = Self.first(own.meshGateway.mode, global.meshGateway.mode)
    result.expose = own.expose.completed(with: global.expose)
    result.accessLogs = global.accessLogs
    result.envoyExtensions = global.envoyExtensions + own.envoyExtensions
    result.destination = own.destination ?? DestinationConfig()
    result.rateLimits = own.rateLimits ?? RateLimits()
    result.serviceMeta = own.meta
    var names = upstreams.map { (name: $0, protocol: protocolOf($0)) }
    // A transparent proxy also reaches services that are not listed as upstreams.
    if Self.first(registered.mode, result.mode) == "transparent" {
      for name in overrides.map({ PeeredServiceName($0.target(from: source.scope), peer: $0.peer) })
      where !upstreams.contains(name) {
        names.append((name, protocolOf(name)))
      }
      // Registrations that were merged before name the wildcard, and get a protocol for it.
      let others = PeeredServiceName(anyService)
      if !upstreams.contains(others) { names.append((others, "")) }
    }
    result.upstreams = names.compactMap { name, `protocol` in
      let config = config(of: name, protocol: `protocol`)
      return config.isEmptyValue ? nil : UpstreamSettings(name, config)
    }
    return result
  }

  private var overrides: [UpstreamConfig] { own.upstreamConfig?.overrides ?? [] }

  private var proxyConfig: DynamicMap {
    var config = global.config
    let values: [(String, Dynamic?)] = [
      ("protocol", Self.text(ServiceProtocol.configured(own, global) ?? "")),
      ("local_connect_timeout_ms", Self.number(own.localConnectTimeoutMs)),
      ("local_request_timeout_ms", Self.number(own.localRequestTimeoutMs)),
      ("max_inbound_connections", Self.number(own.maxInboundConnections)),
      ("max_request_headers_kb", Self.number(Int(own.maxRequestHeadersKB ?? 0))),
      ("balance_inbound_connections", Self.text(own.balanceInboundConnections)),
    ]
    for case (let name, let value?) in values { config[name] = value }
    return config
  }

  /// - Parameter protocol: the upstream's protocol, unless the upstream configuration overrides it.
  private func config(of upstream: PeeredServiceName, `protocol`: String) -> DynamicMap {
    let special =
      overrides.first { $0.target(from: source.scope) == upstream.serviceName && $0.peer == upstream.peer }
      ?? UpstreamConfig()
    let general = own.upstreamConfig?.defaults ?? UpstreamConfig()
    func find(_ value: (UpstreamConfig) -> Dynamic?) -> Dynamic? { value(special) ?? value(general) }
    let gateway = Self.first(
      special.meshGateway.mode, registered.meshGateway.mode, general.meshGateway.mode, own.meshGateway.mode,
      global.meshGateway.mode)
    let values: [(String, Dynamic?)] = [
      ("envoy_listener_json", find { Self.text($0.envoyListenerJSON) }),
      ("envoy_cluster_json", find { Self.text($0.envoyClusterJSON) }),
      ("protocol", find { Self.text($0.protocol) } ?? Self.text(`protocol`)),
      ("connect_timeout_ms", find { Self.number($0.connectTimeoutMs) }),
      ("limits", find { $0.limits?.members }),
      ("passive_health_check", find { $0.passiveHealthCheck?.members }),
      ("balance_outbound_connections", find { Self.text($0.balanceOutboundConnections) }),
      ("mesh_gateway", gateway.isEmpty ? nil : .object(DynamicObject([("Mode", .string(gateway))]))),
    ]
    var config = DynamicMap()
    for case (let name, let value?) in values { config[name] = value }
    return config
  }

  /// An upstream's protocol from its service defaults or the proxy defaults; "" if neither sets one.
  private func protocolOf(_ upstream: PeeredServiceName) -> String {
    guard upstream.peer.isEmpty else { return "" }
    return ServiceProtocol.configured(source.entry(ServiceDefaults.self, upstream.serviceName), global) ?? ""
  }

  private static func first(_ texts: String...) -> String { texts.first { !$0.isEmpty } ?? "" }
  private static func text(_ text: String) -> Dynamic? { text.isEmpty ? nil : .string(text) }
  private static func number(_ number: Int) -> Dynamic? { number == 0 ? nil : .int(Int64(number)) }
}

extension Record {
  /// The record as a dynamic value.
  fileprivate var members: Dynamic? {
    messagePack.withUnsafeBytes { bytes in
      var reader = MessagePackReader(bytes)
      return try? reader.dynamic()
    }
  }
}
