import Model

/// What the opaque `Config` of a sidecar says, with what config entries add to it. Consul documents the names with Envoy.
package struct ProxyOptions: Record {
  /// `tcp`, `http`, `http2` or `grpc`, in any case; "" is `tcp`.
  package var `protocol` = ""
  /// Where callers connect; "" leaves it to the registration.
  package var bindAddress = ""
  package var bindPort = 0
  /// Milliseconds.
  package var localConnectTimeoutMs = 0
  /// Milliseconds; 0 waits for ever, nil leaves it to the proxy.
  package var localRequestTimeoutMs: Int?
  /// Milliseconds; 0 waits for ever, nil leaves it to the proxy.
  package var localIdleTimeoutMs: Int?
  package var maxInboundConnections = 0
  /// "" or `exact_balance`.
  package var balanceInboundConnections = ""
  /// Milliseconds.
  package var xdsFetchTimeoutMs = 0
  /// What Envoy gets in place of the public listener.
  package var envoyPublicListenerJSON = ""
  /// What Envoy gets in place of the cluster of the service itself.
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
    $0.field("BalanceInboundConnections", \.balanceInboundConnections)
    $0.field("XDSFetchTimeoutMs", \.xdsFetchTimeoutMs)
    $0.field("EnvoyPublicListenerJSON", \.envoyPublicListenerJSON)
    $0.field("EnvoyLocalClusterJSON", \.envoyLocalClusterJSON)
    $0.field("EnvoyListenerTracingJSON", \.envoyListenerTracingJSON)
    $0.field("EnvoyPrometheusBindAddr", \.envoyPrometheusBindAddr)
  }
}

extension Record {
  /// Reads opaque settings as users write them: case and underscores of names do not count, numbers may be text, and a value
  /// that does not fit counts as not given.
  package init(opaque settings: DynamicMap) {
    self.init()
    for member in settings.members {
      var whole = self
      guard (try? whole.assign(DynamicObject([member]), DecodingContext(.configuration))) != nil else { continue }
      self = whole
    }
  }

  /// Why opaque settings cannot be enforced; nil where all of these have a value that fits, or none.
  ///
  /// - Parameter names: of settings that restrict something, so that they must not count as not given.
  package static func complaint(about names: [String], in settings: DynamicMap) -> String? {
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
  /// Milliseconds that users wrote, up to some three weeks.
  package init(configured milliseconds: Int) {
    self.init(nanoseconds: Int64(Int32(clamping: milliseconds)) * 1_000_000)
  }
}

/// How connections are shared among the threads of a proxy, where users want that.
package let exactBalance = "exact_balance"
