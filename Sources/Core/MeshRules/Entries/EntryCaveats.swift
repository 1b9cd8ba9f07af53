package import Model

extension ConfigEntry {
  /// The valid settings that one of the proxies does not honour, or that stop their traffic, for whoever writes the entry.
  package var caveats: [String] { (record as? any HasCaveats)?.caveats.withoutDuplicates ?? [] }
}

private protocol HasCaveats {
  var caveats: [String] { get }
}

private func needsEnvoy(_ setting: String, otherwise consequence: String) -> String {
  "\(setting) works only with Envoy; the built-in proxy \(consequence)."
}

private let sdsCaveat = needsEnvoy("TLS.SDS", otherwise: "serves nothing that needs such a certificate")

extension EnvoyExtension: HasCaveats {
  fileprivate var caveats: [String] {
    if [LocalRateLimit.name, FaultInjection.name, "builtin/ext-authz"].contains(name) { return [] }
    return [needsEnvoy("The extension \(name)", otherwise: required ? "closes what it would change" : "skips it")]
  }
}

extension ProxyDefaults: HasCaveats {
  fileprivate var caveats: [String] {
    let custom = config.members.map(\.key).filter { $0.hasPrefix("envoy_") && $0.contains("_json") }
    var caveats = envoyExtensions.flatMap(\.caveats) + custom.map { needsEnvoy($0, otherwise: "cannot apply it") }
    if failoverPolicy?.mode == "order-by-locality" {
      caveats.append("FailoverPolicy has no effect; proxies try the targets of a failover in the order of their list.")
    }
    return caveats
  }
}

extension MeshDefaults: HasCaveats {
  fileprivate var caveats: [String] {
    handshakeObstacle.map { ["\($0), so proxies cannot connect to each other."] } ?? []
  }
}

extension ServiceDefaults: HasCaveats {
  fileprivate var caveats: [String] {
    let upstreams = (upstreamConfig?.overrides ?? []) + [upstreamConfig?.defaults].compactMap(\.self)
    let custom = upstreams.filter { !($0.envoyListenerJSON + $0.envoyClusterJSON).isEmpty }
    return envoyExtensions.flatMap(\.caveats)
      + custom.map { _ in needsEnvoy("Custom JSON for an upstream", otherwise: "closes that upstream") }
  }
}

extension ServiceResolver: HasCaveats {
  fileprivate var caveats: [String] {
    guard loadBalancer?.ringHashConfig?.isEmptyValue == false else { return [] }
    return [needsEnvoy("RingHashConfig", otherwise: "chooses the size of its ring")]
  }
}

extension IngressGateway: HasCaveats {
  fileprivate var caveats: [String] {
    let sources = [tls.sds] + listeners.map(\.tls?.sds) + listeners.flatMap(\.services).map(\.tls?.sds)
    return sources.compactMap(\.self).map { _ in sdsCaveat }
  }
}

extension APIGateway: HasCaveats {
  fileprivate var caveats: [String] { ([tls.sds] + listeners.map(\.tls.sds)).compactMap(\.self).map { _ in sdsCaveat } }
}

extension HTTPRoute: HasCaveats {
  fileprivate var caveats: [String] {
    var caveats = rules.flatMap(\.services).compactMap(\.tls?.sds).map { _ in sdsCaveat }
    let shared = rules.filter { $0.services.count > 1 }.flatMap(\.services).map(\.filters)
    if shared.contains(where: { $0.urlRewrite != nil || $0.timeoutFilter != nil || $0.retryFilter != nil }) {
      caveats.append(
        "In a rule with several services, their own URLRewrite, TimeoutFilter and RetryFilter have no effect; "
          + "set them in the Filters of the rule.")
    }
    return caveats
  }
}

extension TCPRoute: HasCaveats {
  fileprivate var caveats: [String] { services.compactMap(\.tls?.sds).map { _ in sdsCaveat } }
}
