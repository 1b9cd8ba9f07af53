package import Model

/// The options in a sidecar's opaque `Config`, merged with config entries. The names are those of Consul's Envoy
/// reference.
package struct ProxyOptions: Record {
  /// `tcp`, `http`, `http2` or `grpc`, in any case; "" is `tcp`.
  package var `protocol` = ""
  /// The address of the public listener; "" uses the registration's.
  package var bindAddress = ""
  package var bindPort = 0
  /// Milliseconds.
  package var localConnectTimeoutMs = 0
  /// Milliseconds; 0 disables the timeout, nil keeps the proxy's default.
  package var localRequestTimeoutMs: Int?
  /// Milliseconds; 0 disables the timeout, nil keeps the proxy's default.
  package var localIdleTimeoutMs: Int?
  package var maxInboundConnections = 0
  /// KiB; 0 keeps the proxy's default.
  package var maxRequestHeadersKB = 0
  /// "" or `exact_balance`.
  package var balanceInboundConnections = ""
  /// Milliseconds.
  package var xdsFetchTimeoutMs = 0
  /// Replaces Envoy's public listener.
  package var envoyPublicListenerJSON = ""
  /// Replaces Envoy's cluster for the local service.
  package var envoyLocalClusterJSON = ""
  package var envoyListenerTracingJSON = ""
  package var envoyPrometheusBindAddr = ""

  package init() {}

  package static let schema = Schema<ProxyOptions>("ProxyOptions") {
    $0.field("Protocol", \.protocol)
    $0.field("BindAddress", \.bindAddress)
    $0.field("BindPort", \.bindPort)
    $0.field("LocalConnectTimeoutMs", \.localConnectTimeoutMs)
    $0.field("LocalRequestTimeoutMs", \.localRequestTimeoutMs)
    $0.field("LocalIdleTimeoutMs", \.localIdleTimeoutMs)
    $0.field("MaxInboundConnections", \.maxInboundConnections)
    $0.field("MaxRequestHeadersKB", \.maxRequestHeadersKB)
    $0.field("BalanceInboundConnections", \.balanceInboundConnections)
    $0.field("XDSFetchTimeoutMs", \.xdsFetchTimeoutMs)
    $0.field("EnvoyPublicListenerJSON", \.envoyPublicListenerJSON)
    $0.field("EnvoyLocalClusterJSON", \.envoyLocalClusterJSON)
    $0.field("EnvoyListenerTracingJSON", \.envoyListenerTracingJSON)
    $0.field("EnvoyPrometheusBindAddr", \.envoyPrometheusBindAddr)
  }
}

extension Record {
  /// Reads opaque settings leniently: names ignore case and underscores, numbers may be strings, and invalid values are
  /// skipped.
  package init(opaque settings: DynamicMap) {
    self.init()
    for member in settings.members {
      var whole = self
      guard (try? whole.assign(DynamicObject([member]), DecodingContext(.configuration))) != nil else { continue }
      self = whole
    }
  }

  /// Why opaque settings cannot be enforced; nil if each of the named settings is valid or absent.
  ///
  /// - Parameter names: the settings that restrict something, and so must not be skipped when they are invalid.
  package static func problem(about names: [String], in settings: DynamicMap) -> String? {
    func folded(_ name: String) -> String { name.lowercased().filter { $0 != "_" } }
    for member in settings.members where names.contains(where: { folded($0) == folded(member.key) }) {
      var whole = Self()
      if (try? whole.assign(DynamicObject([member]), DecodingContext(.configuration))) == nil {
        return "the value of \(member.key) cannot be read"
      }
    }
    return nil
  }
}

extension GoDuration {
  /// User-supplied milliseconds, clamped to about 25 days.
  package init(configured milliseconds: Int) {
    self.init(nanoseconds: Int64(Int32(clamping: milliseconds)) * 1_000_000)
  }
}

/// The option value that balances connections evenly across a proxy's threads.
package let exactBalance = "exact_balance"
