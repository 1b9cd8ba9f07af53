import Model
import ProconsulMeshRules
import ProconsulProxySpec

/// A port of an API gateway. Listeners that share one have the same protocol and host name.
struct APIPort {
  let number: Int
  let `protocol`: String
  private(set) var listeners: [AttachedListener]
  /// The gateway's own TLS settings.
  private let defaults: GatewayTLSConfig

  static func all(_ listeners: [AttachedListener], defaults: GatewayTLSConfig) -> [APIPort] {
    var ports: [APIPort] = []
    for listener in listeners {
      let settings = listener.settings
      if let place = ports.firstIndex(where: { $0.number == settings.port }) {
        ports[place].listeners.append(listener)
      } else {
        ports.append(
          APIPort(number: settings.port, protocol: settings.protocol, listeners: [listener], defaults: defaults))
      }
    }
    return ports
  }

  /// 0 if no listener sets it.
  var maxRequestHeadersKB: Int { Int(listeners.compactMap(\.settings.maxRequestHeadersKB).max() ?? 0) }

  var namesCertificates: Bool { listeners.contains { !$0.settings.tls.certificates.isEmpty } }

  /// Those that exist, without duplicates.
  var certificates: [ResourceReference] {
    listeners.flatMap(\.certificates).withoutDuplicates
  }

  /// The TLS for routes without a certificate of their own; nil for plaintext. The listener's certificates come first, then
  /// its SDS source, that of the gateway, and the gateway's mesh certificate.
  func tls(_ certificates: [ProxyCertificate]) -> ListenerTLS? {
    var tls = meshTLS
    tls.certificates = certificates.map(\.name)
    if !certificates.isEmpty { return tls }
    tls.secret = sources.first { !$0.certResource.isEmpty }.map(completed)
    return tls.secret != nil || defaults.enabled ? tls : nil
  }

  func tls(_ source: GatewayTLSSDSConfig) -> ListenerTLS {
    var tls = meshTLS
    tls.secret = source
    return tls
  }

  /// The SDS source of a route's own certificate; nil if it has none. Its cluster is "" if nothing names one.
  func secret(of settings: GatewayServiceTLSConfig?) -> GatewayTLSSDSConfig? {
    guard let own = settings?.sds, !own.certResource.isEmpty else { return nil }
    return completed(own)
  }

  private var meshTLS: ListenerTLS {
    var tls = ListenerTLS()
    tls.versions = (listeners.first?.settings.tls ?? APIGatewayTLS()).versions(gateway: defaults)
    return tls
  }

  /// In order of precedence.
  private var sources: [GatewayTLSSDSConfig] { (listeners.map(\.settings.tls.sds) + [defaults.sds]).compactMap(\.self) }

  private func completed(_ source: GatewayTLSSDSConfig) -> GatewayTLSSDSConfig {
    var source = source
    source.clusterName = ([source] + sources).map(\.clusterName).first { !$0.isEmpty } ?? ""
    return source
  }
}

/// The certificates that the routes of a port set for their hosts.
struct HostSecrets {
  private var all: [(host: String, source: GatewayTLSSDSConfig)] = []

  /// Those that the SNI selects.
  var named: [(host: String, source: GatewayTLSSDSConfig)] { all.filter { $0.host != "*" } }
  /// That of a route for all hosts.
  var general: GatewayTLSSDSConfig? { all.first { $0.host == "*" }?.source }

  func covers(_ host: String) -> Bool { all.contains { $0.host == host } }

  /// - Returns: false if the host already has another certificate, which it keeps.
  mutating func assign(_ source: GatewayTLSSDSConfig, to host: String) -> Bool {
    if let known = all.first(where: { $0.host == host }) { return known.source == source }
    all.append((host, source))
    return true
  }
}
