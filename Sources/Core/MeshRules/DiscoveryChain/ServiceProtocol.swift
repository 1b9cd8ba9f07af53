package import Model

/// The protocols that a service can have. Records store them as strings, which may hold other values too.
package enum ServiceProtocol: String, Sendable {
  case tcp, http, http2, grpc

  /// The default protocol.
  package static let fallback = tcp.rawValue

  /// Whether it is a layer 7 protocol, whose requests proxies can route and split.
  package var hasRequests: Bool {
    switch self {
    case .http, .http2, .grpc: true
    case .tcp: false
    }
  }

  package var isHTTP2: Bool {
    switch self {
    case .http2, .grpc: true
    case .tcp, .http: false
    }
  }

  /// Unknown protocols are treated as TCP.
  package static func hasRequests(_ protocol: String) -> Bool { Self(rawValue: `protocol`)?.hasRequests ?? false }

  /// The protocol of a service: service-defaults take precedence over proxy-defaults.
  package static func of(_ service: String, in source: some ConfigEntrySource) -> String {
    of(source.entry(ServiceDefaults.self, service), source.globalProxyDefaults)
  }

  package static func of(_ service: ServiceName, in source: some ConfigEntrySource) -> String {
    of(source.entry(ServiceDefaults.self, service), source.globalProxyDefaults)
  }

  /// The protocol of a service, given the two entries.
  package static func of(_ service: ServiceDefaults?, _ global: ProxyDefaults?) -> String {
    configured(service, global) ?? fallback
  }

  /// The protocol that either entry sets; nil if neither does.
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
