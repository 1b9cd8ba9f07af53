import Model

/// The protocols of services.
package enum ServiceProtocol {
  /// The default protocol.
  package static let fallback = "tcp"

  /// Whether it is a layer 7 protocol, whose requests proxies can route and split.
  package static func hasRequests(_ protocol: String) -> Bool {
    switch `protocol` {
    case "http", "http2", "grpc": true
    default: false
    }
  }

  /// The protocol of a service: service-defaults take precedence over proxy-defaults.
  package static func of(_ service: String, in source: some ConfigEntrySource) -> String {
    of(source.entry(ServiceDefaults.self, service), source.globalProxyDefaults)
  }

  /// The same from the two entries.
  package static func of(_ service: ServiceDefaults?, _ global: ProxyDefaults?) -> String {
    configured(service, global) ?? fallback
  }

  /// The same; nil where neither entry says anything.
  package static func configured(_ service: ServiceDefaults?, _ global: ProxyDefaults?) -> String? {
    [service?.protocol ?? "", global?.meshProtocol ?? ""].first { !$0.isEmpty }
  }
}

extension ConfigEntrySource {
  /// The proxy-defaults entry.
  package var globalProxyDefaults: ProxyDefaults? { entry(ProxyDefaults.self, "global") }
}

extension ProxyDefaults {
  /// The default protocol of services; "" if this entry has none.
  package var meshProtocol: String {
    if !self.protocol.isEmpty { return self.protocol }
    guard case .string(let text)? = config["protocol"] else { return "" }
    return text.lowercased()
  }
}
